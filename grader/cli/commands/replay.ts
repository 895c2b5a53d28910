import { parseExplorationReplay } from "#lib/explore";
import { parseReplay } from "#lib/nemesis";
import { resolveOverlay } from "../../compiler/resolve-target.ts";
import { findTarget, UsageError } from "../../course/chapters.ts";
import { chaptersRoot } from "../../course/paths.ts";
import { replay } from "../../replay/replay.ts";
import { Grader } from "../../runner/grader.ts";
import { parseArguments } from "../args.ts";
import { onTerminationSignal } from "../on-signal.ts";

/** Makes one run again from its string, and tells it as text. */
export async function command(args: string[]): Promise<number> {
  const kinds = {
    against: {
      placeholder: "solutions | DIR",
      description: "runs these files instead of yours",
    },
  } as const;
  const { positionals, values } = parseArguments("replay", args, kinds, 1);
  const [line] = positionals;
  if (line === undefined) throw new UsageError("Say what to replay: npm run replay -- '01/retry:7'.");
  const scenario = parseExplorationReplay(line) ?? parseReplay(line).scenario;
  const { slug } = findTarget(chaptersRoot, scenario.slice(0, 2));
  const layers = resolveOverlay(chaptersRoot, slug, values.against);
  const grader = await Grader.open({ root: chaptersRoot });
  const release = onTerminationSignal(() => grader.killWorkers());
  try {
    const told = await replay(grader, layers, line, slug);
    for (const text of told.lines) console.log(text);
    if (told.error === "") return told.isViolated ? 1 : 0;
    console.error(told.error);
    return 2;
  } finally {
    release();
    await grader.close();
  }
}

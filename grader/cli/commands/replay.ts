import { parseExplorationReplay } from "#lib/explore";
import { parseReplay } from "#lib/nemesis";
import { resolveOverlay } from "../../compiler/resolve-target.ts";
import { findTarget, UsageError } from "../../course/chapters.ts";
import { chaptersRoot } from "../../course/paths.ts";
import { replay } from "../../replay/replay.ts";
import { Grader } from "../../runner/grader.ts";
import { parseTestReplay } from "../../runner/test-replay.ts";
import { parseArguments } from "../args.ts";
import { onTerminationSignal } from "../on-signal.ts";

/** Reproduces a run from its replay string and prints the trace. */
export async function command(args: string[]): Promise<number> {
  const options = {
    against: {
      placeholder: "solutions | DIR",
      description: "run these files instead of yours",
    },
  } as const;
  const { positionals, values } = parseArguments("replay", args, options, 1);
  const [replayString] = positionals;
  if (replayString === undefined)
    throw new UsageError("Specify a replay string: npm run replay -- '01/retry:7'.");
  const name =
    parseTestReplay(replayString)?.part ??
    parseExplorationReplay(replayString) ??
    parseReplay(replayString).scenario;
  const { slug } = findTarget(chaptersRoot, name.slice(0, 2));
  const overlay = resolveOverlay(chaptersRoot, slug, values.against);
  const grader = await Grader.open({ root: chaptersRoot });
  const release = onTerminationSignal(() => grader.killWorkers());
  try {
    const output = await replay(grader, overlay, replayString, slug);
    for (const text of output.lines) console.log(text);
    if (output.error === "") return output.isViolated ? 1 : 0;
    console.error(output.error);
    return 2;
  } finally {
    release();
    await grader.close();
  }
}

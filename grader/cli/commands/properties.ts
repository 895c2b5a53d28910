import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { displayPath } from "../../compiler/overlay.ts";
import { findPart, findTarget, loadRubric, UsageError } from "../../course/chapters.ts";
import { chaptersRoot } from "../../course/paths.ts";
import {
  checkLearnerFile,
  createStarterFile,
  learnerPropertiesPath,
} from "../../practice/properties/learner-file.ts";
import { formatCheckSummary } from "../../practice/properties/terminal.ts";
import { Grader } from "../../runner/grader.ts";
import { parseArguments } from "../args.ts";
import { onTerminationSignal } from "../on-signal.ts";

const kinds = {
  file: {
    placeholder: "FILE",
    description: "tries the claims of this file instead of yours",
  },
} as const;

/** Tries the learner's claims on right designs, and shows which wrong answers they catch. */
export async function command(args: string[]): Promise<number> {
  const { positionals, values } = parseArguments("properties", args, kinds, 1);
  const [asked] = positionals;
  if (asked === undefined) throw new UsageError("Say for which part: npm run properties 12.1.");
  const { slug, part } = findTarget(chaptersRoot, asked);
  const rubric = await loadRubric(chaptersRoot, slug);
  const parts = part === undefined ? rubric.parts.map((it) => it.part) : [findPart(rubric, part).part];
  const path =
    typeof values.file === "string" ? resolve(values.file) : learnerPropertiesPath(chaptersRoot, slug);
  if (values.file !== undefined && !existsSync(path))
    throw new UsageError(`--file ${values.file}: there is no such file.`);
  if (values.file === undefined && createStarterFile(chaptersRoot, slug))
    console.log(`${displayPath(path)} is new, and has one claim. Add yours below it, and run this again.\n`);
  const grader = await Grader.open({ root: chaptersRoot });
  const release = onTerminationSignal(() => grader.killWorkers());
  let isRefused = false;
  try {
    for await (const said of checkLearnerFile(grader, slug, parts, path)) {
      if (typeof said === "string") {
        console.log(`\n${said}`);
        continue;
      }
      const title = `${said.part} ${findPart(rubric, said.part).title}`;
      for (const line of formatCheckSummary(title, said)) console.log(line);
      isRefused ||= said.properties.some(({ rejection: refusal }) => refusal);
    }
  } finally {
    release();
    await grader.close();
  }
  return isRefused ? 1 : 0;
}

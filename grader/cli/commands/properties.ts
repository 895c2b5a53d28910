import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { displayPath } from "../../compiler/overlay.ts";
import { findTarget } from "../../compiler/targets.ts";
import { findPart, loadRubric, UsageError } from "../../course/chapters.ts";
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

const options = {
  file: {
    placeholder: "FILE",
    description: "check the properties in this file instead of yours",
  },
} as const;

/** Checks the learner's properties on correct solutions, and shows which wrong answers they catch. */
export async function command(args: string[]): Promise<number> {
  const { positionals, values } = parseArguments("properties", args, options, 1);
  const [argument] = positionals;
  if (argument === undefined) throw new UsageError("Specify a part: npm run properties 12.1.");
  const { slug, parts: named } = findTarget(chaptersRoot, argument);
  const rubric = await loadRubric(chaptersRoot, slug);
  const parts = (named?.map((part) => findPart(rubric, part)) ?? rubric.parts).map(({ part }) => part);
  const path =
    typeof values.file === "string" ? resolve(values.file) : learnerPropertiesPath(chaptersRoot, slug);
  if (values.file !== undefined && !existsSync(path))
    throw new UsageError(`--file ${values.file}: there is no such file.`);
  if (values.file === undefined && createStarterFile(chaptersRoot, slug))
    console.log(
      `Created ${displayPath(path)} with one example property. Add your own below it and run this again.\n`,
    );
  const grader = await Grader.open({ root: chaptersRoot });
  const release = onTerminationSignal(() => grader.killWorkers());
  let hasRejection = false;
  try {
    for await (const result of checkLearnerFile(grader, slug, parts, path)) {
      if (typeof result === "string") {
        console.log(`\n${result}`);
        continue;
      }
      const title = `${result.part} ${findPart(rubric, result.part).title}`;
      for (const line of formatCheckSummary(title, result)) console.log(line);
      hasRejection ||= result.properties.some(({ rejection }) => rejection);
    }
  } finally {
    release();
    await grader.close();
  }
  return hasRejection ? 1 : 0;
}

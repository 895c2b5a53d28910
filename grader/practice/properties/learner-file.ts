import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { typeCheck } from "../../compiler/type-check.ts";
import { exercisePath } from "../../course/paths.ts";
import { writeFileAtomic } from "../../report/json.ts";
import type { Grader } from "../../runner/grader.ts";
import { withTempFolder } from "../../runner/load-in-process.ts";
import { CaughtVariantStore } from "./caught-store.ts";
import { checkProperties } from "./check.ts";
import { buildStarterText } from "./starter.ts";
import { type CheckSummary, summarizeCheck } from "./summary.ts";

/** Returns the path of a learner's properties for a chapter, which the command and the book's editor share. */
export const learnerPropertiesPath = (root: string, slug: string) =>
  exercisePath(root, slug, "properties.ts");

/** Creates the learner's file from the starter text unless it exists. Returns whether it was created. */
export function createStarterFile(root: string, slug: string): boolean {
  const path = learnerPropertiesPath(root, slug);
  if (existsSync(path)) return false;
  writeFileAtomic(path, buildStarterText(root, slug));
  return true;
}

/**
 * Checks a file of properties and records the wrong answers that they catch. Yields a summary for each part, followed
 * by a message for each type error in the file.
 */
export async function* checkLearnerFile(
  grader: Grader,
  slug: string,
  parts: readonly string[],
  path: string,
): AsyncGenerator<CheckSummary | string> {
  const { root } = grader;
  const typeErrors = withTempFolder((folder) => typeCheck(root, [dirname(path)], folder, [path]));
  const store = new CaughtVariantStore(root);
  for await (const check of checkProperties(grader, slug, parts, path)) {
    const { part, properties } = check;
    yield summarizeCheck(check, store.get(part));
    store.add(
      part,
      properties.flatMap(({ caught }) => caught.map(({ name }) => name)),
    );
    // A rejected property is rejected for every part, so there is nothing left to check.
    if (properties.every(({ rejection }) => rejection)) break;
  }
  for (const { message } of await typeErrors) yield message;
}

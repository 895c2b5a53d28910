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

/** Where a learner's claims about a chapter are, for `npm run properties` and for the book. */
export const learnerPropertiesPath = (root: string, slug: string) =>
  exercisePath(root, slug, "properties.ts");

/** Writes the file that a learner begins with, if there is none. Gives back whether there was none. */
export function createStarterFile(root: string, slug: string): boolean {
  const path = learnerPropertiesPath(root, slug);
  if (existsSync(path)) return false;
  writeFileAtomic(path, buildStarterText(root, slug));
  return true;
}

/**
 * Tries the claims of a file on parts of a chapter, and remembers what they catch. At the end come the types that don't fit, a sentence
 * each.
 */
export async function* checkLearnerFile(
  grader: Grader,
  slug: string,
  parts: readonly string[],
  path: string,
): AsyncGenerator<CheckSummary | string> {
  const { root } = grader;
  const types = withTempFolder((folder) => typeCheck(root, [dirname(path)], folder, [path]));
  const memory = new CaughtVariantStore(root);
  for await (const trial of checkProperties(grader, slug, parts, path)) {
    const { part, claims } = trial;
    yield summarizeCheck(trial, memory.get(part));
    memory.add(
      part,
      claims.flatMap(({ caught }) => caught.map(({ name }) => name)),
    );
    // What refuses a right design does so in each part.
    if (claims.every(({ refusal }) => refusal)) break;
  }
  for (const { message: sentence } of await types) yield sentence;
}

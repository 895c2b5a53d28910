import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { bundleRubric, bundleSuites } from "../build/bundle-cache.mjs";
import { exercisePath, projectRoot, suitePath } from "./paths.ts";
import type { PartRubric, Rubric } from "./rubric.ts";
import { sealedExtension, unseal } from "./sealed-suites.ts";

/** An ordinary mistake on the command line or in a file: one sentence, no stack. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

/** Where a handout says what it is. */
export const handoutManifestFile = "handout.json";

/** The chapters that there are today: "05-partitioning". */
export function listChapters(root: string): string[] {
  const folder = suitePath(root);
  return readdirSync(folder)
    .filter((name) => /^\d\d-/.test(name))
    .filter((name) => getSuiteMode(root, name) !== "none" || existsSync(join(folder, name, "stubs.json")))
    .sort();
}

/** How a chapter's suites are here: as they were written, sealed, or not at all. */
export type SuiteMode = "open" | "sealed" | "none";

export function getSuiteMode(root: string, slug: string): SuiteMode {
  const folder = suitePath(root, slug);
  if (existsSync(join(folder, "rubric.ts"))) return "open";
  return existsSync(join(folder, `rubric${sealedExtension}`)) ? "sealed" : "none";
}

/** The script with a chapter's suites and scenarios, sealed or not. */
export async function getSuitesScript(root: string, slug: string): Promise<string> {
  if (getSuiteMode(root, slug) === "sealed") return suitePath(root, slug, `suites${sealedExtension}`);
  return await bundleSuites(root, slug);
}

export interface ChapterTarget {
  readonly slug: string;
  /** "05.2", if one part was asked for. */
  readonly part?: string;
}

/** Reads "05", "5", "05.2" or "05-partitioning". */
export function findTarget(root: string, asked: string): ChapterTarget {
  const chapters = listChapters(root);
  const [, digits, slugRest, part] = /^(\d{1,2})(-[a-z0-9-]+)?(?:\.(\d+))?$/.exec(asked) ?? [];
  const there = `there ${chapters.length === 1 ? "is" : "are"} ${chapters.join(", ") || "none yet"}`;
  if (digits === undefined)
    throw new UsageError(`"${asked}" is not a chapter or a part: write 01 or 01.2; ${there}.`);
  const number = digits.padStart(2, "0");
  const slug = chapters.find((name) => name.startsWith(`${number}-`));
  if (!slug || (slugRest && slug !== number + slugRest)) {
    if (!existsSync(join(root, handoutManifestFile)))
      throw new UsageError(`There is no chapter ${asked}: ${there}.`);
    throw new UsageError(`This handout has no chapter ${asked}, which this command needs: ${there}.`);
  }
  return part === undefined ? { slug } : { slug, part: `${number}.${part}` };
}

export async function loadRubric(root: string, slug: string): Promise<Rubric> {
  switch (getSuiteMode(root, slug)) {
    case "open":
      return JSON.parse(readFileSync(await bundleRubric(root, slug), "utf8")) as Rubric;
    case "sealed":
      return JSON.parse(unseal(suitePath(root, slug, `rubric${sealedExtension}`))) as Rubric;
    case "none":
      throw new UsageError(
        `The suites, runs and hints of ${slug} are not in this handout: \`npm run grade ${slug.slice(0, 2)}\` tries your work, and your instructor grades it.`,
      );
  }
}

export function findPart(rubric: Rubric, name: string): PartRubric {
  const found = rubric.parts.find(({ part }) => part === name);
  if (found) return found;
  throw new UsageError(
    `Chapter ${rubric.chapter} has no part ${name}: its parts are ${rubric.parts.map(({ part }) => part).join(", ")}.`,
  );
}

/** The test file of a part, where the suites are open: 05.2 is `2-….test.ts`. */
export function findTestFile(root: string, slug: string, part: string): string | undefined {
  const folder = suitePath(root, slug);
  const name = readdirSync(folder).find(
    (file) => file.startsWith(`${part.slice(3)}-`) && file.endsWith(".test.ts"),
  );
  return name && join(folder, name);
}

/** Reads a chapter's TypeScript files as they currently are in `exercises/`, keyed by file name. */
export function readStubs(root: string, slug: string): { [file: string]: string } {
  const folder = exercisePath(root, slug);
  const names = readdirSync(folder)
    .filter((name) => name.endsWith(".ts"))
    .sort();
  return Object.fromEntries(names.map((name) => [name, readFileSync(join(folder, name), "utf8")]));
}

/** The pristine stubs of a chapter, by file name. */
export function readPristineStubs(root: string, slug: string): { [file: string]: string } {
  const path = suitePath(root, slug, "stubs.json");
  if (!existsSync(path))
    throw new UsageError(`${slug} has no stubs.json; its author runs \`npm run generate stubs\`.`);
  return JSON.parse(readFileSync(path, "utf8"));
}

/**
 * The text of a file of the project. Of a stub it is the pristine one: what a learner has made of it is theirs, and a
 * file that they have added is no file of the project.
 */
export function readProjectSource(path: string): string {
  const [, slug, file] = /^exercises\/(\d\d-[a-z0-9-]+)\/(.+)$/.exec(path) ?? [];
  if (slug === undefined || file === undefined || file === "protocol.ts") {
    return readFileSync(join(projectRoot, path), "utf8");
  }
  return readPristineStubs(projectRoot, slug)[file] ?? "";
}

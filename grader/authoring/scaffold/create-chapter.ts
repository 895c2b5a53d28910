/* Starts a new chapter as a copy of an example in template/, each of which is a complete chapter named 00-template. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { readStubs } from "#engine/course/chapters.ts";
import { folders, suitePath } from "#engine/course/paths.ts";
import { formatStubFile } from "#engine/course/stub-file.ts";
import { writeFileAtomic } from "#support/files.ts";
import { readTextFile } from "#support/text-file.ts";
import { UsageError } from "#support/usage-error.ts";
import { saveWorkingVersion } from "../carry/versions.ts";

/** What happens in each example, by the name of its folder. */
export const chapterExamples = new Map([
  ["server", "a server issues unique IDs"],
  ["replicas", "a chain of replicas stores a register"],
]);

/**
 * Writes the chapter `slug` under `root`, and returns the relative paths of its text and its folders.
 *
 * @throws UsageError if the slug is malformed or its number is taken, or if there is no such example. Nothing is then written.
 */
export function createChapter(root: string, slug: string, example: string): string[] {
  if (!chapterExamples.has(example))
    throw new UsageError(
      `--example: expected ${[...chapterExamples.keys()].join(" or ")}, got "${example}".`,
    );
  assertAvailable(root, slug);
  const title = slug.charAt(3).toUpperCase() + slug.slice(4).replaceAll("-", " ");
  const rename = (placeholder: string) => (placeholder === "00" ? slug.slice(0, 2) : slug);
  const fill = (text: string) => text.replace(/\b00(-template)?\b/g, rename).replace("Template title", title);
  const copy = (from: string, to: string): void => {
    if (statSync(from).isFile()) writeFileAtomic(to, fill(readTextFile(from)));
    else for (const name of readdirSync(from)) copy(join(from, name), join(to, name));
  };
  const destinations = {
    "chapter.md": `${folders.chapters}/${slug}.md`,
    exercise: `${folders.exercises}/${slug}`,
    solution: `${folders.solutions}/${slug}`,
    suite: `${folders.suites}/${slug}`,
  };
  for (const [from, to] of Object.entries(destinations))
    copy(join(import.meta.dirname, "template", example, from), join(root, to));
  writeFileAtomic(suitePath(root, slug, "stubs.json"), formatStubFile(readStubs(root, slug)));
  // Git doesn't have the example yet, and the author's first edit has to be carried into its patches.
  saveWorkingVersion(root, slug);
  return Object.values(destinations);
}

function assertAvailable(root: string, slug: string): void {
  if (!/^(?!00)\d\d-[a-z][a-z0-9]*(-[a-z0-9]+)*$/.test(slug) || slug.length > 40)
    throw new UsageError(`Expected a name of up to 40 characters, such as 50-unique-ids, got "${slug}".`);
  for (const folder of [folders.chapters, folders.exercises, folders.solutions, folders.suites]) {
    const taken = readdirSync(join(root, folder)).find((name) => name.startsWith(slug.slice(0, 3)));
    if (taken) throw new UsageError(`${folder}/${taken} already has that number. Choose another.`);
  }
}

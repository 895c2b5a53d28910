/* A miniature course in two releases, and a learner's work on it, for the tests of updates. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { formatStubFile } from "#engine/course/stub-file.ts";

/** Maps relative paths to the text of files. */
export type CourseTexts = { readonly [path: string]: string };

export const chapterFolder = "exercises/90-sums";

/** Returns a whole release, given the stubs of its only chapter and its other files. */
export function createRelease(stubs: CourseTexts, others: CourseTexts = {}): CourseTexts {
  return {
    ".gitignore": ".workbook/\n",
    "package.json": JSON.stringify({
      type: "module",
      engines: { node: ">=20.0.0" },
      imports: { "#lib/*": "./lib/*/index.ts" },
    }),
    "grader/cli.mjs": "// The entry point.\n",
    "grader/suites/90-sums/stubs.json": formatStubFile(stubs),
    "lib/exercise/index.ts": "export declare function todo(part: string): never;\nexport const limit = 9;\n",
    ...inChapter(stubs),
    ...others,
  };
}

/** Puts files into the chapter's folder. */
export function inChapter(files: CourseTexts): CourseTexts {
  return Object.fromEntries(Object.entries(files).map(([file, text]) => [`${chapterFolder}/${file}`, text]));
}

/** Returns a stub with one function, whose comment is right above its `todo`. */
export function createStub(name: string, comment: string): string {
  const signature = `export function ${name}(a: number, b: number): number {`;
  return `import { todo } from "#lib/exercise";\n\n${signature}\n  // ${comment}\n  return todo("90.1");\n}\n`;
}

/** Replaces the `todo` of a stub from `createStub`. */
export const solve = (stub: string) => stub.replace('todo("90.1")', "a + b");

/** Converts texts to the contents of files. */
export const toTree = (files: CourseTexts) =>
  new Map(Object.entries(files).map(([path, text]) => [path, Buffer.from(text)]));

/** Reads a file as UTF-8. */
export const readText = (...segments: string[]) => readFileSync(join(...segments), "utf8");

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type DocExample, findDocExamples } from "../course/doc-example.ts";
import { projectRoot } from "../course/paths.ts";

/** The comment that opens a module, as Markdown; a line of it has the number that it has in the file. */
export function extractModuleComment(text: string): string | undefined {
  const comment = /^\/\*\*\n([\s\S]*?)\n \*\//.exec(text)?.[1];
  return comment && `\n${comment.replace(/^ \* ?/gm, "")}\n`;
}

/** The folders of lib/, each a module. */
export function listLibModules(): string[] {
  const entries = readdirSync(join(projectRoot, "lib"), { withFileTypes: true });
  return entries.filter((entry) => entry.isDirectory()).map((entry) => entry.name);
}

/** The examples of lib's modules and of some documents. */
export function collectExamples(documents: readonly string[]): DocExample[] {
  const read = (path: string) => readFileSync(join(projectRoot, path), "utf8");
  const ofModules = listLibModules().flatMap((name) => {
    const path = `lib/${name}/index.ts`;
    return findDocExamples(path, extractModuleComment(read(path)) ?? "");
  });
  return [...ofModules, ...documents.flatMap((path) => findDocExamples(path, read(path)))];
}

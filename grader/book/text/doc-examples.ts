import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type DocExample, findDocExamples } from "#engine/course/doc-example.ts";
import { folders, projectRoot } from "#engine/course/paths.ts";
import { listFolders } from "#support/files.ts";

/** Returns the doc comment at the top of a module as Markdown, with each line at its original line number. */
export function extractModuleComment(text: string): string | undefined {
  const comment = /^\/\*\*\n([\s\S]*?)\n \*\//.exec(text)?.[1];
  return comment && `\n${comment.replace(/^ \* ?/gm, "")}\n`;
}

/** Returns the names of the modules in `lib/`, such as "sim". */
export function listLibModules(): string[] {
  return listFolders(join(projectRoot, folders.lib));
}

/** Returns the runnable examples from the module comments of `lib/` and from the given Markdown documents. */
export function collectExamples(documents: readonly string[]): DocExample[] {
  const read = (path: string) => readFileSync(join(projectRoot, path), "utf8");
  const moduleExamples = listLibModules().flatMap((name) => {
    const path = `${folders.lib}/${name}/index.ts`;
    return findDocExamples(path, extractModuleComment(read(path)) ?? "");
  });
  return [...moduleExamples, ...documents.flatMap((path) => findDocExamples(path, read(path)))];
}

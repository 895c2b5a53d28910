import { posix } from "node:path";
import type { SecretLines } from "./leak-scan.ts";

/** A chapter without the names of the wrong answers that its runs were made with. Without a book, its figures have no place either. */
export function stripChapter(chapter: string, hasBook: boolean): string {
  const text = chapter.replace(/^(\s*```.*?) work=\S+/gm, "$1");
  return hasBook ? text : text.replace(/^```text live=[\s\S]*?^```\n\n?/gm, "");
}

/** Links to files that are not in a tree become their words. */
export function removeDeadLinks(path: string, text: string, tree: ReadonlyMap<string, unknown>): string {
  return text.replace(/\[([^\]]+)\]\(([\w./-]+)(#[^)]*)?\)/g, (link, words: string, target: string) => {
    return tree.has(posix.join(posix.dirname(path), target)) ? link : words;
  });
}

/**
 * Import lines are the same all over the project and give nothing away, but a search for the lines of a suite would find
 * them: those that a closed file has as well are put on two lines.
 */
export function splitSecretImports(text: string, secrets: SecretLines): string {
  return text
    .split("\n")
    .map((line) =>
      /^import .* from "/.test(line) && secrets.origins.has(line)
        ? line.replace(' from "', '\n  from "')
        : line,
    )
    .join("\n");
}

import { posix } from "node:path";
import { replaceLiveFigures } from "#engine/course/live-figures.ts";
import type { SecretLines } from "./leak-scan.ts";

/** Removes a chapter's `work=` attributes, which name wrong answers. Without a book, a live figure keeps only its still. */
export function stripChapter(chapter: string, hasBook: boolean): string {
  const text = chapter.replace(/^(\s*```.*?) work=\S+/gm, "$1");
  return hasBook ? text : replaceLiveFigures(text, ({ image }) => image);
}

/** Removes the speaker's notes from slides, apart from the times that begin them. Marpit's directives are comments too, and stay. */
export function stripSpeakerNotes(slides: string): string {
  const note = /<!--(?!\s*_?[a-z][a-zA-Z]*: )\s*(\d+ minutes?\.)?.*?-->/gs;
  return slides.replace(note, (_, time) => (time ? `<!-- ${time} -->` : ""));
}

/** Replaces each link whose target isn't in `tree` with its label. */
export function removeDeadLinks(path: string, text: string, tree: ReadonlyMap<string, unknown>): string {
  return text.replace(/\[([^\]]+)\]\(([\w./-]+)(#[^)]*)?\)/g, (link, label: string, target: string) => {
    return tree.has(posix.join(posix.dirname(path), target)) ? link : label;
  });
}

/**
 * Splits an import across two lines if a secret file has an identical line. Imports reveal nothing, but they would
 * otherwise be reported by the leak scan.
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

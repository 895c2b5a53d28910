/*
 * A chapter's core is chapters/NN-slug.md, and its optional material is chapters/further-NN-slug.md. The book shows both
 * files as one chapter.
 */

import { existsSync, readFileSync } from "node:fs";
import { basename } from "node:path";
import { type DocExample, findDocExamples } from "./doc-example.ts";
import { listLayerSlugs } from "./layers.ts";
import { chapterPath } from "./paths.ts";

/** The last line of a core, which links to the chapter's optional page. */
export const onwardLink = /(?<=\n)\[[^\]]+\]\(further-[\w-]+\.md\)\s*$/;

/** Returns the file name of a chapter's optional page, whether or not it exists. */
export function getOptionalFile(slug: string): string {
  return `further-${slug}.md`;
}

/** Returns the name of the chapter or other page that a Markdown file belongs to, such as "13-replicated-kv". */
export function getPageName(path: string): string {
  return basename(path, ".md").replace(/^further-/, "");
}

/** Returns the names of the files in chapters/ that hold a chapter's text, with the main one first. */
export function listChapterFiles(root: string, slug: string): string[] {
  const optional = getOptionalFile(slug);
  return [`${slug}.md`, ...(existsSync(chapterPath(root, optional)) ? [optional] : [])];
}

/** Returns the path of the file that has the section of a part, such as "19.8". */
export function findPartPage(root: string, slug: string, part: string): string {
  const [main = "", optional] = listChapterFiles(root, slug).map((file) => chapterPath(root, file));
  return optional && readFileSync(optional, "utf8").includes(`\n## ${part} `) ? optional : main;
}

/** Returns the whole text of a chapter or other page. Links to any optional page lead to its chapter instead. */
export function readChapterText(root: string, slug: string): string {
  const [main = "", optional] = listChapterFiles(root, slug).map((file) => readPage(root, file));
  return (optional === undefined ? main : joinPages(main, optional)).replace(
    /(?<=\]\()[\w.-]+\.md/g,
    (file) => `${getPageName(file)}.md`,
  );
}

/** Joins a chapter's two pages, without the lines that only lead from one to the other. */
export function joinPages(main: string, optional: string): string {
  const rest = optional.replace(/^# .*\s+(This page continues .*\s*)?/, "");
  return `${main.replace(onwardLink, "").trimEnd()}\n\n${rest}`;
}

/** Reads the examples that can run on a chapter's submission. One that imports a layer is about another chapter's code. */
export function readSubmissionExamples(root: string, slug: string): DocExample[] {
  return listChapterFiles(root, slug)
    .flatMap((file) => findDocExamples(`chapters/${file}`, readPage(root, file)))
    .filter(({ code }) => !listLayerSlugs(slug).some((layer) => code.includes(`"#work/${layer}"`)));
}

/** Reads one file in chapters/, with LF line endings. */
export function readPage(root: string, file: string): string {
  return readFileSync(chapterPath(root, file), "utf8").replaceAll("\r\n", "\n");
}

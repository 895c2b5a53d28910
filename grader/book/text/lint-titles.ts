/* The rubric has the title of a chapter and of each part. This finds the handwritten copies that differ from it. */

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { listChapterFiles } from "#engine/course/chapter-text.ts";
import { readPristineStubs } from "#engine/course/chapters.ts";
import { listFiles } from "#engine/course/list-files.ts";
import { folders } from "#engine/course/paths.ts";
import type { Rubric } from "#engine/course/rubric.ts";

/** Returns the texts that may repeat the titles of a chapter, by path. It leaves out what is generated, such as the syllabus. */
export function readTitleSources(root: string, slug: string): Map<string, string> {
  const paths = [
    ...[...listChapterFiles(root, slug), "preface.md"].map((file) => `${folders.chapters}/${file}`),
    ...listFiles(root, `${folders.suites}/${slug}`).filter((path) => path.endsWith(".md")),
    ...listFiles(root, `${folders.solutions}/${slug}`),
    `${folders.solutionNotes}/${slug}.md`,
  ].filter((path) => existsSync(join(root, path)));
  const texts = new Map(paths.map((path) => [path, readFileSync(join(root, path), "utf8")]));
  for (const [file, text] of Object.entries(readPristineStubs(root, slug)))
    texts.set(`${folders.exercises}/${slug}/${file}`, text);
  return texts;
}

/** Each pattern captures a number, and then the title that follows it, along with any remark after that. */
const titlePatterns = {
  // A heading, the first cell of a table's row, and a link to a chapter. In hints.md, "## 04.2 step 1" names a step instead, and there are targets too.
  markdown: [
    /^##? (\d\d(?:\.\d+)?) (?!(?:step|target) \d)(.*)/gm,
    /^\| (\d\d\.\d+) ([^|]+) \|/gm,
    /\[(\d\d) ([^\]]+)\]\(\d\d-[\w-]+\.md\)/g,
  ],
  // The first line of a comment. In a later line, a number may just be where a sentence was wrapped.
  code: [/(?<=^\/\*\*?\n \* |^\/\*\*? |^\/\/ (?:-+ )?)(\d\d\.\d+) ([A-Z].*?)(?: -+| \*\/)?$/gm],
};

/**
 * Returns one message for each copy of a title that differs from the rubric's. A remark may follow a title after a
 * colon, a comma or a parenthesis, as in "04.1 Quorum intersection: wrong answers".
 */
export function findStaleTitles(rubric: Rubric, texts: ReadonlyMap<string, string>): string[] {
  const titles = new Map(rubric.parts.map(({ part, title }) => [part, title]));
  titles.set(rubric.chapter.slice(0, 2), rubric.title);
  return [...texts].flatMap(([path, text]) => {
    const patterns = path.endsWith(".md") ? titlePatterns.markdown : titlePatterns.code;
    const matches = patterns.flatMap((pattern) => [...text.matchAll(pattern)]);
    return matches.flatMap(({ 0: whole, 1: number = "", 2: found = "", index }) => {
      const title = titles.get(number);
      if (title === undefined || found === title) return [];
      // The book shows a part's heading as its title, so that can't have a remark.
      const hasRemark = found.startsWith(title) && /^(: |, | \()/.test(found.slice(title.length));
      if (hasRemark && !whole.startsWith("## ")) return [];
      const line = text.slice(0, index).split("\n").length;
      return `${path}:${line} calls ${number} “${found}”, but the rubric calls it “${title}”`;
    });
  });
}

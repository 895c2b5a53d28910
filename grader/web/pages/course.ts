import { readFileSync } from "node:fs";
import { join } from "node:path";
import { listChapters, loadRubric } from "../../course/chapters.ts";
import { chapterPath } from "../../course/paths.ts";

/** A part as the page shows it. */
export interface CoursePart {
  readonly part: string;
  readonly title: string;
  readonly points: number;
  readonly isStretch: boolean;
}

/** A chapter as the lists of chapters show it. */
export interface CourseChapter {
  /** "05-partitioning", or "glossary", which has no parts. */
  readonly name: string;
  readonly title: string;
  /** What a reader builds, as the README says it. */
  readonly builds: string;
  readonly parts: readonly CoursePart[];
}

/** The pages with these names as chapters, with what can be earned in them. */
export async function courseOf(root: string, names: readonly string[]): Promise<CourseChapter[]> {
  const readme = readFileSync(join(root, "README.md"), "utf8");
  const graded = new Set(listChapters(root));
  return await Promise.all(
    names.map(async (name) => {
      const text = readFileSync(chapterPath(root, `${name}.md`), "utf8");
      const [, title = name] = /^# (?:\d\d )?(.*)$/m.exec(text) ?? [];
      const row = readme.split("\n").find((line) => line.includes(`(chapters/${name}.md) |`)) ?? "";
      const builds = row.split("|").at(-2)?.trim() ?? "";
      const parts = graded.has(name) ? (await loadRubric(root, name)).parts : [];
      return {
        name,
        title,
        builds,
        parts: parts.map(({ part, title: what, points, stretch = false }) => {
          return { part, title: what, points, isStretch: stretch };
        }),
      };
    }),
  );
}

/** What the course is, in the README's own first paragraphs. Its picture shows the book, so the book leaves it out. */
export function openingOf(root: string): string {
  const [, opening = ""] =
    /^# .*\n([\s\S]*?)(?=\n## )/m.exec(readFileSync(join(root, "README.md"), "utf8")) ?? [];
  return opening.replace(/^!\[.*\n\n/m, "");
}

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { listChapters, loadRubric } from "../../course/chapters.ts";
import { chapterPath } from "../../course/paths.ts";

/** A graded part of a chapter, as shown in the book. */
export interface CoursePart {
  readonly part: string;
  readonly title: string;
  readonly points: number;
  readonly isStretch: boolean;
}

/** An entry in the book's table of contents. */
export interface CourseChapter {
  /** The page name, such as "05-partitioning" or "glossary". */
  readonly name: string;
  readonly title: string;
  /** What the reader builds in this chapter, taken from the table in the README. */
  readonly summary: string;
  readonly parts: readonly CoursePart[];
}

/** Loads the title, summary and parts of each named page. Pages without exercises have no parts. */
export async function loadCourse(root: string, names: readonly string[]): Promise<CourseChapter[]> {
  const readme = readFileSync(join(root, "README.md"), "utf8");
  const graded = new Set(listChapters(root));
  return await Promise.all(
    names.map(async (name) => {
      const text = readFileSync(chapterPath(root, `${name}.md`), "utf8");
      const [, title = name] = /^# (?:\d\d )?(.*)$/m.exec(text) ?? [];
      const row = readme.split("\n").find((line) => line.includes(`(chapters/${name}.md) |`)) ?? "";
      const summary = row.split("|").at(-2)?.trim() ?? "";
      const parts = graded.has(name) ? (await loadRubric(root, name)).parts : [];
      return {
        name,
        title,
        summary,
        parts: parts.map(({ part, title: partTitle, points, stretch = false }) => {
          return { part, title: partTitle, points, isStretch: stretch };
        }),
      };
    }),
  );
}

/** Returns the README's opening paragraphs as Markdown, without the screenshot of the book. */
export function readIntroduction(root: string): string {
  const [, opening = ""] =
    /^# .*\n([\s\S]*?)(?=\n## )/m.exec(readFileSync(join(root, "README.md"), "utf8")) ?? [];
  return opening.replace(/^!\[.*\n\n/m, "");
}

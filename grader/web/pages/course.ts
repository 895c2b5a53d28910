import { readFileSync } from "node:fs";
import { join } from "node:path";
import { listChapters, loadRubric } from "../../course/chapters.ts";
import { chapterPath } from "../../course/paths.ts";
import { slugifyHeading } from "../../docgen/parse-markdown.ts";

/** A graded part of a chapter, as shown in the book. */
export interface CoursePart {
  readonly part: string;
  readonly title: string;
  /** The name of the file that the reader edits, such as "ring.ts". */
  readonly file: string;
  /** The ID of the part's heading. */
  readonly anchor: string;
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
        parts: parts.map(({ part, title: partTitle, file, points, stretch = false }) => {
          const anchor = slugifyHeading(`${part} ${partTitle}`);
          return { part, title: partTitle, file, anchor, points, isStretch: stretch };
        }),
      };
    }),
  );
}

/** The sections of the book. Each runs from its first chapter to the start of the next section. */
const sections = [
  { title: "Foundations", first: "01" },
  { title: "Replication and sharding", first: "03" },
  { title: "Time and consistency", first: "07" },
  { title: "Commit and consensus", first: "10" },
  { title: "Database systems", first: "14" },
  { title: "Putting it together", first: "19" },
];

/** Groups the numbered chapters into the sections of the book. A handout may have no chapters in some. */
export function groupIntoSections(
  course: readonly CourseChapter[],
): { title: string; chapters: CourseChapter[] }[] {
  const numbered = course.filter(({ name }) => /^\d\d/.test(name));
  return sections
    .map((section) => ({
      title: section.title,
      chapters: numbered.filter(({ name }) => sections.findLast(({ first }) => first <= name) === section),
    }))
    .filter(({ chapters }) => chapters.length > 0);
}

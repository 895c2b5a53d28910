/* Rewrites the regions between `<!-- generated: NAME WEEKS -->` and `<!-- end -->` in the documents that show a plan. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readPathDefinition } from "#engine/course/chapters.ts";
import { slugifyHeading } from "#engine/course/slugify-heading.ts";
import { createAuthoringError } from "#engine/variants/authoring-error.ts";
import { termPlans } from "./plans.ts";
import {
  buildSchedule,
  type ChapterOutline,
  getChapterPoints,
  listDueChapters,
  type ScheduledWeek,
  sumChapterHours,
  sumWeeklyHours,
  type WeeklyAssignment,
} from "./schedule.ts";

type RegionRenderer = (weeks: readonly ScheduledWeek[], outlines: readonly ChapterOutline[]) => string;

const documents = ["docs/syllabus.md", "chapters/preface.md"];
const renderers: { readonly [name: string]: RegionRenderer } = { path: renderPath, syllabus: renderSyllabus };
/** The British format omits the serial comma, as the course does. */
const list = new Intl.ListFormat("en-GB");

/** Returns the up-to-date text of each document, by its path relative to `root`. */
export function renderSyllabusDocuments(
  root: string,
  outlines: readonly ChapterOutline[],
): Map<string, string> {
  const render = (path: string) =>
    readFileSync(join(root, path), "utf8")
      .replace(
        /(?<=<!-- generated: main-path -->).*?(?=<!-- end -->)/s,
        () => `\n\n${renderMainPath(root, outlines)}\n\n`,
      )
      .replace(
        /(<!-- generated: (\w+) (\d+) -->).*?<!-- end -->/gs,
        (_, marker: string, name: string, weekCount: string) => {
          const renderer = renderers[name];
          const plan = termPlans.get(Number(weekCount));
          if (!renderer || !plan)
            throw createAuthoringError(path, `${marker} names no known table and plan.`);
          return `${marker}\n\n${renderer(buildSchedule(plan, outlines), outlines)}\n\n<!-- end -->`;
        },
      );
  return new Map(documents.map((path) => [path, render(path)]));
}

/** Renders the main path and its side trips for the preface. */
function renderMainPath(root: string, outlines: readonly ChapterOutline[]): string {
  const stops = (readPathDefinition(root)?.chapters ?? []).map((ids) => {
    const chapter = outlines.find(({ parts }) => parts.some(({ part }) => part === ids[0]));
    if (!chapter) throw createAuthoringError("grader/suites/path.json", `There is no part ${ids[0]}.`);
    const minutes = chapter.parts.reduce(
      (sum, { part, effort }) => sum + (ids.includes(part) ? (effort?.minutes ?? 0) : 0),
      0,
    );
    return { chapter, ids, hours: minutes / 60 };
  });
  const rows = stops.map(({ chapter, ids, hours }) => [
    `[${chapter.number} ${chapter.title}](${chapter.slug}.md)`,
    formatSpan(ids),
    Math.round(hours),
    formatSpan(chapter.parts.flatMap(({ part }) => (ids.includes(part) ? [] : part))) || "none",
  ]);
  const others = outlines
    .filter((outline) => !stops.some(({ chapter }) => chapter === outline))
    .map(({ number, slug }) => `[${number}](${slug}.md)`);
  const hours = Math.round(stops.reduce((sum, stop) => sum + stop.hours, 0));
  return `${formatTable(["chapter", "parts", "hours", "side trips"], rows)}

That is ${stops.flatMap(({ ids }) => ids).length} parts and about ${hours} hours. Chapters ${list.format(others)} are side trips too.`;
}

/** Renders a reading path for the preface. */
function renderPath(weeks: readonly ScheduledWeek[], outlines: readonly ChapterOutline[]): string {
  const rows = weeks.map((week) => [
    week.number,
    [
      ...week.assignments.map((assignment) => `[${formatRange(assignment)}](${assignment.chapter.slug}.md)`),
      ...linkExcerpt(week, ""),
    ].join(", "),
    week.theme,
    Math.round(sumChapterHours(week)),
  ]);
  const total = Math.round(weeks.reduce((sum, week) => sum + sumChapterHours(week), 0));
  const omitted = listOmitted(weeks, outlines).map(({ number, slug }) => `[${number}](${slug}.md)`);
  return `${formatTable(["week", "chapters", "theme", "hours"], rows)}

That is about ${total} hours, with one design challenge but no other stretch parts, and leaves chapters ${list.format(omitted)} for later.`;
}

function renderSyllabus(weeks: readonly ScheduledWeek[], outlines: readonly ChapterOutline[]): string {
  const rows = weeks.map((week) => [
    week.number,
    `${week.theme}${week.hasMidterm ? ", and the **midterm**" : ""}`,
    week.assignments.map(formatRange).join(", "),
    listDueChapters([week])
      .map(
        (due) =>
          `${due.selection ? formatSpan(due.selection.parts) : due.chapter.number} (${getChapterPoints(due)})`,
      )
      .join(", ") || "none",
    Math.round(sumWeeklyHours(week)),
  ]);
  const omitted = listOmitted(weeks, outlines).map(
    (chapter) => `${chapter.number} (${linkChapter(chapter, chapter.title)})`,
  );
  const listNumbers = (some: readonly ScheduledWeek[]) =>
    listDueChapters(some)
      .map(({ chapter }) => chapter.number)
      .sort();
  const midterm = listNumbers(
    weeks.slice(
      0,
      weeks.findIndex(({ hasMidterm }) => hasMidterm),
    ),
  );
  const exam = (flags: string) => `    npm run class exam -- --class=../class ${flags} --version-count=2`;
  return [
    formatTable(["Week", "Topic", "Work", "Due (points)", "Hours"], rows),
    `The midterm covers the assigned parts of chapters ${list.format(midterm)}, and the final ` +
      `covers the whole term. This plan leaves out the exercises of chapters ${list.format(omitted)}.`,
    "For the instructor, these commands set up the deadlines and points, and write both exams:",
    [
      `    npm run class init ../class -- --weeks=${weeks.length} --start=2027-01-11`,
      exam(`--name=midterm --chapters="${midterm.join(",")}" --questions=20`),
      exam("--name=final --avoid=midterm --questions=36"),
    ].join("\n"),
    ...weeks.map((week) => renderWeek(week, weeks.length)),
  ].join("\n\n");
}

function renderWeek(week: ScheduledWeek, weekCount: number): string {
  const { assignments, problem } = week;
  const formatParts = (parts: ChapterOutline["parts"]) =>
    parts.map(({ part, title }) => `${part} ${title}`).join("; ");
  const reading = assignments.map(({ chapter, parts, isFirst, isLast, selection }) => {
    const start = isFirst ? "" : `, from ${parts[0]?.part}`;
    const end = isLast && !selection ? "" : `, through ${parts.at(-1)?.part}`;
    const range = start && end && parts.length === 1 ? `, ${parts[0]?.part}` : start + end;
    return `${linkChapter(chapter, `${chapter.number} ${chapter.title}`)}${range}`;
  });
  const due = assignments.map(({ chapter, parts, isFirst, isLast, selection }) => {
    const note =
      isFirst || !isLast
        ? ""
        : ` Submit ${selection ? formatSpan(selection.parts) : `all of chapter ${chapter.number}`}.`;
    return `- **${isLast ? "Due" : "Checkpoint"}:** ${formatParts(parts)}.${note}`;
  });
  const stretch = listDueChapters([week]).flatMap(({ chapter, selection, challenge }) =>
    chapter.parts.filter(
      ({ part, stretch }) =>
        (selection ? !selection.parts.includes(part) : stretch) && part !== challenge?.part,
    ),
  );
  const problemLink = linkChapter(
    problem.chapter,
    `Chapter ${problem.chapter.number}, problem ${problem.number}`,
    "#problems",
  );
  return [
    `### Week ${week.number} of ${weekCount}: ${week.theme}\n`,
    `- **Lectures:** (1) ${week.lectures[0]}. (2) ${week.lectures[1]}.`,
    `- **Reading:** ${[...reading, ...linkExcerpt(week, "../chapters/")].join("; ")}.`,
    ...week.papers.map(({ citation, sections }) => `- **Paper:** ${citation}. Read ${sections}.`),
    ...due,
    ...assignments.flatMap(({ challenge }) =>
      challenge ? [`- **Also required:** ${formatParts([challenge])}.`] : [],
    ),
    ...(stretch.length > 0 ? [`- **Optional:** ${formatParts(stretch)}.`] : []),
    `- **Written problem:** ${problemLink} (${problem.kind.toLowerCase()}).`,
    `- **Workload:** about ${Math.round(sumWeeklyHours(week))} hours, ${Math.round(sumChapterHours(week))} of them in the workbook.`,
  ].join("\n");
}

function listOmitted(weeks: readonly ScheduledWeek[], outlines: readonly ChapterOutline[]): ChapterOutline[] {
  return outlines.filter((outline) => !listDueChapters(weeks).some(({ chapter }) => chapter === outline));
}

const formatSpan = (parts: readonly string[]) => [...new Set([parts[0], parts.at(-1)])].join("–");

function formatRange({ chapter, parts, isFirst, isLast, selection, challenge }: WeeklyAssignment): string {
  const range = isFirst && isLast && !selection ? chapter.number : formatSpan(parts.map(({ part }) => part));
  return challenge ? `${range} and challenge ${challenge.part}` : range;
}

function linkChapter({ slug }: ChapterOutline, text: string, anchor = ""): string {
  return `[${text}](../chapters/${slug}.md${anchor})`;
}

/** Returns a link to the week's excerpt, if it has one. `folder` leads from the document to the chapters. */
function linkExcerpt({ excerpt }: ScheduledWeek, folder: string): string[] {
  if (!excerpt) return [];
  const { chapter, heading } = excerpt;
  return [`["${heading}"](${folder}${chapter.slug}.md#${slugifyHeading(heading)}) from ${chapter.number}`];
}

function formatTable(head: readonly string[], rows: readonly (readonly (string | number)[])[]): string {
  return [head, head.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}

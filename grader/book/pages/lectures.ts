/* Renders lectures.html, which lists the presentations and the recitation sheets. The scripts in lectures/ show them. */
import { slugifyHeading } from "#engine/course/slugify-heading.ts";
import { type PlannedWeek, termPlans } from "../syllabus/plans.ts";
import type { CourseChapter } from "./course.ts";
import { formatChapterTitle, renderDocument, renderLinkList } from "./document.tsx";

/** A week of one of the syllabus's plans, with the parts that it assigns. */
export interface RecitationWeek extends Pick<PlannedWeek, "theme" | "excerpt"> {
  readonly weekCount: number;
  readonly number: number;
  readonly chapters: readonly { readonly slug: string; readonly parts: readonly string[] }[];
}

const description =
  "Slides for each chapter, and a recitation sheet for each week, made from the chapters themselves.";

const keys = [
  [
    "Page Down, →, ↓, Space",
    "Goes forward: through a figure or a puzzle’s winning moves, to a question’s answer, and on to the next slide",
  ],
  ["Page Up, ←, ↑", "Goes back"],
  ["The same keys, held down or with Shift", "Move by whole slides"],
  ["F5 or F, and Escape", "Enter and leave full screen"],
  ["B or a period", "Blanks the screen, and brings it back"],
  ["N", "Opens the speaker’s notes in a window of their own"],
];

/** Lists the weeks of every plan. Unlike `buildSchedule`, it accepts a handout, and skips the weeks that need other chapters. */
export function listRecitationWeeks(course: readonly CourseChapter[]): RecitationWeek[] {
  return [...termPlans].flatMap(([weekCount, plan]) => {
    const assigned = new Set<string>();
    return plan.flatMap(({ theme, work, challenge, excerpt }, i) => {
      const chapters = work.map((item) => {
        const id = typeof item === "string" ? item : item[0];
        const { name: slug = "", parts: all = [] } =
          course.find(({ name }) => name.startsWith(id.slice(0, 2))) ?? {};
        const parts = all
          .slice(0, all.findIndex(({ part }) => part === id) + 1 || undefined)
          .filter(({ part, isStretch }) => (!isStretch || part === challenge) && !assigned.has(part))
          .map(({ part }) => part);
        for (const part of parts) assigned.add(part);
        return { slug, parts };
      });
      if (chapters.some(({ parts }) => parts.length === 0)) return [];
      return [{ weekCount, number: i + 1, theme, chapters, ...(excerpt && { excerpt }) }];
    });
  });
}

/** Renders the complete HTML document. */
export function renderLecturesPage(course: readonly CourseChapter[]): string {
  const weeks = listRecitationWeeks(course);
  const decks = course
    .filter(({ parts }) => parts.length > 0)
    .map((chapter) => `<a href="?slides=${chapter.name}">${formatChapterTitle(chapter)}</a>`);
  const plans = [...new Set(weeks.map(({ weekCount }) => weekCount))].map((count) => {
    const rows = weeks
      .filter(({ weekCount }) => weekCount === count)
      .map((week) => describeWeek(week, course));
    return `<h2>The plan for ${count} weeks</h2>${renderTable(["Week", "Topic", "Slides", "Recitation"], rows)}`;
  });
  const body = `<main id="text" tabindex="-1"><article class="page">
<div class="opening"><hgroup><h1>Lectures</h1><p>${description}</p></hgroup></div>
${renderTable(["Key", "What it does in a presentation"], keys)}
<p>The figures are live, so you can also click them. For a PDF, choose <i>Print</i> at the bottom right of a presentation,
and print that page.</p>
<h2>Slides by chapter</h2>${renderLinkList(decks)}${plans.join("\n")}</article></main>`;
  return renderDocument({ title: "Lectures", description, name: "lectures", course, body, data: { weeks } });
}

function describeWeek(week: RecitationWeek, course: readonly CourseChapter[]): string[] {
  const slides = week.chapters.map(({ slug, parts }) => {
    const span = [...new Set([parts[0], parts.at(-1)])].join("–");
    return `<a href="?slides=${slug}&amp;parts=${parts.join(",")}">${span}</a>`;
  });
  const [number, heading = ""] = week.excerpt ?? [];
  const source = number && course.find(({ name }) => name.startsWith(number));
  if (source) slides.push(`<a href="?slides=${source.name}#${slugifyHeading(heading)}">${heading}</a>`);
  const sheet = `?sheet=${week.weekCount}-${week.number}`;
  return [
    `${week.number}`,
    week.theme,
    slides.join(", "),
    `<a href="${sheet}">Sheet</a>, <a href="${sheet}&amp;key">key</a>`,
  ];
}

function renderTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const renderRow = (cells: readonly string[], tag: string) =>
    `<tr>${cells.map((cell) => `<${tag}>${cell}</${tag}>`).join("")}</tr>`;
  const body = rows.map((row) => renderRow(row, "td")).join("");
  return `<div class="wide" tabindex="0"><table><thead>${renderRow(head, "th")}</thead><tbody>${body}</tbody></table></div>`;
}

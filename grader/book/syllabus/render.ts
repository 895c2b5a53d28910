/* Rewrites the regions between `<!-- generated: NAME -->` and `<!-- end -->` in the syllabus, the preface and the README. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { getOptionalFile } from "#engine/course/chapter-text.ts";
import { estimatePathHours } from "#engine/course/core.ts";
import { formatPartRange } from "#engine/course/learning-path.ts";
import { selectShortSections } from "#engine/course/short-course.ts";
import { slugifyHeading } from "#engine/course/slugify-heading.ts";
import { createAuthoringError } from "#engine/variants/authoring-error.ts";
import { formatTopics, sumMinutes } from "../lectures/topics.ts";
import { learningOutcomes, moduleComponents, modulePlan, termPlans } from "./plans.ts";
import {
  buildModule,
  buildSchedule,
  type ChapterOutline,
  getAssignmentKey,
  getAssignmentPoints,
  listCoreParts,
  listDueChapters,
  type ScheduledLecture,
  type ScheduledProblem,
  type ScheduledWeek,
  type ScheduledWork,
  scheduleLectures,
  sumChapterHours,
  sumWeeklyHours,
  type WeeklyAssignment,
} from "./schedule.ts";

const documents = ["docs/syllabus.md", "chapters/preface.md", "README.md"];
/** The British format omits the serial comma, as the course does. */
const list = new Intl.ListFormat("en-GB");

/** Returns the up-to-date text of each document, by its path relative to `root`. */
export function renderSyllabusDocuments(
  root: string,
  outlines: readonly ChapterOutline[],
): Map<string, string> {
  const regions = {
    outcomes: renderOutcomes(),
    paths: renderPaths(outlines),
    "main-path": renderMainPath(outlines),
    "short-course": renderShortCourse(outlines),
    module: renderModule(outlines),
  };
  const render = (path: string) =>
    readFileSync(join(root, path), "utf8")
      .replace(
        new RegExp(`(?<=<!-- generated: (${Object.keys(regions).join("|")}) -->).*?(?=<!-- end -->)`, "gs"),
        (_, name: keyof typeof regions) => `\n\n${regions[name]}\n\n`,
      )
      .replace(
        /(<!-- generated: syllabus (\d+) -->).*?<!-- end -->/gs,
        (_, marker: string, weekCount: string) => {
          const plan = termPlans.get(Number(weekCount));
          if (!plan) throw createAuthoringError(path, `${marker} names no known plan.`);
          return `${marker}\n\n${renderSyllabus(buildSchedule(plan, outlines), scheduleLectures(plan, outlines))}\n\n<!-- end -->`;
        },
      );
  return new Map(documents.map((path) => [path, render(path)]));
}

function renderOutcomes(): string {
  const rows = learningOutcomes.map(({ name, ability, taughtIn }) => [
    name,
    ability,
    taughtIn.join(", ") || "the weekly papers",
  ]);
  return formatTable(["Outcome", "By the end of the course, you should be able to", "Taught in"], rows);
}

/** Renders the size of the main path, and of what it leaves out, for the preface. */
function renderMainPath(outlines: readonly ChapterOutline[]): string {
  const coreParts = outlines.flatMap(listCoreParts);
  const coreHours = estimatePathHours(outlines.flatMap(({ core }) => core));
  const optional = outlines.flatMap(({ parts }) => parts).filter(({ part }) => !coreParts.includes(part));
  const optionalHours = estimatePathHours(optional.flatMap(({ effort }) => effort ?? []));
  return `The main path has ${coreParts.length} parts, and takes about ${coreHours} hours with its readings.
The ${optional.length} optional parts would take another ${optionalHours}.`;
}

const listShortSections = ({ number, core }: ChapterOutline) => selectShortSections(number, core);

/** Renders the README's offer of the two paths. */
function renderPaths(outlines: readonly ChapterOutline[]): string {
  const shortHours = estimatePathHours(outlines.flatMap(listShortSections));
  const mainHours = estimatePathHours(outlines.flatMap(({ core }) => core));
  return `[The short course](chapters/preface.md#the-short-course) takes about **${shortHours} hours**, and builds a partitioner,
a quorum store, vector clocks, two-phase commit and Raft.
[The main path](chapters/preface.md#the-main-path) takes about **${mainHours} hours**, and goes on to the database.
The hours leave out the puzzles, openings and recaps. Allow more if the subject is new to you.`;
}

/** Renders the size of the short course, and its parts, for the preface. */
function renderShortCourse(outlines: readonly ChapterOutline[]): string {
  const sections = outlines.flatMap(listShortSections);
  const rows = outlines.flatMap((outline) => {
    const parts = listShortSections(outline).flatMap(({ part }) => part ?? []);
    return parts.length > 0
      ? [[`[${outline.number} ${outline.title}](${outline.slug}.md)`, formatPartRange(parts)]]
      : [];
  });
  const count = sections.filter(({ part }) => part).length;
  return `The short course has ${count} parts, and takes about ${estimatePathHours(sections)} hours with its readings.
That leaves out the puzzles, openings and recaps, and someone who is new to the subject should allow more.

${formatTable(["Chapter", "Parts"], rows)}`;
}

function renderModule(outlines: readonly ChapterOutline[]): string {
  const weeks = buildModule(outlines);
  const lectures = scheduleLectures(modulePlan, outlines);
  const { programming, final } = moduleComponents;
  return [
    formatSchedule(weeks.map((week) => formatWeekRow(week, week.theme, sumChapterHours(week)))),
    formatTable(
      ["Week", "Lecture", "Minutes", "To hand in"],
      lectures.map((lecture, i) => [
        lecture.week,
        linkLecture(lecture),
        sumMinutes(lecture.topics),
        formatPackCommand(weeks[i]?.assignments ?? []),
      ]),
    ),
    `Programming counts for ${programming.weight}% of the grade, and a final exam of ${final.points} points for ${final.weight}%.`,
  ].join("\n\n");
}

function formatSchedule(rows: readonly (string | number)[][]): string {
  return formatTable(["Week", "Topic", "Parts due", "Marked as", "Out of", "Hours"], rows);
}

function formatWeekRow({ number, assignments }: ScheduledWork, topic: string, hours: number) {
  return [
    number,
    topic,
    assignments.map(formatRange).join(", "),
    assignments.map((due) => `${getAssignmentKey(due)} (${getAssignmentPoints(due)} points)`).join(", "),
    assignments.reduce((sum, due) => sum + getAssignmentPoints(due), 0),
    Math.round(hours),
  ];
}

function formatPackCommand(assignments: readonly WeeklyAssignment[]): string {
  return `\`npm run pack ${assignments.map(({ chapter }) => chapter.number).join(" ")}\``;
}

function renderSyllabus(weeks: readonly ScheduledWeek[], lectures: readonly ScheduledLecture[]): string {
  const rows = weeks.map((week) =>
    formatWeekRow(
      week,
      `${week.theme}${week.hasMidterm ? ", and the **midterm**" : ""}`,
      sumWeeklyHours(week),
    ),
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
    formatSchedule(rows),
    `The midterm covers the assigned parts and readings of chapters ${list.format(midterm)}, and the final ` +
      "covers the whole term.",
    "For the instructor, these commands set up the deadlines, and write both exams:",
    [
      `    npm run class init ../class -- --weeks=${weeks.length} --start=2027-01-11`,
      exam(`--name=midterm --chapters="${midterm.join(",")}" --points=21`),
      exam("--name=final --avoid=midterm --points=31"),
    ].join("\n"),
    ...weeks.map((week) => renderWeek(week, weeks.length, lectures)),
  ].join("\n\n");
}

function renderWeek(week: ScheduledWeek, weekCount: number, lectures: readonly ScheduledLecture[]): string {
  const { assignments, problem, recitation } = week;
  const formatParts = (parts: readonly { part: string; title: string }[]) =>
    parts.map(({ part, title }) => `${part} ${title}`).join("; ");
  const due = assignments.map(({ parts }) => `- **Due:** ${formatParts(parts)}.`);
  const { chapter, title, isInCore } = recitation.puzzle;
  const puzzleLink = linkChapter(chapter, `"${title}"`, `#${slugifyHeading(`Puzzle: ${title}`)}`, isInCore);
  return [
    `### Week ${week.number} of ${weekCount}: ${week.theme}\n`,
    ...lectures.filter((lecture) => lecture.week === week.number).map(formatLecture),
    `- **Recitation:** ${formatProblem(recitation.problem)}, and the puzzle ${puzzleLink} from chapter ${chapter.number}.`,
    `- **Reading:** ${assignments.map(formatReading).join("; ")}.`,
    ...week.papers.map(({ citation, sections }) => `- **Paper:** ${citation}. Read ${sections}.`),
    ...due,
    ...assignments.flatMap(({ challenge }) =>
      challenge ? [`- **Also required:** ${formatParts([challenge])}.`] : [],
    ),
    `- **To hand in:** ${formatPackCommand(assignments)}.`,
    `- **Written problem:** ${formatProblem(problem)}.`,
    `- **Workload:** about ${Math.round(sumWeeklyHours(week))} hours, ${Math.round(sumChapterHours(week))} of them in the workbook.`,
  ].join("\n");
}

/** The core is read without gaps. The parts on the second page are named one by one, since others lie between them. */
function formatReading({ chapter, sections, parts, challenge }: WeeklyAssignment): string {
  const passages: string[] = [];
  if (sections[0]) {
    const previous = chapter.core[chapter.core.indexOf(sections[0]) - 1];
    const end = sections.at(-1) === chapter.core.at(-1) ? "the recap" : sections.at(-1)?.part;
    passages.push(`${previous ? `from the end of ${previous.part} ` : ""}through ${end}`);
  }
  const further = [...parts, ...(challenge ? [challenge] : [])]
    .filter(({ part }) => !listCoreParts(chapter).includes(part))
    .map(({ part, title }) => linkChapter(chapter, part, `#${slugifyHeading(`${part} ${title}`)}`, false));
  if (further.length > 0) passages.push(list.format(further));
  return `${linkChapter(chapter, `${chapter.number} ${chapter.title}`)}, ${passages.join(", and then ")}`;
}

function formatLecture(lecture: ScheduledLecture): string {
  const { number, topics } = lecture;
  if (topics.length === 0) return `- **Lecture ${number}:** the midterm exam.`;
  return `- **Lecture ${number}:** ${linkLecture(lecture)}, ${sumMinutes(topics)} minutes.`;
}

/** The link works while `npm start` is running on its usual port. */
function linkLecture({ page, topics }: ScheduledLecture): string {
  return `[${formatTopics(topics)}](http://127.0.0.1:4040/${page}.html)`;
}

function formatProblem({ chapter, number, kind }: ScheduledProblem): string {
  return `${linkChapter(chapter, `Chapter ${chapter.number}, problem ${number}`, "#problems", false)} (${kind.toLowerCase()})`;
}

function formatRange({ parts, challenge }: WeeklyAssignment): string {
  const range = formatPartRange(parts);
  return challenge ? `${range} and challenge ${challenge.part}` : range;
}

function linkChapter({ slug }: ChapterOutline, text: string, anchor = "", isInCore = true): string {
  return `[${text}](../chapters/${isInCore ? `${slug}.md` : getOptionalFile(slug)}${anchor})`;
}

function formatTable(head: readonly string[], rows: readonly (readonly (string | number)[])[]): string {
  return [head, head.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}

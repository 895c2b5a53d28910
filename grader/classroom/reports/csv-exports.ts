/*
 * The CSV exports. Canvas and Moodle both erase an existing grade when they import an empty cell, and have no way to skip
 * one. Their files therefore leave out the students who have no mark at all, and every column in which anyone else lacks one.
 */
import { stringify } from "csv-stringify/sync";
import { listLayers } from "#engine/course/layers.ts";
import { joinWords } from "#lib/text";
import { explainCourseTotal, flagSupervisedWork } from "../gradebook/course-total.ts";
import type { ChapterMark, CourseTotal, Gradebook } from "../gradebook/gradebook.ts";
import { roundPoints } from "../gradebook/marks.ts";
import { findParticipant, getMoodleMaximum } from "../gradebook/platform-facts.ts";
import { listScoreColumns, programming } from "../gradebook/policy.ts";
import type { Student } from "../gradebook/roster.ts";
import { describeStack, explainMark, listChapterMarks, listFlags } from "./marks.ts";
import { toStudentView } from "./student-view.ts";

/**
 * Puts an apostrophe before anything that a spreadsheet could take for a formula. That includes text after a separator
 * in the middle of a cell, because a spreadsheet that splits at semicolons or tabs ignores our quotes.
 */
function defuseFormulas(text: string): string {
  return text.replace(/[\p{Cc}\p{Zl}\p{Zp}]/gu, " ").replace(/(^|[,;])([\s"]*)(?=[=+\-@＝＋－＠])/g, "$1$2'");
}

function toCsv(rows: readonly (readonly (string | number | undefined)[])[], bom = false): string {
  return stringify([...rows], { bom, record_delimiter: "windows", cast: { string: defuseFormulas } });
}

/** Returns the whole term for a spreadsheet. A cell is empty if there is no mark, which is not the same as 0. */
export function toGradebookCsv({ chapters, rows }: Gradebook): string {
  const partPoints = rows.map(({ marks }) => getPartPoints(marks));
  // The columns come from the stored results, because an earlier grader may have had other parts or points.
  const partColumns = [...new Set(partPoints.flatMap((points) => [...points.keys()]))].sort();
  const columns = chapters.flatMap(({ slug, maxPoints }) => {
    const number = slug.slice(0, 2);
    const stack = listLayers(slug).length > 0 ? [`${number} stack`] : [];
    return [`${slug} (${maxPoints})`, `${number} raw`, `${number} days late`, `${number} status`, ...stack];
  });
  const records = rows.map(({ student: { login, name, email, id }, marks, points, course }, index) => [
    ...[login, name, email, id, points],
    ...marks.flatMap((mark) => [
      mark.points,
      mark.submission?.rawPoints,
      mark.submission?.daysLate,
      [...(mark.submission ? ["graded"] : []), ...listFlags(mark)].join(" "),
      ...(listLayers(mark.chapter).length > 0 ? [describeStack(mark.submission)] : []),
    ]),
    ...partColumns.map((heading) => partPoints[index]?.get(heading)),
    ...listCourseCells(course).map(([, value]) => value),
  ]);
  const courseColumns = listCourseCells(rows[0]?.course).map(([heading]) => heading);
  // Without a byte order mark, Excel misreads names that aren't ASCII.
  return toCsv(
    [["login", "name", "email", "id", "total", ...columns, ...partColumns, ...courseColumns], ...records],
    true,
  );
}

/** Returns what each part earned in the tests, before any penalty or override, by a heading such as "08.1 (14)". */
function getPartPoints(marks: readonly ChapterMark[]): Map<string, number> {
  const parts = marks.flatMap(({ submission }) => submission?.report.parts ?? []);
  return new Map(
    parts.map(({ part, stretch, points, maxPoints }) => [
      `${part}${stretch ? " optional" : ""} (${maxPoints})`,
      points,
    ]),
  );
}

/** Returns a row's cells about the course total, each with its heading. */
function listCourseCells(
  course: CourseTotal | undefined,
): [heading: string, value: string | number | undefined][] {
  if (!course) return [];
  const columns = course.components.flatMap(({ name, items }) => (name === programming ? [] : items));
  return [
    ...columns.map(({ name, maxPoints, points, status }): [string, string | number | undefined] => [
      `${name} (${maxPoints})`,
      status === "excused" ? status : points,
    ]),
    ["course warning", flagSupervisedWork(course)],
    ["supervised %", course.supervisedPercent],
    ["course %", course.percent],
    ["course % at least", course.minPercent],
    ["course explanation", explainCourseTotal(course).join(" ")],
  ];
}

/** A column to import into a learning platform: a chapter, a column of scores.csv, or the course total. */
interface ExportedColumn {
  readonly name: string;
  readonly maxPoints: number;
  /** The maximum grade of its assignment in Moodle, if a worksheet has stated one. */
  readonly moodleMaximum?: number | undefined;
  /** One cell for each row of the gradebook. */
  readonly cells: readonly ExportedCell[];
}

interface ExportedCell {
  readonly points?: number | undefined;
  readonly isExcused?: boolean | undefined;
  /** The sentences that explain the mark to the student. */
  readonly feedback?: readonly string[] | undefined;
  /** What the instructor can do if there is no mark. */
  readonly remedy?: string;
}

const isMarked = ({ points, isExcused }: ExportedCell = {}) => points !== undefined || isExcused;

/** An excusal ahead of an exam isn't enough to export its column, which would be empty for everyone else. */
const hasMarks = ({ cells }: ExportedColumn) =>
  cells.some(({ points }) => points !== undefined) || cells.every(({ isExcused }) => isExcused);

/** Returns the chapters, the columns of scores.csv and the course total, leaving out any without marks. */
function listColumns(gradebook: Gradebook): ExportedColumn[] {
  const { folder, rows } = gradebook;
  const chapters = gradebook.chapters.map(({ slug, title, maxPoints }) => ({
    name: `${slug.slice(0, 2)} ${title}`,
    maxPoints,
    moodleMaximum: getMoodleMaximum(folder.platformFacts.get(slug)),
    cells: listChapterMarks(gradebook, slug).map(({ mark }) => ({
      points: mark.points,
      isExcused: mark.isExcused,
      // The reasons why work is ungraded may quote the grader's errors, which students mustn't see.
      feedback: explainMark(toStudentView(mark)),
      remedy: suggestRemedy(mark),
    })),
  }));
  const scores = listScoreColumns(folder.policy).map(({ name, maxPoints }) => {
    const cells = rows.map(({ course }) => {
      const item = course?.components.flatMap(({ items }) => items).find((other) => other.name === name);
      return {
        points: item?.points,
        isExcused: item?.status === "excused",
        remedy: "Fill in scores.csv, with 0 for work that wasn't done.",
      };
    });
    return { name, maxPoints, cells };
  });
  const totals = rows.map(({ course }) => ({
    points: course?.percent,
    isExcused: course?.weight === 0,
    remedy: "A total needs all of the student's other marks.",
    feedback: course && explainCourseTotal(course),
  }));
  return [...chapters, ...scores, { name: "total", maxPoints: 100, cells: totals }].filter(hasMarks);
}

function suggestRemedy({ status, due }: ChapterMark): string {
  if (status === "ungraded") return "Grade a corrected submission, or set the mark with an override.";
  return due === undefined
    ? 'Give the chapter a "due" date in class.json, after which missing work earns 0.'
    : "Grade again after their deadline, when missing work earns 0.";
}

/** Decides which students and columns a platform's file has. Someone whom it doesn't list can't hold a column back. */
function planExport(
  { rows }: Gradebook,
  candidates: readonly ExportedColumn[],
  isOnPlatform: (student: Student) => boolean = () => true,
) {
  const listed = rows
    .map(({ student }, index) => ({ student, index }))
    .filter(
      ({ student, index }) => isOnPlatform(student) && candidates.some(({ cells }) => isMarked(cells[index])),
    );
  const gaps = candidates.flatMap((column) =>
    listed
      .filter(({ index }) => !isMarked(column.cells[index]))
      .map(({ student, index }) => ({ column, student, remedy: column.cells[index]?.remedy })),
  );
  const columns = candidates.filter((column) => !gaps.some((gap) => gap.column === column));
  const records = listed.map(({ student, index }) => ({
    student,
    cells: columns.map((column): ExportedCell => column.cells[index] ?? {}),
  }));
  return { columns, records, gaps };
}

function planCanvasExport(gradebook: Gradebook) {
  return planExport(gradebook, [...listColumns(gradebook), ...listSupervisedColumn(gradebook)]);
}

function planMoodleExport(gradebook: Gradebook) {
  const worksheets = [...gradebook.folder.platformFacts.values()].filter(({ moodle }) => moodle.length > 0);
  return planExport(
    gradebook,
    listColumns(gradebook),
    (student) => worksheets.length === 0 || worksheets.some((facts) => findParticipant(facts, student)),
  );
}

const maxNamedStudents = 10;

/** Says which columns the platforms' files leave out, whose marks they lack, and what to do. It is empty if there are none. */
export function explainWithheldColumns(gradebook: Gradebook): string[] {
  // Canvas's file is made from every student and column that Moodle's is, so it has all the gaps.
  const { gaps } = planCanvasExport(gradebook);
  if (gaps.length === 0) return [];
  const withheldFromMoodle = new Set(planMoodleExport(gradebook).gaps.map(({ column }) => column.name));
  const lines = [...new Set(gaps.map(({ column }) => column))].map((column) => {
    const own = gaps.filter((gap) => gap.column === column);
    const advice = [...new Set(own.map(({ remedy }) => remedy))].map((remedy) => {
      const logins = own.filter((gap) => gap.remedy === remedy).map(({ student }) => student.login);
      const rest = logins.length > maxNamedStudents ? [`${logins.length - maxNamedStudents} more`] : [];
      return `No mark for ${joinWords([...logins.slice(0, maxNamedStudents), ...rest])}. ${remedy}`;
    });
    const files = withheldFromMoodle.has(column.name) ? "canvas.csv and moodle.csv" : "canvas.csv";
    return `"${column.name}" is left out of ${files}. ${advice.join(" ")}`;
  });
  return [
    ...lines,
    'You can also list the work under "excused" in class.json, or give a student who has left the status "dropped" in roster.csv.',
  ];
}

/** Returns a column with 1 or 0 for each student with a total, unless the class has no such students with supervised work. */
function listSupervisedColumn({ rows }: Gradebook): ExportedColumn[] {
  const cells = rows.map(({ course }): ExportedCell => {
    if (!course || course.awaited.length > 0) return { remedy: "It is exported with the total." };
    if (course.supervisedPercent === undefined) return { isExcused: true };
    return { points: flagSupervisedWork(course) ? 0 : 1 };
  });
  return cells.some(({ points }) => points !== undefined)
    ? [{ name: "supervised minimum met", maxPoints: 1, cells }]
    : [];
}

/**
 * Returns a file for Canvas's Grades > Import. Canvas requires these five columns in this order, finds a student by ID,
 * then by login, and then by name, and asks which assignment is meant unless one has exactly the column's title
 * (lib/gradebook_importer.rb in instructure/canvas-lms). The grade "EX" excuses a student. It imports no feedback, so
 * the rule on supervised work gets a column of its own.
 */
export function toCanvasCsv(gradebook: Gradebook): string {
  const { columns, records } = planCanvasExport(gradebook);
  return toCsv([
    ["Student", "ID", "SIS User ID", "SIS Login ID", "Section", ...columns.map(({ name }) => name)],
    ["Points Possible", "", "", "", "", ...columns.map(({ maxPoints }) => maxPoints)],
    ...records.map(({ student, cells }) => [
      student.name,
      // Canvas reads an ID with Ruby's `to_i`, so "123abc" would give the mark to user 123.
      /^\d+$/.test(student.id ?? "") ? student.id : "",
      ...["", student.login, ""],
      ...cells.map(({ points, isExcused }) => (isExcused ? "EX" : points)),
    ]),
  ]);
}

/**
 * Returns a file for Moodle's Grades > Import > CSV file, where the instructor picks the column that identifies users.
 * One unknown user cancels the whole import (grade/import/csv/classes/load_data.php in moodle/moodle), so once there are
 * worksheets, it has only the people whom one of them lists. A chapter's marks are scaled to its worksheet's maximum grade.
 * An excused student gets an empty cell, which erases any grade from an earlier import.
 */
export function toMoodleCsv(gradebook: Gradebook): string {
  const { columns, records } = planMoodleExport(gradebook);
  const headings = columns.flatMap(({ name, cells }) =>
    cells[0]?.feedback ? [name, `${name} feedback`] : name,
  );
  return toCsv([
    ["username", "email", "id", ...headings],
    ...records.map(({ student, cells }) => [
      // Moodle's user names are always lowercase.
      ...[student.login.toLowerCase(), student.email, student.id],
      ...columns.flatMap((column, index) => toMoodleCells(column, cells[index])),
    ]),
  ]);
}

function toMoodleCells(
  { maxPoints, moodleMaximum = maxPoints }: ExportedColumn,
  { points, feedback }: ExportedCell = {},
) {
  if (!feedback) return [points];
  const isScaled = points !== undefined && moodleMaximum !== maxPoints;
  const note = isScaled ? [`Moodle shows the mark out of ${moodleMaximum} instead of ${maxPoints}.`] : [];
  return [
    isScaled ? roundPoints((points * moodleMaximum) / maxPoints) : points,
    // Moodle displays feedback as HTML, and these sentences quote the names of submitted files.
    [...feedback, ...note].join(" ").replaceAll("<", "‹").replaceAll(">", "›"),
  ];
}

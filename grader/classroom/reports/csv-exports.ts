/*
 * The CSV exports. Canvas and Moodle both erase an existing grade when they import an empty cell, so their files have
 * one column of marks each, and leave out the students who have no mark yet.
 */
import { stringify } from "csv-stringify/sync";
import { listLayers } from "#engine/course/layers.ts";
import { explainCourseTotal, flagSupervisedWork } from "../gradebook/course-total.ts";
import type { CourseTotal, Gradebook, GradebookChapter } from "../gradebook/gradebook.ts";
import { roundPoints } from "../gradebook/marks.ts";
import { findParticipant, getMoodleMaximum, type PlatformFacts } from "../gradebook/platform-facts.ts";
import { listScoreColumns, programming } from "../gradebook/policy.ts";
import type { Student } from "../gradebook/roster.ts";
import { describeStack, explainMark, listFlags, type StudentMark } from "./marks.ts";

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
  const columns = chapters.flatMap(({ slug, maxPoints }) => {
    const number = slug.slice(0, 2);
    const stack = listLayers(slug).length > 0 ? [`${number} stack`] : [];
    return [`${slug} (${maxPoints})`, `${number} raw`, `${number} days late`, `${number} status`, ...stack];
  });
  const records = rows.map(({ student: { login, name, email, id }, marks, points, course }) => [
    ...[login, name, email, id, points],
    ...marks.flatMap((mark) => [
      mark.points,
      mark.submission?.rawPoints,
      mark.submission?.daysLate,
      [...(mark.submission ? ["graded"] : []), ...listFlags(mark)].join(" "),
      ...(listLayers(mark.chapter).length > 0 ? [describeStack(mark.submission)] : []),
    ]),
    ...listCourseCells(course).map(([, value]) => value),
  ]);
  const courseColumns = listCourseCells(rows[0]?.course).map(([heading]) => heading);
  // Without a byte order mark, Excel misreads names that aren't ASCII.
  return toCsv([["login", "name", "email", "id", "total", ...columns, ...courseColumns], ...records], true);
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
export interface ExportedColumn {
  readonly name: string;
  readonly maxPoints: number;
  readonly cells: readonly {
    readonly student: Student;
    readonly points: number | undefined;
    readonly isExcused?: boolean | undefined;
    /** For a course total that includes supervised work, whether that is enough for a pass. */
    readonly meetsSupervisedMinimum?: boolean | undefined;
    /** The sentences that explain the mark to the student. */
    readonly feedback: readonly string[];
  }[];
}

/** Returns a chapter's marks as a column to import. */
export function toChapterColumn(
  { slug, title, maxPoints }: GradebookChapter,
  marks: readonly StudentMark[],
): ExportedColumn {
  const cells = marks.map(({ student, mark }) => ({
    student,
    points: mark.points,
    isExcused: mark.isExcused,
    feedback: explainMark(mark),
  }));
  return { name: `${slug.slice(0, 2)} ${title}`, maxPoints, cells };
}

/** Returns the columns of scores.csv and then the course total, leaving out any in which nobody has a mark. */
export function listCourseColumns({ folder, rows }: Gradebook): ExportedColumn[] {
  const scores = listScoreColumns(folder.policy).map(({ name, maxPoints }) => {
    const cells = rows.map(({ student, course }) => {
      const item = course?.components.flatMap(({ items }) => items).find((other) => other.name === name);
      return { student, points: item?.points, isExcused: item?.status === "excused", feedback: [] };
    });
    return { name, maxPoints, cells };
  });
  const cells = rows.flatMap(({ student, course }) => {
    if (!course) return [];
    const meetsSupervisedMinimum =
      course.supervisedPercent === undefined ? undefined : !flagSupervisedWork(course);
    return { student, points: course.percent, meetsSupervisedMinimum, feedback: explainCourseTotal(course) };
  });
  return [...scores, { name: "total", maxPoints: 100, cells }].filter(
    (column) => keepMarked(column).length > 0,
  );
}

const keepMarked = ({ cells }: ExportedColumn) =>
  cells.filter(({ points, isExcused }) => points !== undefined || isExcused);

/**
 * Returns a file for Canvas's Grades > Import. Canvas requires these five columns in this order, finds a student by ID,
 * then by login, and then by name, and asks which assignment is meant unless one has exactly the column's title
 * (lib/gradebook_importer.rb in instructure/canvas-lms). The grade "EX" excuses a student. It imports no feedback, so
 * the rule on supervised work gets a column of its own, in which no cell is empty.
 */
export function toCanvasCsv(column: ExportedColumn): string {
  const hasRule = column.cells.some(({ meetsSupervisedMinimum }) => meetsSupervisedMinimum !== undefined);
  const toRuleCells = (value: string | number) => (hasRule ? [value] : []);
  return toCsv([
    [
      "Student",
      "ID",
      "SIS User ID",
      "SIS Login ID",
      "Section",
      column.name,
      ...toRuleCells("supervised minimum met"),
    ],
    ["Points Possible", "", "", "", "", column.maxPoints, ...toRuleCells(1)],
    ...keepMarked(column).map(({ student, points, meetsSupervisedMinimum }) => [
      student.name,
      // Canvas reads an ID with Ruby's `to_i`, so "123abc" would give the mark to user 123.
      /^\d+$/.test(student.id ?? "") ? student.id : "",
      ...["", student.login, "", points ?? "EX"],
      ...toRuleCells(meetsSupervisedMinimum === undefined ? "EX" : Number(meetsSupervisedMinimum)),
    ]),
  ]);
}

/**
 * Returns a file for Moodle's Grades > Import > CSV file, where the instructor picks the column that identifies users.
 * One unknown user cancels the whole import (grade/import/csv/classes/load_data.php in moodle/moodle). Given the
 * assignment's worksheet, it has only the people whom that lists, and the marks are scaled to its maximum grade.
 * An excused student gets an empty cell, which erases any grade from an earlier import.
 */
export function toMoodleCsv(column: ExportedColumn, facts?: PlatformFacts): string {
  const { name, maxPoints } = column;
  const max = getMoodleMaximum(facts) ?? maxPoints;
  const scaled = max === maxPoints ? [] : [`Moodle shows the mark out of ${max} instead of ${maxPoints}.`];
  const scale = (points: number | undefined) =>
    points !== undefined && scaled.length > 0 ? roundPoints((points * max) / maxPoints) : points;
  const listed = keepMarked(column).filter(
    ({ student }) => !facts?.moodle.length || findParticipant(facts, student),
  );
  return toCsv([
    ["username", "email", "id", name, `${name} feedback`],
    ...listed.map(({ student, points, feedback }) => [
      // Moodle's user names are always lowercase.
      ...[student.login.toLowerCase(), student.email, student.id, scale(points)],
      // Moodle displays feedback as HTML, and these sentences quote the names of submitted files.
      [...feedback, ...scaled].join(" ").replaceAll("<", "‹").replaceAll(">", "›"),
    ]),
  ]);
}

/*
 * The CSV exports. Canvas and Moodle both erase a grade when they import an empty cell, but leave alone a student who has
 * no row. Each column therefore gets a file of its own, without the students who have no mark in it. A held mark does
 * get an empty cell, since whatever was imported before may be wrong.
 */

import { stringify } from "csv-stringify/sync";
import { listLayers } from "#engine/course/layers.ts";
import { joinWords } from "#lib/text";
import { explainCourseTotal, flagSupervisedWork } from "../gradebook/course-total.ts";
import {
  type ExportedCell,
  type ExportedColumn,
  isMarked,
  listExportedColumns,
} from "../gradebook/exported-columns.ts";
import { findAssignmentMark } from "../gradebook/format-marks.ts";
import type { CourseTotal, Gradebook, GradebookRow } from "../gradebook/gradebook.ts";
import { isStarted, selectMarks } from "../marking/assignments.ts";
import type { ColumnMark, GradebookAssignment } from "../marking/mark-types.ts";
import { roundPoints } from "../marking/points.ts";
import { getChapterSlug, getColumnKey } from "../settings/columns.ts";
import { programming } from "../settings/policy.ts";
import { findMoodleRows } from "../work/platform-facts.ts";
import {
  describeStack,
  explainAssignmentMark,
  explainMark,
  listAssignmentChanges,
  listFlags,
} from "./marks.ts";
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

/**
 * Returns the whole term for a spreadsheet: the assignments' marks as they are exported, and then their breakdown by chapter and
 * by part. A cell is empty if there is no mark, which is not the same as 0.
 */
export function toGradebookCsv({ assignments: all, columns: markedColumns, rows }: Gradebook): string {
  const assignments = all.filter(isStarted);
  const assignmentColumns = assignments.map(({ name, maxPoints }) => `assignment ${name} (${maxPoints})`);
  const partPoints = rows.map(({ marks }) => getPartPoints(marks));
  // The columns come from the stored results, because an earlier grader may have had other parts or points.
  const partColumns = [...new Set(partPoints.flatMap((points) => [...points.keys()]))].sort();
  const columns = markedColumns.flatMap(({ slug, maxPoints }) => {
    const number = getColumnKey(slug);
    const stack = listLayers(getChapterSlug(slug)).length > 0 ? [`${number} stack`] : [];
    return [`${slug} (${maxPoints})`, `${number} raw`, `${number} days late`, `${number} status`, ...stack];
  });
  const records = rows.map((row, index) => [
    row.student.login,
    row.student.name,
    row.student.email,
    row.student.id,
    ...assignments
      .map((assignment) => findAssignmentMark(row, assignment))
      .map(({ points, isExcused }) => (isExcused ? "excused" : points)),
    ...row.marks.flatMap((mark) => [
      mark.points,
      mark.submission?.rawPoints,
      mark.submission?.daysLate,
      [...(mark.submission ? ["graded"] : []), ...listFlags(mark)].join(" "),
      ...(listLayers(getChapterSlug(mark.column)).length > 0 ? [describeStack(mark.submission)] : []),
    ]),
    ...partColumns.map((heading) => partPoints[index]?.get(heading)),
    ...listCourseCells(row.course).map(([, value]) => value),
  ]);
  const courseColumns = listCourseCells(rows[0]?.course).map(([heading]) => heading);
  // Without a byte order mark, Excel misreads names that aren't ASCII.
  return toCsv(
    [
      ["login", "name", "email", "id", ...assignmentColumns, ...columns, ...partColumns, ...courseColumns],
      ...records,
    ],
    true,
  );
}

/** Returns what each part earned in the tests, before any penalty or override, by a heading such as "08.1 (14)". */
function getPartPoints(marks: readonly ColumnMark[]): Map<string, number> {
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

/** Returns the sentences that explain a mark to the student, or undefined if the column has no feedback. */
function explainCell({ kind, assignment }: ExportedColumn, { row }: ExportedCell): string[] | undefined {
  if (kind === "total") return row.course && explainCourseTotal(row.course);
  if (!assignment) return undefined;
  const total = findAssignmentMark(row, assignment);
  return [
    ...explainAssignmentMark(total),
    // The reason why a regrade failed may quote the grader's errors, which students mustn't see.
    ...selectMarks(assignment, row.marks).flatMap((mark) => [
      ...labelChapter(assignment, mark),
      ...explainMark(toStudentView(mark)),
    ]),
  ];
}

const labelChapter = ({ columns }: GradebookAssignment, { column }: ColumnMark) =>
  columns.length > 1 ? [`Chapter ${getColumnKey(column)}:`] : [];

/** Says why a student has no mark in a column, and what the instructor can do. */
function explainOmission({ kind, assignment }: ExportedColumn, row: GradebookRow): string {
  if (kind === "score")
    return "Their cell in scores.csv is empty. Fill it in, with 0 for work that wasn't done.";
  if (!assignment) return "One of their other marks isn't in yet.";
  const marks = selectMarks(assignment, row.marks);
  const awaited = marks.filter((mark) => !isMarked(mark));
  const blocking = awaited[0];
  if (!blocking) return `Not every chapter has been collected.${suggestCollecting(assignment)}`;
  const isOfAllChapters = marks.every((mark) => awaited.includes(mark) && mark.status === blocking.status);
  return [...(isOfAllChapters ? [] : labelChapter(assignment, blocking)), explainNoMark(blocking)].join(" ");
}

/** Explains each assignment that has no file, although some of its chapters have marks. */
function explainMissingFiles({ assignments, rows }: Gradebook): string[] {
  return assignments.flatMap((assignment) => {
    const marks = rows.map((row) => findAssignmentMark(row, assignment));
    const hasPoints = ({ points }: { points: number | undefined }) => points !== undefined;
    if (
      marks.some((mark) => hasPoints(mark) || mark.isHeld) ||
      !marks.some(({ breakdown }) => breakdown.some(hasPoints))
    )
      return [];
    const advice = suggestCollecting(assignment);
    return `There is no ${assignment.slug}.csv yet, because nobody has a mark for every chapter of that assignment.${advice}`;
  });
}

function suggestCollecting({ columns }: GradebookAssignment): string {
  const keys = columns.filter(({ isCollected }) => !isCollected).map(({ slug }) => getColumnKey(slug));
  return keys.length > 0 ? ` Grade its export with --chapters="${keys.join(",")}" too.` : "";
}

function explainNoMark({ due, hasTimeLeft }: ColumnMark): string {
  if (due === undefined)
    return 'They have handed in nothing. Give the chapter a "due" date in class.json, after which missing work earns 0.';
  return hasTimeLeft
    ? "They are pending, and may still have time. Once it is up on the platform too, " +
        "grade a new download, with its table if it has one, and with --taken."
    : "They are pending, because nothing states that their work is missing. For a 0, grade a download from after their deadline, " +
        "and say when it was made: add --taken=TIME to its command, or --taken=now if nothing has been handed in since.";
}

const hasRow = (cell: ExportedCell) => isMarked(cell) || cell.isHeld;

/** The subfolders of the reports that hold the files to import. */
export const platformFolders = ["canvas", "moodle"] as const;

/** Returns the files to import, by a path such as "canvas/11+12a.csv". A column without marks has none. */
export function toPlatformFiles(gradebook: Gradebook): Map<string, string> {
  const worksheets = [...gradebook.folder.platformFacts.values()].filter(({ moodle }) => moodle.length > 0);
  const isOnMoodle = ({ row }: ExportedCell) =>
    worksheets.length === 0 || worksheets.some((facts) => findMoodleRows(facts, row.student));
  const files = new Map<string, string>();
  for (const column of listExportedColumns(gradebook)) {
    const cells = column.cells.filter(hasRow);
    files.set(`canvas/${column.file}.csv`, toCanvasCsv(column, cells));
    if (column.kind !== "supervised" && cells.some(isOnMoodle))
      files.set(`moodle/${column.file}.csv`, toMoodleCsv(column, cells.filter(isOnMoodle)));
  }
  return files;
}

/** Says who has no row in which of those files, and why. The assignments come last, and only they may name over `maxNames` students. */
export function explainOmittedRows(gradebook: Gradebook, maxNames = Infinity): string[] {
  const formatNames = (rows: readonly GradebookRow[], max = Infinity) => {
    const rest = rows.length > max ? [`${rows.length - max} more`] : [];
    return joinWords([...rows.slice(0, max).map(({ student }) => student.login), ...rest]);
  };
  const columns = listExportedColumns(gradebook).sort(
    (a, b) => Number(!b.assignment) - Number(!a.assignment),
  );
  const omissions = columns.flatMap((column) => {
    const { file, assignment } = column;
    const omitted = column.cells.filter((cell) => !hasRow(cell)).map(({ row }) => row);
    return [...Map.groupBy(omitted, (row) => explainOmission(column, row))].map(([reason, rows]) => {
      const stale = rows.filter(
        ({ student }) =>
          assignment && listAssignmentChanges(gradebook.changes, student, assignment).length > 0,
      );
      const warning =
        stale.length > 0
          ? ` If you imported an earlier mark for ${formatNames(stale)}, the platform still shows it.`
          : "";
      return `${file}.csv leaves out ${formatNames(rows, assignment ? Infinity : maxNames)}. ${reason}${warning}`;
    });
  });
  return [...explainMissingFiles(gradebook), ...omissions];
}

/**
 * Returns a file for Canvas's Grades > Import. Canvas requires these five columns in this order, finds a student by ID,
 * then by login, and then by name, and asks which assignment is meant unless one has exactly the column's title
 * (lib/gradebook_importer.rb in instructure/canvas-lms). The grade "EX" excuses a student. It imports no feedback, so
 * the rule on supervised work gets a column of its own.
 */
function toCanvasCsv({ title, maxPoints }: ExportedColumn, cells: readonly ExportedCell[]): string {
  return toCsv([
    ["Student", "ID", "SIS User ID", "SIS Login ID", "Section", title],
    ["Points Possible", "", "", "", "", maxPoints],
    ...cells.map(({ row: { student }, points, isExcused }) => [
      student.name,
      // Canvas reads an ID with Ruby's `to_i`, so "123abc" would give the mark to user 123.
      /^\d+$/.test(student.id ?? "") ? student.id : "",
      "",
      student.login,
      "",
      isExcused ? "EX" : points,
    ]),
  ]);
}

/**
 * Returns a file for Moodle's Grades > Import > CSV file, where the instructor picks the column that identifies users.
 * One unknown user cancels the whole import (grade/import/csv/classes/load_data.php in moodle/moodle), so once there are
 * worksheets, it has only the people whom one of them lists. An assignment's marks are scaled to its worksheet's maximum.
 * An excused student gets an empty cell, which erases any grade from an earlier import.
 */
function toMoodleCsv(column: ExportedColumn, cells: readonly ExportedCell[]): string {
  const { title } = column;
  const hasFeedback = cells[0] && explainCell(column, cells[0]);
  return toCsv([
    ["username", "email", "id", title, ...(hasFeedback ? [`${title} feedback`] : [])],
    ...cells.map((cell) => {
      const { login, email, id } = cell.row.student;
      // Moodle's user names are always lowercase.
      return [login.toLowerCase(), email, id, ...toMoodleCells(column, cell)];
    }),
  ]);
}

function toMoodleCells(column: ExportedColumn, cell: ExportedCell) {
  const { maxPoints, moodleMaximum = maxPoints } = column;
  const { points } = cell;
  const feedback = explainCell(column, cell);
  if (!feedback) return [points];
  const isScaled = points !== undefined && moodleMaximum !== maxPoints;
  const note = isScaled ? [`Moodle shows the mark out of ${moodleMaximum} instead of ${maxPoints}.`] : [];
  return [
    isScaled ? roundPoints((points * moodleMaximum) / maxPoints) : points,
    // Moodle displays feedback as HTML, and these sentences quote the names of submitted files.
    [...feedback, ...note].join(" ").replaceAll("<", "‹").replaceAll(">", "›"),
  ];
}

/*
 * The CSV exports. Canvas and Moodle both erase an existing grade when they import an empty cell, so their files have
 * one chapter each, and leave out the students who have no mark.
 */
import { stringify } from "csv-stringify/sync";
import { listLayers } from "#engine/course/layers.ts";
import type { Gradebook, GradebookChapter } from "../gradebook/gradebook.ts";
import { roundPoints } from "../gradebook/marks.ts";
import { findParticipant, getMoodleMaximum, type PlatformFacts } from "../gradebook/platform-facts.ts";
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
  const records = rows.map(({ student: { login, name, email, id }, marks, points }) => [
    ...[login, name, email, id, points],
    ...marks.flatMap((mark) => [
      mark.points,
      mark.submission?.rawPoints,
      mark.submission?.daysLate,
      [...(mark.submission ? ["graded"] : []), ...listFlags(mark)].join(" "),
      ...(listLayers(mark.chapter).length > 0 ? [describeStack(mark.submission)] : []),
    ]),
  ]);
  // Without a byte order mark, Excel misreads names that aren't ASCII.
  return toCsv([["login", "name", "email", "id", "total", ...columns], ...records], true);
}

const getAssignmentName = ({ slug, title }: GradebookChapter) => `${slug.slice(0, 2)} ${title}`;

const keepMarked = (marks: readonly StudentMark[]) => marks.filter(({ mark }) => mark.points !== undefined);

/**
 * Returns a file for Canvas's Grades > Import. Canvas requires these five columns in this order, finds a student by ID,
 * then by login, and then by name, and asks which assignment is meant unless one has exactly the column's title
 * (lib/gradebook_importer.rb in instructure/canvas-lms).
 */
export function toCanvasCsv(chapter: GradebookChapter, marks: readonly StudentMark[]): string {
  return toCsv([
    ["Student", "ID", "SIS User ID", "SIS Login ID", "Section", getAssignmentName(chapter)],
    ["Points Possible", "", "", "", "", chapter.maxPoints],
    ...keepMarked(marks).map(({ student, mark }) => [
      student.name,
      // Canvas reads an ID with Ruby's `to_i`, so "123abc" would give the mark to user 123.
      /^\d+$/.test(student.id ?? "") ? student.id : "",
      ...["", student.login, "", mark.points],
    ]),
  ]);
}

/**
 * Returns a file for Moodle's Grades > Import > CSV file, where the instructor picks the column that identifies users.
 * One unknown user cancels the whole import (grade/import/csv/classes/load_data.php in moodle/moodle). Given the
 * assignment's worksheet, it has only the people whom that lists, and the marks are scaled to its maximum grade.
 */
export function toMoodleCsv(
  chapter: GradebookChapter,
  marks: readonly StudentMark[],
  facts?: PlatformFacts,
): string {
  const name = getAssignmentName(chapter);
  const max = getMoodleMaximum(facts) ?? chapter.maxPoints;
  const scaled =
    max === chapter.maxPoints ? [] : [`Moodle shows the mark out of ${max} instead of ${chapter.maxPoints}.`];
  const scale = (points = 0) =>
    scaled.length > 0 ? roundPoints((points * max) / chapter.maxPoints) : points;
  const listed = marks.filter(({ student }) => !facts?.moodle.length || findParticipant(facts, student));
  return toCsv([
    ["username", "email", "id", name, `${name} feedback`],
    ...keepMarked(listed).map(({ student, mark }) => [
      // Moodle's user names are always lowercase.
      ...[student.login.toLowerCase(), student.email, student.id, scale(mark.points)],
      // Moodle displays feedback as HTML, and these sentences quote the names of submitted files.
      [...explainMark(mark), ...scaled].join(" ").replaceAll("<", "‹").replaceAll(">", "›"),
    ]),
  ]);
}

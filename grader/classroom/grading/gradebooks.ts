import type { AdjustedRecord } from "./policy.ts";

/** Escapes a CSV field. Learners control some values, so text that looks like a formula gets a leading apostrophe. */
export function escapeCsvCell(text: string): string {
  const literal = /^[=+\-@\t\r]/.test(text) ? `'${text}` : text;
  return /[",\r\n]/.test(literal) ? `"${literal.replaceAll('"', '""')}"` : literal;
}

function toCsv(rows: readonly (readonly (string | number)[])[]): string {
  const lines = rows.map((row) => row.map((value) => escapeCsvCell(String(value))).join(","));
  return `${lines.join("\r\n")}\r\n`;
}

/** Returns every chapter that appears in at least one report, along with its maximum points. */
function listChapterColumns(records: readonly AdjustedRecord[]): [chapter: string, maxPoints: number][] {
  const chapters = new Map(
    records.flatMap(
      ({ report }) => report?.chapters.map(({ chapter, maxPoints }) => [chapter, maxPoints] as const) ?? [],
    ),
  );
  return [...chapters].sort(([a], [b]) => (a < b ? -1 : 1));
}

const getChapterPoints = ({ report }: AdjustedRecord, chapter: string) =>
  report?.chapters.find((entry) => entry.chapter === chapter)?.points ?? "";

/** Returns a CSV table with a row per learner and a column per chapter. Ungraded submissions get empty cells, not 0. */
export function toGradebookCsv(records: readonly AdjustedRecord[]): string {
  const columns = listChapterColumns(records);
  return toCsv([
    ["Submission", ...columns.map(([name, maxPoints]) => `${name} (${maxPoints})`), "Total", "Status"],
    ...records.map((record) => [
      record.name,
      ...columns.map(([chapter]) => getChapterPoints(record, chapter)),
      record.report?.points ?? "",
      record.report ? "graded" : `ungraded: ${record.ungradedReason}`,
    ]),
  ]);
}

/**
 * Returns a CSV file for Canvas's gradebook import. A learner is identified by the user ID that Canvas puts in the
 * names of downloaded submissions, or else by login. Ungraded submissions are omitted, so Canvas keeps their grades.
 */
export function toCanvasCsv(records: readonly AdjustedRecord[]): string {
  const columns = listChapterColumns(records);
  return toCsv([
    ["Student", "ID", "SIS User ID", "SIS Login ID", "Section", ...columns.map(([chapter]) => chapter)],
    ["    Points Possible", "", "", "", "", ...columns.map(([, maxPoints]) => maxPoints)],
    ...records
      .filter(({ report }) => report)
      .map((record) => {
        const [, login = "", id] = /^([^_]+)_(?:LATE_)?(\d+)_\d+_/.exec(record.name) ?? [];
        const identity = id === undefined ? [record.name, "", "", record.name] : [login, id, "", ""];
        return [...identity, "", ...columns.map(([chapter]) => getChapterPoints(record, chapter))];
      }),
  ]);
}

/**
 * Returns a CSV file for Moodle's grade import. Feedback is always paired with points, because Moodle treats feedback
 * without points as a deleted grade.
 */
export function toMoodleCsv(records: readonly AdjustedRecord[]): string {
  const columns = listChapterColumns(records);
  return toCsv([
    ["username", ...columns.flatMap(([chapter]) => [chapter, `${chapter} feedback`])],
    ...records.flatMap((record) =>
      record.report
        ? [
            [
              record.name,
              ...columns.flatMap(([chapter]) => [
                getChapterPoints(record, chapter),
                formatPartScores(record, chapter),
              ]),
            ],
          ]
        : [],
    ),
  ]);
}

/** Formats the scores of a chapter's parts, as in "05.1: 9 of 9, 05.2: 3 of 10". */
function formatPartScores({ report }: AdjustedRecord, chapter: string): string {
  const parts = report?.chapters.find((entry) => entry.chapter === chapter)?.parts ?? [];
  return parts.map(({ part, points, maxPoints }) => `${part}: ${points} of ${maxPoints}`).join(", ");
}

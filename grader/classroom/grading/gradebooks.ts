import type { AdjustedRecord } from "./policy.ts";

/** A cell of a table that a spreadsheet must not take for a formula, whatever a learner calls a folder. */
export function escapeCsvCell(text: string): string {
  const harmless = /^[=+\-@\t\r]/.test(text) ? `'${text}` : text;
  return /[",\r\n]/.test(harmless) ? `"${harmless.replaceAll('"', '""')}"` : harmless;
}

function table(rows: readonly (readonly (string | number)[])[]): string {
  const lines = rows.map((row) => row.map((value) => escapeCsvCell(String(value))).join(","));
  return `${lines.join("\r\n")}\r\n`;
}

/** The chapters that any submission was graded on, and what full marks are worth. */
function columnsOf(records: readonly AdjustedRecord[]): [chapter: string, maxPoints: number][] {
  const chapters = new Map(
    records.flatMap(
      ({ report }) => report?.chapters.map(({ chapter, maxPoints }) => [chapter, maxPoints] as const) ?? [],
    ),
  );
  return [...chapters].sort(([a], [b]) => (a < b ? -1 : 1));
}

const pointsIn = ({ report }: AdjustedRecord, chapter: string) =>
  report?.chapters.find((one) => one.chapter === chapter)?.points ?? "";

/** A row for each learner and a column for each chapter. A cell without marks is empty: "ungraded" is no 0. */
export function toGradebookCsv(records: readonly AdjustedRecord[]): string {
  const columns = columnsOf(records);
  return table([
    ["Submission", ...columns.map(([name, most]) => `${name} (${most})`), "Total", "Status"],
    ...records.map((record) => [
      record.name,
      ...columns.map(([chapter]) => pointsIn(record, chapter)),
      record.report?.points ?? "",
      record.report ? "graded" : `ungraded: ${record.ungradedReason}`,
    ]),
  ]);
}

/**
 * What Canvas imports as a gradebook. It finds a learner by the number that its own archives of submissions have in their names, and otherwise
 * by the login. What is ungraded has no row, so that Canvas leaves the old grade as it is.
 */
export function toCanvasCsv(records: readonly AdjustedRecord[]): string {
  const columns = columnsOf(records);
  return table([
    ["Student", "ID", "SIS User ID", "SIS Login ID", "Section", ...columns.map(([chapter]) => chapter)],
    ["    Points Possible", "", "", "", "", ...columns.map(([, most]) => most)],
    ...records
      .filter(({ report }) => report)
      .map((record) => {
        const [, login = "", id] = /^([^_]+)_(?:LATE_)?(\d+)_\d+_/.exec(record.name) ?? [];
        const known = id === undefined ? [record.name, "", "", record.name] : [login, id, "", ""];
        return [...known, "", ...columns.map(([chapter]) => pointsIn(record, chapter))];
      }),
  ]);
}

/** What Moodle imports as grades. Each column of points has one with feedback, because Moodle takes feedback alone for a deleted grade. */
export function toMoodleCsv(records: readonly AdjustedRecord[]): string {
  const columns = columnsOf(records);
  return table([
    ["username", ...columns.flatMap(([chapter]) => [chapter, `${chapter} feedback`])],
    ...records.flatMap((record) =>
      record.report
        ? [
            [
              record.name,
              ...columns.flatMap(([chapter]) => [pointsIn(record, chapter), partsIn(record, chapter)]),
            ],
          ]
        : [],
    ),
  ]);
}

/** "05.1: 9 of 9, 05.2: 3 of 10". */
function partsIn({ report }: AdjustedRecord, chapter: string): string {
  const parts = report?.chapters.find((one) => one.chapter === chapter)?.parts ?? [];
  return parts.map(({ part, points, maxPoints }) => `${part}: ${points} of ${maxPoints}`).join(", ");
}

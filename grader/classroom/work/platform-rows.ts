/*
 * Combines the tables of one assignment. They have no dates, so a row replaces another about the same submission only if its table
 * is provably newer. Rows that remain may disagree, which platform-doubts.ts turns into doubts.
 */

import { normalizeName } from "../settings/roster.ts";
import type { CanvasSubmission, MoodleParticipant, TimeSpan } from "../store/download.ts";
import type { FiledDownload } from "./filed-downloads.ts";

/** What the tables of an assignment say about one person. */
export interface PersonRows<Row> {
  /** The rows that no newer one replaces, with the latest submission first. */
  readonly rows: readonly Row[];
  /** The groups that the tables have put them in, with the one that applies first. */
  readonly groups: readonly (string | undefined)[];
}

/** What a learning platform states about an assignment. */
export interface PlatformFacts {
  /** Each person's row about their latest submission. If there are several, it is the one with the longest extension. */
  readonly moodle: readonly MoodleParticipant[];
  readonly canvas: readonly CanvasSubmission[];
  /** All that is known, by normalized email address or user name for Moodle, and by user ID for Canvas. */
  readonly moodleRows: ReadonlyMap<string, PersonRows<MoodleParticipant>>;
  readonly canvasRows: ReadonlyMap<string, PersonRows<CanvasSubmission>>;
  /** Moodle's maximum grade. */
  readonly maxGrade: number | undefined;
  /** The number of columns that the assignment covers. */
  readonly chapterCount: number;
}

/** How to read one platform's rows. */
interface RowFormat<Row> {
  list(download: FiledDownload): readonly Row[];
  getPerson(row: Row): string;
  /** Returns the deadline that a row shows, and how long before the table was made it had passed. */
  getDeadline(row: Row): { readonly due: string | undefined; readonly overdue: TimeSpan | undefined };
  /** Returns a list with the row's group, or an empty one if it says nothing about that. */
  listGroup(row: Row): (string | undefined)[];
}

/** Moodle fills in the group of those who have none, too. */
const noGroup = /^(Default group)?$|unable to make submissions/;

const moodleFormat: RowFormat<MoodleParticipant> = {
  list: ({ table }) => table.moodle,
  getPerson: ({ email, login, id }) => normalizeName(email || login || id),
  getDeadline: ({ extension, overdue }) => ({ due: extension, overdue }),
  listGroup: ({ group }) => [noGroup.test(group) ? undefined : group],
};

const canvasFormat: RowFormat<CanvasSubmission> = {
  list: ({ table }) => table.canvas,
  getPerson: ({ userId }) => userId,
  getDeadline: ({ due, overdueMs }) => ({
    due,
    overdue: overdueMs ? { minMs: overdueMs, maxMs: overdueMs + 1 } : undefined,
  }),
  listGroup: ({ group, timeMs }) => (group || timeMs ? [group] : []),
};

function combineTables<Row extends { readonly timeMs: number | undefined }>(
  downloads: readonly FiledDownload[],
  { list, getPerson, getDeadline, listGroup }: RowFormat<Row>,
) {
  const tables = downloads
    .filter((download) => list(download).length > 0)
    .map((download) => ({ download, rows: new Map(list(download).map((row) => [getPerson(row), row])) }));
  type Table = (typeof tables)[number];
  const isLaterRow = (row: Row, other: Row | undefined) => {
    if (!other || row.timeMs !== other.timeMs)
      return other !== undefined && (row.timeMs ?? 0) > (other.timeMs ?? 0);
    const [own, theirs] = [row, other].map(getDeadline);
    return own?.due === theirs?.due && (own?.overdue?.minMs ?? 0) >= (theirs?.overdue?.maxMs ?? Infinity);
  };
  // Earlier releases went by the order of the commands, in which repeating a table didn't count.
  const findFirstNumber = (table: Table) =>
    tables.find(({ download }) => JSON.stringify(list(download)) === JSON.stringify(list(table.download)))
      ?.download.number ?? 0;
  const isLater = (a: Table, b: Table) =>
    a.download.isMigrated && b.download.isMigrated
      ? findFirstNumber(a) > findFirstNumber(b)
      : a.rows.entries().some(([person, row]) => isLaterRow(row, b.rows.get(person)));
  const newer = new Map(tables.map((b) => [b, tables.filter((a) => isLater(a, b) && !isLater(b, a))]));
  // Where nothing proves which table is newer, the later download comes first.
  tables.reverse().sort((a, b) => (newer.get(a)?.length ?? 0) - (newer.get(b)?.length ?? 0));
  const reassignedAt = tables
    .flatMap(({ download }) => (download.isReassigned ? download.passedAt : []))
    .sort()
    .at(-1);
  const ofGroups = tables.filter(({ download }) => download.passedAt >= (reassignedAt ?? ""));
  const getDueMs = (row: Row) => Date.parse(getDeadline(row).due ?? "") || 0;
  const people = new Map<string, PersonRows<Row>>();
  for (const person of new Set(tables.flatMap(({ rows }) => [...rows.keys()]))) {
    const rows = tables.flatMap((table) => {
      const row = table.rows.get(person);
      const isReplacedBy = ({ rows, download }: Table) =>
        rows.has(person) && (download.isMigrated || rows.get(person)?.timeMs === row?.timeMs);
      return row && !newer.get(table)?.some(isReplacedBy) ? [row] : [];
    });
    const listGroups = (some: readonly Table[]) =>
      some.flatMap(({ rows }) => [rows.get(person) ?? []].flat() as Row[]).flatMap(listGroup);
    people.set(person, {
      rows: rows.sort((a, b) => (b.timeMs ?? 0) - (a.timeMs ?? 0) || getDueMs(b) - getDueMs(a)),
      groups: [...new Set(listGroups(listGroups(ofGroups).length > 0 ? ofGroups : tables))],
    });
  }
  return {
    people,
    latest: [...people.values()].flatMap(({ rows }) => rows.slice(0, 1)),
    newest: tables[0]?.download,
  };
}

/** Returns what the platform states about each column that has a table. The result is sorted by column. */
export function collectFacts(downloads: readonly FiledDownload[]): Map<string, PlatformFacts> {
  const stated = downloads.filter(({ table }) => table.moodle.length + table.canvas.length > 0);
  const columns = [...new Set(stated.flatMap(({ home }) => home))].sort();
  return new Map(
    columns.map((column) => {
      const own = stated.filter(({ home }) => home.includes(column));
      const moodle = combineTables(own, moodleFormat);
      const canvas = combineTables(own, canvasFormat);
      const facts = {
        moodle: moodle.latest,
        canvas: canvas.latest,
        moodleRows: moodle.people,
        canvasRows: canvas.people,
        maxGrade: moodle.newest?.table.moodle[0]?.maxGrade,
        chapterCount: Math.min(...own.map(({ columnCount }) => columnCount)),
      };
      return [column, facts];
    }),
  );
}

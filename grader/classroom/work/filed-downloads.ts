/* Decides which of the platform's assignments each download came from. */

import { normalizeName, type Submitter } from "../settings/roster.ts";
import {
  type DownloadLog,
  type DownloadTable,
  isInForce,
  type StoredDownload,
  type TimeRecord,
} from "../store/download.ts";
import { hashJson } from "../store/hash.ts";
import { parseTime } from "../tables/read-time.ts";

/** A download that is in force. */
export interface FiledDownload extends StoredDownload {
  /** The columns of the assignment that it came from, which are all that its table speaks of. */
  readonly home: readonly string[];
  /** Those, and any earlier columns that were named with them and have no download of their own. */
  readonly covered: readonly string[];
  /** The latest time at which it can have been made: that of `--taken`, or else the time at which it was first graded. */
  readonly takenByMs: number;
}

/** Returns whether two lists of columns have one in common. */
export const overlaps = (a: readonly string[], b: readonly string[]): boolean =>
  a.some((column) => b.includes(column));

/** Returns the time of the newest submission in a table, or 0 if it has none. */
export function findNewestMs({ moodle, canvas, records, gradescope }: DownloadTable): number {
  const timesMs = [...moodle, ...canvas, ...records].map(({ timeMs }) => timeMs ?? 0);
  return [...timesMs, ...gradescope.map(({ time }) => parseTime(time) ?? 0)].reduce(
    (a, b) => Math.max(a, b),
    0,
  );
}

/** Returns the downloads in force, oldest first as far as that is known. For the same files and path, the last `--taken` counts. */
function listInForce({ downloads }: DownloadLog): (StoredDownload & { readonly takenByMs: number })[] {
  const byFiles = Map.groupBy(downloads.filter(isInForce), ({ id, takenPaths = id, uploads }) =>
    hashJson([takenPaths, uploads.map(({ entries, hash }) => [entries, hash])]),
  );
  const dated = [...byFiles.values()].flatMap((same) => {
    const byPassing = same.toSorted((a, b) => Date.parse(a.passedAt) - Date.parse(b.passedAt));
    const { takenMs, takenZone } = byPassing.findLast((one) => one.takenMs !== undefined) ?? {};
    return same.map((download) => {
      const takenByMs = Math.min(takenMs ?? Infinity, Date.parse(download.receivedAt));
      const orderMs = takenMs ?? (findNewestMs(download.table) || takenByMs);
      return { orderMs, download: { ...download, takenMs, takenZone, takenByMs } };
    });
  });
  return dated
    .sort((a, b) => a.orderMs - b.orderMs || a.download.number - b.download.number)
    .map(({ download }) => download);
}

/** Returns what a download has that only another one of the same assignment would have too. */
function listTraits({ table, uploads }: StoredDownload): Set<string> {
  return new Set([
    ...table.moodle.flatMap(({ id, email, timeMs }) => (timeMs ? `${id} ${email} ${timeMs}` : [])),
    ...table.canvas.flatMap(({ userId, timeMs }) => (timeMs ? `${userId} ${timeMs}` : [])),
    ...uploads.map(({ entries, hash }) => `${entries} ${hash}`),
  ]);
}

/** Files the downloads in force. One that was named for several deadlines belongs to the latest, unless it was also named for only one. */
export function fileDownloads(log: DownloadLog): FiledDownload[] {
  const downloads = listInForce(log);
  const traits = new Map(downloads.map((download) => [download, listTraits(download)]));
  const filed = downloads.map((download) => {
    const { assignments, columnCount, isMigrated } = download;
    const ownTraits = traits.get(download) as Set<string>;
    // A folder that is used again each week may have a few leftovers.
    const known = downloads
      .filter((other) => other.assignments.length === 1 && !isMigrated)
      .filter((other) => 2 * ownTraits.intersection(traits.get(other) as Set<string>).size > ownTraits.size);
    const [own = []] = [
      ...assignments.filter((columns) => known.some((other) => overlaps(columns, other.assignments.flat()))),
      ...assignments,
    ];
    // Naming only some of an assignment's chapters doesn't make its download theirs alone.
    const siblings = known.filter(
      (other) => other.columnCount === columnCount && overlaps(own, other.assignments.flat()),
    );
    const home = [...new Set([...own, ...siblings.flatMap((other) => other.assignments.flat())])].sort();
    return { ...download, home, earlier: assignments.slice(assignments.indexOf(own) + 1).flat() };
  });
  const homes = filed.flatMap(({ home }) => home);
  return filed.map(({ earlier, ...download }) => ({
    ...download,
    covered: [...download.home, ...earlier.filter((column) => !homes.includes(column))],
  }));
}

const recordIndexes = new WeakMap<readonly TimeRecord[], Map<string, TimeRecord[]>>();

/** Returns the rows of a file of times that name a submitter. */
export function listRecords(
  records: readonly TimeRecord[],
  { name, members }: Omit<Submitter, "isTeam">,
): TimeRecord[] {
  const index = recordIndexes.getOrInsertComputed(records, () =>
    Map.groupBy(records, ({ login }) => normalizeName(login)),
  );
  const keys = new Set([name, ...members.map(({ login }) => login)].map(normalizeName));
  return [...keys].flatMap((key) => index.get(key) ?? []);
}

/** Lists the columns that any download was named for. They are the ones that have marks. */
export function listCollectedColumns(downloads: readonly StoredDownload[]): Set<string> {
  return new Set(downloads.flatMap(({ assignments }) => assignments.flat()));
}

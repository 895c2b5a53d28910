/* The changes to the log of downloads. It is a set, so they can be repeated, and made in any order or on several machines. */

import { type DownloadContents, type DownloadLog, isInForce, type StoredDownload } from "./download.ts";
import { hashJson } from "./hash.ts";

/** Returns the log with a download in force. One that it already has keeps its number, and the time of its first receipt. */
export function addDownload(
  log: DownloadLog,
  contents: DownloadContents,
  source: string,
  now: Date,
): DownloadLog {
  const id = hashJson(contents);
  const known = log.downloads.find((download) => download.id === id);
  // Repeating `--taken` makes it the last word again.
  if (known && isInForce(known) && known.takenMs === undefined) return log;
  const passedAt = findTimeAfter(known?.takenBackAt, now);
  return mergeDownloads(log, [{ ...contents, id, number: 0, source, receivedAt: passedAt, passedAt }]);
}

/** Returns the log without a download in force. Its record stays, so that merging an older copy can't bring it back. */
export function takeBackDownload(log: DownloadLog, download: StoredDownload, now: Date): DownloadLog {
  return mergeDownloads(log, [{ ...download, takenBackAt: findTimeAfter(download.passedAt, now) }]);
}

/** Another machine's clock may be ahead of this one's. */
function findTimeAfter(earlier: string | undefined, now: Date): string {
  return new Date(Math.max(now.getTime(), earlier ? Date.parse(earlier) + 1 : 0)).toISOString();
}

/** Returns the union of a log and some other records. For a download in both, the later of passing it and taking it back wins. */
export function mergeDownloads(log: DownloadLog, others: readonly StoredDownload[]): DownloadLog {
  const byId = new Map(log.downloads.map((download) => [download.id, download]));
  for (const theirs of others) {
    const ours = byId.get(theirs.id) ?? { ...theirs, number: byId.size + 1 };
    const sortTimes = (field: "receivedAt" | "passedAt" | "takenBackAt") =>
      [ours[field] ?? [], theirs[field] ?? []].flat().sort();
    byId.set(theirs.id, {
      ...ours,
      receivedAt: sortTimes("receivedAt")[0] as string,
      passedAt: sortTimes("passedAt").at(-1) as string,
      takenBackAt: sortTimes("takenBackAt").at(-1),
    });
  }
  return { ...log, downloads: [...byId.values()] };
}

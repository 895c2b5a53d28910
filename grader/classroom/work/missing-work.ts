/* A 0 for missing work needs a statement: the platform's own table, or the instructor's `--taken`. The README has the rules. */

import { getColumnKey } from "../settings/columns.ts";
import { normalizeName } from "../settings/roster.ts";
import { getDeadlineEndMs } from "../tables/class-time.ts";
import type { ClassFolder } from "./class-folder.ts";
import type { ColumnWork } from "./column-work.ts";
import { type FiledDownload, findNewestMs } from "./filed-downloads.ts";
import type { WorkScope } from "./upload-times.ts";
import type { Upload } from "./uploads.ts";

/** What a row of a platform's table says about someone's work. */
interface RowStatement {
  /** Whether it has been handed in, or is overdue. */
  readonly isSettled: boolean;
  /** Whether the platform is still waiting for it, as it does under an override that it doesn't show. */
  readonly hasTimeLeft: boolean;
}

/** Returns the rows of a download's table by every name that they have, and the earliest time at which it can have been made. */
function readTable({ policy, downloads }: ClassFolder, { table, home, receivedAt }: FiledDownload) {
  const classDue = policy.chapters[getColumnKey(home[0] ?? "")]?.due ?? "";
  // Moodle calls nothing late or overdue unless it has been given due dates.
  const hasDueDates = downloads.some((one) => one.table.moodle.some((row) => row.overdue ?? row.lateness));
  const rows = new Map<string, RowStatement>();
  const timesMs = [findNewestMs(table)];
  for (const { email, login, status, overdue, extension = classDue } of table.moodle) {
    const isSettled =
      overdue !== undefined || status === "submitted" || (status === "draft" && policy.drafts !== "ignore");
    for (const name of [email, login].filter(Boolean))
      rows.set(normalizeName(name), { isSettled, hasTimeLeft: !isSettled && hasDueDates });
    if (overdue && extension) timesMs.push(Date.parse(extension) + overdue.minMs);
  }
  for (const { userId, timeMs, overdueMs, due = classDue } of table.canvas) {
    rows.set(userId, { isSettled: Boolean(timeMs ?? overdueMs), hasTimeLeft: overdueMs === 0 });
    if (overdueMs && due) timesMs.push(Date.parse(due) + overdueMs);
  }
  // A table that lists those who handed in nothing too shows whom the download was filtered to.
  const isRoll = table.moodle.length > 0 || table.canvas.some(({ timeMs }) => timeMs === undefined);
  return { rows, isRoll, madeMs: Math.min(Math.max(...timesMs), Date.parse(receivedAt)) };
}

/** Returns a function that finds what is stated about the work that a submitter hasn't handed in, given the uploads that they have. */
export function createMissingCheck(
  folder: ClassFolder,
  column: string,
): (scope: WorkScope, own: readonly Upload[]) => Pick<ColumnWork, "checkedMs" | "hasTimeLeft"> {
  const downloads = folder.downloads
    // An earlier release didn't keep every upload, so what its downloads lack may have been there.
    .filter(({ covered, isMigrated }) => covered.includes(column) && !isMigrated)
    .map((download) => ({ download, ...readTable(folder, download) }));
  return ({ submitter, due }, own) => {
    const names = submitter.members.flatMap(({ login, email = "", id = "" }) => [login, email, id]);
    const missed = folder.log.migration?.missed[`${column}/${normalizeName(submitter.name)}`];
    const timesMs = [
      missed === undefined ? 0 : getDeadlineEndMs(missed) + 1,
      // A checkout has every week's work.
      ...own.map(({ checkout, download }) => (checkout && download.takenMs) ?? 0),
    ];
    const untabledMs: number[] = [];
    let hasTimeLeft = false;
    let hasOverride = false;
    for (const { download, rows, isRoll, madeMs } of downloads) {
      const listed = names.flatMap((name) => rows.get(normalizeName(name)) ?? []);
      const isHome = download.home.includes(column);
      const isWaiting = isHome && listed.some((row) => row.hasTimeLeft);
      // Without due dates, the table proves nothing, but `--taken` is still the wrong advice for someone with an override.
      hasTimeLeft ||= isHome && listed[0] !== undefined && !listed.some(({ isSettled }) => isSettled);
      const seenMs = Math.max(madeMs, download.takenMs ?? 0);
      hasOverride ||= isWaiting && due !== undefined && seenMs > getDeadlineEndMs(due);
      if (isWaiting) continue;
      if (isHome && listed.some(({ isSettled }) => isSettled)) timesMs.push(madeMs);
      const isIncluded = isRoll ? listed.length > 0 : download.form !== "single";
      if (isIncluded || own.some((upload) => upload.download === download))
        (isHome && listed[0] ? timesMs : untabledMs).push(download.takenMs ?? 0);
    }
    // If the platform was still waiting after their deadline, only its table can say that their time is up.
    return { checkedMs: Math.max(...timesMs, ...(hasOverride ? [] : untabledMs)), hasTimeLeft };
  };
}

/* The table that accounts for every entry of a download. */

import { pluralize } from "#lib/text";
import { toPrintable } from "../intake/printable.ts";
import { formatNames } from "../intake/select-files.ts";
import { getChapterSlug, getColumnKey, listChapterColumns } from "../settings/columns.ts";
import { normalizeName, type Submitter } from "../settings/roster.ts";
import type { StoredWork } from "../store/download.ts";
import { countDaysLate, toLocalTime } from "../tables/class-time.ts";
import type { ClassFolder } from "./class-folder.ts";
import { collectClassWork } from "./class-work.ts";
import { formatInstant } from "./column-work.ts";
import { explainRejection } from "./content-doubts.ts";
import type { FiledDownload } from "./filed-downloads.ts";
import { listStrays } from "./owner-doubts.ts";
import {
  createScope,
  type DatedUpload,
  dateUpload,
  listAlternatives,
  selectVersions,
  type WorkScope,
} from "./upload-times.ts";
import { listUploads, type Upload } from "./uploads.ts";

const outcomes = ["taken", "merged", "ignored", "rejected", "missing", "mismatch"] as const;

/** One row of the table. Its text contains no control characters, but isn't escaped for HTML or CSV. */
export interface IntakeRow {
  /**
   * "merged" means that the entry was taken together with others from the same submitter. A "mismatch" has no entry,
   * and says where the platform disagrees with class.json or the roster.
   */
  readonly outcome: (typeof outcomes)[number];
  /** The name of the download's entry. It is empty for missing work. */
  readonly entry: string;
  /** This is undefined if the entry matches nobody on the roster, or several people. */
  readonly submitter: string | undefined;
  readonly details: readonly string[];
}

/** Returns a row for each entry of a download, and for each submitter who has no work on one of its columns. */
export function listDownloadRows(folder: ClassFolder, download: FiledDownload): IntakeRow[] {
  const missing = new Map<string, string[]>();
  for (const column of download.covered)
    for (const { work } of collectClassWork(folder).get(column)?.values() ?? []) {
      const { rejections, uploads } = work.remarks;
      if (work.submissions.length + rejections.length === 0 && (download.form !== "single" || uploads[0]))
        missing.getOrInsert(work.submitter.name, []).push(getColumnKey(column));
    }
  const rows = listUploads(folder).flatMap((one) =>
    one.download === download ? describeUpload(folder, one) : [],
  );
  for (const { outcome, submitter = "" } of rows) if (outcome === "rejected") missing.delete(submitter);
  for (const { entry, reason } of download.skipped)
    rows.push(cleanRow({ outcome: "ignored", entry, submitter: undefined, details: [reason] }));
  for (const [submitter, keys] of missing) {
    const details = [`There is no work on chapter ${keys.join(", ")}.`];
    rows.push(cleanRow({ outcome: "missing", entry: "", submitter, details }));
  }
  return rows;
}

/** Returns the rows of each submitter's latest upload for a column, and those of the entries without an owner. */
export function listColumnRows(folder: ClassFolder, column: string): IntakeRow[] {
  const own = listUploads(folder).filter(
    ({ download, covered }) => download.covered.includes(column) && covered.includes(column),
  );
  const byOwner = Map.groupBy(own, ({ owner, entries }) => normalizeName(owner?.name ?? `/${entries}`));
  return [...byOwner.values()].flatMap((all) =>
    all
      .filter(({ download }) => download === all.at(-1)?.download)
      .flatMap((one) => describeUpload(folder, one)),
  );
}

function cleanRow(row: IntakeRow): IntakeRow {
  const details = [...new Set(row.details)].slice(0, 40).map(toPrintable);
  return { ...row, entry: toPrintable(row.entry), details };
}

function describeUpload(folder: ClassFolder, upload: Upload): IntakeRow[] {
  const { owner, isDropped, identity } = upload;
  if (!owner || isDropped) {
    const outcome = listStrays([upload]).length > 0 ? "rejected" : "ignored";
    const details = [owner ? "The student has dropped the class." : (identity.problem ?? "")];
    return upload.entries.map((entry) => cleanRow({ outcome, entry, submitter: owner?.name, details }));
  }
  const works = listChapterColumns(folder.policy, folder.chapters)
    .filter((column) => upload.works.some(({ chapter }) => chapter === getChapterSlug(column)))
    .filter(
      (column) =>
        upload.home.includes(column) || !upload.home.map(getChapterSlug).includes(getChapterSlug(column)),
    )
    .flatMap((column) => describeWorks(folder, column, owner, upload));
  const rejection = explainRejection(upload);
  const isTaken = (index: number) => works.some((work) => work.isTaken && work.entries.includes(index));
  const taken = upload.entries.filter((_, index) => isTaken(index)).length > 1 ? "merged" : "taken";
  return upload.entries.map((entry, index) => {
    const own = works.filter(({ entries }) => entries.length === 0 || entries.includes(index));
    const notes = upload.notes.filter((note) => note.entry === index);
    const isEmpty = rejection !== undefined && !upload.notes.some(({ isFailure }) => isFailure);
    const isRejected =
      isEmpty || notes.some(({ isFailure }) => isFailure) || own.some((work) => work.isRejected);
    const details = isEmpty
      ? [rejection, ...own.filter((work) => work.isTaken).map(({ text }) => text)]
      : [...own, ...notes].map(({ text }) => text);
    const outcome = isRejected ? "rejected" : isTaken(index) ? taken : "ignored";
    return cleanRow({ outcome, entry, submitter: owner.name, details });
  });
}

function describeWorks(folder: ClassFolder, column: string, submitter: Submitter, upload: Upload) {
  const scope = createScope(folder, column, submitter);
  const dated = dateUpload(scope, upload);
  return [...selectVersions(scope, dated), ...listAlternatives(scope, upload).slice(0, 3)].map((work) => {
    const { names, problem, commit, entries, alternative } = work;
    const time = describeTime(scope, dated, work);
    const isWork = names.length > 0 && !alternative;
    const contents = isWork
      ? `${formatNames(names)}; ${time ?? "its time is unknown"}.`
      : "the exercise files are unchanged stubs.";
    const text =
      problem ?? (alternative ? `the mark is held if it would be higher with ${alternative}.` : contents);
    return {
      entries,
      text: `Chapter ${getColumnKey(column)}${commit ? ` at ${commit.slice(0, 7)}` : ""}: ${text}`,
      isTaken: isWork && time !== undefined,
      isRejected: problem !== undefined || (isWork && time === undefined && dated.isOwn),
    };
  });
}

function describeTime(clock: WorkScope, upload: DatedUpload, work: StoredWork): string | undefined {
  const { identity, isFromRecord, punctuality, timeMs = work.timeMs } = upload;
  const { platform } = identity;
  if (timeMs === undefined) return punctuality;
  const ofCheckout = upload.checkout?.hasPushes ? "by push time" : "by commit date";
  const ofPlatform =
    platform === "git" ? ofCheckout : `from ${platform.replace(/^./, (letter) => letter.toUpperCase())}`;
  const remarks = `${identity.isDraft ? "a draft, " : ""}${countDaysLate(formatInstant(timeMs), clock) > 0 ? "late, " : ""}`;
  return `${remarks}${toLocalTime(timeMs, clock)} ${isFromRecord || platform === "folder" ? "from the times file" : ofPlatform}`;
}

/** Formats the intake table. The rows that need attention come last, so that they are still on the screen. */
export function formatIntakeTable(rows: readonly IntakeRow[]): string {
  const width = Math.min(24, Math.max(9, ...rows.map(({ submitter = "" }) => submitter.length)));
  const formatRow = (outcome: string, submitter: string, entry: string) =>
    `${outcome.padEnd(8)}  ${submitter.padEnd(width)}  ${entry}`.trimEnd();
  const groups = outcomes.map((outcome) => rows.filter((row) => row.outcome === outcome));
  const lines = groups
    .flat()
    .flatMap(({ outcome, submitter = "-", entry, details }) =>
      entry === ""
        ? [formatRow(outcome, submitter, details.join(" "))]
        : [
            formatRow(outcome, submitter, entry),
            ...details.map((detail) => formatRow("", "", `- ${detail}`)),
          ],
    );
  const counts = groups.map(({ length }, index) => `${length} ${outcomes[index]}`).slice(0, -1);
  const { length: mismatches = 0 } = groups.at(-1) ?? {};
  const summary =
    counts.join(", ") +
    (mismatches > 0 ? `; ${pluralize(mismatches, "disagreement")} with the platform` : "");
  return [formatRow("Outcome", "Submitter", "Entry"), ...lines, "", `Intake: ${summary}.`].join("\n");
}

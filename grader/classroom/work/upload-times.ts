/* Dates a submitter's uploads for one column, by the table in the README. The times of files are never used. */

import { getChapterSlug, getColumnKey } from "../settings/columns.ts";
import { addLateWindow, getDeadline, getTimeZone } from "../settings/policy.ts";
import type { Submitter } from "../settings/roster.ts";
import type { StoredWork } from "../store/download.ts";
import { addDays, type ClassClock, countDaysLate, getDeadlineEndMs } from "../tables/class-time.ts";
import type { ClassFolder } from "./class-folder.ts";
import { formatInstant, type Submission } from "./column-work.ts";
import { listRecords } from "./filed-downloads.ts";
import type { Upload } from "./uploads.ts";

/** The column and the submitter whose work is being collected. It is also the clock by which that work is late. */
export interface WorkScope extends ClassClock {
  readonly folder: ClassFolder;
  readonly column: string;
  /** The slug of the column's chapter. */
  readonly chapter: string;
  readonly submitter: Submitter;
  /** The submitter's own deadline. */
  readonly due: string | undefined;
  readonly timeZone: string | undefined;
}

/** Returns the scope of a submitter's work on a column. */
export function createScope(folder: ClassFolder, column: string, submitter: Submitter): WorkScope {
  const timeZone = getTimeZone(folder.policy, column);
  const due = getDeadline(folder.policy, submitter, column);
  return { folder, column, chapter: getChapterSlug(column), submitter, due, timeZone };
}

/** An upload, with what is known about its time for one column. */
export interface DatedUpload extends Upload {
  readonly timeMs: number | undefined;
  /** Whether that time is from our own format, and so from the instructor. */
  readonly isFromRecord: boolean;
  /** For work without a time, a phrase that says how it is known to be punctual, if it is. */
  readonly punctuality: string | undefined;
  /** Whether it was handed in for this column. */
  readonly isOwn: boolean;
  readonly receivedAt: string;
}

/** Moodle's times have no seconds. */
export const minuteMs = 60_000;

/** Returns the class's deadline for a column, without any extension. It is NaN if there is none. */
export const getClassDueMs = ({ folder }: Pick<WorkScope, "folder">, column = ""): number =>
  Date.parse(folder.policy.chapters[getColumnKey(column)]?.due ?? "");

/** Adds what is known about the time of an upload. */
export function dateUpload(scope: WorkScope, upload: Upload): DatedUpload {
  const { download, identity } = upload;
  // An entry may still have the login that its owner had when the file of times was written.
  const records = [scope.submitter, { name: identity.key, members: [] }]
    .flatMap((owner) => listRecords(download.table.records, owner))
    .filter(({ commit }) => !commit);
  const record =
    records.find(({ chapter }) => chapter === scope.chapter) ?? records.find(({ chapter }) => !chapter);
  // A file of times from an earlier week would make work punctual that Canvas has marked as late.
  const isStale = identity.isLate && record && record.timeMs < getClassDueMs(scope, upload.home[0]);
  // A worksheet that was made after the archive can have the time of a later upload.
  const isTooNew = (identity.timeMs ?? 0) > (download.takenMs ?? Infinity) + minuteMs;
  const timeMs = (isStale ? undefined : record?.timeMs) ?? (isTooNew ? undefined : identity.timeMs);
  return {
    ...upload,
    timeMs,
    receivedAt: download.receivedAt,
    isFromRecord: record !== undefined,
    punctuality: timeMs === undefined ? findPunctuality(scope, upload) : undefined,
    isOwn: upload.covered.includes(scope.column),
  };
}

function findPunctuality(scope: WorkScope, upload: Upload): string | undefined {
  const { folder, column, submitter, due } = scope;
  const { download, identity } = upload;
  const hasMet = (columns: readonly string[]) =>
    columns.some(
      (met) =>
        met === column ||
        Date.parse(getDeadline(folder.policy, submitter, met) ?? "") <= Date.parse(due ?? ""),
    );
  if (due === undefined) return "no deadline";
  if (countDaysLate(download.receivedAt, scope) === 0) return "collected before the deadline";
  if (identity.isLate || identity.timeMs !== undefined) return undefined;
  if (identity.platform === "canvas" && hasMet(upload.home)) return "on time according to Canvas";
  return upload.isOnTime && hasMet(upload.covered) ? "on time because of --on-time" : undefined;
}

/** Each version has to be graded, and some classes accept late work forever. */
const maxLateDays = 30;

/** Returns the versions that may count. Of a branch's, those are the newest, and the last of each day that can earn points. */
function keepLastOfEachDay(scope: WorkScope, all: readonly StoredWork[]): StoredWork[] {
  const { folder, due } = scope;
  if (due === undefined || all.length < 2) return all.slice(-1);
  const cutoffsMs = Array.from({ length: 1 + maxLateDays }, (_, days) =>
    addDays(getDeadlineEndMs(due), days, scope),
  ).filter((ms) => ms <= addLateWindow(folder.policy, due, scope.column));
  const findLastBy = (ms: number) => all.findLast((work) => (work.timeMs ?? 0) <= ms) ?? [];
  return [...new Set([...cutoffsMs, Infinity].flatMap(findLastBy))];
}

/** Returns an upload's versions of the chapter that may count. Only a checkout has several. */
export function selectVersions(scope: WorkScope, { works, timeMs }: DatedUpload): StoredWork[] {
  const all = works.filter(({ chapter, alternative }) => chapter === scope.chapter && !alternative);
  return timeMs === undefined ? keepLastOfEachDay(scope, all) : all.slice(-1);
}

/** Returns the other readings of an upload's work on the chapter. */
export function listAlternatives(scope: WorkScope, { works }: Upload): StoredWork[] {
  const all = works.filter(({ chapter, alternative }) => chapter === scope.chapter && alternative);
  const byReading = Map.groupBy(all, ({ alternative }) => alternative);
  return [...byReading.values()].flatMap((versions) => keepLastOfEachDay(scope, versions));
}

/** Returns the submission that an upload's work would be. Without `work`, or with a problem in it, that might earn anything. */
export function toSubmission(scope: WorkScope, upload: DatedUpload, work?: StoredWork): Submission {
  const { identity, entries, sources, punctuality, isOwn, home, receivedAt } = upload;
  const timeMs = upload.timeMs ?? work?.timeMs;
  const submittedAt = timeMs === undefined ? undefined : formatInstant(timeMs);
  const ignored = upload.notes.flatMap(({ text, isIgnored, isFailure, chapter = scope.chapter }) =>
    (isIgnored || isFailure) && chapter === scope.chapter ? text : [],
  );
  return {
    id: work?.id ?? `${submittedAt ?? "undated"}-${work?.code}`,
    version:
      work && !work.problem
        ? { chapter: work.chapter, folder: work.folder, code: work.code, sources }
        : undefined,
    origin: {
      platform: identity.platform,
      entries,
      commit: work?.commit,
      isDraft: identity.isDraft,
      ignored: [...new Set(ignored)].slice(0, 40),
    },
    submittedAt,
    mayBeLate: timeMs === undefined && !punctuality,
    receivedAt,
    isForOtherColumn: !isOwn,
    attemptsOf: home.find((slug) => getChapterSlug(slug) === scope.chapter) ?? (isOwn ? scope.column : ""),
  };
}

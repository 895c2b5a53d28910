/* Reconciles the times that several downloads give to a submitter's uploads. */

import {
  addSubmissions,
  changeSubmissions,
  type Doubt,
  formatInstant,
  nameDoubt,
  offerAccepting,
} from "./column-work.ts";
import { explainRejection } from "./content-doubts.ts";
import { overlaps } from "./filed-downloads.ts";
import {
  type DatedUpload,
  getClassDueMs,
  selectVersions,
  toSubmission,
  type WorkScope,
} from "./upload-times.ts";
import { describeDownload, isSameUpload, isWhole } from "./uploads.ts";

/** Returns whether two uploads have the same code, however it was packed. One without a `textHash` has only some of its code. */
function hasSameCode(a: DatedUpload, b: DatedUpload): boolean {
  const isPartOf = ({ textHash, works }: DatedUpload, other: DatedUpload) =>
    !textHash && works.every(({ code }) => other.works.some((one) => one.code === code));
  return a.textHash === b.textHash || isPartOf(a, b) || isPartOf(b, a);
}

/** Returns whether an upload is dated by a file of times that has every row of another download's. */
function hasReusedTable(one: DatedUpload, other: DatedUpload): boolean {
  const listRows = ({ download }: DatedUpload) =>
    new Set(download.table.records.map(({ login, timeMs }) => `${login} ${timeMs}`));
  return one.isFromRecord && listRows(other).isSubsetOf(listRows(one));
}

/** Returns whether the instructor has repaired an upload, and given the copy the time of the original on purpose. */
function isRepair(copy: DatedUpload, original: DatedUpload): boolean {
  const isByHand =
    copy.download.form === "single" && !(original.isFromRecord && hasReusedTable(copy, original));
  return (
    copy.identity.platform === "folder" &&
    (isByHand || !isWhole(original) || Boolean(explainRejection(original)))
  );
}

/** A repair of undated work has no time to be recognized by. It is a single folder with `--on-time`, after a download of the class. */
function findUndatedOriginal(copy: DatedUpload, among: readonly DatedUpload[]): DatedUpload[] {
  if (copy.download.form !== "single" || !copy.isOnTime) return [];
  const isOriginal = (one: DatedUpload) =>
    (one.timeMs ?? copy.timeMs) === undefined &&
    one.download.form !== "single" &&
    !one.checkout &&
    one.receivedAt < copy.receivedAt &&
    overlaps(one.home, copy.home) &&
    isRepair(copy, one);
  return among
    .filter(isOriginal)
    .sort((a, b) => Date.parse(a.receivedAt) - Date.parse(b.receivedAt))
    .slice(-1);
}

/** A table that is passed with a later download gives a rewrite the time of the upload that it replaced, which is its rival. */
function findRival(
  scope: WorkScope,
  one: DatedUpload,
  among: readonly DatedUpload[],
): DatedUpload | undefined {
  return among.find(
    (other) =>
      one.timeMs !== undefined &&
      other.timeMs === one.timeMs &&
      other.download !== one.download &&
      (overlaps(one.home, other.home) ||
        (getClassDueMs(scope, one.home[0]) > getClassDueMs(scope, other.home[0]) &&
          hasReusedTable(one, other))) &&
      !hasSameCode(one, other) &&
      !isRepair(one, other) &&
      !isRepair(other, one),
  );
}

/** Returns the uploads to go by, and the doubts about their times. */
export function reconcileTimes(
  scope: WorkScope,
  given: readonly DatedUpload[],
): { uploads: DatedUpload[]; doubts: Doubt[] } {
  const all = given.flatMap((one) => preferPushes(one, given));
  const hasOwnTime = (one: DatedUpload) =>
    all.some(
      (other) => other.timeMs !== undefined && isSameUpload(one, other) && !findRival(scope, other, all),
    );
  const current = all.filter((one) => !findRival(scope, one, all) || !hasOwnTime(one));
  // Nothing is downloaded before it is handed in, so a later time belongs to a second upload of the same bytes.
  const listDatedTwins = (one: DatedUpload) =>
    current.filter(
      (other) =>
        other !== one && isSameUpload(one, other) && (other.timeMs ?? Infinity) <= one.download.takenByMs,
    );
  const doubts: Doubt[] = [];
  const uploads = current.filter((one) => one.timeMs !== undefined || listDatedTwins(one).length === 0);
  for (const one of current.filter(({ checkout }) => !checkout)) {
    const rival = findRival(scope, one, current);
    const isCorrection = (other: DatedUpload) =>
      one.isFromRecord &&
      other.isFromRecord &&
      (other.timeMs ?? 0) > (one.timeMs ?? 0) &&
      other.download.number > one.download.number;
    const twins = listDatedTwins(one);
    if (rival) doubts.push(doubtSharedTime(scope, one, rival));
    if (twins.some(isCorrection)) doubts.push(doubtEarlierTime(scope, one));
    if (one.punctuality && twins.length > 0) doubts.push(doubtLateTime(scope, one));
  }
  // Learning the time of an upload, or repairing it, doesn't make it a new attempt.
  const withFirstReceipt = (one: DatedUpload) => {
    const twins = current.filter((other) => !uploads.includes(other) && listDatedTwins(other).includes(one));
    const [receivedAt = ""] = [one, ...twins, ...findUndatedOriginal(one, current)]
      .map((other) => other.receivedAt)
      .sort();
    return { ...one, receivedAt };
  };
  return { uploads: uploads.map(withFirstReceipt), doubts };
}

/** Commit dates can be forged, so they count only after the last push that the same repository has been read with. */
function preferPushes(one: DatedUpload, all: readonly DatedUpload[]): DatedUpload | [] {
  const pushed = all.filter(({ checkout }) => checkout?.hasPushes);
  if (one.checkout?.hasPushes !== false || pushed.length === 0) return one;
  if (pushed.some(({ hash }) => hash === one.hash)) return [];
  const pushedMs = Math.max(...pushed.map(({ checkout }) => checkout?.newestMs ?? 0));
  return { ...one, works: one.works.filter(({ timeMs = Infinity }) => timeMs > pushedMs) };
}

function dropUpload({ works, timeMs = 0, isOwn }: DatedUpload): Doubt["apply"] {
  const codes = works.map(({ code }) => code);
  return changeSubmissions(timeMs, (one) =>
    codes.includes(one.version?.code ?? "") && one.isForOtherColumn !== isOwn ? [] : one,
  );
}

function doubtSharedTime(scope: WorkScope, one: DatedUpload, rival: DatedUpload): Doubt {
  const downloads = [one.download, rival.download].sort((a, b) => a.number - b.number);
  return {
    name: nameDoubt(scope.submitter.name, "shared time", one.timeMs),
    cause:
      `${downloads.map(describeDownload).join(" and ")} have different uploads with the same time, ` +
      `${formatInstant(one.timeMs ?? 0)}, so one of them came with the other's file of times.`,
    step: "Grade that one again, with a file of times that was made along with it.",
    apply: dropUpload(one),
  };
}

function doubtEarlierTime(scope: WorkScope, one: DatedUpload): Doubt {
  return {
    name: nameDoubt(scope.submitter.name, "corrected time", one.timeMs),
    ...offerAccepting("the later time corrects the first, and isn't that of a second upload"),
    cause: `${one.entries[0]} has the time ${formatInstant(one.timeMs ?? 0)}, and a later one in a newer file of times.`,
    apply: dropUpload(one),
  };
}

function doubtLateTime(scope: WorkScope, one: DatedUpload): Doubt {
  const versions = selectVersions(scope, one).filter(({ names }) => names.length > 0);
  return {
    name: nameDoubt(scope.submitter.name, "taken as punctual", one.hash),
    ...offerAccepting("it was also handed in on time"),
    cause: `${one.entries[0]} was taken as punctual in ${describeDownload(one.download)}, but an identical upload has a late time.`,
    apply: addSubmissions(versions.map((work) => toSubmission(scope, one, work))),
  };
}

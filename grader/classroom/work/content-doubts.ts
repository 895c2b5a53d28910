/* Turns a submitter's uploads into submissions, and into doubts wherever their contents could be read in another way. */

import { canvasRecipe } from "../intake/canvas-submissions.ts";
import { busyAdvice, fetchAdvice, packAdvice, permissionAdvice } from "../intake/select-files.ts";
import { getChapterSlug, getColumnKey } from "../settings/columns.ts";
import type { StoredWork } from "../store/download.ts";
import { hashJson } from "../store/hash.ts";
import { countDaysLate, getDeadlineEndMs } from "../tables/class-time.ts";
import {
  addSubmissions,
  type Doubt,
  formatInstant,
  nameDoubt,
  narrowName,
  offerAccepting,
  type Submission,
} from "./column-work.ts";
import { type FiledDownload, overlaps } from "./filed-downloads.ts";
import {
  type DatedUpload,
  getClassDueMs,
  listAlternatives,
  minuteMs,
  selectVersions,
  toSubmission,
  type WorkScope,
} from "./upload-times.ts";
import { describeDownload, isReadable, isSameUpload, isWhole, type Upload } from "./uploads.ts";

/** Returns the submissions in some uploads, and the doubts about what else they hold. */
export function readContents(
  scope: WorkScope,
  uploads: readonly DatedUpload[],
): { submissions: Submission[]; doubts: Doubt[] } {
  const found = uploads.flatMap((upload) =>
    selectVersions(scope, upload)
      .filter(({ names }) => names.length > 0)
      .map((work) => ({ upload, work, submission: toSubmission(scope, upload, work) })),
  );
  const counted = found.filter(({ submission }) => !submission.mayBeLate);
  const codes = new Set(counted.map(({ work }) => work.code));
  // Work is often packed again in a later week, which says nothing about when it was first handed in.
  const undated = found.filter(
    ({ upload, work, submission }) => submission.mayBeLate && (upload.isOwn || !codes.has(work.code)),
  );
  const current = uploads.flatMap((one) =>
    uploads.some((other) => isNewerCheckout(other, one)) ? keepCommitted(one) : one,
  );
  const doubts = [
    ...current.flatMap((upload) => doubtAlternatives(scope, upload, uploads)),
    ...current.flatMap((upload) => doubtUnread(scope, upload, uploads)),
    ...undated.map(({ upload, submission }) => doubtMissingTime(scope, upload, submission)),
    ...doubtGaps(scope, [...counted, ...undated], uploads),
  ];
  return { submissions: counted.map(({ submission }) => submission), doubts };
}

/** A later reading of a checkout replaces the doubts of an earlier one, apart from those about work that has since moved or been merged. */
function keepCommitted(upload: DatedUpload): DatedUpload | [] {
  const works = upload.works.filter(({ alternative, commit, problem }) => alternative && commit && !problem);
  return works.length > 0 ? { ...upload, works, notes: [] } : [];
}

function isNewerCheckout(one: Upload, other: Upload): boolean {
  if (!one.checkout || !isReadable(one) || other.kind !== "checkout") return false;
  const newerMs = one.checkout.newestMs - (other.checkout?.newestMs ?? 0);
  return (newerMs || one.download.number - other.download.number) > 0;
}

/** Returns why an upload can't be counted for its assignment, unless it can, or all that is wrong with it is in one chapter's work. */
export function explainRejection({ notes, works, kind, entries, covered }: Upload): string | undefined {
  const failure = notes.find(({ isFailure }) => isFailure);
  const hasWork = works.some(
    ({ chapter, names, problem }) => covered.map(getChapterSlug).includes(chapter) && (names[0] || problem),
  );
  // A repository always has the stubs, whereas an upload without any work is a mistake that its owner has to hear about.
  if (failure || hasWork || kind === "checkout") return failure?.text;
  const contents = works[0]
    ? ["It has only unchanged stubs, or work on other chapters."]
    : notes.map(({ text }) => text);
  return [`${entries[0]}:`, ...contents, "No work was found for this assignment.", packAdvice].join(" ");
}

const nameAlternative = ({ submitter: { name } }: WorkScope, upload: Upload, { code }: StoredWork) => {
  const formerName = nameDoubt(name, "other files", upload.checkout ? code : upload.hash);
  return upload.checkout ? { name: formerName } : narrowName(name, formerName, code);
};

const nameUnread = ({ submitter }: WorkScope, { download, hash }: Upload) =>
  nameDoubt(submitter.name, download.home.map(getColumnKey).join("+"), hash);

/** Doubts each other reading of an upload's files, and any work on the chapter that has a problem, such as two versions of a file. */
function doubtAlternatives(scope: WorkScope, upload: DatedUpload, all: readonly DatedUpload[]): Doubt[] {
  const { accept = [], setAside = [] } = scope.folder.policy;
  const alternatives = listAlternatives(scope, upload);
  const problems = [...selectVersions(scope, upload), ...alternatives].filter(({ problem }) => problem);
  const remark = problems[0] ? ` ${problems[0].problem}` : "";
  const readings = alternatives
    .filter(({ problem }) => !problem)
    .map((work) => {
      const submission = toSubmission(scope, upload, work);
      return {
        ...nameAlternative(scope, upload, work),
        ...offerAccepting(`that should count${submission.mayBeLate ? ", as punctual" : ""}`),
        cause: `${upload.entries[0]} would earn more in chapter ${getColumnKey(scope.column)} with ${work.alternative}.${remark}`,
        apply: addSubmissions([submission]),
      };
    });
  if (all.some((other) => isReadableCopy(scope, other, upload, all))) return readings;
  // Choosing a reading settles the problem too, and so does setting aside all of them.
  const names = readings.map(({ name }) => name);
  const name =
    names.find((one) => accept.includes(one)) ?? names.find((one) => !setAside.includes(one)) ?? names[0];
  const unread = problems.map((work) => describeUnread(scope, upload, work.problem ?? "", work));
  return [...readings, ...unread.map((doubt) => (name ? { ...doubt, name } : doubt))];
}

/** Doubts an upload that has no work for its assignment, or not all of which could be read or was kept. */
function doubtUnread(scope: WorkScope, upload: DatedUpload, all: readonly DatedUpload[]): Doubt[] {
  const { column, chapter, due = "" } = scope;
  const { download, known, home, isOwn, timeMs } = upload;
  const again = {
    name: nameUnread(scope, upload),
    step: "Grade that download again, with the same options.",
  };
  if (isOwn && (known?.chosenFor ?? due) !== due) {
    const cause = `The deadline has changed since the commits in ${describeDownload(download)} were chosen.`;
    return [
      {
        ...again,
        cause,
        apply: addSubmissions([{ ...toSubmission(scope, upload), submittedAt: undefined }]),
      },
    ];
  }
  const reason = explainRejection(upload);
  if (!reason || all.some((other) => isReadableCopy(scope, other, upload, all))) return [];
  const isSameChapter = home.map(getChapterSlug).includes(chapter);
  if (known?.column && !download.assignments.flat().includes(known.column)) {
    // Someone who looked ahead, and then handed the assignment in, wasn't finished the first time.
    const isAhead = !(getClassDueMs(scope, column) <= getClassDueMs(scope, download.home[0]));
    const isReplaced = isAhead && all.some((other) => other.download.covered.includes(column));
    const cause = `An earlier release didn't keep the work on chapter ${getColumnKey(column)} in ${describeDownload(download)}.`;
    return isSameChapter && !isReplaced
      ? [{ ...again, cause, apply: addSubmissions([toSubmission(scope, upload)]) }]
      : [];
  }
  // With a time, a damaged upload may hold late work for an earlier deadline too.
  const isEarlier = isSameChapter || getClassDueMs(scope, column) <= getClassDueMs(scope, home[0]);
  const isConcerned = known?.column
    ? isSameChapter
    : isOwn || (timeMs !== undefined && !isReadable(upload) && isEarlier);
  return isConcerned ? [describeUnread(scope, upload, reason)] : [];
}

function describeUnread(scope: WorkScope, upload: DatedUpload, reason: string, work?: StoredWork): Doubt {
  const { download, kind, timeMs, punctuality } = upload;
  const doubt = {
    name: nameUnread(scope, upload),
    cause: `An upload in ${describeDownload(download)} was rejected. ${reason}`,
    rejection: reason,
    apply: addSubmissions([toSubmission(scope, upload, work)]),
  };
  // The work may be perfectly good, so setting it aside is no answer.
  if ([permissionAdvice, fetchAdvice, busyAdvice].some((advice) => reason.includes(advice)))
    return {
      ...doubt,
      step: "Remove the cause on this machine, and grade that download again.",
      otherwise: "",
    };
  if (kind === "checkout") return { ...doubt, step: "Correct the checkout, and grade it again." };
  const time = timeMs === undefined ? "its time" : `the time ${formatInstant(timeMs)}`;
  const step =
    `Get the work that they meant to hand in, put it in a folder named ${scope.submitter.name}, and grade that folder with ` +
    `--chapters="${download.home.map(getColumnKey)}" and ${punctuality ? "--on-time" : `a file of times that gives it ${time}`}.`;
  return { ...doubt, step };
}

/** Returns whether an upload is what the instructor got in place of one that can't be counted. */
function isReadableCopy(
  scope: WorkScope,
  copy: DatedUpload,
  original: DatedUpload,
  all: readonly DatedUpload[],
): boolean {
  const isSound = (upload: Upload) => isWhole(upload) && !explainRejection(upload);
  if (copy.download === original.download || !overlaps(copy.download.home, original.download.home))
    return false;
  if (!isSound(copy) || isSound(original) || (copy.timeMs === undefined && !copy.punctuality)) return false;
  if (copy.fileIds.length > 0 && original.fileIds.length > 0)
    return original.fileIds.every((id) => copy.fileIds.includes(id));
  if (copy.timeMs === undefined || original.timeMs === undefined) {
    const submittedAt = copy.timeMs === undefined ? undefined : formatInstant(copy.timeMs);
    if (copy.identity.platform !== "folder") return false;
    if (countDaysLate(submittedAt, scope) > 0 && original.punctuality) return false;
  } else if (Math.abs(copy.timeMs - original.timeMs) >= minuteMs) return false;
  // Work that we had before the damaged upload is an earlier version of it, even if it is graded again.
  const listDownloads = (upload: Upload) =>
    all.filter((other) => isSameUpload(other, upload)).map(({ download }) => download);
  const isBefore = ({ number, takenMs = Infinity }: FiledDownload) =>
    listDownloads(original).every(
      (other) => number < other.number || (other.takenMs && takenMs < other.takenByMs),
    );
  return !listDownloads(copy).some(isBefore);
}

const timeSources = {
  canvas: `JSON from Canvas's Submissions API (see ${canvasRecipe}), or a CSV file with the columns login and time`,
  moodle: "the grading worksheet that was made along with it",
  gradescope: "a CSV file with the columns login and time",
  folder: "a CSV file with the columns login and time",
  git: "the times of its pushes",
};

function doubtMissingTime(
  { column, submitter }: WorkScope,
  upload: DatedUpload,
  submission: Submission,
): Doubt {
  const { download, entries, hash, identity, isOwn, home } = upload;
  const key = getColumnKey(column);
  const remark = identity.isLate ? ", and Canvas marked it as late" : "";
  const otherwise = isOwn && !identity.isLate && identity.timeMs === undefined ? ", or with --on-time" : "";
  return {
    ...(isOwn
      ? { name: nameDoubt(submitter.name, "undated", hash) }
      : narrowName(submitter.name, nameDoubt(`undated-${key}`, home), hash)),
    isAcceptable: true,
    cause: isOwn
      ? `The time of ${entries[0]} in ${describeDownload(download)} is unknown${remark}.`
      : `${describeDownload(download)} has work that might earn more in ${key}, but has no time.`,
    step: `Grade that download again with --times and ${timeSources[identity.platform]}${otherwise}.`,
    apply: addSubmissions([submission]),
  };
}

interface DatedWork {
  readonly upload: DatedUpload;
  readonly work: StoredWork;
  readonly submission: Submission;
}

/** A student may upload only the files that have changed, and expect the others to stay, even those that we found under other names. */
function doubtGaps(
  scope: WorkScope,
  counted: readonly DatedWork[],
  uploads: readonly DatedUpload[],
): Doubt[] {
  const { accept = [], setAside = [] } = scope.folder.policy;
  const alternatives = uploads.flatMap((upload) =>
    listAlternatives(scope, upload)
      .filter((work) => !work.problem && !setAside.includes(nameAlternative(scope, upload, work).name))
      .map((work) => ({ upload, work, submission: toSubmission(scope, upload, work) }))
      .filter(({ submission }) => !submission.mayBeLate),
  );
  const accepted = alternatives.filter(({ upload, work }) =>
    accept.includes(nameAlternative(scope, upload, work).name),
  );
  const withOpen =
    accepted.length < alternatives.length
      ? fillGaps(scope, [...counted, ...alternatives], "other earlier files")
      : [];
  return [...fillGaps(scope, [...counted, ...accepted], "earlier files"), ...withOpen];
}

function fillGaps(scope: WorkScope, all: readonly DatedWork[], label: string): Doubt[] {
  const { submitter, column, due } = scope;
  const counted = all.filter(({ upload }) => upload.identity.platform !== "git");
  if (counted.length < 2) return [];
  const getKey = ({ upload, submission }: DatedWork) => [
    Number(submission.mayBeLate),
    countDaysLate(submission.submittedAt, scope),
    upload.timeMs ??
      Math.min(upload.download.takenByMs, due === undefined ? Infinity : getDeadlineEndMs(due)),
    Number(upload.fileIds[0] ?? 0),
  ];
  const ordered = counted.toSorted(
    (a, b) =>
      getKey(a)
        .map((part, i) => part - (getKey(b)[i] ?? 0))
        .find(Boolean) ?? 0,
  );
  return ordered.flatMap(({ upload, work, submission }, index): Doubt | [] => {
    const earlier = ordered
      .slice(0, index)
      .filter((one) => one.upload !== upload && one.work.names.some((name) => !work.names.includes(name)));
    if (earlier.length === 0) return [];
    const combined = [...earlier.map((one) => one.submission), submission].flatMap(
      ({ version }) => version ?? [],
    );
    const hash = (field: "code" | "folder") => hashJson(combined.map((one) => one[field]));
    const version = { chapter: work.chapter, folder: `work/${hash("folder")}`, code: hash("code"), combined };
    const filled = { ...submission, id: `${submission.id}-${version.code}`, version };
    if (filled.mayBeLate) return doubtMissingTime(scope, upload, filled);
    const missing = [...new Set(earlier.flatMap((one) => one.work.names))].filter(
      (name) => !work.names.includes(name),
    );
    return {
      name: nameDoubt(submitter.name, label, work.code),
      ...offerAccepting("they should count together"),
      cause:
        `${upload.entries[0]} would earn more in chapter ${getColumnKey(column)} ` +
        `with ${missing.join(", ")} from an earlier upload.`,
      apply: addSubmissions([filled]),
    };
  });
}

/* What a platform or a file of times says about a submitter that their work, or class.json, doesn't bear out. */

import { getColumnKey, listAssignmentKeys } from "../settings/columns.ts";
import { getDeadline, isExcusedFrom } from "../settings/policy.ts";
import { isSameName, type Student } from "../settings/roster.ts";
import type { CanvasSubmission, MoodleParticipant } from "../store/download.ts";
import { countDaysLate, getDeadlineEndMs } from "../tables/class-time.ts";
import { parseTime } from "../tables/read-time.ts";
import {
  addSubmissions,
  type ColumnWork,
  changeSubmissions,
  type Doubt,
  formatInstant,
  nameDoubt,
  narrowName,
  offerAccepting,
  type Submission,
} from "./column-work.ts";
import { listRecords } from "./filed-downloads.ts";
import { findCanvasRows, findMoodleRows } from "./platform-facts.ts";
import { type DatedUpload, minuteMs, type WorkScope } from "./upload-times.ts";

const dayMs = 86_400_000;

/** Lists the doubts that the tables raise about a submitter, given their uploads. */
export function listPlatformDoubts(scope: WorkScope, uploads: readonly DatedUpload[]): Doubt[] {
  const own = uploads.filter(({ isOwn }) => isOwn);
  const facts = scope.folder.platformFacts.get(scope.column);
  return scope.submitter.members.flatMap((student) => {
    const moodle = findMoodleRows(facts, student)?.rows ?? [];
    const canvas = findCanvasRows(facts, student)?.rows ?? [];
    return [
      ...listClaims(scope, student, moodle, canvas).flatMap((claim) =>
        doubtAbsence(scope, student, claim, own),
      ),
      ...moodle.flatMap((row) => [...doubtMoodle(scope, student, row, moodle)]),
      ...canvas.flatMap((row) => [...doubtCanvas(scope, student, row, canvas)]),
      ...doubtDeduction(scope, student, canvas, own),
    ];
  });
}

/** A table's word that someone handed something in. */
interface SubmissionClaim {
  /** Who says so, as the subject of a sentence. */
  readonly source: string;
  readonly timeMs: number | undefined;
  readonly fileIds?: readonly string[] | undefined;
}

function listClaims(
  { folder, column, chapter, submitter }: WorkScope,
  student: Student,
  moodle: readonly MoodleParticipant[],
  canvas: readonly CanvasSubmission[],
): SubmissionClaim[] {
  const tables = folder.downloads.filter(({ covered }) => covered.includes(column)).map(({ table }) => table);
  const isHandedIn = ({ status, timeMs }: MoodleParticipant) =>
    status === "submitted" ||
    (status !== "none" && timeMs && (status !== "draft" || folder.policy.drafts !== "ignore"));
  const isStudent = ({ email }: { email: string }) =>
    [student.login, student.email].some((own) => own && isSameName(own, email));
  return [
    ...moodle.filter(isHandedIn).map(({ timeMs }) => ({ source: "Moodle", timeMs })),
    ...canvas.flatMap(({ timeMs, fileIds }) => (timeMs ? { source: "Canvas", timeMs, fileIds } : [])),
    ...tables
      .flatMap(({ records }) => listRecords(records, submitter))
      .filter((record) => (record.chapter ?? chapter) === chapter)
      // The reader of a checkout notices a push that it lacks.
      .map(({ timeMs, commit }) => ({ source: "A file of times", timeMs: commit ? undefined : timeMs })),
    ...tables
      .flatMap(({ gradescope }) => gradescope.filter(({ users }) => users.some(isStudent)))
      .map(({ time }) => ({ source: "Gradescope", timeMs: parseTime(time) })),
  ];
}

function doubtAbsence(
  { folder, column }: WorkScope,
  { login }: Student,
  claim: SubmissionClaim,
  own: readonly DatedUpload[],
): Doubt[] {
  const { source, timeMs, fileIds = [] } = claim;
  const isTheOne = (upload: DatedUpload) => {
    if (fileIds.length > 0 && upload.fileIds.length > 0)
      return fileIds.every((id) => upload.fileIds.includes(id));
    if (timeMs === undefined) return true;
    // Work without a time may be the very upload, if it is known to have been downloaded afterward.
    if (upload.timeMs === undefined) return (upload.download.takenMs ?? 0) >= timeMs;
    return Math.abs(upload.timeMs - timeMs) < minuteMs || (upload.isFromRecord && source === "Gradescope");
  };
  if (own.some(isTheOne)) return [];
  const submittedAt = timeMs === undefined ? undefined : formatInstant(timeMs);
  const origin = { platform: "folder", entries: [] } as const;
  const receivedAt = formatInstant(timeMs ?? 0);
  const keys = listAssignmentKeys(folder).find((some) => some.includes(getColumnKey(column)));
  const unseen = { id: "", version: undefined, origin, submittedAt, receivedAt };
  return [
    {
      name: nameDoubt(login, "submitted", timeMs ?? column),
      cause: `${source} says that ${login} handed something in${submittedAt ? ` at ${submittedAt}` : ""}, but no download has it for them.`,
      step:
        "Download the submissions again, and grade them. " +
        "If it counts for a partner, make the two a team in roster.csv, " +
        `and pass --reassign --chapters="${keys}" --only="${login},PARTNER". ` +
        "If that table is another assignment's, take its download back with `npm run class undo`.",
      apply: addSubmissions([
        { ...unseen, mayBeLate: !submittedAt, isForOtherColumn: false, attemptsOf: "" },
      ]),
    },
  ];
}

/** Returns the reading in which the platform's own count of late days applies to the work with one time. */
const restate = (timeMs: number, statedDaysLate: number) =>
  changeSubmissions(timeMs, (submission) => ({ ...submission, statedDaysLate }));

function* doubtMoodle(
  { folder: { policy }, column, submitter, due, timeZone }: WorkScope,
  { login }: Student,
  row: MoodleParticipant,
  [latest]: readonly MoodleParticipant[],
): Generator<Doubt> {
  const { timeMs, lateness, extension, status } = row;
  const { chapters, extensions = [] } = policy;
  const classDue = chapters[getColumnKey(column)]?.due;
  if (timeMs === latest?.timeMs && extension !== latest?.extension) {
    const others = extensions.filter((rule) => rule.for !== login || rule.due !== latest?.extension);
    const rules = [...others, ...(extension ? [{ for: login, due: extension }] : [])];
    const shorter = getDeadline({ ...policy, extensions: rules }, submitter, column);
    yield {
      ...narrowName(login, nameDoubt(login, "extension", latest?.extension), classDue),
      ...offerAccepting("it was withdrawn"),
      cause: `One worksheet gives ${login} an extension until ${latest?.extension}, another doesn't, and neither is provably newer.`,
      apply: (work) => ({ ...work, due: shorter, extension: undefined }),
    };
  }
  // Moodle doesn't state its due date, but it says how late each submission is.
  if (status !== "submitted" || timeMs === undefined || classDue === undefined) return;
  const countDays = (lateMs: number) =>
    countDaysLate(formatInstant(Date.parse(classDue) + lateMs), { timeZone, due: classDue });
  const ours = countDaysLate(formatInstant(timeMs), { timeZone, due });
  const maxDays = countDays(lateness?.maxMs ?? 0);
  // An extension explains why we find the work less late than Moodle does.
  const minDays = due === classDue ? countDays((lateness?.minMs ?? 0) - minuteMs) : 0;
  if (ours >= minDays && ours <= maxDays) return;
  yield {
    ...narrowName(submitter.name, nameDoubt("due", due), timeMs),
    ...offerAccepting("Moodle is right"),
    cause:
      `Moodle says that the work is ${ours > maxDays ? "less" : "more"} late than class.json makes it, ` +
      "as with a user override or another time zone.",
    step: "If the time zone was wrong, take the download back with `npm run class undo`, and pass --time-zone.",
    apply: restate(timeMs, ours > maxDays ? maxDays : minDays),
  };
}

function* doubtCanvas(
  { folder: { policy }, column, submitter, due: ours, timeZone }: WorkScope,
  student: Student,
  { timeMs, due, isExcused, isLate, teachersLateMs }: CanvasSubmission,
  all: readonly CanvasSubmission[],
): Generator<Doubt> {
  const { login } = student;
  const isLatest = timeMs === all[0]?.timeMs;
  if (isLatest && isExcused && !isExcusedFrom(policy, student, getColumnKey(column)))
    yield {
      name: nameDoubt(login, "excused", ours),
      login,
      cause: `Canvas says that ${login} is excused.`,
      step: 'If that is right, add them to "excused" in class.json.',
      apply: (work) => ({ ...work, excused: [login] }),
    };
  if (isLatest && due && ours && getDeadlineEndMs(due) > getDeadlineEndMs(ours))
    yield {
      ...narrowName(submitter.name, nameDoubt("due", due), ours),
      ...offerAccepting("it should apply"),
      cause: `Canvas has a later due date than class.json: ${due}.`,
      apply: (work) => ({ ...work, due, extension: { due } }),
    };
  if (timeMs === undefined) return;
  if (
    isLate === false &&
    !isExcused &&
    teachersLateMs === undefined &&
    !(due && timeMs <= getDeadlineEndMs(due))
  )
    yield {
      name: nameDoubt(login, "not late", timeMs),
      ...offerAccepting("Canvas is right"),
      cause: `Canvas says that ${login}'s work isn't late, although it came after the deadline.`,
      apply: restate(timeMs, 0),
    };
  if (
    teachersLateMs === undefined &&
    all.some((row) => row.timeMs === timeMs && row.teachersLateMs !== undefined)
  )
    yield {
      name: nameDoubt(login, "waiver", timeMs),
      ...offerAccepting("the waiver was withdrawn"),
      cause: `One reply from Canvas waives ${login}'s lateness, another doesn't, and neither is provably newer.`,
      apply: restate(timeMs, countDaysLate(formatInstant(timeMs), { timeZone, due: ours })),
    };
}

/** Canvas takes its deduction off every score that is entered or imported (`score_late_or_none` in its submissions). */
function doubtDeduction(
  { folder: { policy, platformFacts }, column }: WorkScope,
  { login }: Student,
  [latest]: readonly CanvasSubmission[],
  own: readonly DatedUpload[],
): Doubt[] {
  // The reply knows about waivers, unless it was made before the upload that Canvas marked as late.
  const isMarkedLate = own.some(
    ({ identity, timeMs }) =>
      identity.isLate && (latest?.isLate === undefined || (timeMs ?? Infinity) > (latest.timeMs ?? 0)),
  );
  const isLate = isMarkedLate || (latest?.isLate ?? (latest?.timeMs ?? 0) > Date.parse(latest?.due ?? ""));
  if (!policy.late?.percentPerDay || !isLate) return [];
  const rows = platformFacts.get(column)?.canvas ?? [];
  const turnOff = "Turn off the automatic deduction under Late Policies in Canvas's gradebook settings, and";
  // This is one setting of the whole course, so it has one answer.
  const shared = { login, otherwise: "", apply: (work: ColumnWork) => ({ ...work, isDeducted: true }) };
  const deducted = rows
    .filter(({ hasDeduction }) => hasDeduction)
    .map(({ userId, timeMs }) => [userId, timeMs]);
  if (deducted.length > 0) {
    const name = nameDoubt("canvas-deducts", deducted);
    const cause = "Canvas reports that it deducts for lateness, and our marks already have the penalty.";
    return [{ ...shared, name, cause, step: `${turnOff} add "${name}" to "setAside" in class.json.` }];
  }
  if (policy.canvas?.deductsForLateness === false) return [];
  const cause =
    "Canvas may take its own penalty off late work when you import it, and our marks already have one.";
  const step = `${turnOff} add "canvas": { "deductsForLateness": false } to class.json.`;
  return [{ ...shared, name: nameDoubt("canvas-deducts"), cause, step }];
}

/** Applies the lateness that a teacher has waived or reduced on Canvas. */
export function applyWaivers(scope: WorkScope, submissions: readonly Submission[]): Submission[] {
  const { folder, column, submitter } = scope;
  const facts = folder.platformFacts.get(column);
  const rows = submitter.members.flatMap((student) => findCanvasRows(facts, student)?.rows ?? []);
  return submissions.map((submission) => {
    const { submittedAt, statedDaysLate } = submission;
    if (statedDaysLate !== undefined) return submission;
    const stated = rows.flatMap(({ timeMs, teachersLateMs }) =>
      timeMs === Date.parse(submittedAt ?? "") ? (teachersLateMs ?? []) : [],
    );
    const days = Math.ceil(Math.min(...stated) / dayMs);
    return days < countDaysLate(submittedAt, scope) ? { ...submission, statedDaysLate: days } : submission;
  });
}

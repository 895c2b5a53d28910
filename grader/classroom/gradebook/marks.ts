import { partNumbering } from "#engine/course/releases/part-numbering.ts";
import type { ChapterReport, PartReport } from "#engine/report/json.ts";
import { sum } from "#engine/runner/score.ts";
import { countDaysLate } from "./class-time.ts";
import { getColumnKey, isInstallment } from "./columns.ts";
import type { ChapterMark, CourseItem, GradebookChapter, MarkedSubmission, MarkStatus } from "./gradebook.ts";
import type { MarkBasis, SubmissionBasis } from "./history.ts";
import { allocateLateDays } from "./late-days.ts";
import { hasNewPoints, hasOldPoints } from "./points-rule.ts";
import {
  findExtension,
  findOverrides,
  type GradingPolicy,
  getDeadline,
  getLatePenalty,
  isAssigned,
  isExcusedFrom,
  type LatePenalty,
  type MarkAdjustment,
} from "./policy.ts";
import { listSubmitters, type Roster, type Student, type Submitter } from "./roster.ts";
import {
  type GradebookStore,
  hashFiles,
  mayGiveTimeOf,
  type StoredResult,
  type StoredSubmission,
} from "./store.ts";

/** One student's mark, with what its history needs. */
export interface ComputedMark {
  readonly student: Student;
  readonly mark: Omit<ChapterMark, "history">;
  readonly basis: MarkBasis;
  /** Whether a submission is still waiting to be graded, in which case the mark isn't recorded yet. */
  readonly isProvisional: boolean;
}

/** The part of the store that marks are computed from. */
export type MarkSource = Pick<
  GradebookStore,
  "listSubmissions" | "readResult" | "readReceipt" | "readFiles" | "readExplanations"
>;

/**
 * Applies the policy to the stored work, and returns each student's mark for each chapter.
 *
 * A free late day postpones a deadline, so it covers all the chapters that are due then, which arrive in one upload.
 * The members of a team spend their own late days. If they had to spend alike, one member's work on another chapter
 * could lower the total of the rest.
 */
export function computeMarks(
  store: MarkSource,
  { policy, roster }: { readonly policy: GradingPolicy; readonly roster: Roster },
  chapters: readonly GradebookChapter[],
  now: Date,
): ComputedMark[] {
  const budget = policy.late?.graceDays ?? 0;
  const getDueMs = ({ due }: GradebookChapter) => (due === undefined ? 0 : Date.parse(due));
  const all = chapters
    .toSorted((a, b) => getDueMs(a) - getDueMs(b))
    .flatMap((chapter) => {
      const submitters = listSubmitters(roster, chapter.slug);
      const isOnNewRule = submitters.some(({ name }) =>
        store.listSubmissions(chapter.slug, name).some((stored) => hasNewPoints(store.readResult(stored))),
      );
      return submitters.map((submitter) => readWork(store, policy, chapter, submitter, { now, isOnNewRule }));
    });
  const weigh = ({ mark }: ComputedMark) =>
    weighPoints({ ...mark, weight: policy.chapters[getColumnKey(mark.chapter)]?.weight });
  const deadlinesMs = [...new Set(all.map(({ chapter }) => getDueMs(chapter)))];
  return roster.students.flatMap((student) => {
    const own = all.filter(({ submitter }) => submitter.members.includes(student));
    // For each deadline, this has the marks of its chapters with 0, 1, 2, … free days.
    const choices = deadlinesMs.map((dueMs) => {
      const works = own.filter(({ chapter }) => getDueMs(chapter) === dueMs);
      const lateness = works.flatMap(({ submissions }) => submissions.map(({ daysLate }) => daysLate));
      return Array.from({ length: Math.min(budget, Math.max(0, ...lateness)) + 1 }, (_, days) =>
        works.map((work) => computeMark(store, policy, work, student, days)),
      );
    });
    const days = allocateLateDays(
      choices.map((options) => options.map((marks) => sum(marks.map(weigh)))),
      budget,
    );
    const chosen = choices.map((options, i) => options[days[i] ?? 0] ?? []);
    const spent = chosen.flatMap((marks, i) =>
      days[i] ? [{ chapters: marks.map(({ mark }) => mark.chapter), days: days[i] }] : [],
    );
    const lateDays = budget > 0 ? { spent, left: budget - sum(days) } : undefined;
    return chosen.flat().map((entry) => ({ ...entry, mark: { ...entry.mark, lateDays } }));
  });
}

/** Reads what a submitter handed in for a chapter, and works out whatever doesn't depend on late days. */
function readWork(
  store: MarkSource,
  policy: GradingPolicy,
  chapter: GradebookChapter,
  submitter: Submitter,
  { now, isOnNewRule }: { now: Date; isOnNewRule: boolean },
) {
  const clock = { timeZone: policy.timeZone, due: getDeadline(policy, submitter, chapter.slug) };
  const all = store.listSubmissions(chapter.slug, submitter.name);
  const handedIn = all.filter(({ origin }) => !(origin.isDraft && policy.drafts === "ignore"));
  const key = getColumnKey(chapter.slug);
  const getInstallment = ({ origin }: StoredSubmission) =>
    isInstallment(key) ? (origin.installment ?? key) : key;
  // Each installment has its own attempts, or an early week could use up those of a later one.
  const allowed = [...new Set(handedIn.map(getInstallment))].flatMap((installment) =>
    limitAttempts(
      store,
      handedIn.filter((stored) => getInstallment(stored) === installment),
      policy.maxAttempts,
    ),
  );
  const own = handedIn.filter((stored) => getInstallment(stored) === key);
  // A commit is stored for each installment that collected it, but is only one submission.
  const distinct = allowed
    .toSorted((a, b) => Number(own.includes(b)) - Number(own.includes(a)))
    .filter((stored, index, sorted) => !sorted.slice(0, index).some((other) => isSameCommit(stored, other)));
  const entries = distinct.map((stored) => ({
    stored,
    result: isOnNewRule ? dropOldPoints(store.readResult(stored)) : store.readResult(stored),
    daysLate: countDaysLate(stored.submittedAt, clock),
    isForOtherInstallment: getInstallment(stored) !== key,
  }));
  // Work that is only known to have met a later deadline may have missed this one by any number of days.
  // An extension can make any installment the later one. Work that was collected in time was handed in on time too.
  const getDueMs = (installment: string) => Date.parse(getDeadline(policy, submitter, installment) ?? "");
  const isKnownPunctual = (stored: StoredSubmission) =>
    getDueMs(getInstallment(stored)) <= getDueMs(key) || countDaysLate(stored.receivedAt, clock) === 0;
  const undated = entries.filter(
    ({ stored, isForOtherInstallment }) =>
      isForOtherInstallment && !stored.submittedAt && !isKnownPunctual(stored),
  );
  return {
    ...{ chapter, submitter, clock, undated },
    submissions: entries.filter((entry) => !undated.includes(entry)),
    extension: findExtension(policy, submitter, chapter.slug),
    rejections: store.readReceipt(chapter.slug, submitter.name)?.rejections ?? [],
    uploadWithoutWork: all.length === 0 ? findUpload(chapter, submitter) : undefined,
    hasIgnoredDraft: handedIn.length < all.length,
    excessSubmissions: own.filter(
      (stored) => !allowed.some((other) => other === stored || isSameCommit(stored, other)),
    ).length,
    isOverdue: countDaysLate(now.toISOString(), clock) > 0,
  };
}

function findUpload({ intake }: GradebookChapter, { name }: Submitter): string | undefined {
  return intake.find(
    ({ outcome, submitter }) => submitter === name && (outcome === "taken" || outcome === "merged"),
  )?.entry;
}

/** A failed regrade usually keeps the earlier points, but not if the rest of the class now has another rule. */
function dropOldPoints(result: StoredResult | undefined): StoredResult | undefined {
  if (!result || !hasOldPoints(result)) return result;
  const advice = "Its points from release 2.0 no longer count. To try again, use --regrade.";
  return { ...result, parts: [], problem: `${result.problem ?? ""} ${advice}`.trim() };
}

const isSameCommit = (a: StoredSubmission, b: StoredSubmission) =>
  a.origin.installment !== b.origin.installment &&
  a.origin.commit !== undefined &&
  a.origin.commit === b.origin.commit &&
  a.submittedAt === b.submittedAt;

/**
 * Keeps the submissions of the first attempts. An attempt is all the new code that one intake collected, since that is one
 * round of feedback, however many commits it has. Going by arrival means that no submission can displace one that counts.
 */
function limitAttempts(store: MarkSource, all: readonly StoredSubmission[], maxAttempts: number | undefined) {
  if (maxAttempts === undefined) return all;
  const attempts = new Set<string>();
  const versions = new Set<string>();
  for (const stored of all.toSorted((a, b) => Date.parse(a.receivedAt) - Date.parse(b.receivedAt))) {
    const version = hashFiles(store.readFiles(stored));
    if (!versions.has(version) && attempts.size < maxAttempts) attempts.add(stored.receivedAt);
    if (attempts.has(stored.receivedAt)) versions.add(version);
  }
  return all.filter((stored) => versions.has(hashFiles(store.readFiles(stored))));
}

/** Returns the mark that a student gets if they give `graceDays` of their free late days to the chapter. */
function computeMark(
  store: MarkSource,
  policy: GradingPolicy,
  handedIn: ReturnType<typeof readWork>,
  student: Student,
  graceDays: number,
): ComputedMark {
  const { chapter, submitter, clock, submissions, extension, rejections } = handedIn;
  const { undated, hasIgnoredDraft, excessSubmissions, isOverdue } = handedIn;
  const { slug, maxPoints, parts, extraCredit, requiredStretch } = chapter;
  const work = submissions.map((entry) => ({
    ...entry,
    ...getLatePenalty(policy, entry.daysLate, graceDays),
  }));
  const graded = work
    .filter(({ result }) => result?.parts.length)
    .map((entry) => ({ ...entry, marked: markSubmission(store, entry, chapter) }))
    .filter(({ marked, isForOtherInstallment }) => isAttempt(marked, isForOtherInstallment, handedIn))
    .sort(compareSubmissions);
  const [submission, ...otherSubmissions] = graded.map(({ marked }) => marked);
  const problems = [...rejections, ...work.flatMap(listGradingProblems)];
  const status = submission ? "graded" : getStatusWithoutSubmission(problems, isOverdue);
  const isExcused = isExcusedFrom(policy, student, getColumnKey(slug));
  const overrides = findOverrides(
    isExcused ? { ...policy, overrides: [] } : policy,
    submitter,
    student,
    slug,
  );
  const { override, adjustments } = overrides;
  const points = computeFinalPoints({ status, submission, ...overrides }, chapter);
  // A checkout whose only work is in an ignored file yields no submission, so only the intake table knows about it.
  const ignored = submission
    ? (submission.origin.ignored ?? [])
    : chapter.intake.flatMap((row) =>
        row.outcome === "ignored" && row.submitter === submitter.name ? row.details : [],
      );
  return {
    student,
    mark: {
      ...{ chapter: slug, submitter, status, maxPoints, ...clock, extension, ...overrides, isExcused },
      ...{ submission, otherSubmissions, problems, rejections, ignored, hasIgnoredDraft, excessSubmissions },
      points: isExcused ? undefined : points,
      uploadWithoutWork: handedIn.uploadWithoutWork,
      hasBetterUndatedWork: undated.some(
        (entry) =>
          // Release 2.0's undated work stays in the list even after its time has been given.
          (entry.stored.origin.uploadHash ||
            !work.some(({ stored }) => mayGiveTimeOf(stored, entry.stored))) &&
          markSubmission(store, { ...entry, graceDays: 0, penaltyPercent: 0 }, chapter).points >
            (submission?.points ?? 0),
      ),
    },
    basis: {
      submitter: submitter.name,
      counted: graded[0]?.stored.id,
      submissions: Object.fromEntries(work.map((entry) => [entry.stored.id, getBasis(entry, chapter)])),
      undated: undated.map(({ stored }) => stored.id),
      due: clock.due,
      isExtended: extension !== undefined,
      ...{ maxPoints, parts, extraCredit, requiredStretch, hasIgnoredDraft },
      maxAttempts: policy.maxAttempts,
      override: override && { points: override.points, reason: override.reason },
      adjustments: adjustments.map(formatAdjustment),
      partNumbering,
    },
    isProvisional: work.some(({ result }) => !result),
  };
}

/**
 * Returns whether a submission is an attempt at a column. One that has only another installment's parts mustn't turn this
 * one's pending, missing or rejected work into a graded 0, and nor must one that is too late hide a rejection. A commit
 * isn't made for any installment in particular.
 */
function isAttempt(
  { rawPoints, points, origin, report }: MarkedSubmission,
  isForOtherInstallment: boolean,
  { chapter, rejections }: ReturnType<typeof readWork>,
): boolean {
  if (isForOtherInstallment) return (rejections.length > 0 ? points : rawPoints) > 0;
  if (!isInstallment(chapter.slug) || rawPoints > 0) return true;
  return origin.platform !== "git" || report.parts.some(({ status }) => status !== "not-started");
}

/** Applies a mark's overrides to what its submission earns. Returns undefined if there is no mark. */
export function computeFinalPoints(
  mark: Pick<ChapterMark, "status" | "submission" | "override" | "adjustments">,
  { maxPoints, extraCredit = 0 }: GradebookChapter,
): number | undefined {
  const base = mark.override?.points ?? (mark.status === "missing" ? 0 : mark.submission?.points);
  if (base === undefined) return undefined;
  return mark.adjustments.reduce((points, { adjust, aboveMaximum }) => {
    // The team's override may already have put the mark above the maximum.
    const limit = aboveMaximum ? Infinity : Math.max(points, maxPoints + extraCredit);
    return roundPoints(Math.min(limit, Math.max(0, points + adjust)));
  }, base);
}

/** Formats a relative override as in "+2: You found a bug in a test." */
export function formatAdjustment({ adjust, reason, aboveMaximum }: MarkAdjustment): string {
  return `${adjust > 0 ? "+" : ""}${adjust}${aboveMaximum ? ", even above the maximum" : ""}: ${reason}`;
}

/** Returns what a mark contributes to its component of the course total. Without a weight, that is its points. */
export function weighPoints({
  points = 0,
  maxPoints,
  weight,
}: Pick<CourseItem, "points" | "maxPoints" | "weight">): number {
  return weight === undefined ? points : roundPoints((points * weight) / (maxPoints || 1));
}

interface SubmittedWork extends LatePenalty {
  readonly stored: StoredSubmission;
  readonly result: StoredResult | undefined;
  readonly daysLate: number;
}

function listGradingProblems({ stored, result }: SubmittedWork): string[] {
  const problem = result ? result.problem : "It is waiting to be graded.";
  return problem === undefined ? [] : [`${describeSource(stored)}: ${problem}`];
}

function markSubmission(
  store: MarkSource,
  { stored, result, daysLate, graceDays, penaltyPercent }: SubmittedWork,
  chapter: GradebookChapter,
): MarkedSubmission {
  const { maxPoints, extraCredit = 0 } = chapter;
  const reports = result?.parts.map(({ report }) => report) ?? [];
  const isOwn = (part: string) => !chapter.otherParts?.includes(part);
  const parts = reports
    .filter(({ part }) => isOwn(part))
    .map((part) => ({ ...part, stretch: !isAssigned(chapter, part) }));
  const report = joinParts(stored.chapter, parts);
  const stretch = report.parts.filter((part) => part.stretch);
  const extraPoints =
    (extraCredit * sum(stretch.map((part) => part.points))) /
    (sum(stretch.map((part) => part.maxPoints)) || 1);
  const rawPoints = (report.points * maxPoints) / (report.maxPoints || 1) + extraPoints;
  return {
    source: describeSource(stored),
    origin: stored.origin,
    path: stored.path,
    submittedAt: stored.submittedAt,
    receivedAt: stored.receivedAt,
    daysLate,
    // Late days would buy nothing for work without points.
    graceDays: rawPoints > 0 ? graceDays : 0,
    penaltyPercent,
    extraPoints: extraCredit > 0 ? roundPoints(extraPoints) : undefined,
    rawPoints: roundPoints(rawPoints),
    points: roundPoints((rawPoints * (100 - penaltyPercent)) / 100),
    report,
    hasOldPoints: hasOldPoints(result),
    earlierReports: reports.filter(({ part }) => chapter.earlierParts?.includes(part)),
    practiceReports: result?.parts.flatMap(({ practice }) => practice ?? []) ?? [],
    readFiles: () => store.readFiles(stored),
    readExplanations: () =>
      Object.entries(store.readExplanations(stored)).flatMap(([part, runs]) => (isOwn(part) ? runs : [])),
  };
}

/**
 * Sorts the submission that counts first: the one with the most points after its penalty. A tie goes to the one that
 * spends fewer late days, to the better work, to the less late, and then to the newer, so that the feedback is about what
 * the student expects.
 */
function compareSubmissions(
  ...[a, b]: [
    a: SubmittedWork & { marked: MarkedSubmission },
    b: SubmittedWork & { marked: MarkedSubmission },
  ]
): number {
  const getTime = ({ stored }: SubmittedWork) => Date.parse(stored.submittedAt ?? stored.receivedAt);
  return (
    b.marked.points - a.marked.points ||
    a.marked.graceDays - b.marked.graceDays ||
    b.marked.rawPoints - a.marked.rawPoints ||
    a.daysLate - b.daysLate ||
    getTime(b) - getTime(a)
  );
}

function getStatusWithoutSubmission(problems: readonly string[], isOverdue: boolean): MarkStatus {
  if (problems.length > 0) return "ungraded";
  return isOverdue ? "missing" : "pending";
}

function getBasis(
  { result, graceDays, penaltyPercent }: SubmittedWork,
  chapter: GradebookChapter,
): SubmissionBasis {
  const own = (result?.parts ?? []).filter(({ report }) => !chapter.otherParts?.includes(report.part));
  const parts = own.map(({ inputs, report: { part, points, maxPoints, stretch } }) => [
    part,
    {
      ...inputs,
      score:
        chapter.extraCredit || isAssigned(chapter, { part, stretch })
          ? `${points} of ${maxPoints}`
          : "stretch",
    },
  ]);
  return { graceDays, penaltyPercent, filesHash: result?.filesHash ?? "", parts: Object.fromEntries(parts) };
}

function joinParts(chapter: string, parts: readonly PartReport[]): ChapterReport {
  const required = parts.filter(({ stretch }) => !stretch);
  return {
    chapter,
    points: roundPoints(sum(required.map(({ points }) => points))),
    maxPoints: roundPoints(sum(required.map(({ maxPoints }) => maxPoints))),
    parts,
  };
}

/** Names a submission by its entries in the export, and by its commit if it has one. */
function describeSource({ origin: { entries, commit } }: StoredSubmission): string {
  const more = entries.length > 1 ? ` and ${entries.length - 1} more` : "";
  return `${entries[0] ?? ""}${more}${commit ? ` at commit ${commit.slice(0, 7)}` : ""}`;
}

/** Rounds to hundredths of a point. */
export function roundPoints(points: number): number {
  // Without the first rounding, 1.005 would go down, because its nearest double is slightly smaller.
  return Math.round(Number((points * 100).toFixed(6))) / 100;
}

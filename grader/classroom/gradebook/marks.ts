import type { ChapterReport, PartReport } from "../../report/json.ts";
import { sum } from "../../runner/score.ts";
import type { ChapterMark, GradebookChapter, MarkedSubmission, MarkStatus } from "./gradebook.ts";
import type { MarkBasis, SubmissionBasis } from "./history.ts";
import {
  countDaysLate,
  findExtension,
  findOverride,
  type GradingPolicy,
  getDeadline,
  getLatePenalty,
  type LatePenalty,
} from "./policy.ts";
import type { Student, Submitter } from "./roster.ts";
import type { GradebookStore, StoredResult, StoredSubmission } from "./store.ts";

/** One student's mark, with what its history needs. */
export interface ComputedMark {
  readonly student: Student;
  readonly mark: Omit<ChapterMark, "history">;
  readonly basis: MarkBasis;
  /** Whether a submission is still waiting to be graded, in which case the mark isn't recorded yet. */
  readonly isProvisional: boolean;
}

/**
 * Applies the policy to a submitter's stored work, and returns the mark of each member.
 *
 * @param getGraceDays Returns what earlier chapters have left of a student's late days.
 */
export function computeMarks(
  store: GradebookStore,
  policy: GradingPolicy,
  chapter: GradebookChapter,
  submitter: Submitter,
  { now, getGraceDays }: { readonly now: Date; getGraceDays(student: Student): number },
): ComputedMark[] {
  const { slug, maxPoints, extraCredit, requiredStretch } = chapter;
  const due = getDeadline(policy, submitter, slug);
  const extension = findExtension(policy, submitter, slug);
  const all = store.listSubmissions(slug, submitter.name);
  const accepted = all.filter(({ origin }) => !(origin.isDraft && policy.drafts === "ignore"));
  // A team has one mark, so it can spend only the days that every member has.
  const available = Math.min(...submitter.members.map(getGraceDays));
  const work = accepted.map((stored) => {
    const daysLate = countDaysLate(stored.submittedAt, due);
    return {
      stored,
      result: store.readResult(stored),
      daysLate,
      ...getLatePenalty(policy, daysLate, available),
    };
  });
  const graded = work
    .filter(({ result }) => result?.parts.length)
    .map((entry) => ({ ...entry, marked: markSubmission(store, entry, chapter) }))
    .sort(compareSubmissions);
  const [submission, ...otherSubmissions] = graded.map(({ marked }) => marked);
  const rejections = store.readReceipt(slug, submitter.name)?.rejections ?? [];
  const problems = [...rejections, ...work.flatMap(listGradingProblems)];
  const hasIgnoredDraft = accepted.length < all.length;
  const status = submission ? "graded" : getStatusWithoutSubmission(problems, due, now);
  const earned = status === "missing" ? 0 : submission?.points;
  return submitter.members.map((student) => {
    const override = findOverride(policy, student, submitter, slug);
    const points = override?.points ?? earned;
    const details = { due, extension, override, submission, otherSubmissions, problems, hasIgnoredDraft };
    const spent = override ? 0 : (submission?.graceDays ?? 0);
    return {
      student,
      mark: {
        chapter: slug,
        submitter,
        status,
        points,
        maxPoints,
        graceDaysLeft: policy.late?.graceDays ? getGraceDays(student) - spent : undefined,
        isRejected: rejections.length > 0,
        ...details,
      },
      basis: {
        submitter: submitter.name,
        counted: graded[0]?.stored.id,
        submissions: Object.fromEntries(work.map((entry) => [entry.stored.id, getBasis(entry, chapter)])),
        due,
        isExtended: extension !== undefined,
        maxPoints,
        extraCredit,
        requiredStretch,
        hasIgnoredDraft,
        override: override && { points: override.points, reason: override.reason },
      },
      isProvisional: work.some(({ result }) => !result),
    };
  });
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
  store: GradebookStore,
  { stored, result, daysLate, graceDays, penaltyPercent }: SubmittedWork,
  { maxPoints, extraCredit = 0, requiredStretch }: GradebookChapter,
): MarkedSubmission {
  const parts = result?.parts.map(({ report }) =>
    report.part === requiredStretch ? { ...report, stretch: false } : report,
  );
  const report = joinParts(stored.chapter, parts ?? []);
  const stretch = report.parts.filter((part) => part.stretch);
  const extraPoints =
    (extraCredit * sum(stretch.map((part) => part.points))) /
    (sum(stretch.map((part) => part.maxPoints)) || 1);
  const rawPoints = (report.points * maxPoints) / report.maxPoints + extraPoints;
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
    practiceReports: result?.parts.flatMap(({ practice }) => practice ?? []) ?? [],
    readFiles: () => store.readFiles(stored),
    readExplanations: () => Object.values(store.readExplanations(stored)).flat(),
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

function getStatusWithoutSubmission(
  problems: readonly string[],
  due: string | undefined,
  now: Date,
): MarkStatus {
  if (problems.length > 0) return "ungraded";
  return countDaysLate(now.toISOString(), due) > 0 ? "missing" : "pending";
}

function getBasis(
  { result, graceDays, penaltyPercent }: SubmittedWork,
  { extraCredit, requiredStretch }: GradebookChapter,
): SubmissionBasis {
  const parts = (result?.parts ?? []).map(({ inputs, report: { part, points, maxPoints, stretch } }) => [
    part,
    {
      ...inputs,
      score: stretch && !extraCredit && part !== requiredStretch ? "stretch" : `${points} of ${maxPoints}`,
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
export function describeSource({ origin: { entries, commit } }: StoredSubmission): string {
  const more = entries.length > 1 ? ` and ${entries.length - 1} more` : "";
  return `${entries[0] ?? ""}${more}${commit ? ` at commit ${commit.slice(0, 7)}` : ""}`;
}

/** Rounds to hundredths of a point. */
export function roundPoints(points: number): number {
  // Without the first rounding, 1.005 would go down, because its nearest double is slightly smaller.
  return Math.round(Number((points * 100).toFixed(6))) / 100;
}

/* Stage 3 of marking (see marks.ts): which submission counts for each column, and the assignment's mark that results. */

import { sum } from "#engine/runner/score.ts";
import { getColumnKey, isInstallment } from "../settings/columns.ts";
import {
  findOverrides,
  type GradingPolicy,
  isExcusedFrom,
  type MarkOverrides,
  noOverrides,
} from "../settings/policy.ts";
import type { Student } from "../settings/roster.ts";
import type { ScoredSubmission, ScoredWork } from "./earned-points.ts";
import type {
  AssignmentMark,
  ColumnMark,
  GradebookAssignment,
  GradebookColumn,
  MarkedSubmission,
  MarkStatus,
} from "./mark-types.ts";
import { applyOverrides, roundPoints, weighPoints } from "./points.ts";

/** The result of stage 3: one student's mark for an assignment, and the columns' marks that it is made of. */
export interface CountedAssignment {
  readonly assignment: GradebookAssignment;
  readonly mark: AssignmentMark;
  /** One entry for each of its columns that has been collected. */
  readonly columns: readonly CountedColumn[];
  /** The free late days that its deadline gets, and the mark that it would have with 0, 1, 2, … of them. */
  readonly freeDays?: { readonly used: number; readonly pointsByDays: readonly (number | undefined)[] };
}

/** One student's mark for a column, with the work that it was chosen from. */
export interface CountedColumn {
  readonly mark: Omit<ColumnMark, "history" | "lateDays">;
  readonly work: ScoredWork;
}

/** Marks an assignment for one student, given the scored work on each of its columns that has been collected. */
export function countAssignment(
  policy: GradingPolicy,
  assignment: GradebookAssignment,
  works: readonly ScoredWork[],
  student: Student,
): CountedAssignment {
  const columns = works.map((work) => ({ work, mark: countColumn(policy, work, student) }));
  const marks = columns.map((column) => column.mark);
  const mark = sumAssignment(policy, assignment, marks, student);
  // How much the platform would take off doesn't matter, only that the mark wouldn't stay what it is.
  const isDeducted = works.some((work) => work.isDeducted) && mark.points;
  return { assignment, mark: isDeducted ? { ...mark, points: 0 } : mark, columns };
}

function countColumn(policy: GradingPolicy, work: ScoredWork, student: Student): CountedColumn["mark"] {
  const { column, submitter } = work;
  const [submission, ...otherSubmissions] = work.submissions
    .filter((scored) => isWorkOnColumn(work, scored))
    .map(({ marked }) => marked)
    .sort(compareSubmissions);
  let status: MarkStatus = work.isOverdue ? "missing" : "pending";
  if (submission) status = "graded";

  const key = getColumnKey(column.slug);
  const isExcused = isExcusedFrom(policy, student, key) || Boolean(work.excused?.includes(student.login));
  const overrides = isExcused ? noOverrides : findOverrides(policy, submitter, student, { chapter: key });
  return {
    column: column.slug,
    submitter,
    status,
    points: isExcused ? undefined : computeColumnPoints(column, { status, submission }, overrides),
    maxPoints: column.maxPoints,
    submission,
    otherSubmissions,
    timeZone: work.timeZone,
    hasTimeLeft: work.hasTimeLeft,
    due: work.due,
    extension: work.extension,
    ...overrides,
    isExcused,
    problems: work.submissions.flatMap(listFailedRegrades),
    ...work.remarks,
    ignored: submission ? (submission.origin.ignored ?? []) : work.remarks.ignored,
    excessSubmissions: work.excessCount,
  };
}

/**
 * Returns whether a submission is work on this column at all. One that came with another assignment, or has only another
 * installment's parts, mustn't turn pending or missing work into a graded 0.
 */
function isWorkOnColumn(
  { column, isOverdue, submissions }: ScoredWork,
  { marked, isForOtherColumn, daysLate }: ScoredSubmission,
): boolean {
  // A penalty stands for a missed deadline, which takes a download from after it.
  const mayHavePunctualWork = daysLate > 0 && !isOverdue && submissions.every((one) => one.isForOtherColumn);
  if (isForOtherColumn) return marked.rawPoints > 0 && !mayHavePunctualWork;
  // An upload was handed in for this installment, whereas a commit isn't made for any in particular.
  if (!isInstallment(column.slug) || marked.origin.platform !== "git") return true;
  return marked.rawPoints > 0 || marked.report.parts.some(({ status }) => status !== "not-started");
}

/**
 * Sorts the submission that counts first: the one with the most points after its penalty. A tie goes to the one that
 * spends fewer late days, to the better work, to the less late, and then to the newer, so that the feedback is about what
 * the student expects.
 */
function compareSubmissions(a: MarkedSubmission, b: MarkedSubmission): number {
  const getTime = ({ submittedAt, receivedAt }: MarkedSubmission) => Date.parse(submittedAt ?? receivedAt);
  return (
    b.points - a.points ||
    a.graceDays - b.graceDays ||
    b.rawPoints - a.rawPoints ||
    a.daysLate - b.daysLate ||
    getTime(b) - getTime(a)
  );
}

function listFailedRegrades({ result, marked }: ScoredSubmission): string[] {
  return result?.problem === undefined ? [] : [`${marked.source}: ${result.problem}`];
}

/** Returns a column's mark: what the submission that counts earns, or 0 for missing work, after any overrides. */
export function computeColumnPoints(
  { maxPoints, extraCredit = 0 }: GradebookColumn,
  { status, submission }: Pick<ColumnMark, "status" | "submission">,
  overrides: MarkOverrides,
): number | undefined {
  return applyOverrides(status === "missing" ? 0 : submission?.points, overrides, maxPoints + extraCredit);
}

/**
 * Adds up the columns' weighted marks, and applies the assignment's own overrides. Until each column has a mark or is
 * excused, only an override can give the assignment one.
 *
 * @param marks The marks for those of its columns that have been collected.
 * @param student This is undefined for a team's shared feedback, which leaves out whatever concerns one member.
 */
export function sumAssignment(
  policy: GradingPolicy,
  assignment: GradebookAssignment,
  marks: readonly CountedColumn["mark"][],
  student: Student | undefined,
): AssignmentMark {
  const breakdown = assignment.columns.map(({ slug, maxPoints, weight }) => {
    const mark = marks.find(({ column }) => column === slug);
    const key = getColumnKey(slug);
    const isExcused = mark?.isExcused ?? (student !== undefined && isExcusedFrom(policy, student, key));
    return { key, points: mark?.points, maxPoints, weight, isExcused };
  });
  const counted = breakdown.filter(({ isExcused }) => !isExcused);
  const isExcused = counted.length === 0;
  const isComplete = !isExcused && counted.every(({ points }) => points !== undefined);
  const earned = roundPoints(sum(counted.map(weighPoints)));
  const possible = roundPoints(sum(counted.map(({ weight, maxPoints }) => weight ?? maxPoints)));
  // A platform has one maximum for the whole class, so the rest of the work stands in for an excused column.
  // With weights of 30 and 20, a student who earns 24 on the first and is excused from the second gets 24 × 50 / 30 = 40.
  const pointsBeforeOverrides = isComplete
    ? roundPoints((earned * assignment.maxPoints) / (possible || 1))
    : undefined;

  // The chapters of an assignment have the same teams.
  const submitter = marks[0]?.submitter;
  const overrides =
    submitter && !isExcused
      ? findOverrides(policy, submitter, student, { assignment: assignment.name })
      : noOverrides;
  return {
    assignment: assignment.name,
    points: applyOverrides(pointsBeforeOverrides, overrides, assignment.maxPoints + assignment.extraCredit),
    maxPoints: assignment.maxPoints,
    isExcused,
    isHeld: marks.some(({ status }) => status === "held"),
    breakdown,
    earned,
    possible,
    pointsBeforeOverrides,
    ...overrides,
  };
}

/** Returns whether an override of the whole assignment has decided or changed its mark. */
export function isChangedByHand({
  points,
  override,
  adjustments,
}: MarkOverrides & { readonly points: number | undefined }): boolean {
  return points !== undefined && (override !== undefined || adjustments.length > 0);
}

/** Returns what an assignment contributes to the course total so far, where an excused column is left out instead of scaled up. */
export function weighAssignment(mark: AssignmentMark): number {
  // The override is out of the whole assignment's maximum, so this scales it down to the columns that aren't excused.
  return isChangedByHand(mark) ? weighPoints({ ...mark, weight: mark.possible }) : mark.earned;
}

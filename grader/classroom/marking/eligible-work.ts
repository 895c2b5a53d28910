/* Stage 1 of marking (see marks.ts): which of a submitter's submissions are eligible for a column, and how late each is. */

import type { GradingPolicy } from "../settings/policy.ts";
import type { StoredResult } from "../store/results.ts";
import type { GradebookStore } from "../store/store.ts";
import { countDaysLate } from "../tables/class-time.ts";
import type { ColumnWork, Submission } from "../work/column-work.ts";
import type { GradebookColumn } from "./mark-types.ts";

/** The part of the store that marks are computed from. */
export type MarkSource = Pick<GradebookStore, "getPath" | "readResult" | "readFiles" | "readExplanations">;

/** A submission that may count. */
export interface EligibleSubmission extends Submission {
  /** This is undefined if it can't be read, or waits to be graded. */
  readonly result: StoredResult | undefined;
  /** The days, or parts of days, by which it missed the submitter's own deadline. */
  readonly daysLate: number;
}

/** The result of stage 1: what one student or team has handed in for one column. */
export interface EligibleWork extends Omit<ColumnWork, "column"> {
  readonly column: GradebookColumn;
  /** Whether a download from after their deadline had all of their work. */
  readonly isOverdue: boolean;
  readonly submissions: readonly EligibleSubmission[];
  /** The number of submissions that came after the last attempt. */
  readonly excessCount: number;
}

/** Returns a submitter's eligible work on a column. It is the same for all members of a team. */
export function selectEligibleWork(
  store: MarkSource,
  { maxAttempts }: GradingPolicy,
  column: GradebookColumn,
  work: ColumnWork,
  now: Date,
): EligibleWork {
  // Each installment has its own attempts, or an early week could use up those of a later one.
  const allowed = work.submissions.filter(({ attemptsOf, version }) => {
    const isRival = (one: Submission) => [attemptsOf || work.column, ""].includes(one.attemptsOf);
    return (
      !maxAttempts || listFirstAttempts(work.submissions.filter(isRival), maxAttempts).has(version?.code)
    );
  });
  return {
    ...work,
    column,
    isOverdue: countDaysLate(new Date(Math.min(work.checkedMs, now.getTime())).toISOString(), work) > 0,
    hasTimeLeft: work.hasTimeLeft || countDaysLate(now.toISOString(), work) === 0,
    submissions: allowed.map((submission) => ({
      ...submission,
      result: submission.version && store.readResult(submission.version),
      daysLate: submission.statedDaysLate ?? countDaysLate(submission.submittedAt, work),
    })),
    excessCount: work.submissions.filter(
      (one) => (one.attemptsOf || work.column) === work.column && !allowed.includes(one),
    ).length,
  };
}

/**
 * Returns the code of the first attempts. An attempt is all the new code that one download had, since that is one round of feedback,
 * however many commits it has. Work that came with another assignment spends none, and counts only while some are left.
 */
function listFirstAttempts(all: readonly Submission[], maxAttempts: number): Set<string | undefined> {
  const attempts = new Set<string>();
  const codes = new Set<string | undefined>();
  const inOrder = all.toSorted((a, b) => Date.parse(a.receivedAt) - Date.parse(b.receivedAt));
  const times = new Set<string | undefined>();
  for (const { version, receivedAt, submittedAt, attemptsOf } of inOrder) {
    // A copy that the instructor has repaired has the time of the original.
    const isKnown = codes.has(version?.code) || (submittedAt !== undefined && times.has(submittedAt));
    if (!isKnown && attempts.size >= maxAttempts && !attempts.has(receivedAt)) continue;
    if (!isKnown && attemptsOf) attempts.add(receivedAt);
    codes.add(version?.code);
    times.add(submittedAt);
  }
  return codes;
}

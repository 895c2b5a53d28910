/* The stored submissions that marking has had to leave out. */

import { countDaysLate } from "../class-time.ts";
import { getColumnKey } from "../columns.ts";
import { findReceipt } from "../intake-record.ts";
import { describeSource, type ScoredWork } from "../marking/earned-points.ts";
import { getDeadline } from "../policy.ts";
import { normalizeName } from "../roster.ts";
import { givesTimeOf } from "../store.ts";
import { type EvidenceSource, nameEvidence, type UncountedEvidence } from "./evidence.ts";

/** Returns a submitter's work on a column that has no result or no time, or is in commits that weren't taken. */
export function listUnmarkedWork({ store }: EvidenceSource, work: ScoredWork): UncountedEvidence[] {
  const { column, submitter, submissions, undatedPoints, due } = work;
  const owners = [submitter.name];
  const key = getColumnKey(column.slug);
  const evidence = submissions.flatMap(({ stored, result, marked }): UncountedEvidence | [] => {
    if (marked) return [];
    const shared = { owners, submittedAt: stored.submittedAt };
    if (!result)
      return {
        ...shared,
        cause: "A submission is waiting to be graded.",
        step: "Run `npm run class grade` without --only or --chapters.",
      };
    return {
      ...shared,
      name: nameEvidence(submitter.name, stored.id),
      cause: `The grader failed on ${describeSource(stored)}. ${result.problem}`,
      step: "Remove the cause and run `npm run class grade` again, or set the mark with an override.",
    };
  });
  if (undatedPoints > 0)
    evidence.push({
      name: nameEvidence(`undated-${key}`),
      cause: `Work for a later deadline might earn more in ${key}, but has no time.`,
      step: "Grade its download again with --times.",
      owners,
      contradicts: ({ submission }) => undatedPoints > (submission?.points ?? 0),
    });
  if (submissions.some(({ stored, daysLate }) => stored.origin.platform === "git" && daysLate > 0)) {
    const receipt = store
      .listIntakes(column.slug)
      .flatMap((intake) => findReceipt(intake, column.slug, normalizeName(submitter.name)) ?? [])
      .at(-1);
    if (receipt && receipt.due !== due)
      evidence.push({
        name: nameEvidence(submitter.name, "commits", due),
        cause: "The deadline has changed, so another commit may be the last one before it.",
        step: "Grade the checkouts again.",
        owners,
      });
  }
  return evidence;
}

/**
 * Returns a submitter's uploads that were taken as punctual, and have since been given a late time. Only the instructor can tell
 * whether that is a correction, or the time at which the student handed in the same file again.
 */
export function listRedatedWork({ store, policy }: EvidenceSource, work: ScoredWork): UncountedEvidence[] {
  const { column, submitter, submissions, due } = work;
  return submissions.flatMap(({ stored, marked, daysLate }): UncountedEvidence | [] => {
    if (!marked || daysLate === 0) return [];
    // Work that was taken as punctual for a later installment may still have missed this one.
    const metDue = getDeadline(policy, submitter, stored.origin.installment ?? getColumnKey(column.slug));
    if (metDue === undefined || countDaysLate(metDue, { timeZone: policy.timeZone, due }) > 0) return [];
    const all = store.listIncludingRedated(column.slug, submitter.name);
    const undated = all.find((other) => givesTimeOf(stored, other));
    if (!undated) return [];
    return {
      // One name covers the whole intake, since a file of times usually corrects all of it at once.
      name: nameEvidence("taken-as-punctual", undated.receivedAt),
      cause: "An upload without a time was taken as punctual, but an identical one has a late time.",
      step:
        "For anyone who did meet the deadline, grade the punctual download again, with --on-time, and --times with a CSV file " +
        "that gives the deadline as their time. For the others, the penalty applies once you set the punctual upload aside.",
      owners: [submitter.name],
      rawPoints: marked.rawPoints,
    };
  });
}

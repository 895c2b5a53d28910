/* Stage 2 of marking (see marks.ts): what each eligible submission earns, before and after its late penalty. */

import type { ChapterReport, PartReport } from "#engine/report/json.ts";
import { sum } from "#engine/runner/score.ts";
import { type GradingPolicy, getLatePenalty, isAssigned, type LatePenalty } from "../settings/policy.ts";
import type { Submission } from "../work/column-work.ts";
import type { EligibleSubmission, EligibleWork, MarkSource } from "./eligible-work.ts";
import type { GradebookColumn, MarkedSubmission } from "./mark-types.ts";
import { roundPoints } from "./points.ts";

/** An eligible submission with its points. */
export interface ScoredSubmission extends EligibleSubmission {
  readonly penalty: LatePenalty;
  /** Its points and its report. Without a result it gets full marks, which is the most that a doubt could make of it. */
  readonly marked: MarkedSubmission;
}

/** The result of stage 2: a submitter's work on a column, scored for one number of free late days. */
export interface ScoredWork extends EligibleWork {
  readonly submissions: readonly ScoredSubmission[];
}

/** Scores each submission as if the student gave `offeredDays` of their free late days to the column's deadline. */
export function scoreWork(
  store: MarkSource,
  policy: GradingPolicy,
  work: EligibleWork,
  offeredDays: number,
): ScoredWork {
  const submissions = work.submissions.map((eligible) => {
    const penalty = getLatePenalty(policy, eligible.daysLate, offeredDays);
    return { ...eligible, penalty, marked: markSubmission(store, work.column, eligible, penalty) };
  });
  return { ...work, submissions };
}

/** Scales the tests' points for the assigned parts to the column's maximum, adds extra credit, and takes off the penalty. */
function markSubmission(
  store: MarkSource,
  column: GradebookColumn,
  submission: EligibleSubmission,
  { graceDays, penaltyPercent }: LatePenalty,
): MarkedSubmission {
  const { id, version, origin, submittedAt, receivedAt, daysLate } = submission;
  const { parts: stored = [] } = submission.result ?? {};
  const { maxPoints, extraCredit = 0 } = column;
  const reports = stored.flatMap(({ report }) => (column.isRubricKept ? scalePart(column, report) : report));
  const isInThisInstallment = (part: string) => !column.otherParts?.includes(part);
  // In a report, `stretch` marks the optional parts. For a class, those are the ones that it doesn't assign.
  const parts = reports
    .filter(({ part }) => isInThisInstallment(part))
    .map((part) => ({ ...part, stretch: !isAssigned(column, part) }));
  const report = sumAssignedParts(version?.chapter ?? "", parts);
  const optional = parts.filter(({ stretch }) => stretch);
  const optionalMaxPoints = sum(optional.map((part) => part.maxPoints));
  const extraPoints = (extraCredit * sum(optional.map((part) => part.points))) / (optionalMaxPoints || 1);
  const earned = (report.points * maxPoints) / (report.maxPoints || 1) + extraPoints;
  const rawPoints = stored.length > 0 ? earned : maxPoints + extraCredit;
  return {
    id,
    source: describeSource(submission),
    origin,
    path: version ? store.getPath(version) : "",
    submittedAt,
    receivedAt,
    daysLate,
    // Late days would buy nothing for work without points.
    graceDays: rawPoints > 0 ? graceDays : 0,
    penaltyPercent,
    extraPoints: extraCredit > 0 ? roundPoints(extraPoints) : undefined,
    rawPoints: roundPoints(rawPoints),
    points: roundPoints((rawPoints * (100 - penaltyPercent)) / 100),
    report,
    earlierReports: reports.filter(({ part }) => column.earlierParts?.includes(part)),
    practiceReports: stored.flatMap(({ practice }) => practice ?? []),
    readFiles: () => (version && store.readFiles(version)) ?? {},
    readExplanations: () =>
      Object.entries(version ? store.readExplanations(version) : {}).flatMap(([part, runs]) =>
        isInThisInstallment(part) ? runs : [],
      ),
  };
}

/** Returns a report on the scale of the rubric that its column was exported with. A part that was added since doesn't count. */
function scalePart({ rubric }: GradebookColumn, report: PartReport): PartReport | [] {
  const kept = rubric?.find(({ part }) => part === report.part);
  if (!kept) return [];
  const points = roundPoints((report.points * kept.points) / (report.maxPoints || 1));
  return { ...report, points, maxPoints: kept.points, stretch: kept.stretch };
}

function sumAssignedParts(chapter: string, parts: readonly PartReport[]): ChapterReport {
  const assigned = parts.filter(({ stretch }) => !stretch);
  return {
    chapter,
    points: roundPoints(sum(assigned.map(({ points }) => points))),
    maxPoints: roundPoints(sum(assigned.map(({ maxPoints }) => maxPoints))),
    parts,
  };
}

/** Names a submission by its entries in the download, and by its commit if it has one. */
export function describeSource({ origin: { entries, commit } }: Submission): string {
  const more = entries.length > 1 ? ` and ${entries.length - 1} more` : "";
  return `${entries[0] ?? ""}${more}${commit ? ` at commit ${commit.slice(0, 7)}` : ""}`;
}

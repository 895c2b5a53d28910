/*
 * Stage 4 of marking (see marks.ts): the marks are computed again under each doubt, and those that move, up or down, are held.
 * A held mark has no points and no submission, so no report or export can show a number for it.
 */

import { joinWords } from "#lib/text";
import { getColumnKey } from "../settings/columns.ts";
import type { GradingPolicy } from "../settings/policy.ts";
import type { Student } from "../settings/roster.ts";
import type { WorkVersion } from "../store/store.ts";
import type { CollectedWork } from "../work/class-work.ts";
import {
  addSubmissions,
  type ColumnWork,
  type Doubt,
  nameDoubt,
  type Submission,
} from "../work/column-work.ts";
import { type CountedAssignment, type CountedColumn, sumAssignment } from "./counted-work.ts";
import { describeSource, type ScoredSubmission } from "./earned-points.ts";
import type { MarkSource } from "./eligible-work.ts";
import type { MarkHold } from "./mark-types.ts";

/** A doubt, with the column whose work it changes. */
export type ColumnDoubt = Doubt & MarkHold & { readonly column: string };

const isGraded = (store: MarkSource, { version }: Submission) =>
  Boolean(version && store.readResult(version)?.parts[0]);

/** Returns the work that has results, and the doubts about it. Work without a result is one of those, since it might earn anything. */
export function separateUngraded(
  store: MarkSource,
  { work, doubts }: CollectedWork,
): { work: ColumnWork; doubts: ColumnDoubt[] } {
  const ungraded = work.submissions.filter((one) => !isGraded(store, one));
  const all = [
    ...doubts,
    ...ungraded.map((one) => ({ ...explainUngraded(store, one), apply: addSubmissions([one]) })),
  ];
  return {
    work: { ...work, submissions: work.submissions.filter((one) => !ungraded.includes(one)) },
    doubts: all.map((doubt) => ({ ...doubt, column: work.column })),
  };
}

/** None of these has a name, since the work may be perfectly good, and mustn't be set aside. */
function explainUngraded(store: MarkSource, submission: Submission): MarkHold {
  const { version } = submission;
  const { problem } = (version && store.readResult(version)) ?? {};
  if (problem !== undefined)
    return {
      cause: `The grader failed on ${describeSource(submission)}. ${problem}`,
      step: "Remove the cause and run `npm run class grade` again, or set the mark with an override.",
    };
  if (version && store.readFiles(version))
    return {
      cause: "A submission is waiting to be graded.",
      step: "Run `npm run class grade` without --only or --chapters.",
      isWaiting: true,
    };
  return {
    cause: `The gradebook folder has lost the files of ${describeSource(submission)}.`,
    step: "Restore the folder from your backup, or grade their download again.",
  };
}

/** Returns the doubts that only the tests can raise: about a file that isn't valid text, and an upload that starts no assigned part. */
export function doubtResults({ columns }: CountedAssignment): ColumnDoubt[] {
  const listParts = ({ marked }: ScoredSubmission) => marked.report.parts;
  const isStarted = (one: ScoredSubmission) =>
    listParts(one).some(({ status, stretch }) => !stretch && status !== "not-started");
  const listInvalid = (one: ScoredSubmission) =>
    listParts(one).flatMap((part) => part.invalidTextFiles ?? []);
  const getTimeMs = (one: Submission) => Date.parse(one.submittedAt ?? one.receivedAt);
  const hasWork = columns.some(({ work }) => work.submissions.some(isStarted));
  return columns.flatMap(({ work: { column, submitter, submissions } }: CountedColumn) =>
    submissions.flatMap((one): ColumnDoubt | [] => {
      const files = [...new Set(listInvalid(one))];
      const isRepairedBy = (other: ScoredSubmission) =>
        !listInvalid(other)[0] && other.daysLate <= one.daysLate && getTimeMs(other) >= getTimeMs(one);
      const isIdle = !hasWork && !one.isForOtherColumn && one.origin.platform !== "git";
      if (files[0] ? submissions.some(isRepairedBy) : !isIdle) return [];
      const time = one.submittedAt
        ? `a file of times that gives it the time ${one.submittedAt}`
        : "--on-time";
      return {
        column: column.slug,
        name: nameDoubt(submitter.name, column.slug, one.version?.code),
        cause: files[0]
          ? `In ${describeSource(one)}, ${joinWords(files)} can't load, because it isn't saved as UTF-8. It is in ${one.marked.path}.`
          : `${describeSource(one)} has no work on the assigned parts of chapter ${getColumnKey(column.slug)}.`,
        step:
          `${files[0] ? "Save the work as UTF-8" : "Get the work that they meant to hand in"}, put it in a folder named ` +
          `${submitter.name}, and grade that folder with --chapters=${getColumnKey(column.slug)} and ${time}.`,
        // With the same code, it uses no other attempt. Without a result, it might earn anything.
        apply: addSubmissions([{ ...one, version: one.version && { ...one.version, folder: "" } }]),
      };
    }),
  );
}

/** One student's work, and the function that marks it. */
export interface StudentReading {
  readonly works: readonly ColumnWork[];
  readonly counted: readonly CountedAssignment[];
  mark(works: readonly ColumnWork[]): readonly CountedAssignment[];
}

/**
 * Returns the doubts that hold each column, and the ungraded versions in them, whose results might show that they needn't.
 *
 * @param freeDays The student's free late days. Work without a time may have taken any number of them from another deadline.
 */
export function findHolds(
  store: MarkSource,
  own: StudentReading,
  doubts: readonly ColumnDoubt[],
  freeDays: number,
) {
  const holds = new Map<string, MarkHold[]>();
  const ungraded: WorkVersion[] = [];
  const examine = (some: readonly ColumnDoubt[], isCombined: boolean) => {
    const works = own.works.map((work) =>
      some.reduce((one, { column, apply }) => (column === work.column ? apply(one) : one), work),
    );
    const added = works.flatMap(({ submissions }) => submissions);
    const delays = added.some(({ mayBeLate }) => mayBeLate) ? freeDays : 0;
    const readings = Array.from({ length: delays + 1 }, (_, days) =>
      works.map((work) => delayUndated(work, days)),
    );
    const changed = readings.flatMap((reading) => listChangedColumns(own.counted, own.mark(reading), some));
    const held = [...new Set(changed)].filter((column) => !isCombined || !holds.has(column));
    // If the grader failed on another reading, nobody can say yet whether that matters.
    const failed = added.filter(({ version }) => version && store.readResult(version)?.parts.length === 0);
    const reasons = failed[0] ? failed.map((one) => explainUngraded(store, one)) : some;
    for (const column of held) holds.getOrInsert(column, []).push(...reasons);
    for (const submission of held.length > 0 ? added : [])
      if (submission.version?.folder && !isGraded(store, submission)) ungraded.push(submission.version);
    return held.length > 0;
  };
  const harmless = doubts.filter((doubt) => !examine([doubt], false));
  // Two doubts can change a mark together that neither changes alone, as with a better file and a later deadline.
  if (harmless.length > 1) examine(harmless, true);
  return { holds, ungraded };
}

function delayUndated(work: ColumnWork, days: number): ColumnWork {
  return {
    ...work,
    submissions: work.submissions.map((one) => (one.mayBeLate ? { ...one, statedDaysLate: days } : one)),
  };
}

function listChangedColumns(
  before: readonly CountedAssignment[],
  after: readonly CountedAssignment[],
  doubts: readonly ColumnDoubt[],
) {
  const isSame = (a: { points: number | undefined; isExcused?: boolean }, b: typeof a | undefined) =>
    a.points === b?.points && a.isExcused === b?.isExcused;
  return before.flatMap(({ mark, columns }, i) => {
    const other = after[i];
    const isTotalSame = isSame(mark, other?.mark);
    if (mark.override && isTotalSame) return [];
    const changed = columns.filter((column, k) => !isSame(column.mark, other?.columns[k]?.mark));
    const doubted = columns.filter(
      (one) => !isTotalSame && doubts.some(({ column }) => column === one.mark.column),
    );
    return (changed.length > 0 ? changed : doubted).map((column) => column.mark.column);
  });
}

/** Blanks the held marks of an assignment. */
export function applyHolds(
  policy: GradingPolicy,
  counted: CountedAssignment,
  student: Student,
  holds: ReadonlyMap<string, readonly MarkHold[]>,
): CountedAssignment {
  if (!counted.columns.some(({ mark }) => holds.has(mark.column))) return counted;
  const columns = counted.columns.map(({ mark, work }) => {
    const own = holds.get(mark.column);
    const blank = { status: "held" as const, points: undefined, submission: undefined, otherSubmissions: [] };
    return { work, mark: own ? { ...mark, ...blank, holds: own, heldSubmission: mark.submission } : mark };
  });
  const marks = columns.map(({ mark }) => mark);
  const total = sumAssignment(policy, counted.assignment, marks, student);
  return { ...counted, columns, mark: { ...total, points: undefined } };
}

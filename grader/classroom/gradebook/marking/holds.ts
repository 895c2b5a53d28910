/*
 * Stage 4 of marking (see marks.ts): while a piece of evidence is neither counted nor set aside, each mark that it could raise
 * is held. A held mark has no points and no submission, so no report or export can show a number for it.
 */

import { countDaysLate } from "../class-time.ts";
import { getChapterSlug } from "../columns.ts";
import { listUncountedEntries } from "../evidence/entries.ts";
import type { EvidenceSource, UncountedEvidence } from "../evidence/evidence.ts";
import { listKinderTerms, listUnseenSubmissions } from "../evidence/statements.ts";
import { listRedatedWork, listUnmarkedWork } from "../evidence/submissions.ts";
import { listSightings, listUnreadUploads } from "../evidence/uploads.ts";
import { type GradingPolicy, getLatePenalty } from "../policy.ts";
import { isSameName, type Student } from "../roster.ts";
import { type CountedAssignment, type CountedColumn, sumAssignment } from "./counted-work.ts";
import { roundPoints } from "./points.ts";

/** Returns a function that applies the rule to one student's marks for the whole term. */
export function createHoldRule(
  source: EvidenceSource,
): (student: Student, counted: readonly CountedAssignment[]) => CountedAssignment[] {
  const { policy, assignments } = source;
  const sightings = listSightings(source);
  const collected = assignments.flatMap(({ columns }) => columns).filter(({ isCollected }) => isCollected);
  const ofColumns = collected.map(({ slug }) => ({
    slug,
    evidence: [...listUncountedEntries(source, slug), ...listUnseenSubmissions(source, slug, sightings)],
  }));
  // Work counts toward every installment of its chapter, but an entry without an owner holds only its own assignment's zeros.
  const listOfChapter = (column: string) =>
    ofColumns
      .filter(({ slug }) => getChapterSlug(slug) === getChapterSlug(column))
      .flatMap(({ slug, evidence }) =>
        evidence.map((piece) => (slug === column ? piece : { ...piece, isUnowned: false })),
      );
  const ofClass = new Map(collected.map(({ slug }) => [slug, listOfChapter(slug)]));
  const listEvidence = (student: Student, { work }: CountedColumn): UncountedEvidence[] => {
    const { column, submitter } = work;
    const isOwner = (owner: string) => isSameName(owner, submitter.name) || isSameName(owner, student.login);
    return [
      ...listUnreadUploads(source, work, sightings),
      ...(ofClass.get(column.slug) ?? []),
      ...listKinderTerms(source, column.slug, submitter),
      ...listUnmarkedWork(source, work),
      ...listRedatedWork(source, work),
    ].filter(({ owners, isUnowned }) => owners.some(isOwner) || (isUnowned && isMissing(work)));
  };

  return (student, counted) => {
    const evidence = new Map(
      counted.flatMap(({ columns }) => columns).map((one) => [one, listEvidence(student, one)]),
    );
    const listOpen = (column: CountedColumn) =>
      (evidence.get(column) ?? []).filter((piece) => !isSetAside(policy, piece));
    // Free late days that one deadline turns out not to need would go to another.
    const mayFreeDays = [...evidence.keys()].flatMap((one) =>
      listOpen(one).filter((piece) => couldFreeDays(piece, one)),
    );
    return counted.map(({ mark: total, columns: unheld }) => {
      const columns = unheld.map((column): CountedColumn => {
        const { mark, work } = column;
        const rejections = [...new Set(evidence.get(column)?.flatMap(({ rejection }) => rejection ?? []))];
        const isDecided = mark.isExcused || mark.override || total.override;
        const raising = listOpen(column).filter((piece) => couldRaise(policy, piece, column));
        const holds = isDecided ? [] : [...raising, ...(hasLatePenalty(column) ? mayFreeDays : [])];
        if (holds.length === 0) return { work, mark: { ...mark, rejections } };
        const blank = { points: undefined, submission: undefined, otherSubmissions: [] };
        return {
          work,
          mark: { ...mark, ...blank, status: "held", holds, rejections, heldSubmission: mark.submission },
        };
      });
      const assignment = assignments.find(({ name }) => name === total.assignment);
      const marks = columns.map(({ mark }) => mark);
      return { columns, mark: assignment ? sumAssignment(policy, assignment, marks, student) : total };
    });
  };
}

/** Returns whether the instructor has decided that a piece of evidence doesn't count. */
export function isSetAside({ setAside = [] }: GradingPolicy, { name }: UncountedEvidence): boolean {
  return name !== undefined && setAside.includes(name);
}

/** Another installment's upload may earn a few points, but this one's is still missing. */
function isMissing({ isOverdue, submissions }: CountedColumn["work"]): boolean {
  return isOverdue && !submissions.some((one) => !one.isForOtherInstallment && hasStarted(one));
}

/** A checkout has a version for every installment, whether or not it has work on it. */
function hasStarted({ stored, marked }: CountedColumn["work"]["submissions"][number]): boolean {
  if (stored.origin.platform !== "git" || !marked) return true;
  return marked.report.parts.some(({ status }) => status !== "not-started");
}

function couldRaise(
  policy: GradingPolicy,
  evidence: UncountedEvidence,
  { mark, work }: CountedColumn,
): boolean {
  if (evidence.contradicts) return evidence.contradicts(mark);
  const { maxPoints, extraCredit = 0 } = work.column;
  const daysLate = countDaysLate(evidence.submittedAt, mark);
  const { penaltyPercent } = getLatePenalty(policy, daysLate, policy.late?.graceDays ?? 0);
  const { rawPoints = maxPoints + extraCredit } = evidence;
  const bestPoints = roundPoints((rawPoints * (100 - penaltyPercent)) / 100);
  return bestPoints > (mark.submission?.points ?? 0);
}

function couldFreeDays(evidence: UncountedEvidence, { mark }: CountedColumn): boolean {
  const { graceDays = 0, points = 0 } = mark.submission ?? {};
  const { rawPoints = points, submittedAt } = evidence;
  if (graceDays === 0 || rawPoints < points) return false;
  return evidence.contradicts?.(mark) ?? countDaysLate(submittedAt, mark) < graceDays;
}

function hasLatePenalty({ mark: { submission, otherSubmissions } }: CountedColumn): boolean {
  return (
    submission !== undefined &&
    [submission, ...otherSubmissions].some(({ rawPoints }) => rawPoints > submission.points)
  );
}

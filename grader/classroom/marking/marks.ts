/*
 * Computes the marks from the stored work and the policy. Start here to learn how a grade comes about.
 *
 * The unit is the *assignment*: all the columns that are due at one deadline (assignments.ts). A *column* is a chapter, or
 * one installment of a chapter (../settings/columns.ts). A student hands in one upload for an assignment, which ../work splits into
 * a *submission* for each chapter. They may upload again, and every submission is kept.
 * Marking has five stages, each with a file and a type for its result:
 *
 * 1. eligible-work.ts decides which submissions are eligible, and how many days late each is.
 *    Work that is later than `maxDays` is still eligible, so that the feedback can show it,
 *    but its penalty will be 100%. The result is `EligibleWork`.
 * 2. earned-points.ts decides what each of them earns. The late penalty acts here. The result is `ScoredWork`.
 * 3. counted-work.ts decides which one counts for each column, and adds the columns up to the assignment's mark. Excusals
 *    and overrides act here. The result is `CountedAssignment`.
 * 4. holds.ts repeats all that under each doubt, and withholds the marks that move.
 * 5. falls.ts withholds any other mark that is lower than it was exported, unless the instructor asked for that.
 *
 * For example, late work loses 10% of what it earned for each day, and Ada has an extension of two days. She hands in work worth
 * 60 points on time, and work worth 90 three days after the class's deadline. Both are eligible, 0 and 1 day late. They earn 60
 * and 81, so the second counts. Another column of the same assignment may still count from her first upload.
 *
 * Free late days (`graceDays` in class.json) are the one thing that ties assignments together. Stages 2 and 3 therefore run
 * once for each number of them that a deadline could use, and late-days.ts picks the combination with the highest total.
 */

import { sum } from "#engine/runner/score.ts";
import type { GradingPolicy } from "../settings/policy.ts";
import { findSubmitter, normalizeName, type Student } from "../settings/roster.ts";
import type { WorkVersion } from "../store/store.ts";
import type { ClassFolder } from "../work/class-folder.ts";
import type { ClassWork } from "../work/class-work.ts";
import type { ColumnWork } from "../work/column-work.ts";
import { type CountedAssignment, countAssignment, weighAssignment } from "./counted-work.ts";
import { scoreWork } from "./earned-points.ts";
import { type EligibleWork, type MarkSource, selectEligibleWork } from "./eligible-work.ts";
import { findFall } from "./falls.ts";
import { applyHolds, doubtResults, findHolds, separateUngraded } from "./holds.ts";
import { allocateLateDays } from "./late-days.ts";
import type { GradebookAssignment, LateDayAccount } from "./mark-types.ts";

/** All of one student's marks. */
export interface StudentMarks {
  readonly student: Student;
  /** One entry for each of the class's assignments, in the order of their deadlines. */
  readonly assignments: readonly CountedAssignment[];
  /** This is undefined if the class has no free late days. */
  readonly lateDays: LateDayAccount | undefined;
  /** The versions that hold a mark and have no result. */
  readonly ungraded: readonly WorkVersion[];
}

/** An assignment with the eligible work on those of its columns that have been collected. */
interface AssignmentWork {
  readonly assignment: GradebookAssignment;
  readonly works: readonly EligibleWork[];
}

/** Returns the key under which a migration records that a doubt holds no mark of a student's. */
export const toSettledKey = (column: string, { login }: Pick<Student, "login">, name = ""): string =>
  `${column}/${normalizeName(login)}/${name}`;

/** Returns the marks of every enrolled student, in the order of the roster. */
export function computeMarks(
  store: MarkSource,
  { policy, roster, log }: Pick<ClassFolder, "policy" | "roster" | "log">,
  classWork: ClassWork,
  assignments: readonly GradebookAssignment[],
  now: Date,
): StudentMarks[] {
  const settled = new Set(log.migration?.settled);
  const exported = new Map(log.exported?.students.map(({ student, marks }) => [student.login, marks]));
  return roster.students.map((student) => {
    const collected = [...classWork].flatMap(
      ([column, all]) =>
        all.get(normalizeName(findSubmitter(roster, student.login, column)?.name ?? "")) ?? [],
    );
    const separated = collected.map((one) => separateUngraded(store, one));
    const markWorks = (works: readonly ColumnWork[]) => {
      const selectWork = (assignment: GradebookAssignment) =>
        assignment.columns.flatMap((column) =>
          works
            .filter((work) => work.column === column.slug)
            .map((work) => selectEligibleWork(store, policy, column, work, now)),
        );
      const ownWork = assignments.map((assignment) => ({ assignment, works: selectWork(assignment) }));
      return markStudent(store, policy, student, ownWork);
    };
    const works = separated.map(({ work }) => work);
    const { assignments: counted, lateDays } = markWorks(works);
    const doubts = separated
      .flatMap((one) => one.doubts)
      .concat(counted.flatMap(doubtResults).filter(({ name = "" }) => !policy.setAside?.includes(name)))
      .filter(
        ({ column, name, login = student.login }) =>
          login === student.login && !settled.has(toSettledKey(column, student, name)),
      );
    const reading = { works, counted, mark: (other: readonly ColumnWork[]) => markWorks(other).assignments };
    const { holds, ungraded } = findHolds(store, reading, doubts, policy.late?.graceDays ?? 0);
    const final = counted.map((one) => {
      const undoubted = applyHolds(policy, one, student, holds);
      const fall = findFall(policy, student, undoubted, exported.get(student.login)?.[one.assignment.slug]);
      const falls = new Map(fall && one.columns.map(({ mark }) => [mark.column, [fall]]));
      return applyHolds(policy, undoubted, student, falls);
    });
    return { student, assignments: final, lateDays, ungraded };
  });
}

/**
 * Runs stages 2 and 3, and spends the student's free late days. The members of a team each spend their own. If they had to
 * spend alike, one member's work on another assignment could lower the total of the rest.
 */
function markStudent(
  store: MarkSource,
  policy: GradingPolicy,
  student: Student,
  ownWork: readonly AssignmentWork[],
): Pick<StudentMarks, "assignments" | "lateDays"> {
  const budget = policy.late?.graceDays ?? 0;
  const markAssignment = ({ assignment, works }: AssignmentWork, offeredDays: number) => {
    const scored = works.map((work) => scoreWork(store, policy, work, offeredDays));
    return countAssignment(policy, assignment, scored, student);
  };

  // For each deadline, entry N has the marks that result from giving it N free days.
  const optionsByDeadline = groupByDeadline(ownWork).map((dueTogether) => {
    const submissions = dueTogether.flatMap(({ works }) => works).flatMap((work) => work.submissions);
    const maxUsefulDays = Math.min(budget, Math.max(0, ...submissions.map(({ daysLate }) => daysLate)));
    return Array.from({ length: maxUsefulDays + 1 }, (_, days) =>
      dueTogether.map((work) => markAssignment(work, days)),
    );
  });
  const weigh = (option: readonly CountedAssignment[]) =>
    sum(option.map(({ mark }) => weighAssignment(mark)));
  const daysByDeadline = allocateLateDays(
    optionsByDeadline.map((options) => options.map(weigh)),
    budget,
  );

  const assignments: CountedAssignment[] = [];
  const spent: LateDayAccount["spent"][number][] = [];
  for (const [deadline, days] of daysByDeadline.entries()) {
    const options = optionsByDeadline[deadline] ?? [];
    const chosen = options[days] ?? [];
    for (const [index, counted] of chosen.entries()) {
      const pointsByDays = options.map((option) => option[index]?.mark.points);
      assignments.push({ ...counted, freeDays: { used: days, pointsByDays } });
    }
    const columns = chosen.flatMap((counted) => counted.columns).map(({ mark }) => mark.column);
    if (days > 0) spent.push({ columns: columns.sort(), days });
  }
  const lateDays = budget > 0 ? { spent, left: budget - sum(daysByDeadline) } : undefined;
  return { assignments, lateDays };
}

/** A deadline usually has one assignment, but chapters with different teams make several. One free day covers them all. */
function groupByDeadline(all: readonly AssignmentWork[]): AssignmentWork[][] {
  const getDueMs = ({ assignment: { due } }: AssignmentWork) => (due === undefined ? 0 : Date.parse(due));
  return [...Map.groupBy(all, getDueMs)].sort(([a], [b]) => a - b).map(([, dueTogether]) => dueTogether);
}

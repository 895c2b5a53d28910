/* Builds gradebooks for the tests of the reports, without grading anything. */

import { join } from "node:path";
import { projectRoot } from "#engine/course/paths.ts";
import type { PartReport } from "#engine/report/json.ts";
import { sum } from "#engine/runner/score.ts";
import type { Gradebook } from "../gradebook/gradebook.ts";
import { groupIntoAssignments } from "../marking/assignments.ts";
import { sumAssignment } from "../marking/counted-work.ts";
import type { ColumnMark, GradebookColumn, MarkedSubmission } from "../marking/mark-types.ts";
import type { Student } from "../settings/roster.ts";
import { pointsRule } from "../store/results.ts";
import { noRemarks } from "../work/column-work.ts";

/** The class secret of every sample. */
export const sampleSecret = "9f3c61d07be245a8c1d94e7052b6af83";

/** The inputs of a stored report that has the current rule for points. */
export const sampleInputs = { grader: "", suite: "", seedKey: "", runs: 1, pointsRule };

const column: GradebookColumn = {
  slug: "90-counter",
  title: "Counter",
  due: "2027-02-01T23:59:00+01:00",
  maxPoints: 10,
  isCollected: true,
  isSolutionReleased: false,
};

/** Returns a part worth 10 points, with one test per message. An empty message means that the test passed. */
export function samplePart(part: string, messages: readonly string[]): PartReport {
  const passed = messages.filter((message) => message === "").length;
  return {
    part,
    title: "Add",
    points: (10 * passed) / messages.length,
    maxPoints: 10,
    stretch: false,
    status: passed === messages.length ? "passed" : "failed",
    tests: messages.map((message, i) => ({
      name: `test ${i + 1}`,
      status: message ? "failed" : "passed",
      message,
    })),
  };
}

/** Returns a submission that was handed in on time. */
export function sampleSubmission(
  parts: PartReport[],
  fields: Partial<MarkedSubmission> = {},
): MarkedSubmission {
  const report = {
    chapter: column.slug,
    points: sum(parts.map(({ points }) => points)),
    maxPoints: 10 * parts.length,
    parts,
  };
  const points = report.points / parts.length;
  return {
    id: "work",
    source: "work.zip",
    path: "store/submission",
    origin: { platform: "folder", entries: [] },
    submittedAt: "2027-02-01T12:00:00Z",
    receivedAt: "2027-02-02T12:00:00Z",
    graceDays: 0,
    extraPoints: undefined,
    practiceReports: [],
    daysLate: 0,
    penaltyPercent: 0,
    rawPoints: points,
    points,
    report,
    readFiles: () => ({}),
    readExplanations: () => [],
    ...fields,
  };
}

/** Returns a class with one chapter of the fixture course. A mark is `graded` if it has a submission. */
export function sampleGradebook(
  path: string,
  entries: readonly (readonly [student: Student, mark: Partial<ColumnMark>])[],
  fields: Partial<GradebookColumn> = {},
): Gradebook {
  const rows = entries.map(([student, given]) => {
    const mark: ColumnMark = {
      column: column.slug,
      maxPoints: column.maxPoints,
      due: column.due,
      submitter: { name: student.login, isTeam: false, members: [student] },
      status: given.submission ? "graded" : "held",
      points: given.override?.points ?? given.submission?.points,
      extension: undefined,
      override: undefined,
      adjustments: [],
      submission: undefined,
      otherSubmissions: [],
      problems: [],
      history: [],
      ...noRemarks,
      ...given,
    };
    return { student, marks: [mark] };
  });
  const folder = {
    path,
    root: join(projectRoot, "grader/engine/runner/fixture"),
    policy: { chapters: { 90: {} }, overrides: entries.flatMap(([, { override }]) => override ?? []) },
    roster: { students: rows.map(({ student }) => student), dropped: [] },
    log: { downloads: [] },
    downloads: [],
    platformFacts: new Map(),
    secret: sampleSecret,
    chapters: [column.slug],
  };
  const columns = [{ ...column, ...fields }];
  const assignments = groupIntoAssignments(folder, columns);
  return {
    folder,
    time: "2027-02-10T12:00:00Z",
    columns,
    assignments,
    rows: rows.map((row) => ({
      ...row,
      assignmentMarks: assignments.map((assignment) =>
        sumAssignment(folder.policy, assignment, row.marks, row.student),
      ),
    })),
    changes: [],
  };
}

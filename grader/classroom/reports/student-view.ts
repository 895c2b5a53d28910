/*
 * Removes from a mark whatever would reveal the runs that grade the whole class. What remains of them is each part's
 * points, its layers, whether each test passed, and for a challenge, its budget credit and whether it was halved.
 * SECURITY.md counts those bits.
 */

import type { PartReport, TestReport } from "#engine/report/json.ts";
import type { ColumnMark, MarkedSubmission } from "../marking/mark-types.ts";
import { isPracticeRun } from "../store/results.ts";

/** It covers both ways of not passing, because code could signal by choosing between them. */
const withheld =
  "This test failed or stopped at a todo on the runs that decide the marks, " +
  "which stay secret because everyone in the class gets the same ones.";
const notReproduced =
  `${withheld} We have no practice run that shows the failure, although we looked for one. ` +
  "To look for it at home, grade the part with a larger --runs, or with other values of --seed.";
const notSearched =
  `${withheld} We have no results from practice runs of this part, so we can't show you why. ` +
  "Grade the part at home, and if it passes there, try a larger --runs, or other values of --seed.";

/** The reason itself can quote the submission's output, and therefore a graded input. */
const gradingFailure = "We couldn't grade one of your submissions this time. Your instructor can see why.";

/**
 * Returns the mark as its student may see it, at any time. Points are those of the graded runs, but messages, traces and
 * measurements come from practice runs. Everything that a student receives must be made from the result.
 */
export function toStudentView(mark: ColumnMark): ColumnMark {
  const { submission, otherSubmissions, problems } = mark;
  return {
    ...mark,
    submission: submission && viewSubmission(submission),
    otherSubmissions: otherSubmissions.map(viewSubmission),
    problems: problems.length > 0 ? [gradingFailure] : [],
    holds: [],
    heldSubmission: undefined,
  };
}

function viewSubmission(submission: MarkedSubmission): MarkedSubmission {
  const findPractice = ({ part }: PartReport) =>
    submission.practiceReports.find((other) => other.part === part);
  const parts = submission.report.parts.map((part) => viewPart(part, findPractice(part)));
  return {
    ...submission,
    report: { ...submission.report, parts },
    earlierReports: submission.earlierReports?.map((part) => viewPart(part, findPractice(part))) ?? [],
    readExplanations: () => submission.readExplanations().filter(isPracticeRun),
  };
}

/** This lists the fields to keep, so that one which is added to reports later stays secret by default. */
function viewPart(graded: PartReport, practice: PartReport | undefined): PartReport {
  const { part, title, points, maxPoints, stretch, budgetPercent, layers } = graded;
  // Code could signal by choosing between a `todo` and a failure, so that too is taken from practice if there was any.
  const isUnwritten = !practice && graded.tests.every(({ status }) => status !== "failed");
  const tests = graded.tests.map(({ name, heading, status }): TestReport => {
    const repeated = practice?.tests.find((test) => test.name === name);
    if (repeated) return repeated;
    const label = { name, ...(heading !== undefined && { heading }) };
    if (status === "passed") return { ...label, status, message: "" };
    if (isUnwritten) return { ...label, status: "not-started", message: "This test stopped at a todo." };
    return { ...label, status: "failed", message: practice ? notReproduced : notSearched };
  });
  const isUnfinished = graded.status !== "passed" && graded.status !== "not-started";
  const shortfall = tests.some(({ status }) => status === "failed") ? "failed" : "in-progress";
  const rule = tests.find(({ anomaly }) => anomaly?.rule.class === "safety")?.anomaly?.rule;
  const cappedBy =
    rule?.invariant?.number ?? rule?.statement ?? "we can't say which, since only a secret run shows it";
  return {
    part,
    title,
    points,
    maxPoints,
    stretch,
    tests,
    status: isUnfinished ? shortfall : graded.status,
    ...(graded.cappedBy !== undefined && { cappedBy }),
    ...(budgetPercent !== undefined && { budgetPercent }),
    ...(practice?.progress && { progress: practice.progress }),
    ...(layers && { layers }),
  };
}

import { pluralize } from "#lib/trace";
import { escapeHtml } from "../../course/escape-html.ts";
import type { PartReport, TestReport } from "../../report/json.ts";
import type { AdjustedRecord } from "./policy.ts";

/** A suite for each part of each submission. An ungraded submission is an error, which no reader takes for a failed test. */
export function toJUnitXml(records: readonly AdjustedRecord[]): string {
  const suites = records.flatMap(({ name, report, ungradedReason: why }) =>
    report
      ? report.chapters.flatMap(({ parts }) => parts.map((part) => junitSuite(name, part)))
      : [
          `  <testsuite name="${escapeHtml(name)}" tests="1" failures="0" errors="1">\n    <testcase name="graded" classname="${escapeHtml(name)}"><error message="${escapeHtml(why ?? "")}"/></testcase>\n  </testsuite>`,
        ],
  );
  return `<?xml version="1.0" encoding="UTF-8"?>\n<testsuites name="workbook">\n${suites.join("\n")}\n</testsuites>\n`;
}

function junitSuite(learner: string, { part, title, points, maxPoints, tests }: PartReport): string {
  const name = escapeHtml(`${learner}: ${part} ${title}`);
  const failures = tests.filter(({ status }) => status !== "passed").length;
  const cases = tests.map((test) => {
    const opened = `    <testcase name="${escapeHtml(test.name)}" classname="${name}"`;
    return test.status === "passed"
      ? `${opened}/>`
      : `${opened}><failure message="${escapeHtml(test.message)}"/></testcase>`;
  });
  const marks = `    <properties><property name="points" value="${points}"/><property name="maxPoints" value="${maxPoints}"/></properties>`;
  return [
    `  <testsuite name="${name}" tests="${tests.length}" failures="${failures}" errors="0">`,
    marks,
    ...cases,
    "  </testsuite>",
  ].join("\n");
}

/** A part as learners see it in Gradescope and PrairieLearn. A stretch part counts beside the points. */
const partsOf = ({ report }: AdjustedRecord) =>
  (report?.chapters ?? []).flatMap(({ parts }) =>
    parts.map(({ part, title, points, maxPoints, stretch, tests }) => ({
      part,
      name: `${part} ${title}${stretch ? " (stretch)" : ""}`,
      points: stretch ? 0 : points,
      maxPoints: stretch ? 0 : maxPoints,
      isWhole: tests.every(({ status }) => status === "passed"),
      output: tests.flatMap(lost).join("\n\n"),
    })),
  );

/** What Gradescope reads from /autograder/results/results.json. An ungraded submission has no score there. */
export function toGradescopeResult(record: AdjustedRecord): object {
  const { report, ungradedReason: why } = record;
  const shared = { output_format: "text", stdout_visibility: "hidden" };
  if (!report) return { ...shared, output: `Ungraded: ${why}`, tests: [] };
  const tests = partsOf(record).map(({ part, name, points, maxPoints, isWhole, output }) => ({
    name,
    number: part,
    score: points,
    max_score: maxPoints,
    status: isWhole ? "passed" : "failed",
    output,
    output_format: "text",
  }));
  return { ...shared, score: report.points, output: describeLatePenalties(record).join("\n"), tests };
}

/** What PrairieLearn reads from /grade/results/results.json. An ungraded submission costs the learner no attempt. */
export function toPrairieLearnResult(record: AdjustedRecord): object {
  const { report, ungradedReason: why } = record;
  if (!report) return { gradable: false, format_errors: [`Ungraded: ${why}`] };
  const tests = partsOf(record).map(({ name, points, maxPoints, output }) => ({
    name,
    points,
    max_points: maxPoints,
    output,
  }));
  const output = describeLatePenalties(record).join("\n");
  return { gradable: true, score: report.points / report.maxPoints, output, tests };
}

function lost({ name, status, message }: TestReport): string[] {
  return status === "passed" ? [] : [`${name}\n${message}`];
}

/** What late work has lost is in the sum and not in the parts, so the learner is told. */
export function describeLatePenalties({ report, daysLate }: AdjustedRecord): string[] {
  return (report?.chapters ?? []).flatMap(({ chapter, points, maxPoints }) => {
    const days = daysLate[chapter];
    if (days === undefined) return [];
    return [`${chapter} came ${pluralize(days, "day")} late: it has ${points} of ${maxPoints} points.`];
  });
}

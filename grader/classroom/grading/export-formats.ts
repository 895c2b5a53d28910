import { pluralize } from "#lib/trace";
import { escapeHtml } from "../../course/escape-html.ts";
import type { PartReport, TestReport } from "../../report/json.ts";
import { formatCap } from "../../runner/score.ts";
import type { AdjustedRecord } from "./policy.ts";

/**
 * Formats a class's results as JUnit XML, with one test suite for each part of each submission. An ungraded submission
 * is reported as an error, to distinguish it from a failed test.
 */
export function toJUnitXml(records: readonly AdjustedRecord[]): string {
  const suites = records.flatMap(({ name, report, ungradedReason }) =>
    report
      ? report.chapters.flatMap(({ parts }) => parts.map((part) => toJUnitSuite(name, part)))
      : [
          `  <testsuite name="${escapeHtml(name)}" tests="1" failures="0" errors="1">\n    <testcase name="graded" classname="${escapeHtml(name)}"><error message="${escapeHtml(ungradedReason ?? "")}"/></testcase>\n  </testsuite>`,
        ],
  );
  return `<?xml version="1.0" encoding="UTF-8"?>\n<testsuites name="workbook">\n${suites.join("\n")}\n</testsuites>\n`;
}

function toJUnitSuite(learner: string, { part, title, points, maxPoints, tests }: PartReport): string {
  const name = escapeHtml(`${learner}: ${part} ${title}`);
  const failures = tests.filter(({ status }) => status !== "passed").length;
  const cases = tests.map((test) => {
    const openingTag = `    <testcase name="${escapeHtml(test.name)}" classname="${name}"`;
    return test.status === "passed"
      ? `${openingTag}/>`
      : `${openingTag}><failure message="${escapeHtml(test.message)}"/></testcase>`;
  });
  const properties = `    <properties><property name="points" value="${points}"/><property name="maxPoints" value="${maxPoints}"/></properties>`;
  return [
    `  <testsuite name="${name}" tests="${tests.length}" failures="${failures}" errors="0">`,
    properties,
    ...cases,
    "  </testsuite>",
  ].join("\n");
}

/** Lists a submission's parts for Gradescope and PrairieLearn. Stretch parts are shown but are worth no points. */
const summarizeParts = ({ report }: AdjustedRecord) =>
  (report?.chapters ?? []).flatMap(({ parts }) =>
    parts.map(({ part, title, points, maxPoints, stretch, tests, ...rest }) => ({
      part,
      name: `${part} ${title}${stretch ? " (stretch)" : ""}`,
      points: stretch ? 0 : points,
      maxPoints: stretch ? 0 : maxPoints,
      isPassed: tests.every(({ status }) => status === "passed"),
      output: [formatCap(rest) ?? [], tests.flatMap(describeFailure)].flat().join("\n\n"),
    })),
  );

/** Returns the content of Gradescope's `results.json`. An ungraded submission has no `score` field. */
export function toGradescopeResult(record: AdjustedRecord): object {
  const { report, ungradedReason } = record;
  const shared = { output_format: "text", stdout_visibility: "hidden" };
  if (!report) return { ...shared, output: `Ungraded: ${ungradedReason}`, tests: [] };
  const tests = summarizeParts(record).map(({ part, name, points, maxPoints, isPassed, output }) => ({
    name,
    number: part,
    score: points,
    max_score: maxPoints,
    status: isPassed ? "passed" : "failed",
    output,
    output_format: "text",
  }));
  return { ...shared, score: report.points, output: describeLatePenalties(record).join("\n"), tests };
}

/** Returns the content of PrairieLearn's `results.json`. An ungraded submission doesn't use up an attempt. */
export function toPrairieLearnResult(record: AdjustedRecord): object {
  const { report, ungradedReason } = record;
  if (!report) return { gradable: false, format_errors: [`Ungraded: ${ungradedReason}`] };
  const tests = summarizeParts(record).map(({ name, points, maxPoints, output }) => ({
    name,
    points,
    max_points: maxPoints,
    output,
  }));
  const output = describeLatePenalties(record).join("\n");
  return { gradable: true, score: report.points / report.maxPoints, output, tests };
}

function describeFailure({ name, status, message }: TestReport): string[] {
  return status === "passed" ? [] : [`${name}\n${message}`];
}

/** Returns a message for each late chapter, to explain why its total is less than the sum of its parts. */
export function describeLatePenalties({ report, daysLate }: AdjustedRecord): string[] {
  return (report?.chapters ?? []).flatMap(({ chapter, points, maxPoints }) => {
    const days = daysLate[chapter];
    if (days === undefined) return [];
    return [
      `${chapter} was submitted ${pluralize(days, "day")} late and earns ${points} of ${maxPoints} points.`,
    ];
  });
}

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Ajv, type ValidateFunction } from "ajv";
import { folders, projectRoot } from "#engine/course/paths.ts";
import { isChallenge, type Rubric } from "#engine/course/rubric.ts";
import type { PartReport } from "#engine/report/json.ts";
import { computePoints } from "#engine/runner/points.ts";
import type { GradingJob, JobOutcome } from "./job.ts";

const text = { type: "string" };
const listOf = (items: object) => ({ type: "array", items });
const record = (required: string[], properties: object) => ({
  type: "object",
  required,
  properties,
  additionalProperties: false,
});

const partSchema = record(["usedExports", "codeHash"], {
  usedExports: { ...listOf(text), nullable: true },
  codeHash: text,
  report: { $ref: "report#/definitions/part" },
  practice: { $ref: "report#/definitions/practice" },
});

const outcomeSchema = {
  if: { type: "object", required: ["problem"] },
  // biome-ignore lint/suspicious/noThenProperty: this is a keyword of JSON Schema.
  then: record(["problem"], { problem: text }),
  else: record(["parts", "explanations"], {
    parts: listOf(partSchema),
    explanations: { type: "object", additionalProperties: listOf({ type: "object" }) },
    explanationProblem: text,
    incidents: listOf(text),
  }),
};

let validate: ValidateFunction<JobOutcome> | undefined;

function compileSchema(): ValidateFunction<JobOutcome> {
  const report = JSON.parse(
    readFileSync(join(projectRoot, folders.grader, "engine/report/report.schema.json"), "utf8"),
  );
  // A practice report has only the tests that ended as they did in the graded run, which may be none.
  report.definitions.practice = structuredClone(report.definitions.part);
  report.definitions.practice.properties.tests.minItems = 0;
  return new Ajv({ multipleOfPrecision: 6 }).addSchema(report, "report").compile<JobOutcome>(outcomeSchema);
}

/** Returns an outcome from another machine if it fits the report schema, the job and the rubric, or else a problem. */
export function checkOutcome(outcome: unknown, job: GradingJob, rubric: Rubric): JobOutcome {
  const reject = (reason: string) => ({
    problem: `The result from the queue was discarded, because ${reason}.`,
  });
  validate ??= compileSchema();
  if (!validate(outcome)) return reject("it doesn't match the report schema");
  if ("problem" in outcome) return outcome;
  if (outcome.parts.length !== job.parts.length) return reject("it doesn't cover the parts of its job");
  for (const [index, { part, reusable }] of job.parts.entries()) {
    const { report, codeHash } = outcome.parts[index] ?? {};
    const isValid = report
      ? fitsRubric(report, part, rubric)
      : reusable.some((entry) => entry.codeHash === codeHash);
    if (!isValid) return reject(`its report on part ${part} doesn't match the job and the rubric`);
  }
  return outcome;
}

/** Returns whether a report has the part's tests, and the points that their statuses earn. */
function fitsRubric(report: PartReport, name: string, rubric: Rubric): boolean {
  const part = rubric.parts.find((candidate) => candidate.part === name);
  if (!part) return false;
  const passed = report.tests.map(({ status }) => status === "passed");
  if (report.cappedBy !== undefined && !isChallenge(part)) return false;
  const points = computePoints(part, {
    passed,
    anomalies: report.tests.map(({ anomaly }) => anomaly),
    budgetPercent: report.budgetPercent,
    isUnsafe: report.cappedBy !== undefined,
  });
  const actual = [
    report.part,
    report.stretch,
    report.points,
    report.maxPoints,
    report.tests.map((test) => test.name),
  ];
  const expected = [
    name,
    part.stretch ?? false,
    points / 100,
    Math.round(part.points * 100) / 100,
    part.tests,
  ];
  return JSON.stringify(actual) === JSON.stringify(expected);
}

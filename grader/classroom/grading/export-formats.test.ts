import { Ajv } from "ajv";
import { expect, test } from "vitest";
import { toGradescopeResult, toJUnitXml, toPrairieLearnResult } from "./export-formats.ts";
import { escapeCsvCell, toCanvasCsv, toGradebookCsv, toMoodleCsv } from "./gradebooks.ts";
import { renderLearnerPage } from "./pages.ts";
import type { AdjustedRecord } from "./policy.ts";
import { renderSummaryPage } from "./summary.ts";

const hostileText = '=HYPERLINK("http://x")<script>\u001b[2J';
const graded: AdjustedRecord = {
  daysLate: {},
  name: hostileText,
  id: "x",
  key: "",
  report: {
    schema: 1,
    seed: 7341,
    points: 4,
    maxPoints: 10,
    chapters: [
      {
        chapter: "90-counter",
        points: 4,
        maxPoints: 10,
        parts: [
          {
            part: "90.1",
            title: "Add",
            points: 4,
            maxPoints: 10,
            stretch: false,
            status: "failed",
            tests: [
              { name: "sums are right", status: "passed", message: "" },
              {
                name: "order does not matter",
                status: "failed",
                message: hostileText,
                replay: "90/add:7341000001",
              },
            ],
          },
        ],
      },
    ],
  },
};
const ungraded: AdjustedRecord = {
  daysLate: {},
  name: "bob",
  id: "bob",
  key: "",
  ungradedReason: "It is a link.",
};

test("gradebook cells are escaped so that none becomes a formula", () => {
  for (const prefix of ["=", "+", "-", "@", "\t", "\r"]) expect(escapeCsvCell(`${prefix}1`)).toMatch(/^"?'/);
  expect(toGradebookCsv([graded, ungraded]).split("\r\n").slice(1, 3)).toEqual([
    `"'${hostileText.replaceAll('"', '""')}",4,4,graded`,
    "bob,,,ungraded: It is a link.",
  ]);
});

test("every format escapes learner-controlled text and omits the seed", () => {
  for (const text of [toJUnitXml([graded]), renderLearnerPage(graded), renderSummaryPage([graded], [])]) {
    expect(text).not.toContain("<script");
    expect(text).not.toContain("\u001b");
    expect(text).not.toContain("7341");
  }
  for (const format of [toGradescopeResult, toPrairieLearnResult])
    expect(JSON.stringify(format(graded))).not.toContain("7341");
});

test("an ungraded submission is reported as neither a zero nor a pass", () => {
  expect(toGradescopeResult(ungraded)).not.toHaveProperty("score");
  expect(toPrairieLearnResult(ungraded)).toMatchObject({ gradable: false });
  for (const format of [toCanvasCsv, toMoodleCsv]) expect(format([graded, ungraded])).not.toContain("bob");
  expect(toJUnitXml([ungraded])).toContain('errors="1"');
  expect(renderLearnerPage(ungraded)).toContain("Not graded yet");
});

test("the Canvas export identifies a learner by login, or by the user ID in the file name", () => {
  const names = ["ada", "lovelaceada_12345_678_work", "lovelaceada_LATE_12345_678_work"];
  const rows = toCanvasCsv(names.map((name) => ({ ...graded, name }))).split("\r\n");
  expect(rows).toEqual([
    "Student,ID,SIS User ID,SIS Login ID,Section,90-counter",
    "    Points Possible,,,,,10",
    "ada,,,ada,,4",
    "lovelaceada,12345,,,,4",
    "lovelaceada,12345,,,,4",
    "",
  ]);
});

test("the Moodle export has a points column and a feedback column per chapter", () => {
  expect(toMoodleCsv([{ ...graded, name: "ada" }])).toBe(
    "username,90-counter,90-counter feedback\r\nada,4,90.1: 4 of 10\r\n",
  );
});

test("the PrairieLearn export has a fractional score and points for each part", () => {
  expect(toPrairieLearnResult(graded)).toMatchObject({
    gradable: true,
    score: 0.4,
    tests: [{ points: 4, max_points: 10 }],
  });
});

const [text, number] = [{ type: "string" }, { type: "number" }];
const strictObject = { type: "object", additionalProperties: false };
const format = { enum: ["text", "html", "simple_format", "md", "ansi"] };
const visibility = { enum: ["visible", "hidden", "after_due_date", "after_published"] };

/** The subset of Gradescope's results.json specification that we use. */
const gradescopeSchema = {
  ...strictObject,
  anyOf: [{ required: ["score"] }, { required: ["tests"] }],
  properties: {
    ...{ score: number, output: text, output_format: format, stdout_visibility: visibility },
    tests: {
      type: "array",
      items: {
        ...strictObject,
        properties: {
          ...{ score: number, max_score: number, status: { enum: ["passed", "failed"] } },
          ...{ name: text, number: text, output: text, output_format: format },
        },
      },
    },
  },
};

/** The subset of PrairieLearn's specification that we use. It shows points only if every test has both point fields. */
const prairieLearnSchema = {
  ...strictObject,
  required: ["gradable"],
  anyOf: [
    { properties: { gradable: { const: true } }, required: ["score"] },
    { properties: { gradable: { const: false } }, required: ["format_errors"] },
  ],
  properties: {
    ...{ gradable: { type: "boolean" }, score: { ...number, minimum: 0, maximum: 1 }, output: text },
    format_errors: { type: "array", items: text },
    tests: {
      type: "array",
      items: {
        ...strictObject,
        required: ["name", "points", "max_points"],
        properties: { name: text, points: number, max_points: number, output: text },
      },
    },
  },
};

test.each([
  ["Gradescope", toGradescopeResult, gradescopeSchema],
  ["PrairieLearn", toPrairieLearnResult, prairieLearnSchema],
])("the %s export matches the platform's documented schema", (_, convert, schema) => {
  const isValid = new Ajv({ strictTypes: false, strictRequired: false }).compile(schema);
  for (const record of [graded, ungraded, { ...graded, daysLate: { "90-counter": 2 } }])
    expect(isValid(JSON.parse(JSON.stringify(convert(record)))), JSON.stringify(isValid.errors)).toBe(true);
});

import { join } from "node:path";
import { expect, test } from "vitest";
import { loadRubric } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import type { PartRubric } from "#engine/course/rubric.ts";
import { buildPartReport } from "#engine/report/json.ts";
import { scorePart } from "#engine/runner/score.ts";
import { checkOutcome } from "./check-outcome.ts";
import type { GradingJob } from "./job.ts";
import { QueueCipher } from "./queue-cipher.ts";
import { parseQueueAddress, toConnectionError } from "./queue-connection.ts";

const env = { WORKBOOK_QUEUE_KEY: "k".repeat(32), WORKBOOK_QUEUE_PASSWORD: "CANARY" };

test.each([
  ["redis://:CANARY@host", env, "contains a password"],
  ["redis://:CANARY@host:port", env, "must look like"],
  ["redis://host?password=CANARY", env, "must look like"],
  ["CANARY@host", env, "must look like"],
  ["redis://host", { WORKBOOK_QUEUE_KEY: "CANARY" }, "needs a key"],
])("rejects the address %s without repeating a secret", (url, variables, message) => {
  expect(() => parseQueueAddress(url, variables)).toThrow(message);
  expect(() => parseQueueAddress(url, variables)).not.toThrow("CANARY");
});

test("a server can't put the password or escape codes into an error", () => {
  const { message } = toConnectionError(parseQueueAddress("redis://host:1", env), new Error("CANARY\u001b"));
  expect(message).toContain("at host:1 (***\\u{1b})");
});

test("a sealed value opens only unaltered, with the same key, kind and job", () => {
  const cipher = new QueueCipher("key");
  const sealed = cipher.seal("job", "ada", { seedKey: "CANARY" });
  expect(Buffer.from(sealed, "base64").includes("CANARY")).toBe(false);
  expect(cipher.open("job", "ada", sealed)).toEqual({ seedKey: "CANARY" });
  const altered = Buffer.from(sealed, "base64").map((byte, i) => (i === 40 ? byte ^ 1 : byte));
  const attempts = [
    new QueueCipher("other").open("job", "ada", sealed),
    cipher.open("outcome", "ada", sealed),
    cipher.open("job", "mallory", sealed),
    ...[Buffer.from(altered).toString("base64"), "", { seedKey: "" }].map((value) =>
      cipher.open("job", "ada", value),
    ),
  ];
  expect(new Set(attempts)).toEqual(new Set([undefined]));
});

const rubric = await loadRubric(join(projectRoot, "grader/engine/runner/fixture"), "90-counter");
const part = rubric.parts[0] as PartRubric;
const outcomes = new Map(
  part.tests.map((name, i) => [name, { status: i ? "passed" : "failed", message: "" } as const]),
);
const report = buildPartReport(
  scorePart(part, { outcomes, output: [], omittedLines: 0, typeErrors: [], todos: [] }),
);
const stored = { usedExports: null, codeHash: "stored" };
const job: Pick<GradingJob, "parts"> = { parts: [{ part: part.part, reusable: [stored] }] };
const check = (parts: unknown[]) => checkOutcome({ parts, explanations: {} }, job as GradingJob, rubric);

test("accepts a report that fits its job, and a reference to a stored one", () => {
  for (const parts of [
    [{ ...stored, report }],
    [{ ...stored, report, practice: { ...report, tests: [] } }],
    [stored],
  ])
    expect(check(parts)).toEqual({ parts, explanations: {} });
});

test.each([
  ["markup for points", [{ ...stored, report: { ...report, points: "<img src=x>" } }], "report schema"],
  ["points that its tests didn't earn", [{ ...stored, report: { ...report, points: 10 } }], "the rubric"],
  ["another part", [{ ...stored, report: { ...report, part: "90.2" } }], "the rubric"],
  ["missing tests", [{ ...stored, report: { ...report, tests: report.tests.slice(1) } }], "the rubric"],
  ["a reference to an unknown report", [{ ...stored, codeHash: "other" }], "the job"],
  ["no parts", [], "the parts of its job"],
])("discards an outcome with %s", (_, parts, reason) => {
  expect(check(parts)).toEqual({ problem: expect.stringContaining(reason) });
});

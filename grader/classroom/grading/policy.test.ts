import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { applyPolicy, type ClassPolicy, isSolutionReleased, readPolicy, readSeedFile } from "./policy.ts";
import type { SubmissionRecord } from "./result-store.ts";

const root = join(import.meta.dirname, "../../runner/fixture");
const folder = mkdtempSync(join(tmpdir(), "workbook-"));
const path = join(folder, "class.json");
afterAll(() => rmSync(folder, { recursive: true }));

const policy: ClassPolicy = {
  chapters: { 90: { due: "2027-02-01T23:59+01:00", points: 20, solutions: "2027-02-08T00:00:00Z" } },
  late: { percentPerDay: 10, maxDays: 3 },
  submittedAt: { bob: "2027-02-01T23:00:00Z", carl: "2027-02-09T12:00:00Z" },
  seedFile: "seed",
};

function read(value: unknown): ClassPolicy {
  writeFileSync(path, JSON.stringify(value));
  return readPolicy(path, root);
}

test.each([
  [{}, "the configuration must have required property 'chapters'"],
  [{ chapters: { 90: { duw: "" } } }, '/chapters/90 has an unknown field "duw"'],
  [{ chapters: { 90: { due: "tomorrow" } } }, "/chapters/90/due must match pattern"],
  [{ chapters: { 91: {} } }, "unknown chapter 91. Available chapters: 90"],
])("rejects %j as a class configuration", (value, message) => {
  expect(() => read(value)).toThrow(message);
});

test("reads the seed from its file, and explains how to create a missing one", () => {
  expect(() => readSeedFile(read(policy), path)).toThrow(
    `shuf -i 100000000-999999999 -n 1 > ${join(folder, "seed")}`,
  );
  writeFileSync(join(folder, "seed"), "734100000\n");
  expect(readSeedFile(read(policy), path)).toBe("734100000");
});

const part = {
  part: "90.1",
  title: "Add",
  points: 8,
  maxPoints: 10,
  stretch: false,
  status: "failed",
  tests: [],
} as const;
const chapter = { chapter: "90-counter", points: 8, maxPoints: 10, parts: [part] };
const computeScore = (name: string, commitTimes = {}) => {
  const report = { schema: 1, seed: 1, points: 8, maxPoints: 10, chapters: [chapter] } as const;
  const record: SubmissionRecord = { name, id: name, key: "", commitTimes, report };
  const { report: adjusted, daysLate } = applyPolicy(record, policy);
  return [adjusted?.points, adjusted?.maxPoints, daysLate["90-counter"]];
};

test("deducts a penalty for each day or part of a day, and all points after maxDays", () => {
  expect(computeScore("ada")).toEqual([16, 20, undefined]);
  expect(computeScore("bob")).toEqual([14.4, 20, 1]);
  expect(computeScore("carl")).toEqual([0, 20, 8]);
  // A time in `submittedAt` takes precedence over the learner's commit times.
  const commitTimes = { "90-counter": "2027-02-03T12:00:00+01:00" };
  expect(computeScore("dora", commitTimes)).toEqual([12.8, 20, 2]);
  expect(computeScore("bob", commitTimes)).toEqual([14.4, 20, 1]);
});

test("releases a solution on its release date, and never if it has none", () => {
  const isReleasedAt = (time: string, classPolicy: ClassPolicy | undefined = policy) =>
    isSolutionReleased("90-counter", classPolicy, new Date(time));
  expect([isReleasedAt("2027-02-07T23:59:59Z"), isReleasedAt("2027-02-08T00:00:00Z")]).toEqual([false, true]);
  expect(isReleasedAt("2037-01-01T00:00:00Z", { chapters: { 90: {} } })).toBe(false);
});

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { applyPolicy, type ClassPolicy, isSolutionReleased, readPolicy, readSeedFile } from "./policy.ts";
import type { SubmissionRecord } from "./result-store.ts";

const root = join(import.meta.dirname, "../runner/fixture");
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
  [{}, "it must have required property 'chapters'"],
  [{ chapters: { 90: { duw: "" } } }, '/chapters/90 has a field "duw", which has no meaning there'],
  [{ chapters: { 90: { due: "tomorrow" } } }, "/chapters/90/due must match pattern"],
  [{ chapters: { 91: {} } }, "there is no chapter 91; there are 90"],
])("%j is no class.json", (value, sentence) => {
  expect(() => read(value)).toThrow(sentence);
});

test("the seed is in a file of its own, and the command says how to make one", () => {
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
const marksOf = (name: string, committed = {}) => {
  const report = { schema: 1, seed: 1, points: 8, maxPoints: 10, chapters: [chapter] } as const;
  const record: SubmissionRecord = { name, id: name, key: "", commitTimes: committed, report };
  const { report: marked, daysLate } = applyPolicy(record, policy);
  return [marked?.points, marked?.maxPoints, daysLate["90-counter"]];
};

test("late work loses a share for each day that has begun, and in the end everything", () => {
  expect(marksOf("ada")).toEqual([16, 20, undefined]);
  expect(marksOf("bob")).toEqual([14.4, 20, 1]);
  expect(marksOf("carl")).toEqual([0, 20, 8]);
  // What the instructor says counts more than what a learner's own checkout does.
  const committed = { "90-counter": "2027-02-03T12:00:00+01:00" };
  expect(marksOf("dora", committed)).toEqual([12.8, 20, 2]);
  expect(marksOf("bob", committed)).toEqual([14.4, 20, 1]);
});

test("solutions are released when the instructor says, and never without a date", () => {
  const at = (time: string, which: ClassPolicy | undefined = policy) =>
    isSolutionReleased("90-counter", which, new Date(time));
  expect([at("2027-02-07T23:59:59Z"), at("2027-02-08T00:00:00Z")]).toEqual([false, true]);
  expect(at("2037-01-01T00:00:00Z", { chapters: { 90: {} } })).toBe(false);
});

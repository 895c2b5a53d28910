import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { readPristineStubs } from "../../course/chapters.ts";
import { projectRoot } from "../../course/paths.ts";
import { withKills, withQueue } from "../../dev/class-crash-drill.ts";
import { Grader } from "../../runner/grader.ts";
import { checkSandboxSupport } from "../../runner/sandbox/launch.ts";
import { computeGradingVersion } from "./batch.ts";
import { gradeSubmission, prepareScratchFolder } from "./grade-submission.ts";

const lacks = checkSandboxSupport();
if (lacks) console.log(`Grading a class was skipped: ${lacks}`);
const hasQueue =
  existsSync(join(projectRoot, "node_modules/bullmq")) &&
  spawnSync("redis-server", ["--version"]).status === 0;
if (!hasQueue) console.log("Grading a class over a queue was skipped: it needs redis-server and BullMQ.");

test("machines with the same course agree on its version, whatever they are grading", () => {
  const root = join(projectRoot, "grader/runner/fixture");
  const exam = { chapters: ["90-counter"], seed: 1, runs: 1 };
  const before = computeGradingVersion(root, exam);
  mkdirSync(join(root, ".workbook"), { recursive: true });
  const folder = mkdtempSync(join(root, ".workbook/version-"));
  writeFileSync(join(folder, "add.ts"), "");
  expect(computeGradingVersion(root, exam)).toBe(before);
  expect(computeGradingVersion(root, { ...exam, seed: 2 })).not.toBe(before);
  rmSync(folder, { recursive: true });
});

test("a chapter that was left as it was handed out is graded once for all, unless the machine got in the way", async () => {
  const root = join(projectRoot, "grader/runner/fixture");
  const exam = { chapters: ["90-counter"], seed: 1, runs: 1 };
  const stubs = Object.entries(readPristineStubs(root, "90-counter"));
  const withEnd = (end: string) => ({
    files: new Map(stubs.map(([file, stub]) => [`90-counter/${file}`, stub + end])),
  });
  const [handedOut, touched] = [withEnd(""), withEnd("\n")];
  const grades = vi.spyOn(Grader.prototype, "grade");
  prepareScratchFolder(root);

  const own = await gradeSubmission(root, exam, touched, undefined);
  expect(own.report?.points).toBe(0);
  for (const submission of [handedOut, { files: new Map() }, handedOut])
    expect(await gradeSubmission(root, exam, submission, undefined)).toEqual(own);
  expect(grades).toHaveBeenCalledTimes(2);

  const verdict = await grades.mock.results[1]?.value;
  const late = { ...verdict, parts: verdict.parts.map((part: object) => ({ ...part, status: "failed" })) };
  grades.mockResolvedValueOnce(late);
  const other = { ...exam, seed: 2 };
  expect(await gradeSubmission(root, other, handedOut, undefined)).toEqual(
    await gradeSubmission(root, other, touched, undefined),
  );
  expect(grades).toHaveBeenCalledTimes(5);
});

test("files that a learner has added count in a class, because they count at home", async () => {
  const root = join(projectRoot, "grader/runner/fixture");
  const solution = readFileSync(join(root, "solutions/90-counter/add.ts"), "utf8");
  const files = new Map([
    ["90-counter/add.ts", 'export * from "./mine.ts";'],
    ["90-counter/mine.ts", solution],
  ]);
  prepareScratchFolder(root);
  const { report } = await gradeSubmission(
    root,
    { chapters: ["90-counter"], seed: 1, runs: 1 },
    { files },
    undefined,
  );
  expect(report?.chapters[0]?.parts[0]?.status).toBe("passed");
});

test.skipIf(lacks !== undefined)(
  "a grader that is killed again and again loses nothing and does nothing twice",
  async () => {
    expect(await withKills(4, 3)).toMatchObject({ wronged: [], redone: [] });
  },
);

test.skipIf(lacks !== undefined || !hasQueue)(
  "if one of two machines is killed, the other one finishes the class",
  async () => {
    expect(await withQueue(4)).toMatchObject({ wronged: [], redone: [] });
  },
);

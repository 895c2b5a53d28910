import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { listFiles } from "#engine/course/list-files.ts";
import { readGradebook, storeIntake } from "../gradebook/build-gradebook.ts";
import { listProblems } from "../gradebook/format-marks.ts";
import { GradebookStore } from "../gradebook/store.ts";
import { describeConfined } from "../intake/test-exports.ts";
import { gradeClass } from "./batch.ts";
import type { JobRunner } from "./job.ts";
import { mergeShards } from "./merge.ts";
import { runJob } from "./run-job.ts";
import { sampleWork, TestClass } from "./test-class.ts";

const chapter = "91-counter";
const course = new TestClass({ chapters: { 91: {} } }, "login,name\nada,A\nbob,B\ncy,C");
const runTests: JobRunner = async (job, save) => save(await runJob(course.root, job, undefined));
const crash: JobRunner = async (_, save) => save({ problem: "It crashed." });
const regrade = (login: string, folder = course.folder, run = runTests) =>
  gradeClass(folder, {
    chapters: [chapter],
    jobs: 1,
    run,
    isRegrade: true,
    includes: ({ name }) => name === login,
  });
const readPoints = async () => (await readGradebook(course.folder)).rows.map(({ marks }) => marks[0]?.points);
const readFeedback = () => course.read("class/reports/91-counter/feedback/ada/91-feedback.html");
const readStore = () => listFiles(course.path, "class/gradebook").map((path) => [path, course.read(path)]);

function submit(submitter: string, folder = course.folder): void {
  const origin = { platform: "folder", entries: [submitter] } as const;
  const candidates = [{ submitter, chapter, files: sampleWork.offByOne, submittedAt: undefined, origin }];
  storeIntake(folder, [chapter], { candidates, rejections: [], rows: [] });
}

function copyClass(from: string, to: string) {
  const path = join(course.path, to);
  rmSync(path, { recursive: true, force: true });
  cpSync(join(course.path, from), path, { recursive: true });
  return { ...course.folder, path };
}

// Ada and Bob have 2 points from release 2.0, for work that now earns 5.
beforeAll(async () => {
  const store = new GradebookStore(course.folder.path);
  for (const login of ["ada", "bob"]) {
    submit(login);
    await regrade(login);
    const submission = store.listSubmissions(chapter, login)[0]!;
    const result = store.readResult(submission)!;
    const parts = result.parts.map(({ inputs: { pointsRule: _, ...inputs }, report, ...part }) => ({
      ...part,
      inputs,
      report: {
        ...report,
        points: 1,
        lastCountedStep: 1,
        tests: report.tests.map(({ heading: _, ...test }) => test),
      },
    }));
    store.writeResult(submission, { ...result, parts });
  }
  copyClass("class", "original");
  course.upload("late", "cy", "91", sampleWork.add);
});
beforeEach(() => void copyClass("original", "class"));
afterAll(() => course.close());

test.each(["grade", "grade late", "grade late --shard=1/2", "grade --regrade --only=ada", "undo 1"])(
  "class %s stops before it stores anything, and asks for a regrade",
  async (args) => {
    const before = readStore();
    const { status, output } = await course.run(`class ${args} --class=class`);
    expect(output).toMatch(/release\s+2\.0.*--regrade.*Finishing\s+a\s+term/s);
    expect(status).toBe(2);
    expect(readStore()).toEqual(before);
  },
);

describeConfined("an interrupted regrade", () => {
  test("publishes nothing until it is finished", async () => {
    await regrade("ada");
    await expect(readPoints()).rejects.toThrow("until you regrade");
    expect((await course.run("class grade late --regrade --class=class")).status).toBe(0);
    expect(await readPoints()).toEqual([5, 5, 10]);
    expect(readFeedback()).toContain("quarter");
  });
});

test("work whose regrade fails has no mark, and is tried again", async () => {
  await regrade("ada");
  await regrade("bob", course.folder, crash);
  expect(await readPoints()).toEqual([5, undefined, undefined]);
  expect(listProblems(await readGradebook(course.folder))).toEqual([expect.stringContaining("It crashed.")]);
  await gradeClass(course.folder, { chapters: [chapter], jobs: 1, run: runTests });
  expect(await readPoints()).toEqual([5, 5, undefined]);
});

test("a merge publishes a regrade only once it has every shard, including one that failed", async () => {
  const mergeShard = async (login: string, run: JobRunner) => {
    const shard = copyClass("original", "shard");
    await regrade(login, shard, run);
    await mergeShards(course.folder, [shard.path]);
  };
  await mergeShard("ada", runTests);
  await expect(readPoints()).rejects.toThrow("until you regrade");
  await mergeShard("bob", crash);
  expect(await readPoints()).toEqual([5, undefined, undefined]);
  await mergeShard("bob", runTests);
  expect(await readPoints()).toEqual([5, 5, undefined]);
});

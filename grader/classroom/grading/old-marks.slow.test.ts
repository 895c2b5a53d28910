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

test.each(["late", "late --shard=1/2", "--regrade --only=ada", "late --regrade --only=cy", "--fresh"])(
  "class grade %s stops before it stores anything, and offers both choices",
  async (args) => {
    const before = readStore();
    const { status, output } = await course.run(`class grade ${args} --class=class`);
    expect(output).toMatch(/--chapters=91\s+--regrade.*Finishing\s+a\s+term/s);
    expect(status).toBe(2);
    expect(readStore()).toEqual(before);
  },
);

test("old marks are still published, while work that was left ungraded waits for the regrade", async () => {
  submit("cy");
  expect((await course.run("class grade --class=class")).output).toContain("No more work on it is graded");
  expect(await readPoints()).toEqual([2, 2, undefined]);
  expect(readFeedback()).toContain("In release 2.0, only the tests up to step 1 counted");
  expect(readFeedback()).not.toContain("quarter");
});

describeConfined("an interrupted regrade", () => {
  test("publishes nothing until it is finished", async () => {
    await regrade("ada");
    await expect(readPoints()).rejects.toThrow("regrade the rest");
    const before = readStore();
    expect((await course.run("class grade late --class=class")).output).toMatch(/regrade\s+the\s+rest/);
    expect(readStore()).toEqual(before);
    expect((await course.run("class grade late --regrade --class=class")).status).toBe(0);
    expect(await readPoints()).toEqual([5, 5, 10]);
    expect(readFeedback()).toContain("quarter");
  });
});

test("a failed regrade keeps the old points only while nobody has new ones", async () => {
  await regrade("bob", course.folder, crash);
  expect(await readPoints()).toEqual([2, 2, undefined]);
  await regrade("ada");
  await expect(readPoints(), "the retry hasn't reached Bob").rejects.toThrow("regrade the rest");
  await regrade("bob", course.folder, crash);
  expect(await readPoints()).toEqual([5, undefined, undefined]);
  expect(listProblems(await readGradebook(course.folder))).toEqual([
    expect.stringContaining("no longer count"),
  ]);
});

test("a merge refuses new work, and publishes a regrade only once it has every shard", async () => {
  const mergeShard = async (login: string) => {
    const shard = copyClass("original", "shard");
    submit(login, shard);
    await regrade(login, shard);
    await mergeShards(course.folder, [shard.path]);
  };
  const before = readStore();
  await expect(mergeShard("cy")).rejects.toThrow("two choices");
  expect(readStore()).toEqual(before);
  await mergeShard("ada");
  await expect(readPoints()).rejects.toThrow("regrade the rest");
  await mergeShard("bob");
  expect(await readPoints()).toEqual([5, 5, undefined]);
});

test("a merge takes a shard's failure, but not one from an earlier attempt or with other settings", async () => {
  await regrade("bob", course.folder, crash);
  const first = copyClass("class", "first");
  const second = copyClass("class", "second");
  await regrade("ada", first);
  await regrade("bob", { ...second, policy: { ...second.policy, runs: 77 } }, crash);
  await mergeShards(course.folder, [first.path, second.path]);
  await expect(readPoints()).rejects.toThrow("regrade the rest");
  await regrade("bob", second, crash);
  expect(await mergeShards(course.folder, [second.path, first.path])).toEqual([1, 0]);
  expect(await readPoints()).toEqual([5, undefined, undefined]);
  expect(listProblems(await readGradebook(course.folder))).toEqual([expect.stringContaining("It crashed.")]);
});

/* Opens class folders that earlier releases really wrote. old-folders/README.md says what happened in them. */

import { cpSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { extractSync } from "tar";
import { afterAll, describe, expect, test } from "vitest";
import { listFiles } from "#engine/course/list-files.ts";
import { removePath } from "#support/move-file.mjs";
import { gradeClass } from "../grading/batch.ts";
import type { JobRunner } from "../grading/job.ts";
import { mergeShards } from "../grading/merge.ts";
import { runJob } from "../grading/run-job.ts";
import { TestClass } from "../grading/test-class.ts";
import { readGradebook, updateGradebook } from "./build-gradebook.ts";
import { formatChange } from "./format-marks.ts";
import { GradebookStore } from "./store.ts";
import { listHolds } from "./test-class.ts";

const course = new TestClass({ chapters: { 90: {}, 91: {}, 92: {} } }, "login,name\nada,Ada");
const path = join(course.path, "class");
afterAll(() => course.close());

const runTests: JobRunner = async (job, save) => save(await runJob(course.root, job, undefined));
const regrade = (folder = course.folder, includes = (_: { name: string }) => true, run = runTests) =>
  gradeClass(folder, { chapters: folder.chapters, jobs: 1, run, isRegrade: true, includes });
const readFiles = () =>
  new Map(
    listFiles(course.path, "class").map((file) => [file, readFileSync(join(course.path, file), "hex")]),
  );

function open(release: string): void {
  removePath(path);
  mkdirSync(path);
  extractSync({ file: join(import.meta.dirname, `old-folders/${release}.tar.gz`), cwd: path });
}

async function readMarks(): Promise<string[]> {
  const { rows } = (await updateGradebook(course.folder)).gradebook;
  return rows.map(({ student, assignmentMarks }) =>
    [student.login, ...assignmentMarks.map(({ points }) => points ?? "held")].join(" "),
  );
}

describe.each(["2.0", "2.1", "2.2.0", "2.2.1"])("a folder from release %s", (release) => {
  // Those releases kept only the latest table, so they have forgotten the entry without an owner.
  const dee = release === "2.0" || release === "2.1" ? "dee 0 0" : "dee held 0";

  test("keeps its files and its marks, apart from those that uncounted work could raise", async () => {
    open(release);
    const submitted = [...readFiles()].filter(([file]) =>
      /\/files\/|submission\.json$|^class\/[^/]+$/.test(file),
    );
    if (release === "2.0") await regrade();
    expect(await readMarks()).toEqual([
      "ada 30 15",
      "bob 27 10",
      "cy held 15",
      dee,
      "eve 30 held",
      "fay 30 12",
    ]);
    expect([...readFiles()]).toEqual(expect.arrayContaining(submitted));

    const { rows } = await readGradebook(course.folder);
    const setAside = rows.flatMap(({ marks }) =>
      marks.flatMap(({ holds = [] }) => holds.map(({ name }) => name ?? "")),
    );
    course.setPolicy({ ...JSON.parse(course.read("class/class.json")), setAside });
    expect(await readMarks()).toEqual([
      "ada 30 15",
      "bob 27 10",
      "cy 10 15",
      "dee 0 0",
      "eve 30 0",
      "fay 30 12",
    ]);
    expect((await readGradebook(course.folder)).rows.map(({ course }) => course?.percent)).toEqual([
      100, 79.33, 53.33, 10, 76, 80,
    ]);
  });
});

test("the first changes to a folder from 2.1 are measured against the files that it last exported", async () => {
  open("2.1");
  course.write(
    "class/class.json",
    course.read("class/class.json").replace('"percentPerDay": 10', '"percentPerDay": 20'),
  );
  expect(
    (await updateGradebook(course.folder)).changes.map((change) => formatChange(change).split(" (")[0]),
  ).toEqual(["bob, assignment 90+91: 27 → 24", "bob, total: 79.33 → 75.33"]);
});

test("an intake of 2.1 can be taken back, and work that an interrupted one stored isn't taken for that release's", async () => {
  open("2.1");
  const store = new GradebookStore(path);
  const origin = { platform: "folder", entries: ["dee"] } as const;
  store.addSubmission({
    submitter: "dee",
    chapter: "92-counter",
    files: { "add.ts": "" },
    submittedAt: undefined,
    origin,
  });
  store.takeBackIntake(1, new Date());
  expect((await readMarks()).slice(0, 4)).toEqual(["ada 0 15", "bob 0 10", "cy held 15", "dee 0 0"]);
});

describe("the results of release 2.0, which had another rule for points,", () => {
  test.each(["grade", "grade --regrade --only=ada", "undo 1"])(
    "stop class %s before it stores anything",
    async (args) => {
      open("2.0");
      const before = readFiles();
      const { status, output } = await course.run(`class ${args} --class=class`);
      expect(output).toMatch(/release\s+2\.0.*--regrade.*Finishing\s+a\s+term/s);
      expect([status, readFiles()]).toEqual([2, before]);
    },
  );

  test("give no marks until every shard of the regrade is merged, and none for work on which it failed", async () => {
    open("2.0");
    const shard = { ...course.folder, path: join(course.path, "shard") };
    cpSync(path, shard.path, { recursive: true });
    await regrade(shard, ({ name }) => name !== "bob");
    await mergeShards(course.folder, [shard.path]);
    await expect(readMarks()).rejects.toThrow("until you regrade");

    await regrade(
      shard,
      ({ name }) => name === "bob",
      async (_, save) => save({ problem: "It crashed." }),
    );
    await mergeShards(course.folder, [shard.path]);
    expect(listHolds(await readGradebook(course.folder))).toContainEqual(
      expect.stringMatching(/: bob: .*It crashed/),
    );
    await gradeClass(course.folder, { chapters: course.folder.chapters, jobs: 1, run: runTests });
    expect(await readMarks()).toContain("bob 27 10");
  });
});

test.each(["grade --class=class", "undo 1 --class=class", "merge class --class=class", "init class"])(
  "class %s refuses a folder from a later release, and leaves it untouched",
  async (args) => {
    open("2.2.1");
    course.write("class/gradebook/format.json", '{ "version": 3 }');
    course.write("class/class.json", '{ "aFieldOfThatRelease": true }');
    const before = readFiles();
    const { status, output } = await course.run(`class ${args}`);
    expect(output).toContain("a later release of the course");
    expect([status, readFiles()]).toEqual([2, before]);
  },
);

test.each([
  ["intakes.json", /"uploads": \[/, '"uploads": [null,'],
  ["intakes.json", /"submitter": "ada"/, '"submitter": "../ada"'],
  ["exports.json", /"points": 30/, '"points": "30"'],
  ["90-counter/history.json", /"revisions"/, '"revision"'],
])("a store whose %s has another shape is refused", async (file, pattern, replacement) => {
  open("2.2.1");
  course.write(
    `class/gradebook/${file}`,
    course.read(`class/gradebook/${file}`).replace(pattern, replacement),
  );
  await expect(async () => readMarks()).rejects.toThrow(`${file} is damaged`);
});

test("a submission that the store has lost holds its mark", async () => {
  open("2.2.1");
  removePath(join(path, "gradebook/92-counter/submissions/ada"));
  expect(await readMarks()).toContain("ada 30 held");
});

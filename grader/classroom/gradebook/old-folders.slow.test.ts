/* Opens class folders that earlier releases really wrote. old-folders/README.md says what happened in them. */

import fs, { cpSync, mkdirSync, readFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { parse } from "csv-parse/sync";
import { extractSync } from "tar";
import { afterAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { listFiles } from "#engine/course/list-files.ts";
import { removePath } from "#support/move-file.ts";
import { gradeClass } from "../grading/batch.ts";
import type { JobOutcome, JobRunner } from "../grading/job.ts";
import { mergeResults } from "../grading/merge.ts";
import { runJob } from "../grading/run-job.ts";
import { TestClass } from "../grading/test-class.ts";
import { writeReports } from "../reports/write-reports.ts";
import { emptyTable } from "../store/download.ts";
import { GradebookStore } from "../store/store.ts";
import { collectClassWork } from "../work/class-work.ts";
import { readGradebook, updateGradebook } from "./build-gradebook.ts";
import { formatChange } from "./format-marks.ts";
import { migrateFolder, saveLog } from "./migrate.ts";
import { addTestDownload, listHolds } from "./test-class.ts";

const course = new TestClass({ chapters: { 90: {}, 91: {}, 92: {} } }, "login,name\nada,Ada");
const path = join(course.path, "class");
afterAll(() => course.close());

/** Several students handed in the same code, and two tests regrade it. The fixture's suites never change. */
const outcomes = new Map<string, Promise<JobOutcome>>();
const runTests: JobRunner = async (job, save) => {
  const key = JSON.stringify({ ...job, label: "" });
  return save(await outcomes.getOrInsertComputed(key, () => runJob(course.root, job, undefined)));
};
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

/** Returns the numbers in the files for Canvas, as "FILE LOGIN POINTS". */
const readExported = () =>
  listFiles(path, "reports/canvas").flatMap((file) =>
    parse(readFileSync(join(path, file)), { from_line: 3 }).flatMap((row) =>
      row[5] ? `${file} ${row[3]} ${row[5]}` : [],
    ),
  );

const releases = ["2.0", "2.1", "2.2.0", "2.2.1", "2.3.0", "2.3.0-then-2.4.0", "2.4.0"];

describe.each(releases)("a folder from release %s", (release) => {
  test("keeps its files and every number that it exported, and its holds can be settled", async () => {
    open(release);
    const submitted = [...readFiles()].filter(([file]) => /\/files\/|submission\.json$|secret/.test(file));
    const exported = readExported();
    if (release === "2.0") await regrade();
    const { gradebook, changes } = await updateGradebook(course.folder);
    writeReports(gradebook);
    expect([...readFiles()]).toEqual(expect.arrayContaining(submitted));
    // Release 2.0 had another rule for points, and other files.
    if (release !== "2.0") {
      expect(exported.length).toBeGreaterThan(12);
      expect(readExported()).toEqual(expect.arrayContaining(exported));
      expect(changes).toEqual([]);
    }

    const policy = JSON.parse(course.read("class/class.json"));
    const names = gradebook.rows.flatMap(({ marks }) =>
      marks.flatMap(({ holds = [] }) => holds.map(({ name }) => name)),
    );
    course.setPolicy({ ...policy, setAside: [...(policy.setAside ?? []), ...names] });
    // An old download says nothing about what it lacks.
    for (const columns of [["90-counter", "91-counter"], ["92-counter"]])
      addTestDownload(path, columns, new Date(), undefined, { uploads: [], table: emptyTable });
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

test("a 0 for an upload that release 2.3 didn't keep waits for a new download, even if that upload is set aside", async () => {
  open("2.3.0");
  const { rows } = (await updateGradebook(course.folder)).gradebook;
  const setAside = rows[4]!.marks[2]!.holds!.map(({ name }) => name!);
  course.setPolicy({ ...JSON.parse(course.read("class/class.json")), setAside });
  expect((await readGradebook(course.folder)).rows[4]?.marks[2]?.status).toBe("pending");
});

test("a folder from 2.4 keeps its teams and its rubric, even if both changed before it was first opened", async () => {
  open("2.4.0");
  const exported = readExported();
  const rubric = "course/grader/suites/90-counter/rubric.ts";
  const original = course.read(rubric);
  onTestFinished(() => course.write(rubric, original));
  course.write(rubric, original.replace("points: 10", "points: 4"));
  course.write("class/roster.csv", course.read("class/roster.csv").replace("4,Lab 1,", "4,Lab 1,red"));
  course.write("class/reports/exams/midterm/key.html", "The key");
  writeReports((await updateGradebook(course.folder)).gradebook);
  expect(readExported()).toEqual(exported);
  removePath(join(path, "reports"));
  expect(course.read("class/exams/midterm/key.html")).toBe("The key");
});

describe("work on another week's chapter that release 2.3 found in an upload", () => {
  /** Opens the folder with an edit to its intakes, and returns its rows. */
  async function migrate(edit: (intakes: { uploads: { submitter: string }[] }[]) => void) {
    open("2.3.0");
    const intakes = JSON.parse(course.read("class/gradebook/intakes.json"));
    edit(intakes);
    course.write("class/gradebook/intakes.json", JSON.stringify(intakes));
    return (await updateGradebook(course.folder)).gradebook.rows;
  }

  test("gives the earlier week's feedback no ID of the later one", async () => {
    const uncollected = [{ chapter: "90-counter", entries: ["Ada_21_assignsubmission_file"] }];
    const [ada] = await migrate((intakes) => Object.assign(intakes[2]!.uploads[0]!, { uncollected }));
    expect(ada!.marks[0]!.uploads.flat().join()).not.toContain("assignsubmission");
    expect(ada!.marks[0]!.rejections).toEqual([]);
  });

  test("raises no doubt about a student who looked ahead, and handed that week in later", async () => {
    const uncollected = [{ chapter: "92-counter", entries: ["bob_2_9_work.zip"] }];
    await migrate((intakes) =>
      Object.assign(intakes[0]!.uploads.find(({ submitter }) => submitter === "bob")!, { uncollected }),
    );
    expect(collectClassWork(course.folder).get("92-counter")!.get("bob")!.doubts).toEqual([]);
  });
});

test("a migration that stops at any write ends like one that doesn't, with the Windows-1252 files converted and kept", async () => {
  const migrate = async () => saveLog(await migrateFolder(course.folder));
  open("2.3.0");
  const before = readFiles();
  await migrate();
  const migrated = readFiles();
  for (const name of ["class/roster.csv", "class/class.json"])
    expect(migrated.get(`${name}.windows-1252`)).toBe(before.get(name));
  expect(course.read("class/roster.csv") + course.read("class/class.json")).toMatch(/Dée.*Zoë/s);

  const { renameSync } = fs;
  let writesLeft = 0;
  const rename = vi.spyOn(fs, "renameSync").mockImplementation((from, to) => {
    if (writesLeft-- === 0) throw new Error("stopped");
    renameSync(from, to);
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    rename.mockRestore();
    syncBuiltinESMExports();
  });
  let limit = 0;
  do {
    open("2.3.0");
    writesLeft = limit++;
    await migrate().catch(migrate);
    expect(readFiles()).toEqual(migrated);
  } while (writesLeft < 0);
  expect(limit).toBeGreaterThan(4);
});

test("the first changes to a folder from 2.1 are measured against the files that it last exported", async () => {
  open("2.1");
  course.write(
    "class/class.json",
    course.read("class/class.json").replace('"percentPerDay": 10', '"percentPerDay": 5'),
  );
  expect(
    (await updateGradebook(course.folder)).changes.map((change) => formatChange(change).split(" (")[0]),
  ).toEqual(["bob, assignment 90+91: 27 → 28.5", "bob, total: 79.33 → 81.33"]);
});

test.each(["2.1", "2.3.0"])("a download that release %s graded can be taken back", async (release) => {
  open(release);
  await course.run("class undo 1 --class=class");
  expect(new GradebookStore(path).readLog().downloads[0]?.takenBackAt).toBeDefined();
  expect((await readMarks())[0]).toMatch(/^ada (0|held) 15$/);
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
    await mergeResults(course.folder, [shard.path]);
    await expect(readMarks()).rejects.toThrow("until you regrade");

    await regrade(
      shard,
      ({ name }) => name === "bob",
      async (_, save) => save({ problem: "It crashed." }),
    );
    await mergeResults(course.folder, [shard.path]);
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
    course.write("class/gradebook/format.json", '{ "version": 5 }');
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

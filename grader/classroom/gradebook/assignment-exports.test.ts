import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parse } from "csv-parse/sync";
import { beforeEach, expect, test } from "vitest";
import { createTestFolder } from "#support/test-folder.ts";
import { explainOmittedRows, toPlatformFiles } from "../reports/csv-exports.ts";
import { sampleInputs, samplePart } from "../reports/sample-gradebook.ts";
import { writeReports } from "../reports/write-reports.ts";
import { emptyTable, type MoodleParticipant } from "../store/download.ts";
import type { FiledDownload } from "../work/filed-downloads.ts";
import { collectFacts } from "../work/platform-rows.ts";
import { assertPointsPossible } from "./check-settings.ts";
import { formatChange, formatMarksTable } from "./format-marks.ts";
import {
  addTestDownload,
  afterDue,
  due,
  first,
  listHolds,
  openTestClass,
  policy,
  second,
} from "./test-class.ts";
import { listWarnings } from "./warnings.ts";

const withIds = "login,name,id\nada,Ada,1";
const path = createTestFolder();
const { submit, update, readReport, readColumn } = openTestClass(path);

beforeEach(() => rmSync(path, { recursive: true, force: true }));

test("one student's extension keeps nobody else's mark from the platform, and erases no grade", async () => {
  submit("cy", second, 10, 0);
  submit("ada", first, 10, 0);
  const scores = "login,exam\nada,9\ncy,8";
  const roster = "login,name\nada,Ada\ncy,Cy";
  const extensions = [{ for: "cy", chapter: "01", days: 40 }];
  const { gradebook } = await update({ extensions }, scores, roster);
  writeReports(gradebook);
  expect(parse(readReport("canvas/01+05.csv")).slice(2)).toEqual([["Ada", "", "", "ada", "", "20"]]);
  expect(readColumn("moodle/01+05.csv", 0)).toEqual(["username", "ada"]);
  expect(readColumn("moodle/exam.csv", 3)).toEqual(["exam", "9", "8"]);
  expect(explainOmittedRows(gradebook)).toEqual([
    expect.stringMatching(/^01\+05.csv leaves out cy. Chapter 01: They are pending, and may still have time/),
  ]);
  await update({}, scores, roster);
  expect(explainOmittedRows((await update({ extensions }, scores, roster)).gradebook)[0]).toContain(
    "If you imported an earlier mark for cy, the platform still shows it.",
  );
});

test("a deadline has no file until all of its chapters have been collected", async () => {
  submit("ada", first, 10, 0);
  const { gradebook } = await update();
  expect([...toPlatformFiles(gradebook).keys()]).toEqual([]);
  expect(explainOmittedRows(gradebook).join()).toMatch(/no 01\+05.csv yet.*--chapters="05"/);
});

test("a student who is excused from all of a deadline's chapters is excused on the platform", async () => {
  for (const chapter of [first, second]) submit("ada", chapter, 10, 0);
  writeReports((await update({ excused: [{ for: "bob", from: ["01", "05"] }] })).gradebook);
  expect(readColumn("canvas/01+05.csv", 5).slice(2)).toEqual(["80", "EX", "0"]);
  expect(readColumn("moodle/01+05.csv", 3).slice(1)).toEqual(["80", "", "0"]);
});

test("chapters without a deadline, or with different teams, each have their own mark", async () => {
  const undated = await update({ chapters: { "01": {}, "05": {} } });
  const regrouped = await update({}, "login", "login,name,team 05\nada,Ada,red\nbob,Bob,red");
  for (const { gradebook } of [undated, regrouped])
    expect(gradebook.assignments.map(({ slug }) => slug)).toEqual([first, second]);
});

test("a deadline keeps its column when it moves, and a column that is split or joined is listed for removal", async () => {
  for (const chapter of [first, second]) submit("ada", chapter, 10, 0);
  const later = "2027-02-03T23:59:00Z";
  const move = async (firstDue: string, secondDue: string) => {
    const { gradebook } = await update({ chapters: { "01": { due: firstDue }, "05": { due: secondDue } } });
    return writeReports(gradebook).replacedColumns;
  };
  expect(await move(due, due)).toEqual([]);
  expect(await move(later, "2027-02-04T00:59:00+01:00")).toEqual([]);
  expect(await move(due, later)).toEqual(["Chapters 01 and 05"]);
  expect(readdirSync(join(path, "reports"))).not.toContain("01+05");
  expect(await move(due, later), "the reminder stays").toEqual(["Chapters 01 and 05"]);
  expect(await move(due, due)).toEqual(["01 RPC, retries and idempotence", "05 Partitioning and sharding"]);
  rmSync(join(path, "reports", "columns-to-remove.txt"));
  expect(await move(due, due)).toEqual([]);
});

test("feedback goes to the latest upload for its own deadline, when only some chapters were collected again", async () => {
  submit("ada", first, 10, 0, 0, "ada_1_9_work.zip");
  submit("ada", "02-why-distribute", 10, 0, 0, "ada_1_12_work.zip");
  const assignments = [["07-cap"], [second]];
  addTestDownload(path, [second], afterDue(7), { owner: "ada", entry: "ada_1_20_work.zip" }, { assignments });
  const chapters = { ...policy.chapters, "02": { due }, "07": { due: "2027-02-08T23:59:00Z" } };
  writeReports((await update({ chapters }, "login", withIds)).gradebook);
  expect(new Set(readReport("01+02+05/canvas-feedback.zip").match(/ada_1_\d+/g))).toEqual(
    new Set(["ada_1_12"]),
  );
});

test.each([
  ["01+05", policy.chapters],
  [first, { "01": { due } }],
])("feedback on %s doesn't go to a later deadline's upload that was since replaced", async (slug, week1) => {
  const collect = (name: string, days: number, chapters: readonly string[]) => {
    const parts = [
      {
        report: { ...samplePart("01.1", [""]), points: 10 },
        inputs: sampleInputs,
        usedExports: [],
        codeHash: "",
      },
    ];
    const upload = {
      owner: "ada",
      entry: `${name}_work.zip`,
      time: afterDue(days),
      files: { "a.ts": name },
      parts,
    };
    addTestDownload(path, chapters, afterDue(days), upload, {
      assignments: [days > 0 ? ["07-cap"] : chapters],
    });
  };
  collect("ada_1_12", 0, [first, second]);
  collect("ada_1_20", 5, [first, "07-cap"]);
  collect("ada_1_25", 6, ["07-cap"]);
  writeReports(
    (await update({ chapters: { ...week1, "07": { due: "2027-02-08T23:59:00Z" } } }, "login", withIds))
      .gradebook,
  );
  const findRecipient = (folder: string) =>
    readReport(`${folder}/canvas-feedback.zip`).match(/ada_1_\d+/)?.[0];
  expect([slug, "07-cap"].map(findRecipient)).toEqual(["ada_1_12", "ada_1_25"]);
});

test("a chapter that was never collected doesn't hold up a student who is excused from it", async () => {
  submit("ada", first, 5, 0);
  const { gradebook } = await update({ excused: [{ for: "ada", from: "05" }] });
  writeReports(gradebook);
  expect(readColumn("canvas/01+05.csv", 5).slice(1)).toEqual(["80", "40"]);
  expect(readReport("01+05/feedback/ada/01+05-feedback.html")).toContain("scales to 40 of 80");
  expect(explainOmittedRows(gradebook)).toEqual([
    '01+05.csv leaves out bob and cy. Not every chapter has been collected. Grade its export with --chapters="05" too.',
  ]);
});

test("two files for one deadline are reported", async () => {
  submit("ada", first, 10, 0);
  submit("red", second, 10, 0);
  const { gradebook } = await update({}, "login", "login,name,team 05\nada,Ada,red\nbob,Bob,red");
  expect(listWarnings(gradebook)).toEqual([
    expect.stringMatching(/^01-first-node.csv and 05-partitioning.csv .* a column of its own/),
  ]);
});

test("a file that isn't scaled to Moodle's maximum is reported once", async () => {
  const moodle = [
    { id: "1", name: "", login: "ada", email: "", group: "", maxGrade: 100 } as MoodleParticipant,
  ];
  addTestDownload(path, [first, second], afterDue(1), undefined, {
    table: { ...emptyTable, moodle },
    columnCount: 3,
  });
  const warnings = listWarnings((await update()).gradebook);
  expect(
    warnings.filter((text) => /isn't scaled.*maximum is 80.*--chapters="01,05"/.test(text)),
  ).toHaveLength(1);
});

test("someone who isn't in Moodle's worksheet is only in the files for Canvas", async () => {
  submit("ada", first, 10, 0);
  const { gradebook } = await update({}, "login,exam\nada,7\nbob,7\ncy,5");
  const moodle = ["ada", "bob"].map((login) => ({ login }) as MoodleParticipant);
  const platformFacts = collectFacts([
    { home: [first], table: { ...emptyTable, moodle }, columnCount: 1 } as unknown as FiledDownload,
  ]);
  const files = toPlatformFiles({ ...gradebook, folder: { ...gradebook.folder, platformFacts } });
  expect(parse(files.get("moodle/exam.csv") ?? "").map((row) => row[3])).toEqual(["exam", "7", "7"]);
  expect(files.get("canvas/exam.csv")).toContain("cy,,5");
});

const weighted = (firstWeight: number, secondWeight: number) => ({
  chapters: {
    "01": { due, points: 20, weight: firstWeight },
    "05": { due, points: 60, weight: secondWeight },
  },
  components: undefined,
});

test("every report shows the assignment's mark, and the history has a change that only a weight caused", async () => {
  submit("ada", first, 0, 0);
  submit("ada", second, 10, 0);
  await update(weighted(45, 5));
  const { gradebook, changes } = await update(weighted(30, 20));
  expect(changes.map(formatChange)).toEqual([
    "ada, assignment 01+05: 5 → 20 (weight of 01 is now 30; weight of 05 is now 20)",
    "ada, total: 10 → 40 (its marks or their weights changed)",
  ]);
  writeReports((await update(weighted(30, 20))).gradebook);
  expect(formatMarksTable(gradebook, []).slice(0, 2)).toEqual([
    "Student  01+05 (50)  Course %",
    "ada              20        40",
  ]);
  expect(readColumn("gradebook.csv", 4).slice(0, 2)).toEqual(["assignment 01+05 (50)", "20"]);
  expect(readColumn("canvas/01+05.csv", 5)[2]).toBe("20");
  expect(readReport("index.html")).toMatch(/ada\/01%2B05-feedback.html"[^>]*>20<.*weight of 01 is now 30/s);
  expect(readReport("01+05/feedback/ada/01+05-feedback.html")).toMatch(
    /Mark: 20 of 50.*this mark changed from 5 to 20/s,
  );
});

test("a change to scores.csv or to the roster is a change to the exports", async () => {
  for (const chapter of [first, second]) submit("ada", chapter, 10, 0);
  await update({}, "login,exam\nada,7");
  const { changes } = await update(
    {},
    "login,exam\nada,9",
    "login,name,status\nada,Ada,\nbob,Bob,\ncy,Cy,dropped",
  );
  expect(changes.map(formatChange)).toEqual([
    "ada, exam: 7 → 9 (scores.csv changed)",
    "cy, assignment 01+05: 0 → none (no longer enrolled)",
  ]);
});

test("a file that disappears and returns isn't taken for a new one", async () => {
  for (const chapter of [first, second]) submit("ada", chapter, 10, 0);
  await update({}, "login,exam\nada,7");
  await update();
  const { gradebook } = await update({}, "login,exam\nada,9");
  expect(gradebook.changes.map(formatChange)).toEqual([
    "ada, exam: 7 → none (exam.csv is no longer exported)",
    "ada, exam: none → 9 (scores.csv changed)",
  ]);
});

test("an override of the assignment settles a rejection, counts in the total, and frees its late days", async () => {
  submit("ada", first, 10, 1);
  submit("cy", first, 5, 0);
  addTestDownload(path, [first], afterDue(2), { owner: "bob", time: afterDue(0), failure: "It is empty." });
  addTestDownload(path, [second], afterDue(2));
  const settings = { ...weighted(30, 20), late: { percentPerDay: 10, graceDays: 1 } };
  expect(listHolds((await update(settings)).gradebook)).toEqual([
    expect.stringMatching(/^Assignment 01.05: bob: .* It is empty/),
  ]);
  const overrides = [
    { for: ["ada", "bob"], assignment: "01+05", points: 25, reason: "Oral exam." },
    { for: "cy", assignment: "01+05", adjust: 40, reason: "Found a bug." },
  ];
  const { gradebook } = await update({ ...settings, overrides });
  writeReports(gradebook);
  expect(readColumn("canvas/01+05.csv", 5).slice(2)).toEqual(["25", "25", "50"]);
  expect(readColumn("canvas/total.csv", 5).slice(2)).toEqual(["50", "50", "100"]);
  expect(listHolds(gradebook)).toEqual([]);
  expect(gradebook.rows[0]?.marks[0]?.lateDays?.left).toBe(1);
  expect(readReport("01+05/feedback/bob/01+05-feedback.html")).toMatch(
    /^(?!.*pending).*set the mark to 25: Oral exam/s,
  );
});

test.each([
  [{ assignment: "01" }, "isn't one of the class's assignments: 01+05"],
  [{ assignment: "01+05", chapter: "01" }, "but not both"],
  [{ chapter: ["01", "05"] }, 'write "assignment"'],
  [{ assignment: "01+05", points: 81 }, "assignment 01+05 is worth at most 80"],
])("the override %j is refused", async (fields, message) => {
  const overrides = [{ for: "ada", points: 1, reason: "Why not.", ...fields }];
  await expect(
    update({ overrides }).then(({ gradebook }) => assertPointsPossible(gradebook.folder)),
  ).rejects.toThrow(message);
});

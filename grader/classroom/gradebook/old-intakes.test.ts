/* Opens class folders that have the layout of release 2.1. */

import { rmSync } from "node:fs";
import { beforeEach, expect, test } from "vitest";
import { createTestFolder } from "#support/test-folder.ts";
import { writeFiles } from "../intake/test-exports.ts";
import type { MoodleParticipant } from "../intake/types.ts";
import { sampleInputs, samplePart } from "../reports/sample-gradebook.ts";
import { formatChange } from "./format-marks.ts";
import { GradebookStore } from "./store.ts";
import { addTestIntake, afterDue, due, first, openTestClass, second } from "./test-class.ts";

const path = createTestFolder();
const { submit, update } = openTestClass(path);
const write = (file: string, value: unknown) =>
  writeFiles(path, { [`gradebook/${file}`]: JSON.stringify(value) });

function writeOldSubmission(chapter: string, login: string, days: number): void {
  const folder = `${chapter}/submissions/${login}/day-${days}`;
  const time = afterDue(days).toISOString();
  write(`${folder}/submission.json`, {
    submittedAt: time,
    receivedAt: time,
    origin: { platform: "folder", entries: [login] },
  });
  write(`${folder}/result.json`, {
    filesHash: "",
    parts: [{ report: samplePart("01.1", [""]), inputs: sampleInputs }],
  });
  writeOldReceipt(chapter, login, []);
}

function writeOldReceipt(chapter: string, login: string, rejections: readonly string[]): void {
  write(`${chapter}/submissions/${login}/receipt.json`, { due, rejections });
}

const readMarks = async () =>
  (await update()).gradebook.rows.map(({ assignmentMarks }) => assignmentMarks[0]?.points);

beforeEach(() => {
  rmSync(path, { recursive: true, force: true });
  for (const chapter of [first, second]) {
    write(`${chapter}/history.json`, []);
    writeOldSubmission(chapter, "cy", 0);
  }
});

test("a rejection stands only if no upload of that student could be read", async () => {
  for (const login of ["ada", "bob"]) writeOldSubmission(first, login, 0);
  for (const chapter of [first, second]) writeOldReceipt(chapter, "ada", ["It is damaged."]);
  writeOldReceipt(second, "bob", ["There are two versions."]);
  expect(await readMarks()).toEqual([20, undefined, 80]);
});

test("a rejection that was left behind by a corrected upload is settled", async () => {
  writeOldSubmission(first, "ada", 1);
  for (const login of ["ada", "bob"]) writeOldReceipt(second, login, ["It is damaged."]);
  write(`${second}/intake.json`, [{ outcome: "taken", entry: "ada.zip", submitter: "ada", details: [] }]);
  expect(await readMarks()).toEqual([18, undefined, 80]);
});

test("the same reason in another download doesn't make a rejected upload a later one", async () => {
  writeOldSubmission(first, "ada", 0);
  writeOldSubmission(second, "bob", 1);
  for (const chapter of [first, second]) {
    writeOldReceipt(chapter, "ada", ["It has no time."]);
    write(`${chapter}/intake.json`, [{ outcome: "rejected", entry: chapter, submitter: "ada", details: [] }]);
  }
  expect((await readMarks())[0]).toBeUndefined();
});

test("the platform's extensions still apply, and an old intake can be taken back after a new one", async () => {
  writeOldSubmission(first, "ada", 2);
  const moodle = [{ login: "ada", email: "", group: "", extension: afterDue(1).toISOString() }];
  write(`${first}/platform.json`, { moodle, canvas: [], chapterCount: 2 });
  submit("bob", second, 5, 0, 3);
  expect(await readMarks()).toEqual([18, 30, 80]);
  new GradebookStore(path).takeBackIntake(2, afterDue(4));
  expect(await readMarks()).toEqual([0, 30, 80]);
});

test("the first changes are measured against the files that were last exported", async () => {
  const lines = [
    "Student,ID,SIS User ID,SIS Login ID,Section,Chapters 01 and 05",
    "Points Possible,,,,,80",
    "Ada,,,ada,,0",
    "Cy,,,cy,,75",
  ];
  writeFiles(path, { "reports/canvas/01+05.csv": lines.join("\r\n") });
  expect((await update()).changes.map((change) => formatChange(change).split(" (")[0])).toEqual([
    "bob, assignment 01+05: none → 0",
    "cy, assignment 01+05: 75 → 80",
  ]);
});

test.each([
  [100, 0],
  [50, 1],
])(
  "a first worksheet that turns Moodle's maximum from 100 to %i changes %i exported marks",
  async (maxGrade, count) => {
    const state = (max: number) => ({
      moodle: [{ login: "cy", email: "", group: "", maxGrade: max } as MoodleParticipant],
      canvas: [],
      chapterCount: 2,
    });
    write(`${first}/platform.json`, state(100));
    writeFiles(path, { "reports/canvas/01+05.csv": "Student,,,,,\r\nPoints Possible,,,,,80\r\nCy,,,cy,,80" });
    addTestIntake(path, [first], { platformFacts: { [first]: state(maxGrade) } });
    expect((await update()).changes.filter(({ login }) => login === "cy")).toHaveLength(count);
  },
);

test("without the exported files, a mark that differs from its chapter's history is still reported", async () => {
  await update();
  rmSync(`${path}/gradebook/exports.json`);
  const { gradebook } = await update({
    overrides: [{ for: "cy", chapter: "01", points: 5, reason: "Oral." }],
  });
  expect(gradebook.changes.map(formatChange)).toEqual([
    "cy, assignment 01+05: none → 65 (01: 20 → 5, override: Oral.)",
  ]);
});

test("work that an interrupted intake stored isn't taken for that of the old release", async () => {
  const origin = { platform: "folder", entries: ["ada"] } as const;
  new GradebookStore(path).addSubmission({
    submitter: "ada",
    chapter: first,
    files: {},
    submittedAt: due,
    origin,
  });
  expect(await readMarks()).toEqual([0, 0, 80]);
});

/* When a rejected upload withholds a mark. assignment-histories.slow.test.ts checks the same rule on generated terms. */

import { rmSync } from "node:fs";
import { beforeEach, expect, test } from "vitest";
import { explainMark } from "#classroom/reports/marks.ts";
import { toStudentView } from "#classroom/reports/student-view.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { listProblems } from "../format-marks.ts";
import type { ColumnMark } from "../gradebook.ts";
import { GradebookStore } from "../store.ts";
import { addTestIntake, afterDue, due, first, openTestClass, second } from "../test-class.ts";
import { listWarnings } from "../warnings.ts";

const path = createTestFolder();
const { submit, update } = openTestClass(path);
const both = [first, second];

beforeEach(() => rmSync(path, { recursive: true, force: true }));

/** Collects a damaged upload from Ada, some days after the deadline. */
function reject(days: number, columns = both): void {
  const receipt = { due, submissionIds: [], rejections: ["It is damaged."] };
  const receipts = Object.fromEntries(columns.map((column) => [column, receipt]));
  addTestIntake(path, columns, {
    time: afterDue(days).toISOString(),
    uploads: [{ submitter: "ada", receipts }],
  });
}

/** Reads a download for both chapters, in which Ada's punctual upload has only one of them. */
function collect(days: number, chapter: string, isDraft = false): void {
  submit("ada", chapter, 10, -2, days, { platform: "moodle", entries: ["ada"], ...(isDraft && { isDraft }) });
  const store = new GradebookStore(path);
  const { number, time, uploads } = store.listIntakes().at(-1)!;
  store.takeBackIntake(number, afterDue(days));
  addTestIntake(path, both, { time, uploads });
}

async function readMark(settings: object = {}): Promise<number | undefined> {
  return (await update(settings)).gradebook.rows[0]?.assignmentMarks[0]?.points;
}

test.each([
  ["before", -1],
  ["after", 2],
])("an ignored draft that is collected %s a damaged upload doesn't turn it into a 0", async (_, days) => {
  if (days > 1) reject(1);
  collect(days, first, true);
  if (days < 1) reject(1);
  expect(await readMark({ drafts: "ignore" })).toBeUndefined();
  expect(await readMark(), "a draft that counts is a readable upload").toBe(20);
});

test.each([
  ["before the deadline doesn't show that the work is missing", -1, undefined],
  ["after the deadline gives a mark that a damaged upload leaves alone", 1, 2],
])("a download without the student from %s", async (_, days, expected) => {
  submit("ada", first, 1, -5);
  addTestIntake(path, both, { time: afterDue(days).toISOString() });
  reject(2);
  expect(await readMark()).toBe(expected);
});

test("an upload for one assignment doesn't settle the rejection of another", async () => {
  const settings = { chapters: { "01": { due }, "05": { due: "2027-02-08T23:59:00Z" } } };
  reject(1, [first]);
  collect(8, second);
  expect(await readMark(settings)).toBeUndefined();
  expect(listProblems((await update(settings)).gradebook).join()).toContain("It is damaged.");
});

test("a damaged upload after a good one is only a warning, which says that the earlier one counts", async () => {
  collect(1, first);
  reject(2);
  const { gradebook } = await update();
  expect(listProblems(gradebook)).toEqual([]);
  expect(listWarnings(gradebook)).toEqual([
    expect.stringMatching(
      /^ada, assignment 01\+05: .* an earlier one counts \(ada, which was collected on .*It is damaged\.$/,
    ),
  ]);
  const mark = toStudentView(gradebook.rows[0]?.marks[0] as ColumnMark);
  expect(explainMark(mark).slice(0, 2)).toEqual([
    "Your latest upload was rejected, so an earlier one counts.",
    "It is damaged.",
  ]);
});

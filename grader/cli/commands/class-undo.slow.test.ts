import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { updateGradebook } from "#classroom/gradebook/build-gradebook.ts";
import { addTestDownload } from "#classroom/gradebook/test-class.ts";
import { TestClass } from "#classroom/grading/test-class.ts";
import { writeReports } from "#classroom/reports/write-reports.ts";
import { isInForce } from "#classroom/store/download.ts";
import { takeBackDownload } from "#classroom/store/download-log.ts";
import { GradebookStore } from "#classroom/store/store.ts";

const column = "90-counter";
const chapters = { 90: { due: "2024-02-01T23:59:00Z" } };

/** Returns a class with one download, which found nothing. */
function openClass() {
  const course = new TestClass({ chapters }, "login,name\nada,Ada");
  onTestFinished(() => course.close());
  const { path } = course.folder;
  addTestDownload(path, [column], new Date("2024-02-02"));
  const run = async (command: string) =>
    (await course.run(`class ${command} --class=class`)).output.replace(/\s+/g, " ");
  return { course, path, run, store: new GradebookStore(path) };
}

test("repeating an interrupted undo of the only download removes its exports", async () => {
  const { course, path, run, store } = openClass();
  writeReports((await updateGradebook(course.folder)).gradebook);
  const isExported = () => existsSync(join(path, "reports/canvas", `${column}.csv`));
  expect(isExported()).toBe(true);
  store.writeLog(takeBackDownload(store.readLog(), store.readLog().downloads[0]!, new Date()));
  expect(await run("undo 1")).toContain("already been taken back");
  expect(isExported()).toBe(false);
});

test("an override above the maximum stops an undo and a merge", async () => {
  const { course, run, store } = openClass();
  course.setPolicy({ chapters, overrides: [{ for: "ada", chapter: "90", points: 700, reason: "A slip." }] });
  for (const command of ["undo 1", "merge class"]) expect(await run(command)).toContain("is worth at most");
  expect(store.readLog().downloads.filter(isInForce)).toHaveLength(1);
});

test("changes that an interrupted run recorded are listed until they have been exported", async () => {
  const { course, run } = openClass();
  await run("grade");
  course.setPolicy({ chapters, overrides: [{ for: "ada", chapter: "90", points: 7, reason: "Oral." }] });
  await updateGradebook(course.folder);
  for (const command of ["grade --dry-run", "grade"])
    expect(await run(command)).toMatch(/interrupted.*ada, assignment 90: 0 → 7/);
  expect(await run("grade")).not.toContain("interrupted");
});

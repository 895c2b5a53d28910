/* Repeats last week's command on this week's download, and takes the result back. */

import { expect, onTestFinished, test } from "vitest";
import { listFiles } from "#engine/course/list-files.ts";
import { describeConfined } from "../intake/test-exports.ts";
import { sampleWork, TestClass } from "./test-class.ts";

const { add, counter } = sampleWork;
const firstDue = "2024-02-01T23:59:00Z";
const secondDue = "2024-02-08T23:59:00Z";
const chapters = {
  90: { due: firstDue },
  "91a": { due: firstDue, parts: ["91.1"] },
  "91b": { due: secondDue, parts: ["91.2"] },
  92: { due: secondDue },
};

describeConfined("a download for another deadline", () => {
  test("is refused, and can be taken back if the instructor insisted", async () => {
    const course = new TestClass({ chapters }, "login,name\nada,Ada");
    onTestFinished(() => course.close());
    const run = async (command: string) =>
      (await course.run(`class ${command} --class=class`)).output.replace(/\s+/g, " ");
    const readClass = () => listFiles(course.path, "class").map((path) => [path, course.read(path)]);
    const readExport = () => course.read("class/reports/canvas/90+91a.csv");
    course.upload("week1", "ada", "90", add);
    course.upload("week2", "ada", "91", { ...add, ...counter });
    course.upload("week2", "ada", "92", add);
    await run("grade week1 --chapters=90,91a --on-time --taken=now");
    const exported = readExport();

    let before = readClass();
    expect(await run("grade week2 --chapters=90,91a --on-time")).toMatch(
      /Nothing was stored.*pass --chapters="91b,92"/,
    );
    expect(await run("grade week1 --chapters=91b,92 --on-time")).toMatch(
      /Nothing was stored.*pass --chapters="90,91a"/,
    );
    expect(readClass()).toEqual(before);

    expect(await run("grade week2 --chapters=90,91a --on-time --confirm-chapters")).toContain(
      "ada, assignment 90+91a: 10 → 20",
    );
    expect(await run("undo")).toMatch(/1: week1, with 1 upload for 90,91a.* 2: week2/);
    before = readClass();
    expect(await run("undo 2 --dry-run")).toContain(
      "1 mark would change: -10 ada, assignment 90+91a: 20 → 10",
    );
    expect(readClass()).toEqual(before);
    expect(await run("undo 2")).toContain("20 → 10 (91a: 10 → missing, submission taken back)");
    expect(readExport()).toBe(exported);
    expect(await run("undo 2")).toContain("already been taken back");
  });

  test("isn't suspected just because the times are missing", async () => {
    const course = new TestClass(
      { chapters: { 90: { due: firstDue }, 92: { due: secondDue } } },
      "login,name\nada,Ada",
    );
    onTestFinished(() => course.close());
    for (const chapter of ["90", "92"]) course.upload("week2", "ada", chapter, add);
    const { output } = await course.run("class grade week2 --chapters=92 --class=class");
    expect(output).toMatch(/1 mark is held.*The time of ada/s);
  });
});

/* Accidents with folders and files of times, which the generated terms don't have. */

import { readdirSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeEach, expect, test } from "vitest";
import { TestClass } from "#classroom/grading/test-class.ts";
import { describeConfined } from "#classroom/intake/test-exports.ts";
import { removePath } from "#support/move-file.ts";
import { loadTestCommands } from "./test-commands.ts";
import { writeSource } from "./test-platform.ts";

const policy = {
  timeZone: "UTC",
  chapters: { 90: { due: "2024-02-14T23:59" }, 91: { due: "2024-02-21T23:59" } },
  late: { percentPerDay: 10, maxDays: 5 },
  canvas: { deductsForLateness: false, hasGroups: false },
} as const;
const roster = "login,name,id\nada,Ada,1\nbob,Bob,2";
const course = new TestClass(policy, roster);
const commands = await loadTestCommands(course.root);
afterAll(() => {
  commands.close();
  course.close();
});
beforeEach(() => {
  for (const name of ["class/gradebook", "class/reports", "first", "second"])
    removePath(join(course.path, name));
  course.setPolicy(policy);
  course.write("class/roster.csv", roster);
});

const at = (day: number) => new Date(Date.UTC(2024, 1, day, 9));
const source = (chapter: string, name: "add" | "counter", points: number) =>
  writeSource({ chapter, name, points }, "ada");

/** Writes files into a download, all of whose entries then date from a day in February. */
function download(name: string, day: number, files: { readonly [path: string]: string }): void {
  for (const [path, text] of Object.entries(files)) course.write(`${name}/${path}`, text);
  for (const entry of readdirSync(join(course.path, name)))
    utimesSync(join(course.path, name, entry), at(day), at(day));
}

function writeTimes(row: string): string {
  course.write("times.csv", `login,time\n${row}`);
  return `--times=${join(course.path, "times.csv")}`;
}

/** Grades a download, and returns a function that lists the exported marks of a chapter. */
async function grade(name: string, ...flags: string[]) {
  const folders = [join(course.path, name), `--class=${join(course.path, "class")}`];
  const { output } = await commands.run(at(28), "grade", ...folders, "--confirm-chapters", ...flags);
  expect(output).not.toContain("Refused:");
  return (chapter: string) => {
    const [, , ...rows] = course.read(`class/reports/canvas/${chapter}-counter.csv`).trim().split("\r\n");
    return rows.map((row) => `${row.split(",")[3]} ${row.split(",")[5] || "held"}`).join(", ");
  };
}

const first = { "ada/90-counter/add.ts": source("90", "add", 5) };
const second = { "ada/91-counter/add.ts": source("91", "add", 10) };
const repaired = { "ada/90-counter/add.ts": source("90", "add", 10) };

describeConfined("a file of times", () => {
  test("from last week holds this week's mark, and the repair that it would make punctual", async () => {
    const times = writeTimes("ada,2024-02-14 12:00");
    download("first", 15, first);
    await grade("first", "--chapters=90", times, "--taken=now");
    download("second", 25, { ...second, ...repaired });
    const marks = await grade("second", "--chapters=91", times, "--taken=now");
    expect([marks("90"), marks("91")]).toEqual(["ada held, bob 0", "ada held, bob 0"]);
    const corrected = await grade("second", "--chapters=91", writeTimes("ada,2024-02-23 12:00"));
    expect([corrected("90"), corrected("91")]).toEqual(["ada 5, bob 0", "ada 8, bob 0"]);
  });

  test("can't make work punctual that Canvas has marked as late", async () => {
    download("second", 25, { "ada_LATE_1_9_add.ts": source("91", "add", 10) });
    expect((await grade("second", "--chapters=91", writeTimes("ada,2024-02-14 12:00")))("91")).toBe(
      "ada held",
    );
  });

  test("dates a folder afterward, even if its files are older than that time", async () => {
    download("first", 15, repaired);
    await grade("first", "--chapters=90");
    expect((await grade("first", "--chapters=90", writeTimes("ada,2024-02-15 09:30")))("90")).toBe("ada 9");
  });
});

describeConfined("a missing student", () => {
  test("follows the latest --taken, whether that is earlier or later", async () => {
    download("first", 14, first);
    for (const [taken, marks] of [
      ["now", "ada 5, bob 0"],
      ["2024-02-14 09:00", "ada 5"],
      ["2024-02-16 09:00", "ada 5, bob 0"],
    ])
      expect((await grade("first", "--chapters=90", "--on-time", `--taken=${taken}`))("90")).toBe(marks);
  });

  test("gets no 0 from a download that Canvas's reply shows to be from before the deadline", async () => {
    download("first", 15, { "ada_1_9_add.ts": source("90", "add", 5) });
    const row = {
      user_id: 2,
      submitted_at: null,
      cached_due_date: "2024-02-14T23:59:59Z",
      seconds_late: 0,
      missing: false,
    };
    course.write("times.json", JSON.stringify([row]));
    expect((await grade("first", "--chapters=90", `--times=${join(course.path, "times.json")}`))("90")).toBe(
      "ada 5",
    );
  });
});

describeConfined("a mark is held", () => {
  test("for an entry without an owner that arrives alone, even if a classmate has the same code", async () => {
    course.write("class/roster.csv", `${roster}\ncy,Cy,3`);
    download("first", 15, { ...first, "cy/90-counter/add.ts": source("90", "add", 10) });
    await grade("first", "--chapters=90", "--on-time", "--taken=now");
    download("second", 16, { "final/90-counter/add.ts": source("90", "add", 5) });
    expect((await grade("second", "--chapters=90", "--on-time"))("90")).toBe("ada 5, bob held, cy 10");
  });

  test("for an undated repair in a folder that still has a classmate's work from last week", async () => {
    download("first", 15, { ...first, "bob/90-counter/add.ts": source("90", "add", 10) });
    await grade("first", "--chapters=90", "--on-time");
    download("first", 22, { ...second, ...repaired });
    expect((await grade("first", "--chapters=90,91", "--on-time"))("90")).toBe("ada held, bob 10");
  });

  test.each([
    ["has no time", "ada_LATE_1_20_counter.ts"],
    ["has no owner", "ada (1)/90-counter/counter.ts"],
  ])("for a second half that %s, although it earns less alone", async (_, path) => {
    download("first", 15, { "ada_1_10_add.ts": source("90", "add", 10) });
    await grade("first", "--chapters=90");
    download("second", 16, { [path]: source("90", "counter", 5) });
    expect((await grade("second", "--chapters=90", "--on-time"))("90")).toMatch(/^ada held/);
  });
});

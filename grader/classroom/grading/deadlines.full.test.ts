/* Follows two weeks of a class from Canvas's downloads to the files that go back, with an extension, late work and an override. */

import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "csv-parse/sync";
import { strFromU8, unzipSync } from "fflate";
import { expect, onTestFinished, test } from "vitest";
import { describeConfined } from "../intake/test-exports.ts";
import { createZip } from "../write-archives.ts";
import { sampleWork, TestClass } from "./test-class.ts";

const { add, counter, offByOne } = sampleWork;
const firstDue = "2024-02-01T23:59:00Z";
const secondDue = "2024-02-08T23:59:00Z";
const policy = {
  chapters: {
    90: { due: firstDue, weight: 20 },
    "91a": { due: firstDue, weight: 15, parts: ["91.1"] },
    "91b": { due: secondDue, weight: 25, parts: ["91.2"] },
    92: { due: secondDue, weight: 40 },
  },
  late: { percentPerDay: 10, maxDays: 5 },
  canvas: { deductsForLateness: false } as const,
  extensions: [{ for: "cy", chapter: ["90", "91a"], days: 2 }],
  overrides: [{ for: "ada", chapter: "92", points: 13, reason: "Shown in office hours." }],
};

describeConfined("two weeks of a class", () => {
  test("each student gets two marks and two feedback files, which match a calculation by hand", async () => {
    const course = new TestClass(policy, "login,name,id\nada,Ada,1\nbob,Bob,2\ncy,Cy,3");
    onTestFinished(() => course.close());
    const grade = async (args: string, expectedStatus = 0) => {
      const { status, output } = await course.run(`class grade --class=class ${args}`);
      expect(status, output).toBe(expectedStatus);
      return output;
    };
    const upload = (folder: string, name: string, work: Record<number, Record<string, string>>) => {
      const entries = Object.entries(work).flatMap(([number, files]) =>
        Object.entries(files).map(([file, text]) => [`exercises/${number}-counter/${file}`, text]),
      );
      mkdirSync(join(course.path, folder), { recursive: true });
      writeFileSync(join(course.path, folder, `${name}_work.zip`), createZip(Object.fromEntries(entries)));
    };
    const both = { ...add, ...counter };
    upload("week1", "ada_1_11", { 90: both, 91: add });
    upload("week1", "bob_2_12", { 90: add, 91: offByOne });
    await grade("week1 --chapters=90,91a");
    upload("late", "bob_LATE_2_13", { 90: add, 91: add });
    upload("late", "cy_LATE_3_14", { 90: both, 91: offByOne });
    course.write("times.csv", "login,time\nbob,2024-02-04T12:00:00Z\ncy,2024-02-04T12:00:00Z");
    await grade("late --chapters=90,91a --times=times.csv");
    upload("week2", "ada_1_21", { 91: both, 92: offByOne });
    upload("week2", "bob_2_22", { 91: both, 92: add });
    upload("week2", "cy_3_23", { 90: both, 91: offByOne });
    course.write(
      "class/reports/canvas/90-counter.csv",
      "Student,ID,SIS User ID,SIS Login ID,Section,90 Counter\r\n",
    );
    // Without its time, Bob's upload might have come early enough to raise 91a.
    expect(await grade("week2 --chapters=91b,92", 2)).toMatch(
      /no longer exported:\s+90 Counter\s+If you imported.*2 marks are held.*90\+91a: bob/s,
    );
    const times = ["ada", "bob", "cy"].map((login) => `${login},2024-02-08T12:00:00Z`);
    course.write("times.csv", ["login,time", ...times].join("\n"));
    const output = await grade("week2 --chapters=91b,92 --times=times.csv --taken=now", 2);
    expect(output).toMatch(/1 mark is held.*91b\+92: cy.*no work on the assigned parts/s);
    course.setPolicy({ ...policy, setAside: [/"(cy#\w+)"/.exec(output)![1]!] });
    await grade("--chapters=91b,92");

    const expected = {
      // Bob keeps his punctual 10/15 × 20, and repairs 91a three days late: 13.33 + 70% × 15.
      // Cy is a day past her extension: 90% × (20 + 5/10 × 15).
      "90+91a.csv": [35, 23.83, 24.75],
      // Ada has 25 + 13/15 × 40, and Bob 25 + 10/15 × 40. Cy uploaded last week's archive.
      "91b+92.csv": [59.67, 51.67, 0],
      "total.csv": [94.67, 75.5, 24.75],
    };
    const reports = join(course.path, "class/reports");
    const readMarks = (platform: string, fromLine: number, column: number) =>
      readdirSync(join(reports, platform))
        .sort()
        .map((file) => {
          const rows = parse(readFileSync(join(reports, platform, file)), { fromLine });
          return [file, rows.map((row) => Number(row[column]))];
        });
    expect(readMarks("canvas", 3, 5)).toEqual(Object.entries(expected));
    expect(readMarks("moodle", 2, 3)).toEqual(Object.entries(expected));

    const archives = readdirSync(reports, { recursive: true, encoding: "utf8" })
      .filter((file) => file.endsWith(".zip"))
      .sort()
      .map((file) => unzipSync(readFileSync(join(reports, file))));
    expect(archives.map(Object.keys)).toEqual([
      ["ada_1_11_work.zip", "bob_LATE_2_13_work.zip", "cy_LATE_3_14_work.zip"],
      ["ada_1_21_work.zip", "bob_2_22_work.zip", "cy_3_23_work.zip"],
    ]);
    const pages = archives
      .flatMap((archive) => Object.values(archive))
      .flatMap((bytes) =>
        Object.values(unzipSync(bytes, { filter: ({ name }) => name.includes("feedback") })),
      )
      .map((bytes) => strFromU8(bytes));
    expect(pages).toHaveLength(6);
    expect(pages[1]).toMatch(/Mark: 23\.83 of 35.*13\.33 of its weight of 20.*90\.1 .*91\.1 .*3 days late/s);
    expect(pages[5]).toContain("We received cy_3_23_work.zip, but found no work on chapter 92 in it.");
  });
});

/* Grades two weeks that split a chapter, from uploads and from a repository. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readOutputSync } from "#support/subprocess.ts";
import { describeConfined } from "../intake/test-exports.ts";
import { sampleWork, TestClass } from "./test-class.ts";

const { add, counter, offByOne } = sampleWork;
const policy = {
  chapters: {
    "91a": { due: "2024-02-01T23:59:00Z", parts: ["91.1"] },
    "91b": { due: "2024-02-08T23:59:00Z", parts: ["91.2"] },
  },
  late: { percentPerDay: 10, maxDays: 5 },
};

function createClass(roster: string) {
  const course = new TestClass(policy, roster);
  onTestFinished(() => course.close());
  const grade = async (args: string, expected = 0) => {
    const { status, output } = await course.run(`class grade --class=class ${args}`);
    expect(status, output).toBe(expected);
    return output;
  };
  return { course, grade };
}

describeConfined("a chapter in two installments", () => {
  test("each week has its own assignment in Canvas, and its own feedback", async () => {
    const { course, grade } = createClass("login,name,id\nada,Ada,1\nbob,Bob,2");
    course.write("week1/ada_1_11_add.ts", add["add.ts"]);
    course.write("week2/ada_1_21_add.ts", offByOne["add.ts"]);
    course.write("week2/ada_1_22_counter.ts", counter["counter.ts"]);
    course.write("week2/bob_2_23_add.ts", add["add.ts"]);
    expect((await course.run("class grade week1 --class=class --chapters=91")).output).toContain(
      "as in --chapters=91a",
    );
    expect(await grade("week1 --chapters=91a --taken=now")).toMatch(/^ada +10\nbob +0 +missing$/m);
    expect(existsSync(join(course.path, "class/reports/canvas/91b-counter.csv"))).toBe(false);
    expect(await grade("week2 --chapters=91b", 2)).toMatch(
      /^ada +10 +5\nbob +- +- +91a: held; 91b: held$.*Assignment 91a: bob.*--times/ms,
    );
    course.write("times.csv", "login,time\nbob,2024-02-03T12:00:00Z");
    expect(await grade("week2 --chapters=91b --times=times.csv", 2)).toContain(
      "bob, assignment 91a: none → 8",
    );
    const listRecipients = (key: string) => [
      ...new Set(course.read(`class/reports/${key}-counter/canvas-feedback.zip`).match(/[a-z]{3}_\d_\d\d/g)),
    ];
    expect([listRecipients("91a"), listRecipients("91b")]).toEqual([["ada_1_11"], ["ada_1_21", "bob_2_23"]]);
  });

  test("collecting a repository for the second week also finds the first week's late commits", async () => {
    const { course, grade } = createClass("login,name\nada,Ada");
    const commit = (day: number, files: { readonly [name: string]: string }) => {
      course.upload("repos", "ada", "91", files);
      const date = `2024-02-0${day}T12:00:00Z`;
      const env = {
        PATH: process.env.PATH,
        GIT_CONFIG_GLOBAL: "/dev/null",
        GIT_AUTHOR_DATE: date,
        GIT_COMMITTER_DATE: date,
      };
      const settings = [
        "-c",
        "user.name=a",
        "-c",
        "user.email=a@example.org",
        "-c",
        "maintenance.auto=false",
      ];
      for (const args of [
        ["init", "--template="],
        ["add", "--all"],
        ["commit", "--message=work"],
      ])
        readOutputSync("git", [...settings, ...args], { cwd: join(course.path, "repos/ada"), env });
    };
    commit(1, offByOne);
    expect(await grade("repos --chapters=91a")).toMatch(/^ada +5$/m);
    commit(2, add);
    commit(3, { "add.ts": `${add["add.ts"]}// Done.\n` });
    commit(4, offByOne);
    commit(8, { ...offByOne, ...counter });
    expect(await grade("repos --chapters=91b")).toMatch(/^ada +9 +5\b/m);
  });
});

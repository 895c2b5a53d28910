/* Grades chapter 01 from the exports of a real Moodle, with its participant list as the roster. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "csv-parse/sync";
import { expect, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { Subprocess } from "#support/subprocess.ts";
import { createTestFolder, writeFiles } from "#support/test-folder.ts";
import { describeConfined } from "../intake/test-exports.ts";
import { waitForCommand } from "./test-class.ts";

const exports = join(import.meta.dirname, "../intake/moodle-exports");
const policy = {
  chapters: { "01": { due: "2026-12-24T23:59:00+01:00", points: 50 } },
  late: { percentPerDay: 10, maxDays: 5 },
  runs: 2,
};

/** Two of the uploads lack the server's sync, so part 01.1 earns 4.05 of its 9 points: 51.05 of 56. */
const withoutSync = 45.58;

describeConfined("a class on Moodle", () => {
  const scratch = createTestFolder();
  const createClass = (name: string) => {
    const folder = writeFiles(join(scratch, name), {
      "class.json": JSON.stringify(policy),
      "roster.csv": readFileSync(join(exports, "participants.csv")),
      "secret.txt": "9f86d081884c7d659a2feaa0c55ad015",
    });
    const intake = [
      join(exports, `${name}-submissions.zip`),
      `--times=${join(exports, `${name}-worksheet.csv`)}`,
      "--time-zone=Europe/Berlin",
    ];
    const grade = async (args: readonly string[]) => {
      const command = [join(projectRoot, "grader/cli.mjs"), "class", "grade", `--class=${folder}`, ...args];
      const { status, output } = await waitForCommand(new Subprocess(process.execPath, command));
      expect(status, output).toBe(0);
      return output;
    };
    const readMarks = (file: string, column: number) => {
      const rows = parse(readFileSync(join(folder, "reports", file)), { fromLine: 2 });
      if (file.startsWith("moodle/")) expect(rows.map((row) => row[column] ?? "")).not.toContain("");
      return Object.fromEntries(rows.map((row) => [row[0]?.split("@")[0], Number(row[column] || 0)]));
    };
    return { folder, intake, grade, readMarks };
  };

  test("the late student, the draft and the extension get the right points", {
    timeout: 900_000,
  }, async () => {
    const { folder, intake, grade, readMarks } = createClass("solo");
    expect(await grade(intake)).toContain(
      "8 taken, 0 merged, 0 ignored, 0 rejected, 1 missing; 3 disagreements",
    );
    const marks = {
      draft: 50,
      resub: 50,
      ext: 50,
      late: 40,
      jose: 50,
      sinead: withoutSync,
      wei1: 50,
      wei2: withoutSync,
    };
    expect(readMarks("gradebook.csv", 5)).toEqual({ ...marks, prof: 0 });
    expect(readMarks("moodle/01-first-node.csv", 3)).toEqual(
      Object.fromEntries(Object.entries(marks).map(([login, points]) => [login, 2 * points])),
    );

    // The teacher never gets a score, and neither does one student at first.
    const components = { programming: { weight: 50 }, exam: { weight: 50, points: 10 } };
    const scores = Object.keys(marks).map((login) => `${login}@example.edu,7`);
    const overrides = [{ for: "prof@example.edu", chapter: "01", points: 0, reason: "Teaches the class." }];
    writeFiles(folder, {
      "class.json": JSON.stringify({ ...policy, components, overrides }),
      "scores.csv": ["login,exam", ...scores.slice(1)].join("\n"),
    });
    expect(await grade([])).toMatch(/exam.csv leaves out .*draft@/);
    expect(Object.values(readMarks("moodle/exam.csv", 3))).toEqual(scores.slice(1).map(() => 7));
    writeFiles(folder, { "scores.csv": ["login,exam", ...scores].join("\n") });
    expect(await grade([])).toContain("exam.csv leaves out prof@");
    expect(Object.values(readMarks("moodle/exam.csv", 3))).toEqual(scores.map(() => 7));

    writeFiles(folder, {
      "scores.csv": "login",
      "class.json": JSON.stringify({ ...policy, overrides, drafts: "ignore" }),
    });
    expect(await grade(["--regrade"])).toMatch(
      /earlier marks changed:\n.*draft@.* 50 → \w+ \(drafts no longer count\)\n.*, exam: 7 → none/,
    );
    expect(readMarks("gradebook.csv", 5)).toEqual({ ...marks, draft: 0, prof: 0 });
    // The marks of an individual assignment mustn't move to a group unnoticed.
    const mixed = grade(createClass("teams").intake);
    await expect(mixed).rejects.toThrow(/held, and blank.*disagree\s+about\s+the\s+group/s);
  });

  test("two chapters with one deadline get one mark, out of the assignment's maximum", {
    timeout: 900_000,
  }, async () => {
    const { folder, intake, grade, readMarks } = createClass("teams");
    const { due } = policy.chapters["01"];
    const chapters = { "01": { due, weight: 30 }, "02": { due, weight: 10 } };
    writeFiles(folder, { "class.json": JSON.stringify({ ...policy, chapters, partNumbering: 2 }) });
    expect(await grade([...intake, "--chapters=01,02"])).toContain("this deadline's mark is out of 40");
    // The upload has only chapter 01, whose 51.05 of 56 count as 27.35 of the 40.
    expect(readMarks("moodle/01+02.csv", 3)).toMatchObject({ jose: 68.38, sinead: 68.38 });
    const archive = readFileSync(join(folder, "reports/01+02/moodle-feedback.zip"), "utf8");
    expect(archive).toContain("_assignsubmission_file_01+02-feedback.html");
  });

  test("a group shares its mark, without a team column in the roster", { timeout: 900_000 }, async () => {
    const { intake, grade, readMarks } = createClass("teams");
    await grade(intake);
    expect(await grade([])).toContain("No earlier mark changed.");
    const earned = Object.entries(readMarks("gradebook.csv", 5)).filter(([, points]) => points !== 0);
    expect(Object.fromEntries(earned)).toEqual({ jose: withoutSync, sinead: withoutSync });
  });
});

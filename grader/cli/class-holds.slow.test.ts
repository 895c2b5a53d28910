/* Each way in which work can go uncounted, through the command. generated-terms.slow.test.ts combines them at random. */

import { cpSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, inject, test } from "vitest";
import { sampleWork, TestClass } from "#classroom/grading/test-class.ts";
import { describeConfined } from "#classroom/intake/test-exports.ts";
import type { GradingPolicy } from "#classroom/settings/policy.ts";
import { removePath } from "#support/move-file.ts";
import { readOutputSync } from "#support/subprocess.ts";
import { loadTestCommands } from "./test-commands.ts";

const due = "2024-02-14T23:59:00Z";
const later = "2024-02-21T23:59:00Z";
const chapters = { 90: { due, parts: ["90.1"] }, 91: { due: later, parts: ["91.1"] } };
const policy = { timeZone: "UTC", chapters, late: { percentPerDay: 10, maxDays: 5 } };
const roster = "login,name,id\nada,Ada Adler,1\nbob,Bob Brook,2\ncy,Cy Chen,3";
const course = new TestClass(policy, roster);
const { add: full, offByOne: half } = sampleWork;
const commands = await loadTestCommands(course.root, { usesSandboxes: true });
const originalFolder = process.cwd();
beforeAll(() => process.chdir(course.path));
afterAll(() => {
  process.chdir(originalFolder);
  commands.close();
  course.close();
});

beforeEach(() => {
  for (const name of ["class/gradebook", "class/reports", "first", "second", "third"])
    removePath(join(course.path, name));
  course.write("class/roster.csv", roster);
  course.setPolicy(policy);
});

let output = "";

/** Runs `class grade`, and returns its exit status with the exported marks of a chapter, as in "2: 10 held 0". */
async function grade(args = "", number = "90"): Promise<string> {
  const words = args ? [...args.trim().split(" "), "--taken=now"] : [];
  const outcome = await commands.run(new Date(), "grade", "--class=class", ...words);
  output = outcome.output;
  const [, , ...rows] = course.read(`class/reports/canvas/${number}-counter.csv`).trim().split("\r\n");
  return `${outcome.status}: ${rows.map((row) => row.split(",")[5] || "held").join(" ")}`;
}

const collect = (name: string, args = "--on-time") => grade(`${name} --chapters=90 ${args}`);

/** Sets aside all that the last command offered to. */
function setAside(changes: Partial<GradingPolicy> = {}): string[] {
  const names = [...output.matchAll(/add "(.+?)" to "setAside"/g)].map(([, name]) => name!);
  course.setPolicy({ ...policy, ...changes, setAside: names });
  return names;
}

const writeCanvas = (...rows: object[]) => course.write("api.json", JSON.stringify(rows));
const canvasRow = (id: number, fileId: number, fields: object = {}) => ({
  user_id: id,
  submitted_at: "2024-02-14T12:00:00Z",
  attachments: [{ id: fileId }],
  ...fields,
});

describeConfined("a held mark", () => {
  test("is any that an entry without an owner could raise, and is settled for good by setting that aside", async () => {
    course.upload("first", "ada", "90", half);
    course.upload("first", "bob", "90", full);
    expect(await collect("first")).toBe("0: 5 10 0");
    course.write("first/notes.pdf", "");
    expect(await collect("first")).toBe("0: 5 10 0");
    course.upload("first", "final", "90", full);
    expect(await collect("first")).toBe("2: held 10 held");
    expect(output).toMatch(
      /2 marks are held.*Assignment 90: ada and cy\s+The entry final in .* counts\s+for\s+nobody/s,
    );
    expect(course.read("class/reports/moodle/90-counter.csv")).toMatch(/^cy,,3,,"Your mark is pending/m);
    expect(course.read("class/reports/gradebook.csv")).toMatch(/^cy,Cy Chen,,3,,,,,held/m);
    expect(course.read("class/reports/90-counter/feedback/cy/90-feedback.html")).not.toContain("final");

    setAside();
    expect(await grade()).toBe("0: 5 10 0");
    course.upload("second", "ada", "91", full);
    course.upload("second", "final", "90", full);
    expect(await grade("second --chapters=91 --on-time", "91")).toBe("0: 10 0 0");
    expect(output).not.toContain("Warnings");
  });

  test.runIf(inject("tier") === "full")(
    "is settled by renaming its entry, and not by a download that merely lacks it",
    async () => {
      course.upload("first", "ada", "90", full);
      course.upload("first", "bobb", "90", half);
      expect(await collect("first")).toBe("2: 10 held held");
      renameSync(join(course.path, "first/bobb"), join(course.path, "third"));
      expect(await collect("first")).toBe("2: 10 held held");
      renameSync(join(course.path, "third"), join(course.path, "first/bob"));
      expect(await collect("first")).toBe("0: 10 5 0");
    },
  );

  test.runIf(inject("tier") === "full")(
    "waits for a damaged upload that follows a good one, even if the good one is graded again",
    async () => {
      for (const login of ["ada", "cy"]) course.upload("first", login, "90", half);
      course.upload("first", "bob", "90", full);
      await collect("first");
      for (const login of ["ada", "bob", "cy"]) course.write(`second/${login}.zip`, "PK truncated");
      course.write("times.csv", "login,time\ncy,1 March 2024 9:00");
      expect(await collect("second", "--on-time --times=times.csv")).toBe("2: held 10 5");
      expect(await collect("first")).toBe("2: held 10 5");

      course.upload("third", "ada", "90", { "add.ts": `${half["add.ts"]}// Sent again.` });
      expect(await collect("third")).toBe("0: 5 10 5");
      expect(await collect("second", "--on-time --times=times.csv")).toBe("0: 5 10 5");
    },
  );

  test.runIf(inject("tier") === "full")(
    "waits for a damaged upload that is passed together with a good one, and again for another",
    async () => {
      course.upload("first", "ada", "90", half);
      course.write("second/ada.zip", "PK truncated");
      expect(await collect("first second")).toBe("2: held 0 0");
      setAside();
      expect(await grade()).toBe("0: 5 0 0");
      course.write("second/ada.zip", "PK truncated elsewhere");
      expect(await collect("second")).toBe("2: held 0 0");
    },
  );

  test.runIf(inject("tier") === "full")(
    "outlasts a readable upload that is later than the damaged one",
    async () => {
      course.upload("first", "cy", "90", full);
      course.write("first/ada.zip", "PK truncated");
      await collect("first");
      course.upload("second", "ada", "90", full);
      course.write("times.csv", "login,time\nada,2024-02-21 12:00");
      expect(await collect("second", "--times=times.csv")).toBe("2: held 0 10");
    },
  );

  test.runIf(inject("tier") === "full")(
    "waits for an upload that only a file of times or Gradescope's metadata has",
    async () => {
      course.upload("first", "ada", "90", full);
      course.write("first/submission_metadata.yml", "submission_2:\n  :submitters:\n  - :email: cy\n");
      course.write("times.csv", "login,time\nada,2024-02-14 11:00\nbob,2024-02-14 11:00");
      expect(await collect("first", "--times=times.csv")).toBe("2: 10 held held");
      for (const login of ["bob", "cy"]) course.upload("second", login, "90", half);
      expect(await collect("second", "--on-time --times=times.csv")).toBe("0: 10 5 5");
    },
  );

  const gitAt = (day: number, ...args: string[]) =>
    readOutputSync(
      "git",
      ["-c", "user.name=a", "-c", "user.email=a@example.org", "-c", "commit.gpgSign=false", ...args],
      {
        cwd: join(course.path, "first/ada"),
        env: { ...process.env, GIT_COMMITTER_DATE: `2024-02-${day}T12:00:00Z` },
      },
    ).trim();
  const commitAt = (day: number, number: string, files: { readonly [name: string]: string }) => {
    course.upload("first", "ada", number, files);
    gitAt(day, "init", "--initial-branch=main");
    gitAt(day, "add", ".");
    gitAt(day, "commit", "--message=Work");
    return gitAt(day, "rev-parse", "HEAD");
  };

  test("waits for punctual work on a branch that has moved on, and keeps it once it is accepted and merged", async () => {
    commitAt(12, "90", half);
    gitAt(12, "checkout", "-b", "dev");
    commitAt(13, "90", full);
    commitAt(21, "91", full);
    gitAt(21, "checkout", "main");
    expect(await collect("first", "")).toBe("2: held 0 0");
    course.setPolicy({ ...policy, accept: [/add "(.+?)" to "accept"/.exec(output)![1]!] });
    gitAt(21, "merge", "--no-ff", "--no-edit", "dev");
    expect(await grade("first --chapters=91")).toBe("0: 10 0 0");
  });

  test.each([
    [
      "changed again after the deadline",
      () => commitAt(21, "90", { "add.ts": `${full["add.ts"]}// Tidied.` }),
    ],
    [
      "merged after the deadline",
      () =>
        [
          ["checkout", "main"],
          ["merge", "--no-ff", "--no-edit", "dev"],
        ].map((args) => gitAt(21, ...args)),
    ],
  ])("waits for punctual work on a branch that was %s", async (_, change) => {
    commitAt(12, "90", half);
    gitAt(12, "checkout", "-b", "dev");
    commitAt(13, "90", full);
    change();
    gitAt(21, "checkout", "main");
    expect(await collect("first", "")).toBe("2: held 0 0");
  });

  test("waits for a file that can't load because it isn't UTF-8, until a converted copy is graded", async () => {
    const text = `const clé = 1;\n${half["add.ts"]}`;
    course.upload("first", "ada", "90", half);
    writeFileSync(join(course.path, "first/ada/exercises/90-counter/add.ts"), text, "latin1");
    expect(await collect("first")).toBe("2: held 0 0");
    expect(output).toMatch(/add\.ts can't load, because it isn't saved as UTF-8/);
    course.upload("second", "ada", "90", { "add.ts": text });
    expect(await collect("second/ada")).toBe("0: 5 0 0");
  });

  test("isn't needed to keep the penalty for a late push when a later week is graded by commit dates", async () => {
    course.write("times.csv", `login,commit,time\nada,${commitAt(13, "90", full)},2024-02-16 12:00`);
    expect(await collect("first", "--times=times.csv")).toBe("0: 8 0 0");
    commitAt(21, "91", full);
    gitAt(21, "fetch", ".");
    expect(await grade("first --chapters=91")).toBe("0: 8 0 0");
  });

  test("waits for a checkout that lacks its newest push, until it has been fetched", async () => {
    const git = (...args: string[]) =>
      readOutputSync("git", ["-c", "user.name=a", "-c", "user.email=a@example.org", ...args], {
        cwd: join(course.path, "first/ada"),
      }).trim();
    const commit = (files: typeof full) => {
      course.upload("first", "ada", "90", files);
      git("add", ".");
      git("commit", "--no-gpg-sign", "--message=Work");
      return git("rev-parse", "HEAD");
    };
    course.upload("first", "ada", "90", half);
    git("init");
    const older = commit(half);
    cpSync(join(course.path, "first/ada"), join(course.path, "second/ada"), { recursive: true });
    course.write(
      "times.csv",
      `login,commit,time\nada,${older},2024-02-13 12:00\nada,${commit({ "add.ts": `${half["add.ts"]}// More.` })},2024-02-14 12:00`,
    );
    expect(await collect("second", "--times=times.csv")).toBe("2: held 0 0");
    expect(output).not.toContain("setAside");
    expect(await collect("first", "--times=times.csv")).toBe("0: 5 0 0");
  });

  test.runIf(inject("tier") === "full")(
    "isn't needed for dated work that came with another week's upload, which counts by its time",
    async () => {
      course.upload("first", "cy", "90", full);
      await collect("first");
      for (const login of ["ada", "bob", "cy"])
        for (const number of ["90", "91"]) course.upload("second", login, number, full);
      course.write(
        "times.csv",
        "login,time\nada,2024-02-16 12:00\nbob,2024-02-21 12:00\ncy,2024-02-16 12:00",
      );
      expect(await grade("second --chapters=91 --times=times.csv")).toBe("0: 8 0 10");
      expect(await grade("second --chapters=90,91 --times=times.csv")).toBe("0: 8 0 10");
    },
  );

  test.runIf(inject("tier") === "full")(
    "isn't needed after the roster renames a student or corrects an ID, since the work follows the ID",
    async () => {
      course.write("first/adlerada_1_11_add.ts", half["add.ts"]);
      course.write("first/brookbob_2_12_add.ts", full["add.ts"]);
      await collect("first");
      course.write("class/roster.csv", roster.replace("ada,", "adler,"));
      expect(await grade()).toBe("0: 5 10 0");
      course.write("class/roster.csv", "login,name,id\nadler,Ada Adler,1\nbob,Bob Brook,3\ncy,Cy Chen,2");
      expect(await grade()).toBe("2: 5 held 10");
    },
  );

  test("waits for the members of a Canvas group to be known, who then share their mark", async () => {
    course.write("first/adaandfriends_1_11_add.ts", full["add.ts"]);
    expect(await collect("first")).toBe("2: 10 held held");
    writeCanvas(canvasRow(1, 11));
    expect(await collect("first", "--times=api.json")).toBe("2: 10 held held");
    writeCanvas(canvasRow(1, 11), canvasRow(2, 11), { user_id: 3, submitted_at: null });
    expect(await collect("first", "--times=api.json --reassign")).toBe("0: 10 10 0");
  });

  test("isn't needed for a team whose work has the name of a member who left", async () => {
    course.write("class/roster.csv", "login,name,team,status\nada,Ada,red,dropped\nbob,Bob,red,\ncy,Cy,,");
    course.upload("first", "ada", "90", full);
    expect(await collect("first")).toBe("0: 10 0");
  });

  test.runIf(inject("tier") === "full")(
    "waits for what Canvas says: a submission that no download has, an excusal, and a later due date",
    async () => {
      course.write("first/adlerada_1_11_add.ts", half["add.ts"]);
      course.write("first/chency_3_13_add.ts", full["add.ts"]);
      const late = { submitted_at: "2024-02-15T12:00:00Z", cached_due_date: "2024-02-16T23:59:59Z" };
      writeCanvas(
        canvasRow(1, 21),
        { user_id: 2, submitted_at: null, excused: true },
        canvasRow(3, 13, late),
      );
      expect(await collect("first", "--times=api.json")).toBe("2: held held held");

      course.setPolicy({
        ...policy,
        excused: [{ for: "bob", from: "90" }],
        extensions: [{ for: "cy", days: 2 }],
      });
      course.write("second/adlerada_1_21_add.ts", full["add.ts"]);
      expect(await collect("second", "--times=api.json")).toBe("0: 10 EX 10");
    },
  );

  test.runIf(inject("tier") === "full")(
    "includes a late penalty that the free days of another deadline might pay",
    async () => {
      const late = { ...policy.late, graceDays: 1 };
      course.setPolicy({ ...policy, late });
      course.upload("first", "ada", "90", full);
      course.upload("second", "ada", "91", half);
      course.write("times.csv", "login,time\nada,2024-02-15 12:00");
      await collect("first", "--times=times.csv");
      course.write("times.csv", "login,time\nada,2024-02-22 12:00");
      expect(await grade("second --chapters=91 --times=times.csv", "91")).toBe("0: 4.5 0 0");
      course.write("third/ada.zip", "PK truncated");
      expect(await grade("third --chapters=90 --on-time", "91")).toBe("2: held 0 0");
    },
  );

  test.runIf(inject("tier") === "full")(
    "is never the test student's, who is graded only after handing something in",
    async () => {
      course.write("class/roster.csv", 'Student,ID,SIS Login ID\n"Adler, Ada",1,ada\n"Student, Test",9,0a1b');
      course.write("first/adlerada_1_11_add.ts", full["add.ts"]);
      expect(await collect("first")).toBe("0: 10");
      course.write("second/studenttest_9_19_add.ts", half["add.ts"]);
      expect(await collect("second")).toBe("0: 10 5");
      expect(await grade()).toBe("0: 10 5");
    },
  );
});

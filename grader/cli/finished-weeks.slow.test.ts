/* What happens to exported marks when the class changes, and what each answer to a hold does. */

import { join } from "node:path";
import { afterAll, beforeEach, expect, test } from "vitest";
import { TestClass } from "#classroom/grading/test-class.ts";
import { describeConfined } from "#classroom/intake/test-exports.ts";
import { removePath } from "#support/move-file.ts";
import { loadTestCommands } from "./test-commands.ts";
import { writeSource } from "./test-platform.ts";

const chapters = { 90: { due: "2024-02-14T23:59" }, 91: { due: "2024-02-21T23:59" } };
const policy = { timeZone: "UTC", chapters, late: { percentPerDay: 10, maxDays: 5 } };
const course = new TestClass(policy, "login,name\nada,Ada");
const commands = await loadTestCommands(course.root);
const rubricPath = "course/grader/suites/90-counter/rubric.ts";
const rubric = course.read(rubricPath);
afterAll(() => {
  commands.close();
  course.close();
});

const set = (changes: object) => course.setPolicy({ ...policy, ...changes });
const enroll = (...rows: string[]) =>
  course.write("class/roster.csv", ["login,name,section,team", ...rows].join("\n"));
let output = "";
let minutes = 0;

beforeEach(() => {
  for (const name of ["class/gradebook", "class/reports", "first", "second", "third"])
    removePath(join(course.path, name));
  course.write(rubricPath, rubric);
  set({});
  enroll("ada,Ada,,", "bob,Bob,,");
});

/** Runs a command, and returns the exported marks of chapter 90. */
async function run(name: "grade" | "undo", ...args: string[]): Promise<string> {
  const time = new Date(Date.UTC(2024, 1, 28, 9, minutes++));
  ({ output } = await commands.run(time, name, ...args, `--class=${join(course.path, "class")}`));
  expect(output).not.toContain("Refused:");
  const [, , ...rows] = course.read("class/reports/canvas/90-counter.csv").trim().split("\r\n");
  return rows.map((row) => `${row.split(",")[3]} ${row.split(",")[5] || "held"}`).join(", ");
}

function upload(entry: string, points: number, chapter = "90", file = "add.ts") {
  course.write(`${entry}/${chapter}-counter/${file}`, writeSource({ chapter, name: "add", points }, entry));
}

/** Grades a download with a file of times, each row of which is like "ada,2024-02-14 12:00". */
function collect(name: string, times: string[], ...flags: string[]): Promise<string> {
  course.write("times.csv", ["login,time", ...times].join("\n"));
  const chapter = flags.some((flag) => flag.startsWith("--chapters")) ? [] : ["--chapters=90"];
  return run(
    "grade",
    join(course.path, name),
    `--times=${course.path}/times.csv`,
    "--confirm-chapters",
    ...chapter,
    ...flags,
  );
}

const listNames = (field: string): string[] =>
  [...output.matchAll(new RegExp(`add (".+") to "${field}"`, "g"))].flatMap(([, names]) =>
    JSON.parse(`[${names}]`),
  );

/** Ada is punctual, and Bob two days late. */
function collectBoth(): Promise<string> {
  for (const login of ["ada", "bob"]) upload(`first/${login}`, 10);
  return collect("first", ["ada,2024-02-14 22:00", "bob,2024-02-16 12:00"]);
}

describeConfined("an exported assignment", () => {
  test("keeps a section that nobody is in any more, says so once, and follows the roster after --reassign", async () => {
    set({ extensions: [{ section: "Lab 2", days: 2 }] });
    enroll("ada,Ada,Lab 1,", "bob,Bob,Lab 2,");
    expect(await collectBoth()).toBe("ada 10, bob 10");
    enroll("ada,Ada,Lab 1,", "bob,Bob,Lab 1,");
    expect(await run("grade")).toBe("ada 10, bob 10");
    expect(output).toMatch(/earlier sections and teams of bob.*--reassign/);
    await run("grade");
    expect(output).not.toContain("--reassign");
    enroll("ada,Ada,Lab 2,", "bob,Bob,Lab 1,");
    expect(await run("grade", "--reassign", "--only=bob")).toBe("ada 10, bob 8");
    expect(output).toContain("bob, assignment 90: 10 → 8");
  });

  test.each([
    ["keeps its sections once it is due", "2024-02-14T23:59", "ada 10, bob 10"],
    ["follows the roster if it isn't due yet", "2024-03-14T23:59", "ada 10, bob 8"],
  ])("whose only download is taken back and restored %s", async (_, due, marks) => {
    const extensions = [{ section: "Lab 2", days: 2 }];
    set({ chapters: { ...chapters, 90: { due } }, extensions });
    enroll("ada,Ada,Lab 1,", "bob,Bob,Lab 2,");
    expect(await collectBoth()).toBe("ada 10, bob 10");
    enroll("ada,Ada,Lab 2,", "bob,Bob,Lab 1,");
    await commands.run(new Date("2024-02-28T09:00Z"), "undo", "1", `--class=${join(course.path, "class")}`);
    set({ extensions });
    expect(await collectBoth()).toBe(marks);
  });

  test.each([
    ["extensions", { days: 2 }],
    ["overrides", { adjust: 2, reason: "A closed lab." }],
  ])("holds the marks of a section that is renamed in its %s, until --reassign", async (field, rule) => {
    const name = (section: string) => {
      set({ [field]: [{ section, chapter: "90", ...rule }] });
      enroll("ada,Ada,Lab 1,", `bob,Bob,${section},`);
    };
    name("Lab 2");
    expect(await collectBoth()).toBe("ada 10, bob 10");
    name("Tue lab");
    expect(await run("grade")).toBe("ada 10, bob held");
    expect(output).toContain("--reassign");
    expect(await run("grade", "--reassign")).toBe("ada 10, bob 10");
  });

  test("says on every run that a student misses the extension of their corrected section", async () => {
    await collectBoth();
    enroll("ada,Ada,,", "bob,Bob,Lab 2,");
    await run("grade");
    expect(output).toContain("earlier sections and teams of bob");
    set({ extensions: [{ section: "Lab 2", chapter: "90", days: 2 }] });
    for (let runs = 0; runs < 2; runs++) {
      expect(await run("grade")).toBe("ada 10, bob 8");
      expect(output).toMatch(/earlier sections and teams of bob.*--reassign/);
    }
    expect(await run("grade", "--reassign", "--only=bob")).toBe("ada 10, bob 10");
    expect(output).not.toContain("earlier sections");
  });

  test("advises --reassign only for the assignment and the two partners that a hold is about", async () => {
    upload("first/ada", 10);
    expect(await collect("first", ["ada,2024-02-14 12:00", "bob,2024-02-14 12:00"])).toBe("ada 10, bob held");
    expect(output).toContain('--reassign --chapters="90" --only="bob,PARTNER"');
    enroll("ada,Ada,,red", "bob,Bob,,red");
    expect(await run("grade", "--reassign", "--chapters=90", "--only=bob,ada")).toBe("ada 10, bob 10");
  });

  test("keeps the work and the extension of a partner whose row is deleted", async () => {
    set({ extensions: [{ for: "ada", days: 2 }] });
    enroll("ada,Ada,,red", "bob,Bob,,red");
    upload("first/ada", 10);
    await collect("first", ["ada,2024-02-16 12:00"]);
    enroll("bob,Bob,,");
    expect(await run("grade")).toBe("bob 10");
  });

  test("holds a newcomer who may be a student with a new login and a new name", async () => {
    await collectBoth();
    enroll("ada,Ada,,", "rob,Robert,,");
    for (let runs = 0; runs < 2; runs++) expect(await run("grade")).toBe("ada 10, rob held");
    expect(output).toMatch(/Only if the new student is bob under another login.*"setAside"/s);
    set({ owners: { [/"(bob#\w+)": "LOGIN"/.exec(output)![1]!]: "rob" } });
    expect(await run("grade")).toBe("ada 10, rob 8");
  });

  test("keeps what its parts are out of until a regrade", async () => {
    await collectBoth();
    course.write(rubricPath, rubric.replace("points: 5", "points: 20"));
    expect(await run("grade")).toBe("ada 10, bob 8");
    expect(course.read("class/reports/canvas/90-counter.csv")).toContain("Points Possible,,,,,15");
    await run("grade", "--regrade");
    expect(course.read("class/reports/canvas/90-counter.csv")).toContain("Points Possible,,,,,30");
  });

  test.each([
    ["accept", "ada 9, bob 8"],
    ["setAside", "ada 10, bob 8"],
    ["--reassign", "ada 9, bob 8"],
  ])("holds only the marks that a new time zone would move, and %s gives %s", async (answer, marks) => {
    for (const login of ["ada", "bob"]) upload(`first/${login}`, 10);
    await collect("first", ["ada,2024-02-14T22:00Z", "bob,2024-02-16 22:00"]);
    set({ timeZone: "Asia/Tokyo" });
    expect(await run("grade")).toBe("ada held, bob 8");
    if (answer !== "--reassign") set({ timeZone: "Asia/Tokyo", [answer]: listNames(answer) });
    expect(await run("grade", ...(answer === "--reassign" ? [answer] : []))).toBe(marks);
  });

  test("is listed for removal once it is joined with another, even if the reports were deleted", async () => {
    await collectBoth();
    removePath(join(course.path, "class/reports"));
    set({ chapters: { 90: chapters[90], 91: chapters[90] } });
    await commands.run(new Date(), "grade", `--class=${join(course.path, "class")}`);
    expect(course.read("class/reports/columns-to-remove.txt")).toBe("90 Counting\n");
  });
});

/** Removes what release 2.4 didn't store. */
function downgrade(): void {
  const { downloads } = JSON.parse(course.read("class/gradebook/downloads.json"));
  for (const { table } of downloads) delete table.timeZone;
  course.write("class/gradebook/downloads.json", JSON.stringify({ downloads }));
  course.write("class/gradebook/format.json", '{ "version": 3 }');
}

describeConfined("a folder from release 2.4", () => {
  test("keeps its numbers although a new doubt about one assignment would hold only another", async () => {
    const late = { ...policy.late, graceDays: 1 };
    set({ late });
    enroll("ada,Ada,,");
    upload("first/ada", 5);
    expect(await collect("first", ["ada,2024-02-15 12:00"])).toBe("ada 5");
    upload("second/ada", 10, "91");
    await collect("second", ["ada,2024-02-22 12:00"], "--chapters=91");
    upload("third/ada", 3, "91");
    upload("third/stray", 10, "91");
    expect(await run("grade", join(course.path, "third"), "--chapters=91", "--on-time")).toBe("ada held");
    set({ late, setAside: listNames("setAside") });
    expect(await run("grade")).toBe("ada 4.5");
    downgrade();
    set({ late });
    expect(await run("grade")).toBe("ada 4.5");
  });

  test("takes a new time zone only once its local times have been read again", async () => {
    const args = [`--class=${join(course.path, "class")}`];
    await collectBoth();
    downgrade();
    await run("grade");
    set({ timeZone: "Asia/Tokyo" });
    expect(await run("grade")).toBe("ada held, bob 8");
    expect(output).toContain("take back download 1");
    expect(listNames("accept")).toEqual([]);
    const refusal = await commands.run(new Date("2024-02-28T09:00Z"), "grade", "--reassign", ...args);
    expect(refusal.output).toMatch(/Refused:.*take back download 1/s);
    await commands.run(new Date("2024-02-28T09:00Z"), "undo", "1", ...args);
    expect(await collectBoth()).toBe("ada 10, bob 8");
    expect(await run("grade", "--reassign")).toBe("ada 10, bob 8");
  });
});

describeConfined("a mark that would fall", () => {
  const stricter = { late: { percentPerDay: 20, maxDays: 5 } };

  test.each(["accept", "override", "regrade"])(
    "is held, with both numbers and the reason, until the %s",
    async (answer) => {
      await collectBoth();
      set({
        ...stricter,
        extensions: [
          { for: "bob", chapter: "91", days: 1 },
          { for: "ada", chapter: "90", days: 1 },
        ],
      });
      expect(await run("grade")).toBe("ada 10, bob held");
      expect(output).toMatch(/exported as 8, and would now be 6.*less 20%.*less 40%/);
      const override = JSON.parse(/add (\{.*\}) to "overrides"/.exec(output)![1]!);
      if (answer === "accept") set({ ...stricter, accept: listNames("accept") });
      if (answer === "override") set({ ...stricter, overrides: [override] });
      const flags = answer === "regrade" ? ["--regrade"] : [];
      expect(await run("grade", ...flags)).toBe(`ada 10, bob ${answer === "override" ? 8 : 6}`);
    },
  );

  test("stays held after an edit for another purpose, and is held again after its fall was accepted", async () => {
    await collectBoth();
    set(stricter);
    await run("grade");
    const accept = listNames("accept");
    set({ ...stricter, overrides: [{ for: "*", chapter: "90", adjust: 1, reason: "A bad test." }] });
    expect(await run("grade")).toBe("ada 11, bob held");
    for (const [changes, marks] of [
      [stricter, "6"],
      [{}, "8"],
      [stricter, "held"],
    ] as const) {
      set({ ...changes, accept });
      expect(await run("grade")).toBe(`ada 10, bob ${marks}`);
    }
  });

  test("isn't held if its deadline is moved, or its download is taken back", async () => {
    await collectBoth();
    set({ chapters: { ...chapters, 90: { due: "2024-02-13T23:59" } } });
    expect(await run("grade")).toBe("ada 9, bob 7");
    upload("second/bob", 10);
    expect(await collect("second", ["bob,2024-02-13 12:00"])).toBe("ada 9, bob 10");
    expect(await run("undo", "2")).toBe("ada 9, bob 7");
  });

  test("isn't held if its free late days move, but is if the class has fewer", async () => {
    set({ late: { ...policy.late, graceDays: 2 } });
    upload("first/bob", 5);
    expect(await collect("first", ["bob,2024-02-16 12:00"])).toBe("bob 5");
    upload("second/bob", 10, "91");
    expect(await collect("second", ["bob,2024-02-22 12:00"], "--chapters=91")).toBe("bob 4.5");
    set({ late: { ...policy.late, graceDays: 1 } });
    expect(await run("grade")).toBe("bob held");
  });
});

describeConfined("a student without work", () => {
  test("is pending until --taken, which the command ends by advising", async () => {
    upload("first/ada", 10);
    expect(await collect("first", ["ada,2024-02-14 12:00"])).toBe("ada 10");
    expect(output.split("\n").at(-1)).toMatch(/leaves out bob\..*--taken=TIME/);
    expect(await collect("first", ["ada,2024-02-14 12:00"], "--taken=now")).toBe("ada 10, bob 0");
  });

  const writeSheet = (cy: string) => {
    enroll("ada,Ada,,", "bob,Bob,,", "cy,Cy,,");
    upload("first/Ada_1_assignsubmission_file", 10);
    const rows = [
      "Identifier,Full name,Username,Status,Last modified (submission)",
      "Participant 1,Ada,ada,Submitted for grading,2024-02-14 12:00",
      "Participant 2,Bob,bob,No submission - Assignment is overdue by: 9 hours,-",
      `Participant 3,Cy,cy,${cy}`,
    ];
    course.write("sheet.csv", rows.join("\n"));
    return [join(course.path, "first"), "--chapters=90", `--times=${course.path}/sheet.csv`];
  };

  test("is pending despite --taken while Moodle doesn't call their work overdue", async () => {
    expect(await run("grade", ...writeSheet("No submission,-"), "--taken=now")).toBe("ada 10, bob 0");
    expect(output).toMatch(/leaves out cy\..*may still have time/);
  });

  test.each([
    ["", "ada 10, bob 0"],
    [" - Assignment is overdue by: 9 hours", "ada 10, bob 0, cy 0"],
  ])("gets 0 for an ignored draft only if it is overdue: Draft%s", async (overdue, marks) => {
    set({ drafts: "ignore" });
    const args = writeSheet(`Draft (not submitted)${overdue},2024-02-14 12:00`);
    expect(await run("grade", ...args)).toBe(marks);
  });

  test.each(["first", "last"])(
    "is pending while a table that is graded %s waits for them, despite --taken on another download",
    async (order) => {
      const withTable = writeSheet("No submission,-");
      const steps = [withTable, [...withTable.slice(0, 2), "--on-time", "--taken=now"]];
      for (const args of order === "first" ? steps : steps.toReversed()) await run("grade", ...args);
      expect(await run("grade")).toBe("ada 10, bob 0");
      expect(output).toMatch(/leaves out cy\..*may still have time/);
      const overdue = writeSheet("No submission - Assignment is overdue by: 1 hour,-");
      expect(await run("grade", ...overdue)).toBe("ada 10, bob 0, cy 0");
    },
  );

  test("keeps their only attempt for a corrected copy of undated work, but not for a second download", async () => {
    set({ maxAttempts: 1 });
    const grade = (name: string) => run("grade", join(course.path, name), "--chapters=90", "--on-time");
    upload("first/ada", 5);
    upload("first/bob", 0);
    expect(await grade("first")).toBe("ada 5, bob held");
    upload("second/bob", 7);
    expect(await grade("second/bob")).toBe("ada 5, bob 7");
    for (const login of ["ada", "bob"]) upload(`third/${login}`, 10);
    expect(await grade("third")).toBe("ada 5, bob 7");
  });

  test.each([
    ["another chapter", () => upload("first/bob", 10, "91")],
    ["a comment in a stub", () => upload("first/bob", 0)],
  ])("is held if they handed in only %s, until the right work is graded", async (_, handIn) => {
    upload("first/ada", 10);
    handIn();
    const time = "bob,2024-02-14 12:00";
    expect(await collect("first", ["ada,2024-02-14 11:00", time], "--taken=now")).toBe("ada 10, bob held");
    upload("second/bob", 7);
    expect(await collect("second/bob", [time])).toBe("ada 10, bob 7");
  });
});

describeConfined("work isn't overlooked", () => {
  test("in a subfolder, although its student has an entry of their own", async () => {
    upload("first/corrected/bob", 10);
    upload("first/bob", 3);
    expect(await collect("first", ["bob,2024-02-14 12:00"])).toBe("ada held, bob held");
    set({ owners: { [/"(corrected#\w+)": "LOGIN"/.exec(output)![1]!]: "bob" } });
    expect(await run("grade")).toBe("bob 10");
  });

  test.each(["add.final", ".backup/add.ts"])("as %s among hundreds of files", async (path) => {
    upload("first/bob", 3);
    course.write(`first/bob/${path}`, writeSource({ chapter: "90", name: "add", points: 10 }));
    for (let i = 0; i < 210; i++) course.write(`first/bob/notes/${i}.md`, "");
    expect(await collect("first", ["bob,2024-02-14 12:00"])).toBe("bob held");
  });

  test("when another doubt about the same upload is set aside", async () => {
    upload("first/bob", 3);
    upload("first/bob", 7, "90", "better.ts");
    upload("first/bob", 10, "90", "best.ts");
    await collect("first", ["bob,2024-02-14 12:00"]);
    set({ setAside: listNames("setAside").slice(0, 1) });
    expect(await run("grade")).toBe("bob held");
  });

  test("when a draft came with another assignment, although that can't add an attempt", async () => {
    set({ maxAttempts: 1, extensions: [{ for: "bob", days: 12 }] });
    upload("first/ada", 10);
    await collect("first", ["ada,2024-02-14 12:00"]);
    for (const chapter of ["90", "91"]) upload("second/bob", 3, chapter);
    await collect("second", ["bob,2024-02-20 12:00"], "--chapters=91");
    upload("first/bob", 7);
    expect(await collect("first", ["ada,2024-02-14 12:00", "bob,2024-02-22 12:00"])).toBe("ada 10, bob 7");
    for (const chapter of ["90", "91"]) upload("third/bob", 10, chapter);
    expect(await collect("third", ["bob,2024-02-23 12:00"], "--chapters=91")).toBe("ada 10, bob 7");
  });
});

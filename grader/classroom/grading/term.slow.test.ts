import { existsSync, readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { describeMissingGroup } from "#engine/course/optional-packages.ts";
import { checkSandboxSupport } from "#engine/runner/sandbox/launch.ts";
import { runProcessSync } from "#support/subprocess.ts";
import { readGradebook } from "../gradebook/build-gradebook.ts";
import { runKillDrill, runQueueDrill } from "../gradebook/crash-drill.ts";
import { sampleWork, TestClass } from "./test-class.ts";

const sandboxProblem = checkSandboxSupport();
const hasQueue =
  describeMissingGroup("queue") === undefined && runProcessSync("redis-server", ["--version"]).status === 0;
const missing = sandboxProblem ?? (hasQueue ? undefined : "The queue drill needs redis-server and BullMQ.");
if (missing && process.env.CI === "true") throw new Error(missing);
if (missing) console.log(`Skipping some tests of class grading: ${missing}`);

const { add, counter, offByOne } = sampleWork;
const policy = {
  timeZone: "Europe/Berlin",
  chapters: {
    91: { due: "2024-02-01T23:59:00+01:00", points: 30 },
    92: { due: "2024-03-01T23:59:00+01:00" },
    93: { due: "2024-04-01T23:59:00+02:00" },
  },
  late: { percentPerDay: 10, maxDays: 5 },
};

test.skipIf(sandboxProblem !== undefined)("a term, from the first export to the final marks", async () => {
  const term = new TestClass(
    policy,
    "login;name;team 93\r\nada;Ada Lovelace;red\r\nbob;Bob Taylor;red\r\ncy;Cy Young;",
  );
  onTestFinished(() => term.close());
  const gradeClass = async (args: string, expected = 0) => {
    const { status, output } = await term.run(`class grade --class=class --jobs=2 ${args}`.trim());
    expect(status, output).toBe(expected);
    return output;
  };

  term.upload("week1", "ada", "91", { ...offByOne, ...counter });
  term.upload("week1", "cy", "91", { ...counter, "counter (1).ts": "// Newer.", "add.js": "" });
  const dryRun = await gradeClass("week1 --chapters=91 --on-time --taken=now --dry-run");
  const wrongChapter = await term.run("class grade week1 --class=class --chapters=92 --on-time");
  expect(dryRun).toMatch(/2 taken.*3 marks would change:.*ada, assignment 91: none → 20/s);
  expect(wrongChapter).toEqual({ status: 2, output: expect.stringContaining("Nothing was stored") });
  expect(existsSync(join(term.path, "class/gradebook"))).toBe(false);
  let output = await gradeClass("week1 --chapters=91 --on-time --taken=now");
  expect(output).toMatch(/^ada +20\nbob +0 +missing\ncy +10$/m);
  expect(term.read("class/reports/91-counter/feedback/cy/91-feedback.html")).toMatch(
    /Ignored \S*counter \(1\)\.ts.*Ignored \S*add\.js/,
  );

  // The second export has a late first chapter from bob, and a stale one from ada.
  term.upload("week2", "bob", "91", add);
  term.upload("week2", "ada", "91", offByOne);
  term.upload("week2", "ada", "92", add);
  const times = ["login,chapter,time", "bob,91,2024-02-03T10:00:00Z", "ada,,2024-03-01T22:59:20Z"];
  term.write("times.csv", times.join("\n"));
  output = await gradeClass("week2 --chapters=91,92 --times=times.csv --taken=now", 2);
  expect(output).toMatch(/Assignment 92: bob\s.*No work was found for this assignment/);
  expect(output).toContain("Chapter 92: add.ts; 2024-03-01T23:59:20+01:00 from");
  expect(output).toContain("1 earlier mark changed:\n  bob, assignment 91: 0 → 16 (new submission)\n");
  expect(output).toMatch(/^ada +20 +10$/m);

  const setAside = [/"(bob#\w+)" to "setAside"/.exec(output)![1]!];
  term.setPolicy({ ...policy, setAside });
  expect(await gradeClass("")).toContain("bob, assignment 92: none → 0");

  term.upload("week3", "red", "93", { ...add, ...counter });
  term.upload("week3", "cy", "93", add);
  output = await gradeClass("week3 --chapters=93 --on-time --only=bob", 2);
  expect(output).toMatch(/Assignment 93: cy\s+A submission is waiting/);
  expect(output).toContain("1/1 red, chapter 93: graded 93.1, 93.2, 93.3");
  expect(output).toContain("No earlier mark changed.");

  // A regrade needs none of the exports, and also finishes what --only left out.
  for (const name of ["week1", "week2", "week3", "class/reports"])
    rmSync(join(term.path, name), { recursive: true });
  term.relaxSuite("91");
  output = await gradeClass("--chapters=91", 2);
  expect(output).toMatch(
    /No earlier mark changed.*4 submissions come from an earlier version of the tests.* --regrade/s,
  );
  term.setPolicy({
    ...policy,
    setAside,
    extensions: [{ for: "bob", chapter: "91", due: "2024-02-04T12:00:00Z" }],
    overrides: [{ for: "cy", chapter: "92", points: 7.5, reason: "Oral exam." }],
  });
  const listFiles = () =>
    readdirSync(join(term.path, "class"), { recursive: true, encoding: "utf8" }).map(
      (name) => `${name} ${statSync(join(term.path, "class", name)).mtimeMs}`,
    );
  const before = listFiles();
  expect(await gradeClass("--regrade --dry-run")).toContain(`
4 marks would change:
         cy, assignment 93: none → 10 (all of its marks are in)
     +4  bob, assignment 91: 16 → 20 (extension until 2024-02-04T12:00:00Z)
   +7.5  cy, assignment 92: 0 → 7.5 (override: Oral exam.)
    +10  ada, assignment 91: 20 → 30 (suite of 91.1 changed)
`);
  expect(listFiles()).toEqual(before);
  output = await gradeClass("--regrade");
  expect(output.match(/(?<=^\d\/5 ).*?(?=$| \(about)/gm)?.sort()).toEqual([
    "ada, chapter 91: graded 91.1",
    "ada, chapter 91: no part needed grading again",
    "bob, chapter 91: graded 91.1",
    "cy, chapter 91: graded 91.1",
    "cy, chapter 93: graded 93.1, 93.2, 93.3",
  ]);
  expect(output).toContain(`
Student  91 (30)  92 (15)  93 (15)
ada           30       10       15  93: team red
bob           20        0       15  91: extension; 92: missing; 93: team red
cy            10      7.5       10  92: missing, override

4 earlier marks changed:
  ada, assignment 91: 20 → 30 (suite of 91.1 changed)
  bob, assignment 91: 16 → 20 (extension until 2024-02-04T12:00:00Z)
  cy, assignment 92: 0 → 7.5 (override: Oral exam.)
  cy, assignment 93: none → 10 (all of its marks are in)
`);
  const { rows } = await readGradebook(term.folder);
  expect(rows[1]?.marks[0]?.history.map(({ points }) => points)).toEqual([0, 16, 20]);
  const table = term.read("class/reports/gradebook.csv");
  expect(table).toMatch(
    /^ada,Ada Lovelace,,,30,10,15,30,.*\r\nbob,Bob Taylor,,,20,0,15,20,.*\r\ncy,Cy Young,,,10,7.5,10,10,/m,
  );
  expect(term.read("class/reports/canvas/92-counter.csv")).toContain("Cy Young,,,cy,,7.5");

  term.setPolicy({ chapters: { 91: { due: "2024-09-01T23:59:00+02:00" } } });
  expect((await term.run("class grade --class=class")).output).toContain(
    "secret.txt seems to come from an earlier term",
  );
});

test.skipIf(sandboxProblem !== undefined)(
  "a grader that is killed neither loses nor repeats anything",
  async () => {
    expect(await runKillDrill(3, 1)).toEqual({ kills: 2, defects: [] });
  },
);

test.skipIf(missing !== undefined)(
  "if one of two machines is killed, the other one finishes the class",
  async () => {
    expect(await runQueueDrill(4)).toMatchObject({ kills: 1, defects: [] });
  },
);

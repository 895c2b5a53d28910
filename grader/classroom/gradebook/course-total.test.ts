import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { beforeEach, expect, test } from "vitest";
import { createTestFolder, writeFiles } from "#support/test-folder.ts";
import { writeReports } from "../reports/write-reports.ts";
import { getClosingTimeMs } from "../settings/policy.ts";
import { computeCourseTotal } from "./course-total.ts";
import { formatChange, formatMarksTable, listAwaitedMarks } from "./format-marks.ts";
import {
  addTestDownload,
  afterDue,
  due,
  first,
  listHolds,
  openTestClass,
  policy,
  second,
} from "./test-class.ts";
import { listWarnings } from "./warnings.ts";

const path = createTestFolder();
const { submit, update, readReport, readColumn } = openTestClass(path);

beforeEach(() => rmSync(path, { recursive: true, force: true }));

test("every report agrees with the totals that were computed by hand", async () => {
  submit("ada", first, 10, 0);
  submit("ada", second, 10, 6);
  submit("bob", first, 5, 0);
  submit("cy", second, 10, 0);
  const excused = [{ for: "bob", from: ["05", "exam"], reason: "In hospital." }];
  const scores = "login;exam;written-1;written-2;written-3\nADA;40;4;9;7,5\nbob;;10;0;6\ncy;25;10;;8";
  const { gradebook } = await update({ excused }, scores);
  // Ada has 40 × 62/80 + 20 × 16.5/20 + 40 × 40/50, Bob (40 × 10/20 + 20 × 16/20) / 0.6, and Cy 30 + 18 + 20 so far.
  expect(formatMarksTable(gradebook, [second])).toEqual([
    "Student  01+05 (80)  Course %",
    "ada              62      79.5  05: 6 days late (60 - 30%)",
    "bob              40        60  05: excused",
    "cy               60      ≥ 68  01: missing",
  ]);
  expect(listAwaitedMarks(gradebook)).toEqual(["written-2: cy"]);
  writeReports(gradebook);
  expect(readColumn("gradebook.csv", -3)).toEqual(["course %", "79.5", "60", ""]);
  expect(readColumn("gradebook.csv", -4)).toEqual(["supervised %", "80", "", "50"]);
  expect(readReport("course/feedback/ada.html")).toContain("The supervised work alone earns 80%.");
  expect(
    ["01+05", "written-1", "written-2", "exam", "total"].map((name) => readColumn(`canvas/${name}.csv`, 5)),
  ).toEqual([
    ["Chapters 01 and 05", "80", "62", "40", "60"],
    ["written-1", "10", "4", "10", "10"],
    ["written-2", "10", "9", "0"],
    ["exam", "50", "40", "EX", "25"],
    ["total", "100", "79.5", "60"],
  ]);
  expect(readReport("index.html")).toContain(
    "written-2.csv leaves out cy. Their cell in scores.csv is empty.",
  );
  expect(readColumn("moodle/01+05.csv", 3).slice(1)).toEqual(["62", "40", "60"]);
  expect(readColumn("moodle/exam.csv", 3).slice(1)).toEqual(["40", "", "25"]);
  expect(readReport("index.html")).toMatch(/ada\.html">79\.5<.*bob\.html">60<.*cy\.html">≥ 68</s);
  expect(readReport("course/feedback/bob.html")).toContain(
    "The course total is 60%: 20 + 16 = 36 out of 60.",
  );
  expect(readReport("course/feedback/cy.html")).toMatch(
    /01 wasn't handed in, and counts as 0.*no course total without written-2/s,
  );
  for (const file of ["course/feedback/bob.html", "01+05/feedback/bob/01+05-feedback.html"])
    expect(readReport(file)).toMatch(/^(?!.*hospital).*excused/s);

  writeReports((await update({ excused }, scores.replace("10;;8", "10;0;8"))).gradebook);
  expect(readColumn("canvas/total.csv", -1)).toEqual(["total", "100", "79.5", "60", "68"]);
  expect(readColumn("moodle/total.csv", -2)).toEqual(["total", "79.5", "60", "68"]);
});

test("less than half of the supervised points is flagged next to the total in every report", async () => {
  for (const login of ["ada", "bob", "cy"])
    for (const chapter of [first, second]) submit(login, chapter, 10, 0);
  const excused = [{ for: "cy", from: ["exam"], reason: "Ill." }];
  const scores = "login,exam,written-1,written-2,written-3\nada,24.5,10,10,10\nbob,25,10,10,10\ncy,,10,10,10";
  const { gradebook } = await update({ excused }, scores);
  writeReports(gradebook);
  const flag = "fails supervised work (49%)";
  const findIn = (texts: (string | undefined)[], wanted: string) =>
    texts.map((text) => text?.includes(wanted));
  const onlyAda = [true, false, false];
  expect(findIn(formatMarksTable(gradebook, []).slice(1), flag)).toEqual(onlyAda);
  expect(readColumn("gradebook.csv", -5)).toEqual(["course warning", flag, "", ""]);
  expect(readReport("index.html").match(/(?<=class="badge alert">)fails[^<]*/g)).toEqual([flag]);
  const pages = ["ada", "bob", "cy"].map((login) => readReport(`course/feedback/${login}.html`));
  expect(findIn(pages, "below the minimum")).toEqual(onlyAda);
  expect(findIn(readColumn("moodle/total.csv", -1).slice(1), "fails the course")).toEqual(onlyAda);
  expect(readColumn("canvas/total.csv", -1)).toEqual(["total", "100", "79.6", "80", "100"]);
  expect(readColumn("canvas/supervised-minimum-met.csv", -1)).toEqual([
    "supervised minimum met",
    "1",
    "0",
    "1",
    "EX",
  ]);
});

test("a column without marks has no file, even if an earlier run wrote one", async () => {
  submit("ada", second, 10, 0);
  submit("ada", first, 10, 0);
  const reports = join(path, "reports");
  writeReports((await update({}, "login,exam\nada,7")).gradebook);
  writeReports((await update({ excused: [{ for: "bob", from: "exam" }] })).gradebook);
  const files = readdirSync(reports, { recursive: true, encoding: "utf8" });
  expect(files.filter((file) => file.endsWith(".csv")).sort()).toEqual([
    join("canvas", "01+05.csv"),
    "gradebook.csv",
    join("moodle", "01+05.csv"),
  ]);
});

test("weights decide the course total and where a free late day goes, but don't scale a chapter's mark", async () => {
  submit("ada", first, 10, 1);
  submit("ada", second, 10, 8);
  const { gradebook } = await update({
    chapters: {
      "01": { due, points: 20, weight: 30 },
      "05": { due: "2027-02-08T23:59:00Z", points: 60, weight: 10 },
    },
    late: { percentPerDay: 50, graceDays: 1 },
    components: undefined,
  });
  expect(gradebook.rows[0]).toMatchObject({
    marks: [{ points: 20 }, { points: 30 }],
    course: { percent: 87.5 },
  });
});

/** Updates a class whose only assignment is chapter 01. */
const updateAlone = (changes: object = {}, roster?: string) =>
  update({ chapters: { "01": policy.chapters["01"] }, ...changes }, "login", roster);

const createOverride = (name: string, fields: object) => ({
  for: name,
  chapter: "01",
  reason: `For ${name}.`,
  ...fields,
});

test("a relative override applies after the late penalty, and outlasts a resubmission", async () => {
  const listChanges = async (overrides: object[]) =>
    (await updateAlone({ overrides })).changes.map(formatChange);
  const overrides = [createOverride("ada", { adjust: -5 })];
  submit("ada", first, 5, 1);
  await updateAlone();
  expect(await listChanges(overrides)).toEqual(["ada, assignment 01: 9 → 4 (adjusted by -5: For ada.)"]);
  submit("ada", first, 10, 2);
  expect(await listChanges(overrides)).toEqual(["ada, assignment 01: 4 → 11 (new submission)"]);
  expect(await listChanges([])).toEqual(["ada, assignment 01: 11 → 16 (adjustment removed)"]);
});

test.each([
  [{ adjust: -2 }, { adjust: -3 }, [5, 8]],
  [{ points: 15 }, { adjust: -3 }, [12, 15]],
  [{ adjust: -15 }, { points: 7 }, [7, 0]],
  [{ adjust: 15 }, { adjust: 2, aboveMaximum: true }, [22, 20]],
  [{ points: 25, aboveMaximum: true }, { adjust: -1 }, [24, 25]],
])("a team's override %j and a member's %j turn 10 of 20 into %j", async (team, member, expected) => {
  submit("red", first, 5, 0);
  const overrides = [createOverride("ada", member), createOverride("red", team)];
  const { gradebook } = await update({ overrides }, "login", "login,name,team\nada,Ada,red\nbob,Bob,red");
  expect(gradebook.rows.map(({ marks }) => marks[0]?.points)).toEqual(expected);
});

test.each<[object[], number[]]>([
  [[{ for: ["ada", "cy"], points: 15 }], [15, 10, 15]],
  [[{ for: ["red", "ada"], adjust: 2 }], [12, 12, 0]],
  [[{ section: "lab 1", adjust: 2 }], [10, 12, 2]],
  [
    [
      { for: "ada", adjust: -5 },
      { for: ["ada", "bob"], adjust: 1 },
      { for: "*", adjust: 2 },
    ],
    [8, 13, 2],
  ],
  [
    [
      { for: "ada", points: 3 },
      { for: "bob", adjust: -1 },
      { for: "*", points: 20 },
    ],
    [3, 19, 20],
  ],
])("the overrides %j turn 10, 10 and 0 into %j", async (entries, expected) => {
  submit("red", first, 5, 0);
  const overrides = entries.map((entry) => ({ ...entry, chapter: "01", reason: "A test was wrong." }));
  const roster = "login,name,team,section\nada,Ada,red,\nbob,Bob,red,Lab 1\ncy,Cy,,Lab 1";
  const { gradebook } = await update({ overrides }, "login", roster);
  expect(gradebook.rows.map(({ marks }) => marks[0]?.points)).toEqual(expected);
});

test("an override or an extension for everyone leaves an excusal alone", async () => {
  submit("ada", first, 5, 1);
  const { gradebook } = await update({
    overrides: [createOverride("*", { adjust: 2 })],
    extensions: [{ for: "*", days: 1 }],
    excused: [{ for: "bob", from: "01" }],
  });
  expect(gradebook.rows.map(({ marks }) => marks[0]?.points)).toEqual([12, undefined, 2]);
});

test("a relative override doesn't give rejected work a mark", async () => {
  submit("bob", first, 5, 0);
  addTestDownload(path, [first], afterDue(0), { owner: "ada", failure: "It is a link." });
  const { gradebook } = await update({ overrides: [createOverride("ada", { adjust: 2 })] });
  expect(gradebook.rows[0]?.marks[0]?.points).toBeUndefined();
  expect(listHolds(gradebook)).toEqual([expect.stringMatching(/: ada: .* It is a link/)]);
});

test("a chapter that hasn't been collected is awaited, and keeps its share of the weight", async () => {
  submit("ada", first, 10, 0);
  const { gradebook } = await update({ components: { programming: { weight: 100 } } });
  expect(gradebook.rows[0]?.course).toMatchObject({ percent: undefined, minPercent: 25, awaited: ["05"] });
});

test("a class without components has no total, and its own scores.csv isn't read", async () => {
  submit("ada", first, 10, 0);
  expect((await update({ components: undefined }, "my,notes")).gradebook.rows[0]?.course).toBeUndefined();
});

test("excusing one member of a team is recorded, frees their late days, and leaves the team's feedback alone", async () => {
  const roster = "login,name,team\nada,Ada,red\nbob,Bob,red";
  const late = { percentPerDay: 10, graceDays: 1 };
  submit("red", first, 10, 1);
  await updateAlone({ late }, roster);
  const { gradebook, changes } = await updateAlone(
    { late, excused: [{ for: "bob", from: "01" }] },

    roster,
  );
  expect(changes.map(formatChange)).toEqual(["bob, assignment 01: 20 → excused (excused)"]);
  expect(gradebook.rows.map(({ marks }) => marks[0]?.lateDays?.left)).toEqual([0, 1]);
  expect(listWarnings(gradebook)).toEqual([expect.stringContaining("bob is excused from chapter 01")]);
  const restored = await updateAlone({ late }, roster);
  expect(restored.changes.map(formatChange)).toEqual([
    "bob, assignment 01: excused → 20 (no longer excused)",
  ]);
});

test("an attempt is one download with new code, and nothing that arrives later displaces one", async () => {
  submit("ada", first, 2, -9, -8);
  submit("ada", first, 3, -8);
  submit("ada", first, 3, -7);
  submit("ada", first, 6, -6);
  submit("ada", first, 1, -10, -5);
  submit("ada", first, 9, -4);
  const { gradebook } = await updateAlone({ maxAttempts: 2 });
  expect(gradebook.rows[0]?.marks[0]?.points).toBe(12);
  expect(listWarnings(gradebook)).toEqual(['ada, chapter 01: "maxAttempts" leaves out 2 later submissions.']);
  expect((await updateAlone()).changes.map(formatChange)).toEqual([
    "ada, assignment 01: 12 → 18 (the limit on attempts changed)",
  ]);
});

test("a new cap is the reason for a change, even if it also frees a late day", async () => {
  submit("ada", first, 10, 5);
  await updateAlone({ late: { percentPerDay: 10, graceDays: 1 } });
  const { changes } = await updateAlone({ late: { percentPerDay: 10, graceDays: 1, maxPercent: 25 } });
  expect(changes.map(formatChange)).toEqual(["ada, assignment 01: 12 → 15 (late policy changed)"]);
});

test("a capped penalty keeps a chapter open until maxDays", () => {
  const late = { percentPerDay: 50, maxPercent: 60 };
  expect(getClosingTimeMs({ ...policy, late }, first)).toBe(Infinity);
  expect(getClosingTimeMs({ ...policy, late: { ...late, maxDays: 7 } }, first)).toBe(
    afterDue(7).getTime() + 59_999,
  );
});

test("entering or raising a score never lowers a total, and there is none until all are in", async () => {
  const student = { login: "ada", name: "Ada" };
  const columns = ["written-1", "written-2", "written-3", "exam"];
  const column = fc.constantFrom(...columns);
  const score = fc.integer({ min: 0, max: 10 });
  const cells = fc.array(fc.tuple(column, score));
  const property = fc.property(cells, fc.subarray(columns), column, score, (entries, from, raised, gain) => {
    const own = new Map(entries);
    const folder = {
      policy: { ...policy, excused: [{ for: "ada", from }] },
      scores: new Map([["ada", own]]),
    };
    const before = computeCourseTotal(folder, student, [], [])!;
    expect(before.awaited).toEqual(columns.filter((name) => !own.has(name) && !from.includes(name)));
    expect(before.percent !== undefined).toBe(before.awaited.length === 0 && from.length < columns.length);
    own.set(raised, (own.get(raised) ?? 0) + gain);
    expect(computeCourseTotal(folder, student, [], [])?.minPercent).toBeGreaterThanOrEqual(before.minPercent);
  });
  await fc.assert(property, { seed: 1 });
});

const withExam = (exam: object, name = "exam") => ({
  components: { programming: { weight: 60 }, [name]: exam },
});

test("scores.csv may have a title, other columns, decimal commas and a row of totals", async () => {
  const { gradebook } = await update(
    {},
    "Spring\nLogin;Remarks;EXAM;Written 1\nAda;ill;41,5;\nTotal;;41,5;0",
  );
  expect(gradebook.folder.scores).toEqual(new Map([["ada", new Map([["exam", 41.5]])]]));
});

test.each([
  [{}, "login,midterm\nada,7", 'scores.csv has scores in an unknown column "midterm"'],
  [{}, "login,exma\nada,", 'scores.csv:1 has a column "exma", which may mean "exam"'],
  [{}, "login,exam,exam", 'scores.csv:1 has two columns named "exam"'],
  [{}, "login,exam\neve,3", 'scores.csv:2 has the login "eve"'],
  [{}, "login,exam\nada,3\nAda,4", "scores.csv:3 is the second line for Ada"],
  [{}, "login,exam,written-1\nada,7,5,", "scores.csv:2 has 4 cells"],
  [{}, "login,exam\nada,51", 'has "51" for exam. Write a number from 0 to 50'],
  [{}, "login,exam\nada,absent", 'has "absent" for exam'],
  [withExam({ weight: 30, points: 5 }), "login", "weights that add up to 90"],
  [withExam({ weight: 40 }), "login", 'components.exam needs a field "points"'],
  [withExam({ weight: 40, points: 5, dropLowest: 1 }), "login", "leaves no score"],
  [withExam({ weight: 40, points: 5 }, "../x"), "login", "needs another name"],
  [{ components: { exam: { weight: 100, points: 5 } } }, "login", 'needs a field "programming"'],
  [{ overrides: [createOverride("ada", {})] }, "login", 'needs either "points"'],
  [{ overrides: [createOverride("ada", { points: 1, adjust: 1 })] }, "login", "but not both"],
  [{ overrides: [createOverride("ada", { points: -5 })] }, "login", 'write "adjust": -5'],
  [{ chapters: { "01": { weight: 2 }, "05": {} } }, "login", 'has no "weight" for 05'],
  [
    { overrides: [{ chapter: "01", points: 1, reason: "Why not." }] },
    "login",
    'needs a field "for" or "section"',
  ],
  [
    {
      overrides: [
        createOverride("ada", { points: 1 }),
        createOverride("", { for: ["bob", "ada"], points: 2 }),
      ],
    },
    "login",
    "second one for ada",
  ],
  [{ chapters: { midterm: {} } }, "login", 'under "components"'],
  [{ excused: [{ for: "eve", from: "01" }] }, "login", 'excused[0].for is "eve"'],
  [{ excused: [{ for: "ada", from: "written" }] }, "login", 'excused[0].from is "written"'],
])("%j with the scores %j is refused", async (changes, scores, message) => {
  await expect(update(changes, scores)).rejects.toThrow(message);
});

test("a class whose marks are from release 1.3 is refused, and left as it is", async () => {
  submit("ada", first, 10, 0);
  await update({});
  const name = `gradebook/${first}/history.json`;
  const read = () => readFileSync(join(path, name), "utf8");
  const old = JSON.stringify(JSON.parse(read()), (key, value) =>
    key === "partNumbering" ? undefined : value,
  );
  writeFiles(path, { [name]: old });
  await expect(async () => update({})).rejects.toThrow("has marks from release 1.3");
  expect(read()).toBe(old);
});

test("a policy that may have the part numbers of release 1.3 is refused if that would matter", async () => {
  const assign = (chapters: object) => update({ partNumbering: undefined, chapters });
  await expect(assign({ 12: { parts: ["12.5"] } })).rejects.toThrow("12.5 meant other work");
  await expect(assign({ "03": { parts: ["03.1"], requiredStretch: "03.8" } })).rejects.toThrow(
    "03.8 meant other work",
  );
  await expect(assign({ "05": {} })).rejects.toThrow(
    '05.1 meant other work. Check what it assigns against "New part numbers" in docs/upgrading.md',
  );
  await expect(assign({ "01": {}, "05": { parts: ["05.2"] } })).resolves.toHaveProperty("gradebook");
});

test("deadlines with different offsets from UTC get a warning, unless the class has a time zone", async () => {
  const chapters = { "01": { due: "2026-10-04T23:59:00-04:00" }, "05": { due: "2026-11-08T23:59:00-05:00" } };
  const warn = async (timeZone?: string) =>
    listWarnings((await update({ chapters, timeZone })).gradebook).join();
  expect(await warn()).toContain('add a "timeZone"');
  expect(await warn("America/New_York")).not.toContain("timeZone");
});

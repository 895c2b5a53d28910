import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterEach, beforeEach, expect, test } from "vitest";
import { findPart, loadRubric } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { sampleInputs } from "../reports/sample-gradebook.ts";
import { writeReports } from "../reports/write-reports.ts";
import { type GradingPolicy, getDeadline, getLatePenalty, isSolutionReleased } from "../settings/policy.ts";
import { parseRoster } from "../settings/read-roster.ts";
import { listSubmitters } from "../settings/roster.ts";
import { emptyTable, type MoodleParticipant } from "../store/download.ts";
import { GradebookStore } from "../store/store.ts";
import { countDaysLate } from "../tables/class-time.ts";
import type { ClassFolder } from "../work/class-folder.ts";
import { fileDownloads } from "../work/filed-downloads.ts";
import { collectFacts } from "../work/platform-rows.ts";
import { updateGradebook } from "./build-gradebook.ts";
import { assertPointsPossible } from "./check-settings.ts";
import { formatChange, formatMarksTable } from "./format-marks.ts";
import { addTestDownload, listHolds, repeatTestDownloads } from "./test-class.ts";
import { listWarnings } from "./warnings.ts";

const first = "01-first-node";
const second = "05-partitioning";
const due = "2027-02-01T23:59:00+01:00";
const afterDue = (days: number) => new Date(Date.parse(due) + days * 86_400_000).toISOString();
const policy: GradingPolicy = {
  chapters: { "01": { due, points: 20 }, "05": { due: afterDue(14), points: 20 } },
  late: { percentPerDay: 10, maxDays: 5 },
};

let folder: ClassFolder;
const setPolicy = (changes: Partial<GradingPolicy>) =>
  (folder = { ...folder, policy: { ...policy, ...changes } });
const setRoster = (text: string) => (folder = { ...folder, roster: parseRoster(text, "roster.csv") });

beforeEach(() => {
  const path = createTestFolder();
  const roster = parseRoster("login,name\nada,Ada", "roster.csv");
  folder = {
    path,
    root: projectRoot,
    policy,
    roster,
    log: { downloads: [] },
    downloads: [],
    platformFacts: new Map(),
    secret: "",
    chapters: [first, second],
  };
  addTestDownload(path, [first], new Date(afterDue(-30)));
});
afterEach(() => rmSync(folder.path, { recursive: true }));

/** Stores work that was submitted `days` after the first deadline, and that earns `points` of the rubric's 10. */
function submit(
  points: number,
  days: number | undefined,
  {
    submitter = "ada",
    chapter = first,
    suite = "v1",
    stretchPoints = 0,
    code = undefined as string | undefined,
    status = undefined as MoodleParticipant["status"],
  } = {},
) {
  const report = {
    part: "01.1",
    title: "",
    points,
    maxPoints: 10,
    stretch: false,
    status: "failed",
    tests: [],
  } as const;
  const part = { report, inputs: { ...sampleInputs, suite }, usedExports: [], codeHash: "" };
  const stretch = { ...part, report: { ...report, part: "01.2", points: stretchPoints, stretch: true } };
  const time = days === undefined ? undefined : new Date(afterDue(days));
  const upload = {
    owner: submitter,
    time,
    files: { "a.ts": code ?? `${points} ${stretchPoints}` },
    parts: [part, stretch],
  };
  const taken = new Date(afterDue(days ?? 1));
  if (!status) return addTestDownload(folder.path, [chapter], taken, upload);
  const moodle = [
    {
      id: "1",
      name: "Ada",
      login: "ada",
      email: "",
      group: "",
      status,
      timeMs: time?.getTime(),
    } as MoodleParticipant,
  ];
  addTestDownload(
    folder.path,
    [chapter],
    taken,
    { ...upload, entry: "Ada_1_assignsubmission_file" },
    { table: { ...emptyTable, moodle } },
  );
}

/** Updates the gradebook `days` after the first deadline. */
async function update(days = 30, downloadsAgain = true) {
  if (downloadsAgain) repeatTestDownloads(folder.path, new Date(afterDue(days)));
  const log = new GradebookStore(folder.path).readLog();
  const downloads = fileDownloads(log);
  folder = { ...folder, log, downloads, platformFacts: collectFacts(downloads) };
  const { gradebook, changes } = await updateGradebook(folder, new Date(afterDue(days)));
  const points = gradebook.rows.flatMap(({ marks }) => marks.map((mark) => mark.points));
  return {
    gradebook,
    points,
    mark: gradebook.rows[0]?.marks[0],
    changes: changes.filter(({ isFirstExport }) => !isFirstExport).map(formatChange),
  };
}

async function acceptHolds() {
  const { mark } = await update();
  folder = { ...folder, policy: { ...folder.policy, accept: mark!.holds!.map(({ name }) => name!) } };
}

test.each<[string, [points: number, days: number | undefined][], number]>([
  ["exactly at the deadline", [[9, 0]], 18],
  ["in the next minute", [[9, 1 / 1440]], 16.2],
  ["exactly five days late", [[9, 5]], 9],
  ["more than five days late", [[9, 5.01]], 0],
  [
    "on time, and again nine days later with a comment or a pulled fix",
    [
      [9, -1],
      [9, 9],
    ],
    18,
  ],
  [
    "on time, and later as untouched stubs",
    [
      [9, -2],
      [0, -1],
    ],
    18,
  ],
  [
    "on time, and late but better even after the penalty",
    [
      [5, -1],
      [10, 2],
    ],
    16,
  ],
  [
    "on time, and late but not enough better",
    [
      [9, -1],
      [10, 2],
    ],
    18,
  ],
  ["assumed to be on time", [[9, undefined]], 18],
])("the mark for work that is %s", async (_, submissions, expected) => {
  for (const [points, days] of submissions) submit(points, days);
  expect((await update()).points).toEqual([expected]);
});

test("work that is assumed to be on time takes its real time once the instructor confirms that", async () => {
  submit(9, undefined);
  submit(9, 1);
  const { mark } = await update();
  expect(mark?.status).toBe("held");
  setPolicy({ setAside: mark!.holds!.map(({ name }) => name!) });
  expect((await update()).points).toEqual([16.2]);
});

test("each chapter has its own time, so submitting 05 doesn't make 01 late", async () => {
  submit(9, -1);
  await update();
  submit(10, 13, { chapter: second });
  submit(3, 12.9);
  expect(await update()).toMatchObject({ points: [18, 20], changes: [] });
});

test("work that is too late is shown instead of stubs that were on time, to explain the 0", async () => {
  submit(0, -1);
  submit(9, 9);
  expect((await update()).mark?.submission).toMatchObject({ rawPoints: 18, penaltyPercent: 100, points: 0 });
});

test("no work is pending until the deadline and 0 after it, but rejected work is never 0", async () => {
  expect((await update(-1)).mark).toMatchObject({ status: "pending", points: undefined });
  expect((await update(1)).mark?.history.at(-1)).toMatchObject({
    status: "missing",
    points: 0,
    reasons: ["no work by the deadline"],
  });
  addTestDownload(folder.path, [first], new Date(afterDue(1)), {
    owner: "ada",
    failure: "The archive is damaged.",
  });
  const { mark, gradebook } = await update();
  expect(mark).toMatchObject({ status: "held", points: undefined });
  expect(listHolds(gradebook)).toEqual([
    expect.stringMatching(/^Assignment 01: ada: .* The archive is damaged/),
  ]);
  submit(9, 1);
  expect((await update()).mark?.status, "the damaged one may have been punctual").toBe("held");
  submit(10, 0);
  expect((await update()).mark).toMatchObject({ status: "graded", points: 20 });
});

test("every change keeps the old mark and names its cause, and only its cause", async () => {
  const expectChange = async (change: string) =>
    expect((await update()).changes).toEqual([`ada, assignment 01: ${change}`]);
  await update();
  submit(5, 2, { code: "" });
  await expectChange("0 → 8 (new submission)");
  submit(10, 2, { code: "", suite: "v2" });
  await expectChange("8 → 16 (suite of 01.1 changed)");
  submit(10, 2, { code: "", suite: "v3" });
  expect((await update()).changes).toEqual([]);
  setPolicy({ late: { percentPerDay: 20 } });
  await expectChange("16 → none (held)");
  await acceptHolds();
  await expectChange("none → 12 (no longer held)");
  setPolicy({ chapters: { "01": { due: afterDue(1), points: 20 } } });
  await expectChange(`12 → 18 (deadline moved to ${afterDue(1)})`);
  setPolicy({ extensions: [{ for: "Ada", chapter: "01", due: afterDue(3), reason: "confidential" }] });
  await expectChange(`18 → 20 (extension until ${afterDue(3)})`);
  setPolicy({ ...folder.policy, overrides: [{ for: "ada", chapter: "01", points: 5, reason: "Copied." }] });
  await expectChange("20 → 5 (override: Copied.)");
  expect((await update()).mark?.history.map(({ points }) => points)).toEqual([
    0,
    8,
    16,
    undefined,
    12,
    18,
    20,
    5,
  ]);
});

test("a team shares its work and extensions, and a member's override beats the team's", async () => {
  setRoster("login,name,team\nada,A,red\nbob,B,red\ncy,C,");
  submit(9, 2, { submitter: "red" });
  const extensions = [{ for: "bob", chapter: "01", due: afterDue(1) }];
  setPolicy({ extensions });
  expect(formatMarksTable((await update()).gradebook, [first])).toEqual([
    "Student  01 (20)",
    "ada         16.2  team red, 1 day late (18 - 10%), extension",
    "bob         16.2  team red, 1 day late (18 - 10%), extension",
    "cy             0  missing",
  ]);
  const override = { chapter: "01", reason: "Agreed." };
  setPolicy({
    overrides: [
      { ...override, for: "red", points: 10 },
      { ...override, for: "bob", points: 200 },
    ],
  });
  expect((await update()).points).toEqual([10, 200, 0]);
});

test("changing teams from a later chapter on keeps earlier marks", async () => {
  setRoster("login,name,team\nada,A,red\nbob,B,blue");
  submit(9, 0, { submitter: "red" });
  submit(2, 0, { submitter: "blue" });
  await update();
  setRoster("login,name,team,team 05\nada,A,red,blue\nbob,B,blue,");
  submit(7, 1, { submitter: "blue", chapter: second });
  expect(await update()).toMatchObject({ points: [18, 14, 4, 14], changes: [] });
});

test("a student who drops leaves the gradebook, and returns with their marks and history", async () => {
  submit(9, 0);
  await update();
  setRoster("login,name,status\nada,A,dropped\nbob,B,");
  const { gradebook, points } = await update();
  expect([points, listWarnings(gradebook)]).toEqual([[0], []]);
  setRoster("login,name\nbob,B");
  expect(listHolds((await update()).gradebook), "bob may be her new login").toEqual([
    expect.stringMatching(/: bob: The entry ada /),
  ]);
  setRoster("login,name\nADA,A");
  expect((await update(40)).mark?.history).toEqual([
    { time: afterDue(30), status: "graded", points: 18, reasons: [] },
  ]);
});

test("undated work that was collected before there was a deadline is held once it may have missed one", async () => {
  setPolicy({ chapters: { "01": { points: 20 } } });
  submit(9, undefined);
  const store = new GradebookStore(folder.path);
  store.writeLog({
    downloads: store.readLog().downloads.map((download) => ({ ...download, isOnTime: false })),
  });
  expect((await update(2, false)).points).toEqual([18]);
  setPolicy({});
  expect(listHolds((await update(2, false)).gradebook)).toEqual([expect.stringContaining("The time of ada")]);
});

test("an override above the maximum needs confirmation, and extra credit needs a stretch part", async () => {
  const override = { for: "ada", chapter: "01", points: 22, reason: "Stretch part." };
  await expect(assertPointsPossible(setPolicy({ overrides: [override] }))).rejects.toThrow(
    "overrides[0].points is 22, but chapter 01 is worth at most 20",
  );
  await assertPointsPossible(setPolicy({ overrides: [{ ...override, aboveMaximum: true }] }));
  await expect(assertPointsPossible(setPolicy({ chapters: { "01": { extraCredit: 2 } } }))).rejects.toThrow(
    "the chapter has no stretch parts",
  );
  const chapters = { "03": { points: 20, extraCredit: 2 } };
  setPolicy({ chapters, overrides: [{ ...override, chapter: "03" }] });
  await assertPointsPossible({ ...folder, chapters: ["03-leader-follower"] });
});

test("stretch parts count only as extra credit, to which the late penalty applies", async () => {
  submit(10, 1, { stretchPoints: 5 });
  expect((await update()).points).toEqual([18]);
  setPolicy({ chapters: { "01": { due, points: 20, extraCredit: 4 } } });
  expect((await update()).changes).toEqual([
    "ada, assignment 01: 18 → 19.8 (stretch parts are now worth 4 points)",
  ]);
});

test("a required stretch part counts toward the chapter's points", async () => {
  submit(10, 0, { stretchPoints: 5 });
  expect((await update()).points).toEqual([20]);
  setPolicy({ chapters: { "01": { due, points: 20, requiredStretch: "01.2" } } });
  expect((await update()).changes).toEqual(["ada, assignment 01: 20 → 15 (01.2 is now required)"]);
  setPolicy({});
  expect((await update()).changes).toEqual(["ada, assignment 01: 15 → 20 (01.2 is now optional)"]);
});

test("only the assigned parts count, and the others can earn extra credit", async () => {
  submit(10, 0, { stretchPoints: 5 });
  await update();
  setPolicy({ chapters: { "01": { due, points: 20, parts: ["01.2"] } } });
  expect((await update()).changes).toEqual(["ada, assignment 01: 20 → 10 (assigned parts are now 01.2)"]);
  await assertPointsPossible(setPolicy({ chapters: { "01": { due, parts: ["01.2"], extraCredit: 3 } } }));
  const { points } = findPart(await loadRubric(projectRoot, first), "01.2");
  expect((await update()).mark).toMatchObject({ maxPoints: points, points: points / 2 + 3 });
});

test("assigned parts must be in their chapter, and include those that the project runs on", async () => {
  await expect(assertPointsPossible(setPolicy({ chapters: { "01": { parts: ["05.1"] } } }))).rejects.toThrow(
    'got "05.1"',
  );
  setPolicy({ chapters: { 14: { parts: ["14.1"] }, 19: {} } });
  await expect(assertPointsPossible({ ...folder, chapters: ["19-your-database"] })).rejects.toThrow(
    "own 14.2, 14.3",
  );
});

test("a required stretch part must exist, and can't also earn extra credit", async () => {
  const check = (chapter: GradingPolicy["chapters"][string]) =>
    assertPointsPossible({ ...setPolicy({ chapters: { "03": chapter } }), chapters: ["03-leader-follower"] });
  await check({ requiredStretch: "03.9" });
  await expect(check({ requiredStretch: "03.7" })).rejects.toThrow('stretch parts (03.9), got "03.7"');
  await expect(check({ requiredStretch: "03.9", extraCredit: 2 })).rejects.toThrow(
    "no stretch parts that are optional",
  );
});

test("a draft counts unless the policy ignores drafts, until it is submitted", async () => {
  submit(9, -1, { status: "draft" });
  expect((await update()).points).toEqual([18]);
  setPolicy({ drafts: "ignore" });
  await acceptHolds();
  expect((await update()).points).toEqual([0]);
  submit(9, -0.5, { status: "submitted" });
  expect((await update()).changes).toEqual(["ada, assignment 01: 0 → 18 (new submission)"]);
});

test("an extension can name several students, a section, and several chapters or all of them", () => {
  setRoster("login,name,section\nada,A,\nbob,B,Lab 1\ncy,C,Lab 1\ndee,D,\neve,E,");
  const until = "2027-02-05T12:00:00Z";
  setPolicy({
    chapters: { "01": { due }, "05": { due: "2027-02-27T23:59:00+01:00" } },
    extensions: [
      { for: ["ada", "bob"], chapter: ["01"], days: 3 },
      { section: "lab 1", days: 2 },
      { for: "dee", due: until },
    ],
  });
  const list = (chapter: string) =>
    listSubmitters(folder.roster, chapter).map((submitter) => getDeadline(folder.policy, submitter, chapter));
  const at = (day: string) => `2027-${day}T23:59:00+01:00`;
  expect(list(first)).toEqual([at("02-04"), at("02-04"), at("02-03"), until, due]);
  expect(list(second)).toEqual(["02-27", "03-01", "03-01", "02-27", "02-27"].map(at));
});

const withBudget = { late: { percentPerDay: 10, maxDays: 5, graceDays: 3 } };

test("late days that help equally go to the earlier deadline, and an extension refunds them", async () => {
  setPolicy(withBudget);
  submit(10, 2);
  submit(10, 14 + 3, { chapter: second });
  expect((await update()).points).toEqual([20, 16]);
  setPolicy({ ...withBudget, extensions: [{ for: "ada", chapter: "01", days: 2 }] });
  expect((await update()).changes).toEqual(["ada, assignment 05: 16 → 20 (free late days now cover 3)"]);
  setPolicy({
    ...withBudget,
    chapters: { "01": { due, points: 20 }, "05": { due: afterDue(-1), points: 20 } },
  });
  submit(10, 1.9, { chapter: second, code: "earlier" });
  expect((await update()).points).toEqual([16, 20]);
});

test.each<[string, [points: number, days: number][]]>([
  ["is too late to count", [[10, 6]]],
  ["earns no points", [[0, 2]]],
  [
    "is no better than the work that was on time",
    [
      [9, 0],
      [9, 2],
    ],
  ],
])("no late days are spent on work that %s", async (_, submissions) => {
  setPolicy(withBudget);
  for (const [points, days] of submissions) submit(points, days);
  expect((await update()).mark?.lateDays?.left).toBe(3);
});

test("the members of a team spend their own late days", async () => {
  setPolicy(withBudget);
  setRoster("login,name,team 05\nada,A,red\nbob,B,red");
  submit(10, 2);
  submit(10, 14 + 2, { submitter: "red", chapter: second });
  const { points, gradebook } = await update();
  expect(points).toEqual([20, 18, 0, 20]);
  expect(gradebook.rows.map(({ marks }) => marks[1]?.lateDays?.left)).toEqual([0, 1]);
  writeReports(gradebook);
  const grades = readFileSync(join(folder.path, "reports", "canvas", `${second}.csv`), "utf8");
  expect(grades).toMatch(/,ada,,18\s.*,bob,,20\s/s);
});

test("the solution is released exactly when nobody can earn points any more, under any policy", async () => {
  const count = (max: number) => fc.integer({ min: 0, max });
  const late = fc.record(
    { percentPerDay: fc.constantFrom(0, 10, 30, 50, 100), maxDays: count(8), graceDays: count(4) },
    { requiredKeys: ["percentPerDay"] },
  );
  const options = fc.record({ late }, { requiredKeys: [] });
  await fc.assert(
    fc.property(options, count(4), count(40), (changes, days, halfDays) => {
      const extensions = days > 0 ? [{ for: "bob", days }] : [];
      const rules = { chapters: { "01": { due, solutions: due } }, extensions, ...changes };
      const now = afterDue(halfDays / 2);
      const daysLate = countDaysLate(now, { due: afterDue(days) });
      const { penaltyPercent } = getLatePenalty(rules, daysLate, changes.late?.graceDays ?? 0);
      expect(isSolutionReleased(rules, first, new Date(now))).toBe(penaltyPercent === 100);
    }),
    { numRuns: 1000, seed: 1 },
  );
});

test("the solution waits for the late days after an extension, and reopening the chapter is reported", async () => {
  const chapters = { "01": { due, points: 20, solutions: afterDue(7) } };
  const check = async (days: number) => {
    const { gradebook } = await update(days);
    return [gradebook.columns[0]?.isSolutionReleased, ...listWarnings(gradebook)];
  };
  setPolicy({ chapters });
  expect(await check(6)).toEqual([false]);
  setPolicy({ chapters, extensions: [{ for: "ada", chapter: "01", days: 9 }] });
  expect(await check(9.05)).toEqual([
    false,
    "Chapter 01: the reference solution is withheld, because work can earn points until 2027-02-15T23:59:59+01:00.",
  ]);
  expect(await check(14.01)).toEqual([true]);
  setPolicy({ chapters, extensions: [{ for: "ada", chapter: "01", days: 20 }] });
  submit(10, 15);
  expect(await check(16)).toEqual([
    false,
    expect.stringContaining("feedback has included the reference solution since"),
    expect.stringContaining("ada, chapter 01: the work that counts was collected after"),
  ]);
});

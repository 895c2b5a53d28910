/* Marks two weeks of Raft from stored results. grading/weeks.slow.test.ts covers the way there from uploads and commits. */

import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { createTestFolder, writeFiles } from "#support/test-folder.ts";
import { createInterviewRequest } from "../interviews/prepare-interview.ts";
import { explainMark } from "../reports/marks.ts";
import { sampleInputs, samplePart, sampleSecret } from "../reports/sample-gradebook.ts";
import { toStudentView } from "../reports/student-view.ts";
import { writeReports } from "../reports/write-reports.ts";
import { emptyTable, type MoodleParticipant, type SubmissionPlatform } from "../store/download.ts";
import { readClassFolder } from "../work/class-folder.ts";
import { findMoodleAssignment } from "../work/platform-facts.ts";
import { readGradebook } from "./build-gradebook.ts";
import { assertPointsPossible } from "./check-settings.ts";
import { findSubmission } from "./find-submission.ts";
import { addTestDownload, listHolds, repeatTestDownloads } from "./test-class.ts";
import { listWarnings } from "./warnings.ts";

const path = createTestFolder();
/** Week 5 ends on day 0, and week 6 on day 7. */
const day = (number: number) => new Date(Date.parse("2027-02-14T23:59:00Z") + number * 86_400_000);
const at = (number: number) => day(number).toISOString().replace(".000", "");
const chapters = {
  11: { due: at(0), parts: ["11.1"], points: 10 },
  "12a": { due: at(0), parts: ["12.1"], points: 10 },
  "12b": { due: at(7), parts: ["12.3"], points: 10, solutions: at(7) },
};
const late = { percentPerDay: 10, maxDays: 5 };
const paxos = "11-paxos";
const week5 = "12a-raft";
const week6 = "12b-raft";

function configure(changes: object = {}, roster = "login,name\nada,Ada") {
  const policy = JSON.stringify({ partNumbering: 2, chapters, late, ...changes });
  writeFiles(path, { "class.json": policy, "roster.csv": roster, "secret.txt": sampleSecret });
  return readClassFolder(path, projectRoot);
}

beforeEach(() => {
  rmSync(path, { recursive: true, force: true });
  for (const column of [week5, week6]) addTestDownload(path, [column], day(-9));
});

/** Collects work for a column. It earns `points` of 10 in 12.1 and 12.3, or in 11.1, and hasn't started the other parts. */
function handIn(
  column: string,
  days: number | undefined,
  points: readonly number[],
  platform: SubmissionPlatform = "folder",
  submitter = "ada",
) {
  const inputs = sampleInputs;
  const parts = (column === paxos ? ["11.1"] : ["12.1", "12.3"]).map((part, i) => {
    const report = {
      ...samplePart(part, [""]),
      points: points[i] ?? 0,
      ...(points[i] !== 10 && { status: "failed" as const }),
      ...(i >= points.length && { status: "not-started" as const }),
    };
    return { report, inputs, usedExports: [], codeHash: "" };
  });
  const time = days === undefined ? undefined : day(days);
  const upload = {
    owner: submitter,
    time,
    files: { "a.ts": `${points}` },
    parts,
    isCommit: platform === "git",
  };
  addTestDownload(path, [column], day(days ?? 20), upload);
}

function read(changes: object = {}, today = 30, roster?: string) {
  repeatTestDownloads(path, day(today));
  return readGradebook(configure(changes, roster), day(today));
}

/** Returns each mark, or its status if no submission counts. */
async function listMarks(...args: Parameters<typeof read>) {
  const { rows } = await read(...args);
  return rows.flatMap(({ marks }) =>
    marks.map(({ points, status }) => (status === "graded" ? points : status)),
  );
}

test.each<[string, Parameters<typeof handIn>[], (number | string)[]]>([
  [
    "breaks 12.1 while writing 12.3",
    [
      [week5, 0, [10]],
      [week6, 7, [2, 10]],
    ],
    [10, 10],
  ],
  ["hands in week 5 three days late, together with week 6", [[week6, 3, [10, 10]]], [7, 10]],
  ["hands in only week 6, on its last day", [[week6, 7, [10, 10]]], [0, 10]],
  ["hands in only week 5", [[week5, 0, [10]]], [10, "missing"]],
  ["does both weeks in week 5", [[week5, 0, [10, 10]]], [10, 10]],
  ["does both weeks in week 5, at an unknown time", [[week5, undefined, [10, 10]]], [10, 10]],
  [
    "repairs 12.1 two days into week 6",
    [
      [week5, 0, [4]],
      [week6, 2, [10, 3]],
      [week6, 8, [10, 10]],
    ],
    [8, 9],
  ],
  [
    "hands in the same file twice, at unknown times",
    [
      [week6, undefined, [10, 10]],
      [week5, undefined, [10, 10]],
    ],
    [10, 10],
  ],
  ["commits nothing for week 6", [[week6, 0, [10], "git"]], [10, "missing"]],
])("the marks of a student who %s", async (_, submissions, expected) => {
  for (const submission of submissions) handIn(...submission);
  expect(await listMarks()).toEqual(expected);
});

test("work that is only known to have met week 6's deadline counts for week 5 once it has a time", async () => {
  handIn(week6, undefined, [10, 10]);
  expect(await listMarks()).toEqual(["held", 10]);
  expect(listHolds(await read())).toEqual([
    expect.stringMatching(/: ada: .* might earn more in 12a, but has no time/),
  ]);
  handIn(week6, 1, [10, 10]);
  expect([await listMarks(), listWarnings(await read())]).toEqual([[9, 10], []]);
});

test("week 5's work doesn't give a 0 to a week 6 that is extended or rejected", async () => {
  handIn(week5, 0, [10]);
  expect(await listMarks({ extensions: [{ for: "ada", chapter: "12b", days: 3 }] }, 8)).toEqual([
    10,
    "pending",
  ]);
  addTestDownload(path, [week6], day(8), { owner: "ada", failure: "It is damaged." });
  expect(await listMarks()).toEqual([10, "held"]);
});

test("an extension, an override, an excusal and an attempt each concern one installment", async () => {
  handIn(week5, 1, [10]);
  handIn(week6, 8, [10, 10]);
  expect(await listMarks({ maxAttempts: 1 })).toEqual([9, 9]);
  expect(await listMarks({ extensions: [{ for: "ada", chapter: "12a", days: 1 }] })).toEqual([10, 9]);
  expect(
    await listMarks({ overrides: [{ for: "ada", chapter: "12b", adjust: -4, reason: "Copied." }] }),
  ).toEqual([9, 5]);
  expect(await listMarks({ excused: [{ for: "ada", from: "12a" }] })).toEqual([undefined, 9]);
  const moodle = [
    { id: "1", name: "", login: "ada", email: "", group: "", extension: at(8) } as MoodleParticipant,
  ];
  addTestDownload(path, [week6], day(31), undefined, { table: { ...emptyTable, moodle }, uploads: [] });
  expect(await listMarks()).toEqual([9, 10]);
});

test("one free late day covers a whole week's upload, and each member of a team has the installments' marks", async () => {
  const roster = "login,name,team\nada,Ada,red\nbob,Bob,red";
  configure({}, roster);
  handIn(paxos, 1, [10], "folder", "red");
  handIn(week5, 1, [10], "folder", "red");
  handIn(week6, 8, [10, 10], "folder", "red");
  expect(await listMarks({ late: { ...late, graceDays: 1 } }, 30, roster)).toEqual([10, 10, 9, 10, 10, 9]);
});

test("the solution waits until every installment has closed", async () => {
  const listReleased = async (...args: Parameters<typeof read>) =>
    (await read(...args)).columns.map(({ isSolutionReleased }) => isSolutionReleased);
  expect(await listReleased({}, 13)).toEqual([false, true]);
  expect(await listReleased({ extensions: [{ for: "ada", chapter: "12a", days: 10 }] }, 13)).toEqual([
    false,
    false,
  ]);
});

test("feedback, exports, the total, replays and interviews use the work that counts for each installment", async () => {
  handIn(week5, 0, [10]);
  handIn(week6, 7, [2, 6]);
  const weighted = { "12a": { ...chapters["12a"], weight: 30 }, "12b": { ...chapters["12b"], weight: 10 } };
  const gradebook = await read({ chapters: weighted }, 8);
  writeReports(gradebook);
  const readReport = (file: string) => readFileSync(join(path, "reports", file), "utf8");
  expect(readReport(`${week5}/feedback/ada/12a-feedback.html`)).toMatch(/^(?!.*12\.3 Add).*12\.1 Add/s);
  expect(readReport(`${week6}/feedback/ada/12b-feedback.html`)).toMatch(/^(?!.*12\.1 Add).*12\.3 Add/s);
  expect(readReport(`canvas/${week6}.csv`)).toMatch(/,12b .*ada,,6\s/s);
  expect(readReport("canvas/total.csv")).toContain("ada,,90");
  const findCode = async (name: string) =>
    (await findSubmission(projectRoot, path, "ada", "12-raft", name)).files["a.ts"];
  expect([await findCode("12.1/test2"), await findCode("12.3"), await findCode("12")]).toEqual([
    "10",
    "2,6",
    "2,6",
  ]);
  const requests = gradebook.columns.map((column, i) =>
    createInterviewRequest(gradebook.folder, column, gradebook.rows[0]!.marks[i]!.submission!),
  );
  expect(requests.map(({ chapter, parts }) => `${chapter} ${parts.map(({ part }) => part)}`)).toEqual([
    "12-raft 12.1",
    "12-raft 12.1,12.3",
  ]);
});

test("feedback points to an earlier week's part if it is unfinished, and this week's part lost points", async () => {
  const explain = async () => explainMark(toStudentView((await read()).rows[0]!.marks[1]!)).join();
  handIn(week6, 6, [0, 3]);
  expect(await explain()).toContain("It also doesn't pass 12.1");
  handIn(week6, 7, [0, 10]);
  expect(await explain()).not.toContain("12.1");
});

test("the parts that the term project runs on may be due in any installment", async () => {
  const check = (parts: string[]) =>
    assertPointsPossible(
      configure({
        chapters: {
          "14a": { due: at(0), parts: ["14.1", "14.2", "14.3"] },
          "14b": { due: at(7), parts },
          19: {},
        },
      }),
    );
  await check(["14.4", "14.5", "14.6", "14.7"]);
  await expect(check(["14.5", "14.6", "14.7"])).rejects.toThrow("runs on the student's own 14.4");
});

test("undated work counts toward the deadlines that it is known to have met, whatever their order", async () => {
  const extensions = [{ for: "ada", chapter: "12a", days: 10 }];
  handIn(week5, undefined, [6, 10]);
  expect(await listMarks({ extensions })).toEqual([6, "held"]);
  expect(listHolds(await read({ extensions })).join()).toMatch(/ada: .* more in 12b, but has no time/);
  handIn(week6, undefined, [10, 3]);
  expect(await listMarks({ extensions })).toEqual([10, "held"]);
  const setAside = (await read({ extensions })).rows[0]!.marks[1]!.holds!.map(({ name }) => name!);
  expect(await listMarks({ extensions, setAside })).toEqual([10, 3]);
});

test("a commit that came after week 5's last attempt still counts when it is collected for week 6", async () => {
  handIn(week5, 0, [10], "git");
  handIn(week5, 4, [10, 10], "git");
  handIn(week6, 4, [10, 10], "git");
  expect(await listMarks({ maxAttempts: 1 })).toEqual([10, 10]);
  expect(listWarnings(await read({ maxAttempts: 1 }))).toEqual([
    expect.stringContaining('chapter 12a: "maxAttempts"'),
  ]);
  expect((await read()).rows[0]?.marks.map((mark) => mark.otherSubmissions.length)).toEqual([1, 0]);
});

test("week 6's work doesn't give a 0 to a week 5 that was rejected", async () => {
  addTestDownload(path, [week5], day(1), { owner: "ada", failure: "It is damaged." });
  handIn(week6, 7, [10, 10]);
  expect(await listMarks()).toEqual(["held", 10]);
});

test("a chapter can't be split or joined once it has been collected", () => {
  handIn(paxos, 0, [10]);
  expect(() => configure({ chapters: { 12: { due: at(0) } } })).toThrow("collected as 12a");
  expect(() => configure({ chapters: { "11a": chapters[11] } })).toThrow("collected as 11,");
});

test("installments that may have release 1.3's part numbers are refused", () => {
  const split = { ...chapters, "12b": { due: at(7), parts: ["12.5"] } };
  expect(() => configure({ partNumbering: undefined, chapters: split })).toThrow("12.5 meant other work");
});

test("Moodle's maximum applies to the whole upload, until a worksheet covers all that is left of its deadline", () => {
  const moodle = [
    { id: "1", name: "", login: "ada", email: "", group: "", maxGrade: 100 } as MoodleParticipant,
  ];
  const passWorksheet = (columnCount: number) => {
    addTestDownload(path, [week5], day(1), undefined, { table: { ...emptyTable, moodle }, columnCount });
    return configure().platformFacts;
  };
  const platformFacts = passWorksheet(2);
  expect(findMoodleAssignment(platformFacts, [{ slug: week5 }])).toBeUndefined();
  expect(findMoodleAssignment(platformFacts, [{ slug: paxos }, { slug: week5 }])?.maxGrade).toBe(100);
  const postponed = passWorksheet(1);
  expect(findMoodleAssignment(postponed, [{ slug: week5 }])?.maxGrade).toBe(100);
});

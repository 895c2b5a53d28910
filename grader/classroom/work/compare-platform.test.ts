/* Compares class.json and the roster with what a real Moodle wrote, and with variations of that. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { createTestFolder, writeFiles } from "#support/test-folder.ts";
import { readTimes } from "../intake/times.ts";
import { type GradingPolicy, getClosingTimeMs, getDeadline } from "../settings/policy.ts";
import { listSubmitters } from "../settings/roster.ts";
import type { DownloadLog } from "../store/download.ts";
import { addDownload } from "../store/download-log.ts";
import { getDeadlineEndMs } from "../tables/class-time.ts";
import { readClassFolder } from "./class-folder.ts";
import { collectClassWork } from "./class-work.ts";
import { listMismatches } from "./compare-platform.ts";

const readExport = (name: string) =>
  readFileSync(join(import.meta.dirname, "../intake/moodle-exports", name), "utf8");
const solo = readExport("solo-worksheet.csv");
const teams = readExport("teams-worksheet.csv");
const participants = readExport("participants.csv");
const students = participants.replace(/^Pat,.*\n/m, "");
const slug = "01-first-node";
const due = "2026-12-24T23:59:00+01:00";
const path = createTestFolder();

function compare(
  times: string | readonly string[],
  { roster = students, policy = {} as Partial<GradingPolicy>, zone = "Europe/Berlin", maxPoints = 100 } = {},
) {
  const late = { percentPerDay: 10, maxDays: 5 };
  writeFiles(path, {
    "class.json": JSON.stringify({ chapters: { "01": { due } }, late, ...policy }),
    "roster.csv": roster,
    "secret.txt": "9f86d081884c7d659a2feaa0c55ad015",
  });
  const addTable = (log: DownloadLog, text: string) => {
    const timesFile = join(writeFiles(path, { times: text }), "times");
    const options = {
      root: projectRoot,
      exports: [],
      roster: { students: [], dropped: [] },
      timesFile,
      timeZone: zone || undefined,
    };
    const contents = {
      assignments: [[slug]],
      columnCount: 1,
      uploads: [],
      skipped: [],
      form: "zip" as const,
    };
    return addDownload(log, { ...contents, table: readTimes(options, slug) }, "download", new Date());
  };
  const folder = readClassFolder(path, projectRoot, {
    log: [times].flat().reduce(addTable, { downloads: [] }),
  });
  const mismatches = listMismatches(folder, {
    slug,
    deadline: { maxPoints, columns: [{ slug }] },
  });
  const doubts = [...collectClassWork(folder).get(slug)!.values()].flatMap(({ work, doubts }) =>
    doubts
      .filter(({ cause }) => !cause.includes("no download has it"))
      .map(({ cause }) => `${work.submitter.name}: ${cause}`),
  );
  return {
    folder,
    lines: [...mismatches.map(({ submitter = "-", text }) => `${submitter}: ${text}`), ...doubts],
  };
}

const matching = (...patterns: RegExp[]) => patterns.map((pattern) => expect.stringMatching(pattern));
const policy = { drafts: "grade" } as const;

test("the maximum grade, the draft and the teacher are reported, until class.json and the roster agree", () => {
  expect(compare(solo, { roster: participants, maxPoints: 50 }).lines).toEqual(
    matching(
      /^-: Moodle's maximum grade is 100, but this deadline's mark is out of 50/,
      /^draft@.* a draft/,
      /^prof@.* only students/,
    ),
  );
  expect(compare(solo, { policy }).lines).toEqual([]);
  expect(compare(teams).lines).toEqual([]);
});

test("an extension from Moodle applies, and keeps the chapter open even if its student hasn't submitted", () => {
  const waiting = solo.replace(/Submitted for grading( - Extension.*Yes,)"[^"]*"/, "No submission$1-");
  for (const worksheet of [solo, waiting]) {
    const { policy, roster } = compare(worksheet).folder;
    const deadlines = listSubmitters(roster, slug).map((submitter) => getDeadline(policy, submitter, slug));
    expect(deadlines).toEqual([due, due, "2026-12-26T23:59:00+01:00", due, due, due, due, due]);
    expect(getClosingTimeMs(policy, slug)).toBe(Date.parse("2026-12-31T23:59:59.999+01:00"));
  }
});

test("an extension that applies to nobody yet keeps the chapter open, unless its student has dropped", () => {
  const canvas = JSON.stringify([
    { user_id: 2, submitted_at: null, cached_due_date: "2026-12-26T22:59:00Z" },
  ]);
  const check = (times: string, row: string) => {
    const roster = `login,name,email,id,status\nada,A,,1,\n${row}`;
    const { folder } = compare(times, { roster, zone: times === canvas ? "" : "Europe/Berlin" });
    for (const submitter of listSubmitters(folder.roster, slug))
      expect(getDeadline(folder.policy, submitter, slug)).toBe(due);
    return (getClosingTimeMs(folder.policy, slug) - getDeadlineEndMs(due)) / 86_400_000;
  };
  expect(check(canvas, "emma,E,,2,")).toBe(7);
  expect(check(solo, "emma,E,typo@example.edu,2,")).toBe(7);
  for (const times of [canvas, solo]) expect(check(times, "emma,E,ext@example.edu,2,dropped")).toBe(5);
});

test("an extension goes to the student with its email address, even if its user name is another's login", () => {
  const worksheet = solo.replace("Status,", "Username,Status,").replace(/@example\.edu,/g, "$&ada,");
  const { folder } = compare(worksheet, { roster: "login,name,email\nada,A,\nemma,E,ext@example.edu" });
  expect(folder.policy.extensions?.map((rule) => rule.for)).toEqual(["emma"]);
});

test("a newer worksheet replaces the rows that it has, and leaves the others", () => {
  const findExtensions = (text: string) =>
    compare([solo, text])
      .folder.platformFacts.get(slug)
      ?.moodle.flatMap(({ extension }) => extension ?? []);
  expect(findExtensions(solo.replace(/.*Emma.*\n/, ""))).toHaveLength(1);
  const resubmitted = solo.replace(
    / - Extension granted.*?PM(.*Yes,)"[^"]*"/,
    '$1"Thursday, 31 December 2026, 9:00 AM"',
  );
  expect(findExtensions(resubmitted)).toEqual([]);
});

test("groups are teams only in a group assignment, and only for its chapter", () => {
  const listTeams = (worksheet: string, chapter: string) =>
    listSubmitters(compare(worksheet).folder.roster, chapter)
      .filter(({ isTeam }) => isTeam)
      .map(({ name, members }) => `${name}: ${members.map(({ login }) => login)}`);
  expect(listTeams(teams, "01")).toEqual(["Team Blue: jose@example.edu,sinead@example.edu"]);
  expect([listTeams(teams, "02"), listTeams(solo, "01")]).toEqual([[], []]);
});

const withTeams = students.replace("Groups", "Team");

test.each<[string, string, Parameters<typeof compare>[1], RegExp]>([
  ["another time zone", solo, { zone: "America/New_York" }, /^resub@.* less late than class.json makes it/],
  [
    "a later deadline",
    solo,
    { policy: { chapters: { "01": { due: "2026-12-26T23:59:00+01:00" } } } },
    /^late@.* more late than class.json makes it/,
  ],
  [
    "an earlier deadline",
    solo,
    { policy: { chapters: { "01": { due: "2026-12-24T20:00:00+01:00" } } } },
    /^resub@.* less late than class.json makes it/,
  ],
  [
    "a student who isn't on the roster",
    teams,
    { roster: students.replace(/^Lars.*\n/m, "") },
    /^-: Moodle lists Lars Late/,
  ],
  [
    "an unknown status",
    solo.replace("Draft (not submitted)", "Entwurf"),
    {},
    /^draft@.* a status that we don't know/,
  ],
  ["a scale instead of points", solo.replaceAll("100.00", ""), {}, /^-: The worksheet has no maximum grade/],
  [
    "a team in an individual assignment",
    solo,
    { roster: withTeams },
    /^Team Blue: In Moodle, no group submits/,
  ],
  [
    "a team with other members",
    teams,
    { roster: withTeams.replace("late@example.edu,", "late@example.edu,Team Blue") },
    /^Team Blue: In Moodle, Team Blue consists of jose@example.edu, sinead@example.edu, but/,
  ],
  [
    "a group whose name can't be a file name",
    teams.replaceAll("Team Blue", "../A"),
    {},
    /^jose@.* they work alone/,
  ],
])("reports %s", (_, worksheet, options, pattern) => {
  expect(compare(worksheet, options).lines).toContainEqual(expect.stringMatching(pattern));
});

test("Canvas's due dates and its own late penalty are reported", () => {
  const submissions = [
    { user_id: 1, submitted_at: "2026-12-24T10:00:00Z", cached_due_date: "2026-12-24T22:59:59Z" },
    { user_id: 2, submitted_at: null, cached_due_date: "2026-12-28T22:59:59Z" },
    { user_id: 3, submitted_at: "2026-12-25T10:00:00Z", late: true, points_deducted: 1 },
  ];
  const roster = "login,name,id\nada,A,1\nbob,B,2\ncy,C,3";
  expect(compare(JSON.stringify(submissions), { roster, zone: "" }).lines).toEqual(
    matching(/^bob: Canvas has a later due date .*2026-12-28/, /^cy: Canvas reports that it deducts/),
  );
});

test("of two worksheets that disagree about an extension, neither wins by being graded last", () => {
  const without = solo.replace(/Extension granted.*?PM/, "");
  for (const order of [
    [without, solo],
    [solo, without],
  ]) {
    const { folder, lines } = compare(order, { policy });
    expect(folder.platformFacts.get(slug)?.moodle.flatMap(({ extension }) => extension ?? [])).toHaveLength(
      1,
    );
    expect(lines).toContainEqual(
      expect.stringMatching(/^ext@.* another doesn't, and neither is provably newer/),
    );
  }
});

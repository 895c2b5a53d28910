import * as fc from "fast-check";
import { expect, inject, test } from "vitest";
import { sum } from "#engine/runner/score.ts";
import { sampleGradebook, sampleInputs, samplePart } from "../reports/sample-gradebook.ts";
import { findExtension, getDeadline } from "../settings/policy.ts";
import { listSubmitters } from "../settings/roster.ts";
import type { StoredResult } from "../store/results.ts";
import { addDays, countDaysLate, getDeadlineEndMs, resolveTime, toLocalTime } from "../tables/class-time.ts";
import type { CollectedWork } from "../work/class-work.ts";
import { noRemarks } from "../work/column-work.ts";
import { groupIntoAssignments } from "./assignments.ts";
import type { MarkSource } from "./eligible-work.ts";
import type { GradebookColumn } from "./mark-types.ts";
import { computeMarks } from "./marks.ts";
import { roundPoints } from "./points.ts";

const timeZone = "America/New_York";
const options = { seed: 1, numRuns: inject("tier") === "full" ? 600 : 60 };

test.each([
  ["2026-10-31T23:59", "2026-10-31T23:59:59.999-04:00", 0],
  ["2026-10-31T23:59", "2026-11-01T00:00:00-04:00", 1],
  ["2026-10-31T23:59:30", "2026-10-31T23:59:31-04:00", 1],
  ["2026-10-31T23:59", "2026-11-01T23:59:59-05:00", 1],
  ["2026-10-31T23:59", "2026-11-02T00:00:00-05:00", 2],
  ["2027-03-13T23:59", "2027-03-15T00:00:00-04:00", 2],
  ["2026-11-01T01:50", "2026-11-02T01:30:00-05:00", 1],
  ["2026-11-01T01:10-05:00", "2026-11-02T01:30:00-05:00", 1],
])("in New York, work that is due at %s and arrives at %s is %i days late", (due, time, days) => {
  expect(countDaysLate(time, { timeZone, due: /-05:00$/.test(due) ? due : resolveTime(due, timeZone) })).toBe(
    days,
  );
});

const between = (min: number, max: number) => fc.integer({ min, max });
/** Lord Howe Island moves its clocks by half an hour, and Chile does so at midnight. */
const clockChange = fc.constantFrom(
  { timeZone, changeMs: Date.parse("2026-11-01T06:00Z") },
  { timeZone, changeMs: Date.parse("2027-03-14T07:00Z") },
  { timeZone: "Australia/Lord_Howe", changeMs: Date.parse("2027-04-03T15:00Z") },
  { timeZone: "America/Santiago", changeMs: Date.parse("2026-09-06T04:00Z") },
);
/** Generates a distance from the change in milliseconds, which ends near the same time of day. */
const distance = (minDays: number, maxDays: number) =>
  fc
    .tuple(between(minDays, maxDays), between(-8, 8))
    .map(([days, steps]) => (1440 * days + 10 * steps) * 60_000);

test("a late day ends where addDays says, so a chapter closes when the last one does", async () => {
  const property = fc.property(clockChange, distance(-2, 0), between(0, 3), (zone, dueMs, days) => {
    const clock = { ...zone, due: toLocalTime(zone.changeMs + dueMs, zone) };
    const endMs = addDays(getDeadlineEndMs(clock.due), days, clock);
    expect([endMs, endMs + 1].map((ms) => countDaysLate(new Date(ms).toISOString(), clock))).toEqual([
      days,
      days + 1,
    ]);
  });
  await fc.assert(property, options);
});

const logins = ["ada", "bob", "cy"];
const numbers = ["01", "02", "03"];
const three = <Value>(value: fc.Arbitrary<Value>) => fc.tuple(value, value, value);
const owner = { student: between(0, 2), chapter: between(0, 2) };
const submission = fc.record({ ...owner, timeMs: distance(-1, 3), points: between(0, 10) });
const extension = fc.record({ ...owner, dueMs: distance(-1, 2), days: between(0, 2) });
const term = fc.record({
  zone: clockChange,
  chapters: three(
    fc.record({ dueMs: fc.oneof(fc.constant(0), distance(-2, 0)), maxPoints: between(1, 110) }),
  ),
  teams: three(three(fc.constantFrom(undefined, "red", "blue"))),
  late: fc.record({
    percentPerDay: fc.constantFrom(0, 10, 35, 100),
    maxDays: between(2, 6),
    graceDays: between(0, 4),
  }),
  submissions: fc.array(submission, { minLength: 5, maxLength: 12 }),
  extensions: fc.array(extension, { maxLength: 2 }),
});
type Term = typeof term extends fc.Arbitrary<infer Value> ? Value : never;

/** Returns each student's marks. */
function markTerm({ zone, chapters, teams, late, submissions, extensions }: Term) {
  const toTime = (ms: number) => toLocalTime(zone.changeMs + ms, zone);
  const students = logins.map((login, i) => ({
    login,
    name: login,
    teams: numbers.map((from, j) => ({ from, team: teams[i]?.[j] })),
  }));
  const [sample] = sampleGradebook("", []).columns as [GradebookColumn];
  const columns = chapters.map(({ dueMs, maxPoints }, i) => ({
    ...sample,
    slug: numbers[i]!,
    due: toTime(dueMs),
    maxPoints,
  }));
  const policy = {
    timeZone: zone.timeZone,
    late,
    chapters: Object.fromEntries(columns.map(({ slug, due }) => [slug, { due }])),
    extensions: extensions.map(({ student, chapter, dueMs, days }) => ({
      for: logins[student]!,
      chapter: numbers[chapter]!,
      ...(days > 0 ? { days } : { due: toTime(dueMs) }),
    })),
  };
  const roster = { students, dropped: [] };
  const stored = submissions.map(({ student, chapter, timeMs }, i) => ({
    id: `${i}`,
    version: { chapter: numbers[chapter]!, folder: `${i}`, code: `${i}` },
    origin: { platform: "folder" as const, entries: [] },
    submittedAt: toTime(timeMs),
    receivedAt: "",
    isForOtherColumn: false,
    attemptsOf: numbers[chapter]!,
    owner: teams[student]?.[chapter] ?? logins[student]!,
  }));
  const collect = (column: string) =>
    listSubmitters(roster, column).map((submitter): [string, CollectedWork] => {
      const own = stored.filter(
        ({ version, owner }) => version.chapter === column && owner === submitter.name,
      );
      const deadline = {
        due: getDeadline(policy, submitter, column),
        extension: findExtension(policy, submitter, column),
      };
      const work = {
        ...deadline,
        column,
        submitter,
        submissions: own,
        timeZone: undefined,
        checkedMs: Infinity,
      };
      return [submitter.name, { work: { ...work, remarks: noRemarks }, doubts: [] }];
    });
  const store: MarkSource = {
    getPath: () => "",
    readResult: ({ folder }): StoredResult => {
      const report = { ...samplePart("01.1", [""]), points: submissions[Number(folder)]!.points };
      const inputs = sampleInputs;
      return { filesHash: "", parts: [{ report, inputs, usedExports: [], codeHash: "" }] };
    },
    readFiles: () => ({}),
    readExplanations: () => ({}),
  };
  const folder = { policy, roster, log: { downloads: [] }, platformFacts: new Map() };
  const classWork = new Map(numbers.map((column) => [column, new Map(collect(column))]));
  return computeMarks(store, folder, classWork, groupIntoAssignments(folder, columns), new Date(2e12)).map(
    ({ assignments, lateDays }) =>
      assignments.flatMap(({ columns }) => columns).map(({ mark }) => ({ ...mark, lateDays })),
  );
}

const getTotal = (marks: readonly { points: number | undefined }[]) =>
  roundPoints(sum(marks.map(({ points = 0 }) => points)));

test("adding a submission or an extension never lowers anybody's total", async () => {
  const property = fc.property(term, submission, extension, (before, work, granted) => {
    const totals = markTerm(before).map(getTotal);
    for (const change of [
      { submissions: [...before.submissions, work] },
      { extensions: [...before.extensions, granted] },
    ])
      for (const [i, marks] of markTerm({ ...before, ...change }).entries())
        expect(getTotal(marks)).toBeGreaterThanOrEqual(totals[i]!);
  });
  await fc.assert(property, options);
});

test("each total is the best that any choice of submissions and late days gives", async () => {
  const property = fc.property(term, (generated) => {
    const { percentPerDay, maxDays, graceDays } = generated.late;
    const deadlines = generated.chapters.map(({ dueMs }) => dueMs);
    const getBest = (mark: ReturnType<typeof markTerm>[number][number], days: number) =>
      Math.max(
        0,
        ...[mark.submission ?? [], mark.otherSubmissions]
          .flat()
          .filter(({ daysLate }) => daysLate <= maxDays)
          .map(({ rawPoints, daysLate }) =>
            roundPoints(rawPoints * (1 - (Math.max(0, daysLate - days) * percentPerDay) / 100)),
          ),
      );
    for (const marks of markTerm(generated)) {
      const search = ([dueMs, ...rest]: number[], left: number): number => {
        if (dueMs === undefined) return 0;
        const due = marks.filter(({ column }) => deadlines[numbers.indexOf(column)] === dueMs);
        const totals = Array.from(
          { length: left + 1 },
          (_, days) => sum(due.map((mark) => getBest(mark, days))) + search(rest, left - days),
        );
        return Math.max(...totals);
      };
      expect(getTotal(marks)).toBe(roundPoints(search([...new Set(deadlines)], graceDays)));
      const spent = sum(
        [...new Set(deadlines)].map((dueMs) =>
          Math.max(
            ...marks.map(({ column, submission }) =>
              deadlines[numbers.indexOf(column)] === dueMs ? (submission?.graceDays ?? 0) : 0,
            ),
          ),
        ),
      );
      expect(spent + (marks[0]?.lateDays?.left ?? 0)).toBe(graceDays);
    }
  });
  await fc.assert(property, options);
});

/*
 * Plays generated terms, and compares the exported files with a calculation that shares no code with the gradebook. Every step
 * is previewed first. Only unpacking an upload and running its tests are left out.
 */

import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { afterAll, expect, inject, test, vi } from "vitest";
import { storeIntake, updateGradebook } from "#classroom/gradebook/build-gradebook.ts";
import type { ClassFolder } from "#classroom/gradebook/class-folder.ts";
import { recordPublication } from "#classroom/gradebook/export-history.ts";
import { formatChange } from "#classroom/gradebook/format-marks.ts";
import { GradebookStore, hashJson } from "#classroom/gradebook/store.ts";
import { gradeClass } from "#classroom/grading/batch.ts";
import type { JobRunner } from "#classroom/grading/job.ts";
import { TestClass } from "#classroom/grading/test-class.ts";
import { type ClaimedEntry, judgeSubmission } from "#classroom/intake/judge-submission.ts";
import { SubmissionError } from "#classroom/intake/select-files.ts";
import { readTimes } from "#classroom/intake/times.ts";
import { samplePart } from "#classroom/reports/sample-gradebook.ts";
import { writeReports } from "#classroom/reports/write-reports.ts";
import { previewMarks } from "./class-output.ts";

const toDate = (day: number) => new Date(Date.parse("2024-02-14T12:00:00Z") + day * 86_400_000);
const logins = ["ada", "bob"];
const weeks = [
  ["90", "91a"],
  ["91b", "92"],
];
const keys = weeks.flat();
const parts: Record<string, string> = { 90: "90.1", "91a": "91.1", "91b": "91.2", 92: "92.1" };
const toNumber = (key: string) => key.slice(0, 2);

const course = new TestClass({ chapters: { 90: {}, 91: {}, 92: {} } }, "login,name\nada,Ada\nbob,Bob");
afterAll(() => course.close());

const login = fc.constantFrom(...logins);
const key = fc.constantFrom(...keys);
const week = fc.nat(1);
const score = fc.constantFrom(0, 4, 10);
/** A chapter is either in the archive, left out of it, or in it with two versions of a file. */
const chapterState = fc.constantFrom("present", "present", "present", "absent", "absent", "ambiguous");
const upload = fc.record({
  // A misdirected archive is the one that the student made for the other week.
  kind: fc.constantFrom("readable", "readable", "readable", "damaged", "empty", "misdirected"),
  states: fc.tuple(chapterState, chapterState),
  scores: fc.record({ "90.1": score, "91.1": score, "91.2": score, "92.1": score }),
});
const event = fc.oneof(
  {
    weight: 7,
    arbitrary: fc.record({
      type: fc.constant("collect" as const),
      week,
      waitDays: fc.nat(3),
      uploads: fc.record({ ada: upload, bob: upload }, { requiredKeys: ["ada"] }),
    }),
  },
  fc.record({ type: fc.constant("take back" as const), index: fc.nat(9) }),
  fc.record({ type: fc.constant("weigh" as const), key, weight: fc.constantFrom(5, 20, 45) }),
  fc.record({ type: fc.constant("extend" as const), login, key, days: fc.constantFrom(1, 4) }),
  fc.record({ type: fc.constant("excuse" as const), login, key }),
  fc.record({ type: fc.constant("override" as const), login, week, points: fc.constantFrom(0, 7) }),
  fc.record({ type: fc.constant("penalize" as const), percent: fc.constantFrom(0, 25, 100) }),
  fc.record({ type: fc.constant("move 92" as const) }),
);
type TermEvent = typeof event extends fc.Arbitrary<infer Value> ? Value : never;
type Upload = typeof upload extends fc.Arbitrary<infer Value> ? Value : never;

/** One run of the command. Its uploads were handed in on its day. */
interface Collection {
  readonly number: number;
  readonly week: number;
  readonly day: number;
  readonly uploads: { readonly [login: string]: Upload | undefined };
}

/** Everything that the instructor has done so far. */
class Term {
  collections: Collection[] = [];
  today = -1;
  percentPerDay = 10;
  readonly weights: Record<string, number> = { 90: 45, "91a": 5, "91b": 30, 92: 20 };
  readonly dueDays: Record<string, number> = { 90: 0, "91a": 0, "91b": 4, 92: 4 };
  /** These three are keyed by a login and a chapter or assignment, as in "ada 91a". */
  readonly extraDays = new Map<string, number>();
  readonly excused = new Set<string>();
  readonly overrides = new Map<string, number>();

  listAssignments(): string[][] {
    const days = new Set(keys.map((one) => this.dueDays[one]));
    return [...days].map((day) => keys.filter((one) => this.dueDays[one] === day));
  }

  isCollected(key: string): boolean {
    return this.collections.some(({ week }) => weeks[week]!.includes(key));
  }

  isCollectedAfterDeadline(name: string, key: string, collections: readonly Collection[]): boolean {
    const dueDay = this.dueDays[key]! + (this.extraDays.get(`${name} ${key}`) ?? 0);
    return collections.some(({ week, day }) => weeks[week]!.includes(key) && day > dueDay);
  }

  /** Writes class.json, without the overrides that it would be refused for. */
  savePolicy(): ClassFolder {
    const names = this.listAssignments().map((group) => group.join("+"));
    const split = (id: string) => id.split(" ") as [string, string];
    for (const [name, assignment] of [...this.overrides.keys()].map(split))
      if (
        !names.includes(assignment) ||
        assignment.split("+").every((one) => this.excused.has(`${name} ${one}`))
      )
        this.overrides.delete(`${name} ${assignment}`);
    const describe = (one: string) => ({
      due: toDate(this.dueDays[one]!).toISOString().replace(".000", ""),
      parts: [parts[one]!],
      points: 10,
      weight: this.weights[one]!,
    });
    course.setPolicy({
      chapters: Object.fromEntries(keys.map((one) => [one, describe(one)])),
      late: { percentPerDay: this.percentPerDay, maxDays: 5 },
      extensions: [...this.extraDays].map(([id, days]) => ({
        for: split(id)[0],
        chapter: split(id)[1],
        days,
      })),
      excused: [...this.excused].map((id) => ({ for: split(id)[0], from: split(id)[1] })),
      overrides: [...this.overrides].map(([id, points]) => ({
        for: split(id)[0],
        assignment: split(id)[1],
        points,
        reason: "Oral.",
      })),
    });
    return course.folder;
  }
}

/** Returns what an archive has for a chapter that it was collected for. */
function getState({ kind, states }: Upload, week: number, number: string): string {
  if (kind === "damaged" || kind === "empty") return "absent";
  const packed = weeks[kind === "misdirected" ? 1 - week : week]!.map(toNumber);
  return states[packed.indexOf(number)] ?? "absent";
}

/** An archive with nothing for the week is rejected as a whole. */
function isRejected(upload: Upload, week: number, key: string): boolean {
  const isUseless = weeks[week]!.every((one) => getState(upload, week, toNumber(one)) === "absent");
  return isUseless || getState(upload, week, toNumber(key)) === "ambiguous";
}

function hasWorkOn(upload: Upload, week: number, assignment: readonly string[]): boolean {
  return assignment.some((one) => getState(upload, week, toNumber(one)) === "present");
}

/** Returns the points of each upload that is work on a chapter or installment, as the class reference describes them. */
function listEarnings(term: Term, name: string, key: string, collections = term.collections) {
  const dueDay = term.dueDays[key]! + (term.extraDays.get(`${name} ${key}`) ?? 0);
  return collections.flatMap(({ week, day, uploads }) => {
    const upload = uploads[name];
    const isRead = weeks[week]!.map(toNumber).includes(toNumber(key));
    if (!upload || !isRead || getState(upload, week, toNumber(key)) !== "present") return [];
    const daysLate = Math.max(0, day - dueDay);
    const percent = daysLate > 5 ? 0 : Math.max(0, 100 - daysLate * term.percentPerDay);
    const points = (upload.scores[parts[key] as "90.1"] * percent) / 100;
    return points > 0 || weeks[week]!.includes(key) ? [points] : [];
  });
}

function computeChapter(
  term: Term,
  name: string,
  key: string,
  assignment: readonly string[],
): number | undefined {
  if (!term.isCollected(key)) return undefined;
  const earnings = listEarnings(term, name, key);
  if (earnings.length > 0) return Math.max(...earnings);

  // This replays the term as "Rejected uploads" in the class reference tells it.
  let state: "open" | "waiting" | "stands" = "open";
  for (const [i, { week, uploads }] of term.collections.entries()) {
    const upload = uploads[name];
    if (!upload || !weeks[week]!.includes(key)) continue;
    if (!isRejected(upload, week, key)) {
      if (hasWorkOn(upload, week, assignment)) return 0;
    } else if (state === "open") {
      const earlier = term.collections.slice(0, i);
      const hasPoints = assignment.some(
        (one) => term.isCollected(one) && listEarnings(term, name, one, earlier).some(Boolean),
      );
      state = hasPoints && term.isCollectedAfterDeadline(name, key, earlier) ? "stands" : "waiting";
    }
  }
  return state === "waiting" ? undefined : 0;
}

const round = (value: number) => Math.round(value * 100 + 1e-7) / 100;
const add = (values: readonly number[]) => values.reduce((a, b) => a + b, 0);

/** Returns the cells that the files for Canvas should have, by a name such as "ada, assignment 90+91a". */
function computeExports(term: Term): Map<string, string> {
  const cells = new Map<string, string>();
  const totals = logins.map(() => ({ earned: 0, possible: 0 }));
  const addColumn = (subject: string, max: number, marks: readonly (number | "excused")[]) => {
    const isExported =
      marks.some((mark) => Number.isFinite(mark)) || marks.every((mark) => mark === "excused");
    for (const [i, mark] of marks.entries())
      if (isExported && !Number.isNaN(mark)) cells.set(`${logins[i]}, ${subject}`, `${mark} of ${max}`);
  };
  for (const assignment of term.listAssignments()) {
    const max = add(assignment.map((one) => term.weights[one]!));
    const isStarted = term.collections.some(({ week }) =>
      weeks[week]!.some((one) => assignment.includes(one)),
    );
    const marks = logins.map((name, i) => {
      const counted = assignment.filter((one) => !term.excused.has(`${name} ${one}`));
      if (counted.length === 0) return "excused";
      const possible = add(counted.map((one) => term.weights[one]!));
      // A missing mark is NaN, which spreads to every sum that needs it.
      const weigh = (one: string) =>
        round(((computeChapter(term, name, one, assignment) ?? Number.NaN) * term.weights[one]!) / 10);
      const override = isStarted ? term.overrides.get(`${name} ${assignment.join("+")}`) : undefined;
      const earned = override === undefined ? add(counted.map(weigh)) : round((override * possible) / max);
      totals[i]!.earned += earned;
      totals[i]!.possible += possible;
      return override ?? round((earned * max) / possible);
    });
    addColumn(`assignment ${assignment.join("+")}`, max, marks);
  }
  addColumn(
    "total",
    100,
    totals.map(({ earned, possible }) => (possible === 0 ? "excused" : round((100 * earned) / possible))),
  );
  return cells;
}

function readExports(): Map<string, string> {
  const folder = join(course.path, "class/reports/canvas");
  const cells = (existsSync(folder) ? readdirSync(folder) : []).flatMap((file) => {
    const [, maximums, ...rows] = course
      .read(`class/reports/canvas/${file}`)
      .trim()
      .split("\r\n")
      .map((line) => line.split(","));
    const subject = file === "total.csv" ? "total" : `assignment ${file.replace(/(-counter)?\.csv/, "")}`;
    return rows.map(
      (row) => [`${row[3]}, ${subject}`, `${row[5]?.replace("EX", "excused")} of ${maximums?.[5]}`] as const,
    );
  });
  return new Map(cells);
}

function listDifferences(before: ReadonlyMap<string, string>, after: ReadonlyMap<string, string>): string[] {
  return [...new Set([...before.keys(), ...after.keys()])]
    .filter((cell) => before.get(cell) !== after.get(cell))
    .map((cell) => {
      const sides = [before.get(cell), after.get(cell)];
      const hasNewMaximum = new Set(sides.flatMap((side) => side?.split(" of ")[1] ?? [])).size > 1;
      return `${cell}: ${sides.map((side = "none") => (hasNewMaximum ? side : side.split(" of ")[0])).join(" → ")}`;
    })
    .sort();
}

/** Gives intake what the confined reader would have found in each upload. */
function storeCollection(
  folder: ClassFolder,
  { week, day, uploads }: Omit<Collection, "number">,
  order: number,
): number {
  const chapters = weeks[week]!.map((one) => `${toNumber(one)}-counter`);
  const options = {
    root: folder.root,
    exports: [],
    chapters,
    roster: folder.roster,
    getDeadline: () => undefined,
  };
  const outcomes = folder.roster.students.flatMap((student) => {
    const upload = uploads[student.login];
    if (!upload) return [];
    const works = chapters.flatMap((chapter) => {
      const state = getState(upload, week, toNumber(chapter));
      if (state === "ambiguous")
        return { chapter, files: {}, entries: [0], problem: "There are two versions." };
      return state === "present"
        ? { chapter, files: { "add.ts": JSON.stringify(upload.scores) }, entries: [0] }
        : [];
    });
    const name = `${student.login}-${order}.zip`;
    const submitter = { name: student.login, isTeam: false, members: [student] };
    const entry = {
      name,
      ownName: name,
      kind: "file",
      platform: "gradescope",
      submitter,
      timeMs: toDate(day).getTime(),
    };
    const result = upload.kind === "damaged" ? new SubmissionError("It is damaged.") : { works, notes: [] };
    return judgeSubmission([entry as unknown as ClaimedEntry], result, options, readTimes(options, []));
  });
  const intake = {
    candidates: outcomes.flatMap(({ candidates }) => candidates),
    rejections: outcomes.flatMap(({ rejections }) => rejections),
    rows: outcomes.flatMap(({ rows }) => rows),
  };
  const columns = weeks[week]!.map((one) => `${one}-counter`);
  return storeIntake(folder, columns, intake, new Date(toDate(day).getTime() + order)).number;
}

const run: JobRunner = async (job, save) => {
  const scores = JSON.parse(job.files["add.ts"] ?? "");
  const reports = job.parts.map(({ part }) => ({ ...samplePart(part, [""]), points: scores[part] ?? 0 }));
  save({
    parts: reports.map((report) => ({ usedExports: null, codeHash: hashJson(job.files), report })),
    explanations: {},
  });
};

/** Applies an event to the term, and returns what the instructor's command does to the store. */
function play(term: Term, event: TermEvent, order: number): (folder: ClassFolder) => void {
  if (event.type === "collect") {
    term.today += event.waitDays;
    const collection = { week: event.week, day: term.today, uploads: event.uploads, number: 0 };
    term.collections.push(collection);
    return (folder) => Object.assign(collection, { number: storeCollection(folder, collection, order) });
  }
  if (event.type === "take back") {
    const [taken] = term.collections.splice(event.index % (term.collections.length || 1), 1);
    return ({ path }) => taken && new GradebookStore(path).takeBackIntake(taken.number, new Date());
  }
  if (event.type === "weigh") term.weights[event.key] = event.weight;
  else if (event.type === "extend") term.extraDays.set(`${event.login} ${event.key}`, event.days);
  else if (event.type === "excuse") term.excused.add(`${event.login} ${event.key}`);
  else if (event.type === "penalize") term.percentPerDay = event.percent;
  else if (event.type === "move 92") term.dueDays[92] = term.dueDays[92] === 4 ? 6 : 4;
  else term.overrides.set(`${event.login} ${term.listAssignments()[event.week]?.join("+")}`, event.points);
  return () => {};
}

async function checkHistory(history: readonly TermEvent[]): Promise<void> {
  for (const name of ["gradebook", "reports"])
    rmSync(join(course.path, "class", name), { recursive: true, force: true });
  const term = new Term();
  const withoutReasons = (lines: readonly string[]) =>
    lines.flatMap((line) => /(?:ada|bob), .*?(?= \(.+\)$)/.exec(line) ?? []).sort();
  for (const [order, event] of history.entries()) {
    const before = readExports();
    const changeStore = play(term, event, order);
    const folder = term.savePolicy();
    const command = async (target: ClassFolder) => {
      changeStore(target);
      await gradeClass(target, { chapters: target.chapters, jobs: 1, run });
    };
    const printed: string[] = [];
    const log = vi.spyOn(console, "log").mockImplementation((line) => printed.push(line));
    await previewMarks(folder, [], command).finally(() => log.mockRestore());
    await command(folder);
    const { gradebook, changes } = await updateGradebook(folder);
    writeReports(gradebook);
    recordPublication(folder);

    const after = readExports();
    expect(after, "the exports match the calculation").toEqual(computeExports(term));
    expect(withoutReasons(printed), "the preview lists the differences").toEqual(
      listDifferences(before, after),
    );
    expect(withoutReasons(changes.map(formatChange)), "so does the command").toEqual(
      listDifferences(before, after),
    );
    if (event.type === "collect") checkUploads(term, event, before, after);
  }
}

/** Checks the two guarantees about uploads directly, in case the calculation above shares a mistake with the gradebook. */
function checkUploads(
  term: Term,
  { week, uploads }: Pick<Collection, "week" | "uploads">,
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string>,
): void {
  for (const name of logins)
    for (const assignment of term.listAssignments().filter((group) => weeks[week]!.includes(group[0]!))) {
      const cell = `${name}, assignment ${assignment.join("+")}`;
      const upload = uploads[name];
      const counted = assignment.filter((one) => !term.excused.has(`${name} ${one}`));
      const isReadable =
        upload &&
        hasWorkOn(upload, week, assignment) &&
        !assignment.some((one) => isRejected(upload, week, one));
      if (isReadable && counted.length > 0)
        expect(after.has(cell), "a readable upload gets a mark").toBe(true);
      // A 0 for an absent chapter is provisional until a download from after the deadline, or a readable upload, confirms it.
      const earlier = term.collections.slice(0, -1);
      const isConfirmed = (one: string) =>
        term.isCollectedAfterDeadline(name, one, earlier) ||
        earlier.some((old) => {
          const own = old.week === week ? old.uploads[name] : undefined;
          return own && hasWorkOn(own, week, assignment) && !isRejected(own, week, one);
        });
      const earned = Number.parseFloat(before.get(cell) ?? "0");
      if (assignment.every(isConfirmed) && earned > 0)
        expect(
          Number.parseFloat(after.get(cell) ?? ""),
          "no upload takes away what was earned",
        ).toBeGreaterThanOrEqual(earned);
    }
}

test("the exports and the preview are right after any history of uploads, undone intakes and edits of the policy", {
  timeout: 900_000,
}, async () => {
  const histories = fc.array(event, { minLength: 3, maxLength: 9, size: "max" });
  await fc.assert(fc.asyncProperty(histories, checkHistory), {
    numRuns: inject("tier") === "full" ? 200 : 15,
  });
});

const collect = (waitDays: number, kind: Upload["kind"], states: Upload["states"]): TermEvent => ({
  type: "collect",
  week: 0,
  waitDays,
  uploads: { ada: { kind, states, scores: { "90.1": 10, "91.1": 4, "91.2": 0, "92.1": 0 } } },
});
const damaged = collect(1, "damaged", ["present", "present"]);
const partial = collect(1, "readable", ["present", "absent"]);

test.each<[string, TermEvent[], string | undefined]>([
  ["a damaged upload has no mark", [damaged], undefined],
  ["an upload without one chapter settles a damaged one", [damaged, partial], "40.5 of 50"],
  ["a damaged upload leaves an earlier mark alone", [partial, damaged], "45 of 50"],
  [
    "an unreadable chapter isn't taken for a missing one",
    [collect(1, "readable", ["present", "ambiguous"])],
    undefined,
  ],
  [
    "one override gives an empty upload its 0",
    [damaged, { type: "override", login: "ada", week: 0, points: 0 }],
    "0 of 50",
  ],
  [
    "taking back an intake restores the rejection that it settled",
    [damaged, partial, { type: "take back", index: 1 }],
    undefined,
  ],
])("%s", async (_, history, expected) => {
  await checkHistory(history);
  expect(readExports().get("ada, assignment 90+91a")).toBe(expected);
});

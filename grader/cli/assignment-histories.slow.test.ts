/*
 * Plays generated terms from real files, with the accidents of a real class. Every exported mark must be the one that the student
 * earned, by a calculation that shares no code with the gradebook, or be held. Only running the submitted code is left out.
 */

import { existsSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterAll, expect, inject, test, vi } from "vitest";
import { storeIntake, updateGradebook } from "#classroom/gradebook/build-gradebook.ts";
import { type ClassFolder, readClassFolder } from "#classroom/gradebook/class-folder.ts";
import { recordPublication } from "#classroom/gradebook/export-history.ts";
import { formatChange } from "#classroom/gradebook/format-marks.ts";
import { hashJson } from "#classroom/gradebook/hash.ts";
import { GradebookStore } from "#classroom/gradebook/store.ts";
import { gradeClass } from "#classroom/grading/batch.ts";
import type { JobRunner } from "#classroom/grading/job.ts";
import { TestClass } from "#classroom/grading/test-class.ts";
import { describeConfined } from "#classroom/intake/test-exports.ts";
import { samplePart } from "#classroom/reports/sample-gradebook.ts";
import { writeReports } from "#classroom/reports/write-reports.ts";
import { createZip } from "#classroom/write-archives.ts";
import { removePath } from "#support/move-file.mjs";
import { readDownload, readPlatformFacts } from "./class-download.ts";
import { previewMarks } from "./class-output.ts";
import { saveTable, type TestUpload, tableStyles, testPlatforms, writeDownload } from "./test-downloads.ts";

const toDate = (day: number) => new Date(Date.parse("2024-02-14T12:00:00Z") + day * 86_400_000);
const people = [
  { login: "ada", name: "Ada Adler", id: 11, email: "ada@example.edu" },
  { login: "jose", name: "José Muñoz", id: 12, email: "jose@example.edu" },
];
const weeks = [
  ["90", "91a"],
  ["91b", "92"],
];
const keys = weeks.flat();
const parts: Record<string, string> = { 90: "90.1", "91a": "91.1", "91b": "91.2", 92: "92.1" };
const toNumber = (key: string) => key.slice(0, 2);

const course = new TestClass({ chapters: { 90: {}, 91: {}, 92: {} } }, "login,name\nada,Ada");
afterAll(() => course.close());

const student = fc.constantFrom("ada", "jose");
const key = fc.constantFrom(...keys);
const week = fc.nat(1);
const score = fc.constantFrom(0, 4, 10);
/** A misdirected archive is the one for the other week, and an ambiguous one has two versions of a file. */
const accidents = [
  "damaged",
  "ambiguous",
  "empty",
  "misdirected",
  "misnamed",
  "nameless",
  "omitted",
  "untimed",
] as const;
/** What the roster can say about a student. With "renamed", they have a new login. */
const listings = ["enrolled", "absent", "dropped", "mistyped", "renamed"] as const;

function createEvents(hasAccidents: boolean) {
  const upload = fc.record({
    accident: fc.oneof(
      fc.constant("none" as const),
      hasAccidents ? fc.constantFrom(...accidents) : fc.constant("none" as const),
    ),
    chapters: fc.constantFrom([0, 1], [0, 1], [0], [1]),
    scores: fc.record({ "90.1": score, "91.1": score, "91.2": score, "92.1": score }),
  });
  const collect = fc.record({
    type: fc.constant("collect" as const),
    week,
    waitDays: fc.nat(3),
    style: fc.constantFrom(...tableStyles),
    hasStray: fc.constantFrom(false, false, hasAccidents),
    uploads: fc.record({ ada: upload, jose: upload }, { requiredKeys: ["ada"] }),
  });
  const listing = hasAccidents ? fc.constantFrom(...listings) : fc.constant("enrolled" as const);
  return fc.oneof(
    { weight: 9, arbitrary: collect },
    { weight: 3, arbitrary: fc.record({ type: fc.constant("list" as const), student, listing }) },
    { weight: 2, arbitrary: fc.record({ type: fc.constant("repeat" as const), index: fc.nat(9) }) },
    fc.record({ type: fc.constant("take back" as const), index: fc.nat(9) }),
    fc.record({ type: fc.constant("weigh" as const), key, weight: fc.constantFrom(5, 20, 45) }),
    fc.record({ type: fc.constant("extend" as const), student, key, days: fc.constantFrom(1, 4) }),
    fc.record({ type: fc.constant("excuse" as const), student, key }),
    fc.record({ type: fc.constant("override" as const), student, week, points: fc.constantFrom(0, 7) }),
    fc.record({ type: fc.constant("penalize" as const), percent: fc.constantFrom(0, 25, 100) }),
    fc.record({ type: fc.constant("move 92" as const) }),
  );
}
type TermEvent = ReturnType<typeof createEvents> extends fc.Arbitrary<infer Value> ? Value : never;
type CollectEvent = Extract<TermEvent, { type: "collect" }>;
type Upload = CollectEvent["uploads"]["ada"];
type Platform = (typeof testPlatforms)[number];

/** One download. Its uploads were handed in on its day. */
interface Collection extends CollectEvent {
  readonly order: number;
  readonly day: number;
  /** The numbers of the intakes that read it. */
  readonly numbers: Set<number>;
}

/** Everything that has happened so far. Students go by their first login. */
class Term {
  collections: Collection[] = [];
  today = -1;
  percentPerDay = 10;
  setAside: string[] = [];
  readonly weights: Record<string, number> = { 90: 45, "91a": 5, "91b": 30, 92: 20 };
  readonly dueDays: Record<string, number> = { 90: 0, "91a": 0, "91b": 4, 92: 4 };
  readonly listings: Record<string, (typeof listings)[number]> = { ada: "enrolled", jose: "enrolled" };
  /** These three are keyed by a student and a chapter or assignment, as in "ada 91a". */
  readonly extraDays = new Map<string, number>();
  readonly excused = new Set<string>();
  readonly overrides = new Map<string, number>();
  readonly platform: Platform;

  constructor(platform: Platform) {
    this.platform = platform;
  }

  getLogin(name: string): string {
    return this.listings[name] === "renamed" ? `${name}.new` : name;
  }

  listEnrolled(): string[] {
    return Object.keys(this.listings).filter((name) => !["absent", "dropped"].includes(this.listings[name]!));
  }

  listAssignments(): string[][] {
    const days = new Set(keys.map((one) => this.dueDays[one]));
    return [...days].map((day) => keys.filter((one) => this.dueDays[one] === day));
  }

  isCollected(key: string): boolean {
    return this.collections.some(({ week }) => weeks[week]!.includes(key));
  }

  /** Writes the roster and class.json, without the entries that they would be refused for. */
  save(style: (typeof tableStyles)[number]): void {
    const rows = people.flatMap(({ login, name, id, email }) => {
      const listing = this.listings[login];
      const ids = listing === "mistyped" ? [id + 50, `x${email}`] : [id, email];
      return listing === "absent"
        ? []
        : [[this.getLogin(login), name, ...ids, listing === "dropped" ? listing : ""]];
    });
    const roster = [["login", "name", "id", "email", "status"], ...rows, ["idle", "Ida Idle", 13, "", ""]];
    writeFileSync(join(course.path, "class/roster.csv"), saveTable(roster, style));
    const names = this.listAssignments().map((group) => group.join("+"));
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
    const list = <Rule>(ids: Iterable<string>, toRule: (target: string, id: string) => Rule) =>
      [...ids]
        .filter((id) => this.listings[split(id)[0]] !== "absent")
        .map((id) => ({ for: this.getLogin(split(id)[0]), ...toRule(split(id)[1], id) }));
    course.setPolicy({
      timeZone: "UTC",
      chapters: Object.fromEntries(keys.map((one) => [one, describe(one)])),
      late: { percentPerDay: this.percentPerDay, maxDays: 5 },
      extensions: list(this.extraDays.keys(), (chapter, id) => ({ chapter, days: this.extraDays.get(id)! })),
      excused: list(this.excused, (from) => ({ from })),
      overrides: list(this.overrides.keys(), (assignment, id) => ({
        assignment,
        points: this.overrides.get(id)!,
        reason: "Oral.",
      })),
      setAside: this.setAside,
    });
  }
}

const split = (id: string) => id.split(" ") as [string, string];

/** Returns the numbers of the chapters that a student meant to be in an archive. */
function listPacked({ accident, chapters }: Upload, week: number): string[] {
  if (accident === "empty") return [];
  return chapters.map((index) => toNumber(weeks[accident === "misdirected" ? 1 - week : week]![index]!));
}

/**
 * Returns whether a student's upload need not count. A later upload for the same chapters stands for one that never arrived
 * whole, and nothing says that an entry without a name is the work of someone who has other work.
 */
function isExcusable(term: Term, name: string, collection: Collection, key: string, dueDay: number): boolean {
  const { accident } = collection.uploads[name as "ada"]!;
  const others = term.collections.filter(
    (other) =>
      other !== collection &&
      other.uploads[name as "ada"] &&
      (other.week === collection.week || weeks[other.week]!.includes(key)),
  );
  if (accident === "nameless") return others.length > 0 || !weeks[collection.week]!.includes(key);
  return (
    ["damaged", "ambiguous", "omitted", "misdirected"].includes(accident) &&
    others.some(({ order, day }) => order > collection.order && day <= Math.max(dueDay, collection.day))
  );
}

/** Returns the points for a chapter or installment, as the class reference describes them, or NaN before it is collected. */
function computeChapter(term: Term, name: string, key: string, isLeast: boolean): number {
  if (!term.isCollected(key)) return Number.NaN;
  const dueDay = term.dueDays[key]! + (term.extraDays.get(`${name} ${key}`) ?? 0);
  const earnings = term.collections.map((collection) => {
    const upload = collection.uploads[name as "ada"];
    if (!upload || !listPacked(upload, collection.week).includes(toNumber(key))) return 0;
    if (isLeast && isExcusable(term, name, collection, key, dueDay)) return 0;
    const daysLate = Math.max(0, collection.day - dueDay);
    const percent = daysLate > 5 ? 0 : Math.max(0, 100 - daysLate * term.percentPerDay);
    return (upload.scores[parts[key] as "90.1"] * percent) / 100;
  });
  return Math.max(0, ...earnings);
}

const round = (value: number) => Math.round(value * 100 + 1e-7) / 100;
const add = (values: readonly number[]) => values.reduce((a, b) => a + b, 0);

/** Returns the cells that the students have earned, by a name such as "ada, assignment 90+91a". */
function computeExports(term: Term, isLeast: boolean): Map<string, string> {
  const cells = new Map<string, string>();
  for (const name of [...term.listEnrolled(), "idle"]) {
    const total = { earned: 0, possible: 0 };
    // A mark that isn't in yet is NaN, which spreads to every sum that needs it.
    const set = (subject: string, mark: number | "excused", max: number) =>
      Number.isNaN(mark) || cells.set(`${term.getLogin(name)}, ${subject}`, `${mark} of ${max}`);
    for (const assignment of term.listAssignments()) {
      const max = add(assignment.map((one) => term.weights[one]!));
      const isStarted = assignment.some((one) => term.isCollected(one));
      const counted = assignment.filter((one) => !term.excused.has(`${name} ${one}`));
      const possible = add(counted.map((one) => term.weights[one]!));
      const weigh = (one: string) =>
        round((computeChapter(term, name, one, isLeast) * term.weights[one]!) / 10);
      const override = isStarted ? term.overrides.get(`${name} ${assignment.join("+")}`) : undefined;
      const earned = override === undefined ? add(counted.map(weigh)) : round((override * possible) / max);
      total.earned += earned;
      total.possible += possible;
      const mark = counted.length === 0 ? "excused" : (override ?? round((earned * max) / possible));
      set(`assignment ${assignment.join("+")}`, mark, max);
    }
    set("total", total.possible === 0 ? "excused" : round((100 * total.earned) / total.possible), 100);
  }
  return cells;
}

/** Returns the cells of the files for Canvas that aren't blank. */
function readExports(): Map<string, string> {
  const folder = join(course.path, "class/reports/canvas");
  const cells = (existsSync(folder) ? readdirSync(folder) : []).flatMap((file) => {
    const lines = course.read(`class/reports/canvas/${file}`).trim().split("\r\n");
    const [, maximums, ...rows] = lines.map((line) => line.split(","));
    const subject = file === "total.csv" ? "total" : `assignment ${file.replace(/(-counter)?\.csv/, "")}`;
    return rows
      .filter((row) => row[5] !== "")
      .map(
        (row) =>
          [`${row[3]}, ${subject}`, `${row[5]?.replace("EX", "excused")} of ${maximums?.[5]}`] as const,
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

/** Returns a download's archives, with their accidents unless the instructor has put those right. */
function listArchives(term: Term, collection: Collection, isRepaired: boolean): TestUpload[] {
  const { week, day, order, uploads } = collection;
  return people.flatMap((person, index) => {
    const upload = uploads[person.login as "ada"];
    if (!upload) return [];
    const accident = isRepaired ? "none" : upload.accident;
    const text = `export const add = ${JSON.stringify({ ...upload.scores, order })};`;
    const paths = listPacked(upload, week).map((number) => `exercises/${number}-counter/add.ts`);
    const twin = accident === "ambiguous" && {
      [`copy/${paths[0]}`]: "export const add = {};",
      [`old/${paths[0]}`]: text,
    };
    const zip = createZip({
      "notes.txt": "",
      ...Object.fromEntries(paths.map((path) => [twin ? `new/${path}` : path, text])),
      ...twin,
    });
    const login = term.getLogin(person.login);
    const name = { misnamed: `${login} (1).zip`, nameless: `upload-${index}.zip` }[accident as string];
    const isListed = term.listings[person.login] !== "absent";
    return {
      person: { ...person, login },
      time: new Date(toDate(day).getTime() - (20 - order) * 60_000),
      number: 10 * order + index,
      archive: accident === "damaged" ? zip.subarray(0, -30) : zip,
      ...(name && { name }),
      // Only a platform's table shows that an upload is absent, and a file of times can't name a stranger.
      isOmitted: accident === "omitted" && ["canvas", "moodle"].includes(term.platform),
      isUntimed: accident === "untimed" || (term.platform === "folder" && !isListed),
    };
  });
}

const run: JobRunner = async (job, save) => {
  const scores = JSON.parse(/\{.*\}/.exec(job.files["add.ts"] ?? "")?.[0] ?? "{}");
  const reports = job.parts.map(({ part }) => ({ ...samplePart(part, [""]), points: scores[part] ?? 0 }));
  save({
    parts: reports.map((report) => ({ usedExports: null, codeHash: hashJson(job.files), report })),
    explanations: {},
  });
};

/** The folder that a command works on, and what it does to the store. */
type Command = readonly [folder: ClassFolder, change: (target: ClassFolder) => void];

/** Reads a download as `class grade` does. If that refuses it, the instructor knows, and it is no part of the term. */
async function collect(
  term: Term,
  collection: Collection,
  columnKeys = weeks[collection.week]!,
  isRepaired = false,
): Promise<Command> {
  const { path, flags } = writeDownload(course.path, `download-${collection.order}`, {
    platform: term.platform,
    uploads: listArchives(term, collection, isRepaired),
    style: collection.style,
    strays: collection.hasStray ? { "syllabus.pdf": "" } : {},
  });
  const columns = columnKeys.map((one) => `${one}-counter`);
  const newFacts = readPlatformFacts(course.folder, [path], columns, flags);
  const folder = readClassFolder(course.folder.path, course.root, { newFacts });
  const download = await readDownload(folder, [path], columns, { ...flags, "confirm-chapters": true }).catch(
    (error) => {
      expect(error.message).toMatch(/^Nothing was taken/);
    },
  );
  if (!download) return [course.folder, () => {}];
  if (!term.collections.includes(collection)) term.collections.push(collection);
  const stored = { ...download, platformFacts: Object.fromEntries(newFacts) };
  const now = new Date(
    toDate(term.today).getTime() + new GradebookStore(folder.path).listAllIntakes().length,
  );
  return [folder, (target) => collection.numbers.add(storeIntake(target, columns, stored, now).number)];
}

/** Applies an event to the term, and returns the instructor's command. */
async function play(term: Term, event: TermEvent, order: number): Promise<Command> {
  if (event.type === "list") term.listings[event.student] = event.listing;
  else if (event.type === "weigh") term.weights[event.key] = event.weight;
  else if (event.type === "extend") term.extraDays.set(`${event.student} ${event.key}`, event.days);
  else if (event.type === "excuse") term.excused.add(`${event.student} ${event.key}`);
  else if (event.type === "penalize") term.percentPerDay = event.percent;
  else if (event.type === "move 92") term.dueDays[92] = term.dueDays[92] === 4 ? 6 : 4;
  else if (event.type === "override")
    term.overrides.set(`${event.student} ${term.listAssignments()[event.week]?.join("+")}`, event.points);
  term.save(tableStyles[order % tableStyles.length]!);
  if (event.type === "collect") {
    term.today += event.waitDays;
    return await collect(term, { ...event, order, day: term.today, numbers: new Set() });
  }
  const chosen = "index" in event ? term.collections[event.index % term.collections.length] : undefined;
  if (chosen && event.type === "repeat") return await collect(term, chosen);
  term.collections = term.collections.filter((other) => other !== chosen);
  const takeBack = ({ path }: ClassFolder) => {
    for (const number of chosen?.numbers ?? []) new GradebookStore(path).takeBackIntake(number, new Date());
  };
  return [course.folder, takeBack];
}

/** Previews and runs a command, checks the exports, and returns the names of the evidence that holds marks. */
async function check(term: Term, [folder, change]: Command, printed: string[]): Promise<string[]> {
  const before = readExports();
  const command = async (target: ClassFolder) => {
    change(target);
    await gradeClass(target, { chapters: target.chapters, jobs: 1, run });
  };
  printed.length = 0;
  await previewMarks(folder, [], command);
  await command(folder);
  const { gradebook, changes } = await updateGradebook(folder);
  writeReports(gradebook);
  recordPublication(folder);

  const after = readExports();
  const withoutReasons = (lines: readonly string[]) =>
    lines
      .flatMap((line) => /(?:ada|jose|idle)(\.new)?, (assignment|total).*?(?= \(.+\)$)/.exec(line)?.[0] ?? [])
      .sort();
  expect(withoutReasons(printed), "the preview lists the differences").toEqual(
    listDifferences(before, after),
  );
  expect(withoutReasons(changes.map(formatChange)), "so does the command").toEqual(
    listDifferences(before, after),
  );

  const held = gradebook.rows.flatMap(({ student, assignmentMarks }) =>
    assignmentMarks
      .filter(({ isHeld }) => isHeld)
      .flatMap(({ assignment }) => [`${student.login}, assignment ${assignment}`, `${student.login}, total`]),
  );
  const min = computeExports(term, true);
  const max = computeExports(term, false);
  for (const cell of new Set([...after.keys(), ...max.keys()])) {
    const [exported, lowest, earned] = [after, min, max].map((cells) => cells.get(cell));
    // An excusal alone doesn't make a file.
    if (exported === undefined && earned?.startsWith("excused")) continue;
    if (held.includes(cell)) expect(exported, `${cell} is held`).toBeUndefined();
    else if (lowest === earned) expect(exported, cell).toBe(earned);
    else {
      const [points, ...bounds] = [exported, lowest, earned].map((text) => Number.parseFloat(text ?? ""));
      expect(points, cell).toBeGreaterThanOrEqual(bounds[0]!);
      expect(points, cell).toBeLessThanOrEqual(bounds[1]!);
    }
  }
  return gradebook.rows.flatMap(({ marks }) =>
    marks.flatMap(({ holds = [] }) => holds.map(({ name = "" }) => name)),
  );
}

async function checkTerm(
  platform: Platform,
  history: readonly TermEvent[],
  hasAccidents: boolean,
): Promise<void> {
  for (const name of ["gradebook", "reports"]) removePath(join(course.path, "class", name));
  const term = new Term(platform);
  const printed: string[] = [];
  const log = vi.spyOn(console, "log").mockImplementation((line = "") => printed.push(String(line)));
  try {
    let holds: string[] = [];
    for (const [order, event] of history.entries()) {
      holds = await check(term, await play(term, event, order), printed);
      if (!hasAccidents) expect(holds, "a term without accidents holds no mark").toEqual([]);
    }
    if (holds.length > 0) await settle(term, printed);
  } finally {
    log.mockRestore();
  }
}

/** Follows the advice: corrects the roster, grades sound copies of the downloads, and sets aside what has no work in it. */
async function settle(term: Term, printed: string[]): Promise<void> {
  for (const { login } of people) if (term.listings[login] !== "renamed") term.listings[login] = "enrolled";
  term.save("plain");
  for (const collection of term.collections) {
    const isMisdirected = Object.values(collection.uploads).some(
      ({ accident }) => accident === "misdirected",
    );
    const others = weeks[1 - collection.week]!.filter(
      (one) => isMisdirected && toNumber(one) !== "91" && term.isCollected(one),
    );
    await check(
      term,
      await collect(term, collection, [...weeks[collection.week]!, ...others].sort(), true),
      printed,
    );
  }
  term.setAside = await check(term, [course.folder, () => {}], printed);
  term.save("plain");
  expect(await check(term, [course.folder, () => {}], printed), "the advice settles every mark").toEqual([]);
}

describeConfined("generated terms", () => {
  const runs = inject("tier") === "full" ? 200 : 4;
  const seed = Number(process.env.WORKBOOK_BASE_SEED ?? 0);
  test.each([
    [
      "every exported mark is the one that was earned, or is held until the advice has been followed",
      true,
      runs,
    ],
    ["a term without accidents holds no mark", false, runs / 2],
  ])("%s", { timeout: 3_600_000 }, async (_, hasAccidents, numRuns) => {
    const histories = fc.array(createEvents(hasAccidents), { minLength: 3, maxLength: 8, size: "max" });
    const property = fc.asyncProperty(fc.constantFrom(...testPlatforms), histories, (platform, history) =>
      checkTerm(platform, history, hasAccidents),
    );
    await fc.assert(property, { numRuns, seed, endOnFailure: true });
  });
});

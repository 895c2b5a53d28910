/*
 * Plays generated terms in which the class changes after its first week: its sections, teams, rows, time zone and rubric. Every download
 * is a copy, and the platform has overrides of its own. Each term has a seed, which its failure names. The full tier plays 200.
 */

import { cpSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "csv-parse/sync";
import { afterAll, expect, inject, test } from "vitest";
import { TestClass } from "#classroom/grading/test-class.ts";
import { describeConfined } from "#classroom/intake/test-exports.ts";
import { Stream } from "#lib/random";
import { removePath } from "#support/move-file.ts";
import { loadTestCommands } from "./test-commands.ts";
import {
  computeTrueMark,
  drawArchive,
  listDownloaded,
  type TestDownload,
  type TestStudent,
  type TestTerm,
  testWeeks,
  toTestTime,
  writeDownload,
} from "./test-platform.ts";
import { drawItem, drawOrder, drawWork, listTestStudents, placeWork } from "./test-terms.ts";

const course = new TestClass({ chapters: { 90: {}, 91: {}, 92: {} } }, "login,name\nada,Ada");
const commands = await loadTestCommands(course.root);
afterAll(() => {
  commands.close();
  course.close();
});

const seeds = Array.from(
  { length: inject("tier") === "full" ? 200 : 3 },
  (_, i) => 1000 * inject("baseSeed") + i,
);
const rubricPath = "course/grader/suites/90-counter/rubric.ts";
const rubric = course.read(rubricPath);
const classPath = join(course.path, "class");

/** A row of the roster. Lab 2 has two more days. */
type Row = TestStudent & { readonly section: string; readonly team: string };

/** Draws sections and pairs. The first student is always in Lab 2, since class.json can't name an empty section. */
function drawRows(random: Stream, students: readonly TestStudent[]): Row[] {
  const paired = drawOrder(random, students).slice(0, drawItem(random, [0, 2, 4]));
  return students.map((student, index) => ({
    ...student,
    section: index === 0 || random.int(3) === 0 ? "Lab 2" : "Lab 1",
    team: ["red", "red", "blue", "blue"][paired.indexOf(student)] ?? "",
  }));
}

/** Draws a week on the platform, which knows each section's deadline, and gives some students a day that class.json lacks. */
function drawWeek(random: Stream, platform: TestTerm["platform"], rows: readonly Row[], week: number) {
  const uploaders = new Map<string, TestStudent>();
  const students = [...Map.groupBy(rows, ({ team, login }) => team || login).values()].flatMap((members) => {
    const ofSection = members.some(({ section }) => section === "Lab 2") ? 2 : 0;
    const days = ofSection + Number(platform !== "folder" && members.length === 1 && random.int(4) === 0);
    const own = members.map((row) => ({ ...row, extensionDays: [days, days], hasOverride: true }));
    const uploader = drawItem(random, own);
    for (const { login } of own) uploaders.set(login, uploader);
    return own;
  });
  const uploads = [...new Set(uploaders.values())].flatMap((student, index) =>
    // Somebody always hands in early, since a platform offers no empty download.
    (index === 0 ? [0] : drawItem(random, [[], [0], [1], [2], [3], [0, 2]])).map((days) => {
      const work = drawWork(random, week);
      const files = Object.fromEntries([drawArchive(random, placeWork(work, student.login))]);
      const day = testWeeks[week]!.dueDay + days + 0.5;
      return { student, week, day, work, files, shownName: student.name, isWaived: false };
    }),
  );
  return { term: { platform, students, uploads }, uploaders, graded: [] as TestDownload[] };
}

class ChangingClass {
  readonly weeks: ReturnType<typeof drawWeek>[] = [];
  /** The last number that was exported for each week and login. */
  readonly exported = new Map<string, number>();
  readonly answers = { accept: [] as string[], setAside: [] as string[] };
  rows: readonly Row[] = [];
  changes: object = {};
  status: unknown;
  output = "";

  /** Runs `class grade`, and checks that no exported number has fallen, and that a held one shows in the exit status. */
  async run(day: number, ...args: string[]) {
    const chapters = testWeeks.flatMap(({ chapters, dueDay }, week) => {
      // The first deadline depends on the class's time zone.
      const due = `${toTestTime(dueDay).toJSON().slice(0, 10)}T23:59${week === 0 ? "" : "Z"}`;
      return chapters.map((key) => [key, { due }]);
    });
    const policy = {
      timeZone: "UTC",
      chapters: Object.fromEntries(chapters),
      late: { percentPerDay: 10, maxDays: 5 },
      extensions: [{ section: "Lab 2", days: 2 }],
      canvas: { deductsForLateness: false, hasGroups: false },
    };
    course.write("class/class.json", JSON.stringify({ ...policy, ...this.answers, ...this.changes }));
    const lines = this.rows.map((row) => [
      row.login,
      row.name,
      row.id,
      `${row.login}@example.edu`,
      row.section,
      row.team,
    ]);
    course.write("class/roster.csv", ["login,name,id,email,section,team", ...lines].join("\n"));
    const outcome = await commands.run(toTestTime(day), "grade", ...args, `--class=${classPath}`);
    Object.assign(this, outcome);
    expect(this.output).not.toContain("Refused:");
    for (const [key, cell] of this.readCells()) {
      if (cell === "") expect(this.status, this.output).toBe(2);
      else expect(Number(cell), `${key}\n${this.output}`).toBeGreaterThanOrEqual(this.exported.get(key) ?? 0);
      if (cell !== "") this.exported.set(key, Number(cell));
    }
  }

  /** Returns the cells of the files for Canvas by "WEEK LOGIN". A held mark is an empty one. */
  readCells(): Map<string, string> {
    const cells = ["90+91", "92-counter"].flatMap((name, week) => {
      const path = join(classPath, `reports/canvas/${name}.csv`);
      const rows = existsSync(path) ? parse(readFileSync(path)).slice(2) : [];
      return rows.map((row) => [`${week} ${row[3]}`, row[5]!] as const);
    });
    return new Map(cells);
  }

  /** Grades a copy of a download, whose files are therefore newer than any deadline. */
  async grade(download: TestDownload, day: number, isTakenStated: boolean) {
    const { term, graded } = this.weeks[download.week]!;
    const original = join(course.path, "downloads/original");
    const copy = join(course.path, `downloads/${download.day}`);
    removePath(original);
    const { path, times } = writeDownload(original, term, download);
    cpSync(original, copy, { recursive: true });
    // A worksheet in which nobody is overdue looks like one without due dates, so `--taken` would be believed.
    const mayHideOverride =
      term.platform === "moodle" && download.day < 9 && !readFileSync(times, "utf8").includes("overdue");
    const flags = [
      `--chapters=${testWeeks[download.week]!.chapters}`,
      `--times=${times.replace(original, copy)}`,
      ...("timeZone" in this.changes ? ["--time-zone=UTC"] : []),
      ...(isTakenStated && !mayHideOverride ? [`--taken=${toTestTime(download.day).toJSON()}`] : []),
    ];
    await this.run(day, path.replace(original, copy), ...flags, "--confirm-chapters");
    graded.push(download);
  }

  /** Checks that each exported mark is the one that its own week's facts give. Unless `isComplete`, it may be held or pending. */
  expectTrueMarks(isComplete = false) {
    const cells = this.readCells();
    for (const [week, { term, uploaders, graded }] of this.weeks.entries())
      for (const { login } of this.rows) {
        const cell = cells.get(`${week} ${login}`);
        const expected = computeTrueMark(term, graded, uploaders.get(login)!, week);
        const message = `${login} in week ${week} on ${term.platform}\n${this.output}`;
        // Nor does a worksheet show the override of someone who has handed in some chapters, whose others then count as 0 for now.
        const uploader = uploaders.get(login)!;
        const hasUpload = graded.some((one) =>
          listDownloaded(term, one).some(({ student }) => student === uploader),
        );
        if (
          expected === undefined &&
          hasUpload &&
          term.platform === "moodle" &&
          uploader.extensionDays[0]! % 2 === 1
        )
          continue;
        if (cell || isComplete) expect(cell && Number(cell), message).toBe(expected);
      }
  }

  /** Answers that the platform's overrides are right, and that the earlier time zone was. */
  async answerHolds(day: number) {
    for (let rounds = 0; this.status === 2; rounds++) {
      expect(rounds, this.output).toBeLessThan(3);
      for (const hold of this.output.split("blank in the exports:")[1]!.split("\n\n")) {
        const field = hold.includes("was marked in the time zone") ? "setAside" : "accept";
        const [, names = ""] = new RegExp(`add (".+") to "${field}"`).exec(hold) ?? [];
        this.answers[field].push(...JSON.parse(`[${names}]`));
      }
      await this.run(day);
    }
  }
}

async function playFirstDownload(seed: number) {
  for (const name of ["class/gradebook", "class/reports", "downloads"]) removePath(join(course.path, name));
  course.write(rubricPath, rubric);
  const random = new Stream(seed, "changes");
  const platform = drawItem(random, ["folder", "canvas", "moodle"] as const);
  const own = new ChangingClass();
  own.rows = drawRows(random, listTestStudents(6));
  own.weeks.push(drawWeek(random, platform, own.rows, 0));
  await own.grade({ week: 0, day: 1.25 }, 4, random.int(2) === 0);
  return { random, platform, own };
}

describeConfined("in a generated term that changes", () => {
  test.each(seeds)(
    "every mark follows the facts of its own week, and no 0 comes early (%i)",
    async (seed) => {
      const { random, platform, own } = await playFirstDownload(seed);
      own.expectTrueMarks();
      // Only an assignment that has exported a number keeps its facts.
      if (own.exported.size === 0) await own.grade({ week: 0, day: 4.25 }, 4.5, true);
      if (own.exported.size === 0) await own.answerHolds(4.5);
      const happens = () => random.int(2) === 0;
      if (happens()) own.rows = drawRows(random, own.rows);
      if (happens()) own.rows = own.rows.toSpliced(1 + random.int(5), 1);
      if (happens())
        own.changes = { timeZone: drawItem(random, ["Pacific/Kiritimati", "Pacific/Pago_Pago"]) };
      if (happens())
        course.write(rubricPath, rubric.replace("points: 10", `points: ${drawItem(random, [4, 25])}`));
      await own.run(5);
      own.expectTrueMarks();

      own.weeks.push(drawWeek(random, platform, own.rows, 1));
      await own.grade({ week: 1, day: 5.25 }, 9, happens());
      own.expectTrueMarks();
      if (happens() && own.exported.keys().some((key) => key.startsWith("1 ")))
        own.rows = drawRows(random, own.rows);
      for (const week of [0, 1]) {
        await own.grade({ week, day: 13.25 + week }, 20, true);
        own.expectTrueMarks();
      }
      await own.answerHolds(20);
      own.expectTrueMarks(true);
    },
  );

  test.each(seeds)(
    "no edit that names neither a student nor an assignment lowers a mark (%i)",
    async (seed) => {
      const { random, own } = await playFirstDownload(seed);
      await own.grade({ week: 0, day: 9.25 }, 10, true);
      await own.answerHolds(10);
      const { rows } = own;
      const before = own.readCells();
      const count = 1 + random.int(4);
      const edits = [
        { late: { percentPerDay: 10 + 10 * count, maxDays: 5 } },
        { late: { percentPerDay: 10, maxDays: count - 1 } },
        { extensions: count > 1 ? [] : [{ section: "Lab 2", days: 1 }] },
        { maxAttempts: 1 },
      ];
      for (const edit of drawOrder(random, edits).slice(0, count)) {
        own.changes = { ...own.changes, ...edit };
        await own.run(11);
      }
      own.changes = {};
      await own.run(12);
      expect([own.status, own.readCells()]).toEqual([0, before]);
      const ids = drawOrder(random, rows).map(({ id }) => id);
      own.rows = rows.map((row, index) => ({ ...row, id: ids[index]! }));
      await own.run(13);
    },
  );
});

/*
 * Plays generated terms through the commands, and compares the exported files with what the simulated platform knows. Each term has a
 * seed, which its failure names. The full tier plays 200 for each property.
 */

import { cpSync, existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "csv-parse/sync";
import { unzipSync } from "fflate";
import { afterAll, describe, expect, inject, test } from "vitest";
import { TestClass } from "#classroom/grading/test-class.ts";
import { describeConfined } from "#classroom/intake/test-exports.ts";
import { Stream } from "#lib/random";
import { removePath } from "#support/move-file.ts";
import { writeFiles } from "#support/test-folder.ts";
import { loadTestCommands } from "./test-commands.ts";
import {
  computeTrueMark,
  drawArchive,
  isShownLate,
  listDownloaded,
  type TestDownload,
  type TestStudent,
  type TestTerm,
  testWeeks,
  toTestTime,
  writeDownload,
  writeSource,
} from "./test-platform.ts";
import { drawItem, drawOrder, drawTerm, drawWork, listTestStudents, placeWork } from "./test-terms.ts";

const course = new TestClass({ chapters: { 90: {}, 91: {}, 92: {} } }, "login,name\nada,Ada");
const commands = await loadTestCommands(course.root);
afterAll(() => {
  commands.close();
  course.close();
});

const termCount = inject("tier") === "full" ? 200 : 2;
const seeds = Array.from({ length: termCount }, (_, i) => 1000 * inject("baseSeed") + i);
/** Adds the seeds whose terms have a rare accident. */
const addSeeds = (...rare: number[]) => [...new Set([...seeds, ...rare])];
const exportNames = ["90+91", "92-counter"];
const scratch = join(course.path, "term");
const lastDay = 20;

/** An instructor with a class folder. */
class Instructor {
  readonly path: string;
  readonly term: TestTerm;
  readonly graded: TestDownload[] = [];
  /** The students and weeks for which an earlier file was accepted that may be better than their last one. */
  readonly favored = new Set<string>();
  settings: Record<string, unknown> = {};
  weight = 1;
  statesTaken = true;
  status: unknown;
  output = "";

  constructor(term: TestTerm, name = "class") {
    if (name === "class") removePath(scratch);
    this.term = term;
    this.path = writeFiles(join(scratch, name), { "secret.txt": course.read("class/secret.txt") });
    this.enroll(term.students);
  }

  enroll(students: TestTerm["students"]) {
    const rows = students.map(({ login, name, id }) => `${login},${name},${id},${login}@example.edu`);
    writeFiles(this.path, { "roster.csv": ["login,name,id,email", ...rows].join("\n") });
  }

  async run(day: number, name: "grade" | "undo" | "merge", ...args: string[]) {
    const chapters = testWeeks.flatMap(({ chapters, dueDay }) =>
      chapters.map((key) => [
        key,
        { due: toTestTime(dueDay).toJSON().slice(0, 10), weight: 15 * this.weight },
      ]),
    );
    // Moodle's worksheet is the only place that has its extensions.
    const extensions = this.term.students.flatMap(({ login, extensionDays }) =>
      extensionDays.flatMap((days, week) =>
        days > 0 && this.term.platform !== "moodle"
          ? { for: login, chapter: testWeeks[week]!.chapters, days }
          : [],
      ),
    );
    const late = { percentPerDay: 10, maxDays: 5 };
    const policy = {
      timeZone: "UTC",
      chapters: Object.fromEntries(chapters),
      late,
      extensions,
      ...this.settings,
    };
    writeFiles(this.path, { "class.json": JSON.stringify(policy) });
    const outcome = await commands.run(toTestTime(day), name, ...args, `--class=${this.path}`);
    this.status = outcome.status;
    this.output = outcome.output;
  }

  /** Grades a download with the file of times of `table`, or with none if that is null. */
  async grade(download: TestDownload, day = lastDay, table: TestDownload | null = download) {
    const save = (one: TestDownload) =>
      writeDownload(join(scratch, `${one.week}-${one.day}`), this.term, one);
    const times = table ? [`--times=${save(table).times}`] : [];
    const chapters = `--chapters=${testWeeks[download.week]!.chapters}`;
    const taken = this.statesTaken ? [`--taken=${toTestTime(download.day).toJSON()}`] : [];
    await this.run(day, "grade", save(download).path, chapters, "--confirm-chapters", ...times, ...taken);
    if (!this.isRefused) this.graded.push(download);
  }

  async gradeAll(downloads: readonly TestDownload[]) {
    for (const download of downloads) {
      await this.grade(download);
      expect(this.output).not.toContain("Refused:");
    }
  }

  get isRefused() {
    return this.output.includes("Refused:");
  }

  /** Returns the cells of a week's file for Canvas by login. A held mark is an empty one. */
  readMarks(week: number): Map<string, string> {
    const path = join(this.path, `reports/canvas/${exportNames[week]}.csv`);
    const rows = existsSync(path) ? parse(readFileSync(path)).slice(2) : [];
    return new Map(rows.map((row) => [row[3]!, row[5]!]));
  }

  readExports() {
    const read = (folder: string) =>
      readdirSync(folder).map((name) => `${name}\n${readFileSync(join(folder, name), "utf8")}`);
    return [...read(join(this.path, "reports/canvas")), ...read(join(this.path, "reports/moodle"))];
  }

  /** Checks that each exported mark is the true one. Unless `isComplete`, it may also be held, or not exported yet. */
  expectTrueMarks(isComplete = false, students = this.term.students) {
    for (const week of testWeeks.keys()) {
      const marks = this.readMarks(week);
      for (const student of students) {
        const mark = marks.get(student.login);
        const expected = computeTrueMark(this.term, this.graded, student, week);
        const message = `${student.login} in week ${week} on ${this.term.platform}: ${this.describe(student)}`;
        if (mark === "") expect(this.status, message).toBe(2);
        if (mark && this.favored.has(`${student.login} ${week}`))
          expect(Number(mark), message).toBeGreaterThanOrEqual(expected!);
        else if (isComplete || mark) expect(mark ? Number(mark) : mark, message).toBe(expected);
      }
    }
    if (isComplete) expect(this.status, this.output).toBe(0);
  }

  describe(student: TestStudent): string {
    const uploads = this.term.uploads
      .filter((one) => one.student === student)
      .map(({ week, day, shownName, work, files }) =>
        JSON.stringify([week, day, shownName, work.map(Object.values), Object.keys(files)]),
      );
    return [student.extensionDays, ...uploads, JSON.stringify(this.settings), this.output].join("\n");
  }

  /** Answers the questions that the last command asked about Canvas. */
  async answerQuestions() {
    if (!/"deductsForLateness"|"hasGroups"/.test(this.output)) return;
    this.settings.canvas = { deductsForLateness: false, hasGroups: false };
    await this.run(lastDay, "grade");
  }

  /** Takes the step of the first hold, as someone would who can ask the students. */
  async settleHold() {
    const hold = this.output.split(/held, and blank in the exports:\n/)[1]!.split("\n\n")[0]!;
    const add = (field: string, name: string) =>
      (this.settings[field] = [...((this.settings[field] as string[]) ?? []), name]);
    const [, accepted] = /add "([^"]+)".* to "accept"/.exec(hold) ?? [];
    const [, stray] = /add "(\S+)": "LOGIN" to "owners"/.exec(hold) ?? [];
    const [, login, time] = /named (\w+), and grade that folder .* the time (\S+)\./.exec(hold) ?? [];
    if (/"deductsForLateness"|"hasGroups"/.test(hold)) return await this.answerQuestions();
    if (stray) {
      const { student } = this.term.uploads.find(({ shownName }) => hold.includes(shownName))!;
      this.settings.owners = { ...this.settings.owners!, [stray]: student.login };
    } else if (accepted) add(this.judgeReading(hold), accepted);
    else if (login && !this.isMisplaced(login, time!)) return await this.gradeReadableCopy(login, time!);
    else if (!/setAside/.test(hold)) throw new Error(`The hold has no step:\n${hold}`);
    else add("setAside", /add "([^"]+)".* to "setAside"/.exec(hold)![1]!);
    await this.run(lastDay, "grade");
  }

  /** An earlier upload's file shouldn't count if the later one has its own, under another name. Only a split upload lacks any. */
  judgeReading(hold: string): "accept" | "setAside" {
    const [, login, chapter] =
      /: (s\d+)\n.* in chapter (\d+) with .* from an earlier upload/.exec(hold) ?? [];
    if (!login) return "accept";
    const works = this.term.uploads
      .filter(({ student }) => student.login === login)
      .map(({ work }) => work.filter((source) => source.chapter === chapter));
    if (!works.some(({ length }) => length === 1)) return "setAside";
    const gotWorse = works
      .flat()
      .some((one, i, all) =>
        all.slice(i).some(({ name, points }) => name === one.name && points < one.points),
      );
    if (gotWorse) this.favored.add(`${login} ${chapter === "92" ? 1 : 0}`);
    return "accept";
  }

  /** Late work for the first week that went into the second's assignment has nothing for that one, once it can be read. */
  isMisplaced(login: string, time: string): boolean {
    const upload = this.term.uploads.find(
      ({ student, day }) => student.login === login && toTestTime(day).getTime() === Date.parse(time),
    );
    return upload?.week === 1 && upload.work[0]?.chapter !== "92" && /No work was found/.test(this.output);
  }

  async gradeReadableCopy(login: string, time: string) {
    const downloaded = new Set(this.graded.flatMap((download) => listDownloaded(this.term, download)));
    const uploads = [...downloaded].filter(
      ({ student, day }) => student.login === login && toTestTime(day).getTime() === Date.parse(time),
    );
    for (const { work, week } of uploads) {
      const folder = join(scratch, `copy-${week}-${time.replace(/\D/g, "")}`);
      writeFiles(join(folder, login), placeWork(work, "copy"));
      writeFiles(folder, { "times.csv": `login,time\n${login},${time}` });
      const flags = [`--chapters=${testWeeks[week]!.chapters}`, `--times=${folder}/times.csv`];
      await this.run(lastDay, "grade", join(folder, login), ...flags, "--confirm-chapters");
    }
  }

  /** Lists the students whom the platform's archive of feedback for a week reaches, by their ID there. */
  listFeedback(week: number): string[] {
    const path = join(this.path, `reports/${exportNames[week]}/${this.term.platform}-feedback.zip`);
    const names = existsSync(path) ? Object.keys(unzipSync(readFileSync(path))) : [];
    return [...new Set(names.map((name) => /_\d?(\d{3})_/.exec(name)![1]!))].sort();
  }
}

function start(seed: number, isTransformed: boolean) {
  const random = new Stream(seed, "term");
  const { term, downloads } = drawTerm(random, isTransformed);
  return { random, term, downloads, instructor: new Instructor(term) };
}

describeConfined("in a generated term", () => {
  test.each(seeds)(
    "1: the order of the commands, and repeating, undoing or merging them, changes no export (%i)",
    async (seed) => {
      const { random, term, downloads, instructor } = start(seed, seed % 2 === 1);
      await instructor.gradeAll(downloads);
      const [first, second] = ["first", "second"].map((name) => new Instructor(term, name)) as Instructor[];
      const shuffled = drawOrder(random, [...downloads, drawItem(random, downloads)]);
      const split = 1 + random.int(shuffled.length - 1);
      await first!.gradeAll(shuffled.slice(0, split));
      await first!.run(lastDay, "undo", "1");
      await first!.grade(shuffled[0]!, lastDay + 1);
      cpSync(first!.path, second!.path, { recursive: true });
      await second!.gradeAll(shuffled.slice(split));
      await first!.run(lastDay + 2, "merge", second!.path);
      expect(first!.readExports()).toEqual(instructor.readExports());
    },
  );

  test.each(seeds)(
    "2: moved, renamed, nested, split and damaged work gets its true mark or a hold (%i)",
    async (seed) => {
      const { downloads, instructor } = start(seed, true);
      await instructor.gradeAll(downloads);
      await instructor.answerQuestions();
      instructor.expectTrueMarks();
    },
  );

  test.each(addSeeds(11, 2_400_050))(
    "3: reused and omitted tables and omitted downloads give no wrong mark, at any time (%i)",
    async (seed) => {
      const { random, downloads, instructor } = start(seed, false);
      const tables: TestDownload[] = [];
      for (const download of downloads.filter(() => random.int(4) > 0)) {
        // A stale table is revealed only by the download that it came with.
        const earlier = tables.filter(({ week }) => week === download.week);
        const table = drawItem(random, [download, download, null, ...earlier.slice(-2)]);
        instructor.statesTaken = random.int(2) === 0;
        await instructor.grade(download, download.day + 0.01, table);
        if (instructor.isRefused) continue;
        if (table === download) tables.push(download);
        instructor.expectTrueMarks();
      }
      await instructor.run(lastDay, "grade");
      await instructor.answerQuestions();
      if (!instructor.isRefused) instructor.expectTrueMarks();
    },
  );

  test.each(seeds)(
    "4: scaling every weight keeps each percentage, or is refused with a step that does (%i)",
    async (seed) => {
      const { random, term, downloads, instructor } = start(seed, false);
      const overrides = term.students.map(({ login }) => ({
        for: login,
        reason: "Agreed.",
        ...drawItem(random, [{ assignment: "90+91" }, { assignment: "92" }, { chapter: "91" }]),
        ...drawItem(random, [{ points: 1 + random.int(7) }, { adjust: 1 + random.int(3) }, { adjust: -2 }]),
      }));
      instructor.settings.overrides = overrides;
      await instructor.gradeAll(testWeeks.map((_, week) => downloads.findLast((one) => one.week === week)!));
      await instructor.answerQuestions();
      const readShares = () =>
        [0, 1].flatMap((week) =>
          [...instructor.readMarks(week).values()].map((mark) => +mark / instructor.weight),
        );
      const before = readShares();
      instructor.weight = drawItem(random, [0.5, 2, 3]);
      await instructor.run(lastDay, "grade");
      for (const [, index, outOf] of instructor.output.matchAll(/overrides\[(\d)\].*?add "outOf": (\d+)/g))
        Object.assign(overrides[Number(index)]!, { outOf: Number(outOf) });
      await instructor.run(lastDay, "grade");
      expect(instructor.status, instructor.output).toBe(0);
      expect(readShares()).toEqual(before.map((share) => expect.closeTo(share, 1)));
    },
  );

  test.each(addSeeds(8, 85, 86, 180))(
    "5: following each hold's step ends it, harms nobody, and loses no feedback (%i)",
    async (seed) => {
      const { term, downloads, instructor } = start(seed, true);
      await instructor.gradeAll(downloads);
      for (let steps = 0; instructor.status === 2; steps++) {
        expect(steps, instructor.output).toBeLessThan(4 * term.uploads.length);
        await instructor.settleHold();
        instructor.expectTrueMarks();
      }
      instructor.expectTrueMarks(true);
      for (const week of term.platform === "folder" ? [] : testWeeks.keys()) {
        const uploaders = listDownloaded(term, { week, day: lastDay }).map(({ student }) =>
          String(student.id),
        );
        expect(instructor.listFeedback(week)).toEqual(uploaders.sort());
      }
    },
  );

  describe.each(seeds.slice(0, termCount / 2))("6: an ordinary week holds nothing (%i)", (seed) => {
    test("with notes, tests, editors' backups, node_modules and two departures", async () => {
      const random = new Stream(seed, "week");
      const students = listTestStudents(seed % 25 === 0 ? 100 : 12);
      const uploads = students.flatMap((student, index) => {
        const work = drawWork(random, 0);
        const files = { ...placeWork(work, student.login), ...drawClutter(random, work) };
        const upload = { student, week: 0, day: 0.5, work, shownName: student.name, isWaived: false };
        return index % 10 === 9 ? [] : { ...upload, files: Object.fromEntries([drawArchive(random, files)]) };
      });
      const platform = drawItem(random, ["canvas", "moodle"] as const);
      const instructor = new Instructor({ platform, students, uploads });
      instructor.statesTaken = false;
      await instructor.grade({ week: 0, day: 1.25 });
      instructor.expectTrueMarks(true);
      const remaining = drawOrder(random, students).slice(2);
      instructor.enroll(remaining);
      await instructor.run(lastDay, "grade");
      instructor.expectTrueMarks(true, remaining);
    });
  });

  test.each(seeds)(
    "7: after an import, Canvas shows the true mark, whether or not it deducts for lateness (%i)",
    async (seed) => {
      const random = new Stream(seed, "import");
      let drawn = drawTerm(random, false);
      while (drawn.term.platform !== "canvas") drawn = drawTerm(random, false);
      const { term, downloads } = drawn;
      const instructor = new Instructor(term);
      await instructor.gradeAll(downloads);
      // Until the instructor has been asked to turn them off, Canvas takes its own deductions off whatever is imported.
      for (const week of testWeeks.keys())
        for (const { student } of listDownloaded(term, { week, day: lastDay }).filter(isShownLate))
          expect(["", "0"], instructor.output).toContain(instructor.readMarks(week).get(student.login));
      await instructor.answerQuestions();
      instructor.expectTrueMarks(true);
    },
  );
});

/** Returns the files that students have beside their work. None of them earns more than it does. */
function drawClutter(random: Stream, work: ReturnType<typeof drawWork>) {
  const files = work.flatMap((source) => {
    const folder = `exercises/${source.chapter}-counter`;
    const older = writeSource({ ...source, points: random.int(source.points + 1) }, "older");
    const better = writeSource({ ...source, points: 5 }, "a package's");
    return [
      [`${folder}/${source.name}.ts${drawItem(random, ["~", ".bak", ".orig"])}`, older],
      [`${folder}/${source.name} copy.ts`, older],
      [`.history/${folder}/${source.name}_${random.int(1e9)}.ts`, older],
      [`${folder}/.${source.name}.ts.swp`, "b0VIM\0"],
      [`${folder}/${source.name}.test.ts`, `import { add } from "./${source.name}.ts";`],
      [`${folder}/notes.${drawItem(random, ["md", "txt", "ts"])}`, "// Ask about add."],
      [`node_modules/a-package/${source.name}.ts`, better],
    ];
  });
  return Object.fromEntries(
    files.filter(() => random.int(2) === 0).map(([path, text]) => [path!, Buffer.from(text!)]),
  );
}

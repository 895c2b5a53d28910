import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { strToU8, zipSync } from "fflate";
import { beforeEach, expect, test } from "vitest";
import { writeFiles } from "#classroom/intake/test-exports.ts";
import { fingerprintPart } from "#engine/compiler/part-code.ts";
import { readBackups } from "#engine/course/backups/backup-store.ts";
import { formatArchiveName } from "#engine/course/work-archive.ts";
import { listCheckedScores, readLearnerCode } from "#engine/progress/learner-progress.ts";
import { getPartState } from "#engine/progress/part-state.ts";
import { readProgress, updateProgress } from "#engine/progress/progress-file.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { packEverything } from "./pack.ts";
import { unpackArchive } from "./unpack.ts";

const scratch = createTestFolder();
const source = join(scratch, "source");
const target = join(scratch, "target");
const add = "exercises/90-counter/add.ts";
const counter = "exercises/90-counter/counter.ts";
const read = (path: string) => readFileSync(join(target, path), "utf8");

beforeEach(() => {
  rmSync(scratch, { recursive: true });
  for (const root of [source, target])
    for (const path of ["exercises", "grader/suites/90-counter/stubs.json"])
      cpSync(join(import.meta.dirname, "../../engine/runner/fixture", path), join(root, path), {
        recursive: true,
      });
});

async function transfer(confirm?: (question: string) => Promise<boolean>): Promise<string> {
  const now = new Date();
  packEverything(source, now);
  return (await unpackArchive(target, join(source, formatArchiveName(now)), confirm)).join("\n");
}

function zip(files: { [path: string]: string }): Buffer {
  const entries = Object.entries(files).map(([path, text]) => [path, strToU8(text)]);
  return Buffer.from(zipSync(Object.fromEntries(entries), { level: 0 }));
}

async function unpack(bytes: Buffer, name = "work.zip"): Promise<string> {
  writeFileSync(join(scratch, name), bytes);
  return (await unpackArchive(target, join(scratch, name))).join("\n");
}

async function recordPass(root: string): Promise<void> {
  const code = fingerprintPart(readLearnerCode(root, "90-counter"), "90.1", ["add.ts"]);
  await updateProgress(root, {
    type: "graded",
    summaries: [{ part: "90.1", status: "passed", points: 10, code }],
    timeMs: Date.now(),
  });
}

test("carries changed and added files, backs up what it replaces, and leaves other work alone", async () => {
  const files = {
    [add]: "// new",
    "exercises/90-counter/mine.test.ts": "// test",
    "exercises/my-abd/notes/idées.md": "é",
  };
  writeFiles(source, files);
  writeFiles(target, { [add]: "// old", [counter]: "// solved only here" });
  expect(await transfer()).toContain(`${add} (replaces your version)`);
  expect(Object.keys(files).map(read)).toEqual(Object.values(files));
  expect(read(counter)).toBe("// solved only here");
  expect(readBackups(target, add)).toMatchObject([{ text: "// old", reason: "before the import" }]);
  expect(await transfer()).toContain("Unpacked 0 changed files");
});

test("an untouched stub in an archive replaces nothing", async () => {
  const archive = zip({ [add]: read(add).replaceAll("\n", "\r\n") });
  writeFiles(target, { [add]: "// solved" });
  await unpack(archive);
  expect(read(add)).toBe("// solved");
});

test("carries ticks, quizzes and reading, and keeps the progress that is there", async () => {
  writeFiles(source, { [add]: "export const add = 1;" });
  await recordPass(source);
  for (const [i, root] of [source, target].entries()) {
    await updateProgress(
      root,
      { type: "quiz-answered", id: `90.1/question:${i}`, isRight: true, day: "2027-01-01" },
      { type: "section-read", id: `90-counter/section-${i}`, sectionCount: 3 },
    );
  }
  await transfer();
  expect(listCheckedScores(target).map(getPartState)).toEqual(["passed"]);
  const { quiz, reading } = readProgress(target);
  expect([Object.keys(quiz).length, Object.keys(reading).length]).toEqual([2, 2]);
});

test("a score for other code doesn't displace a tick", async () => {
  await recordPass(source);
  writeFiles(target, { [add]: "export const add = 2;" });
  await recordPass(target);
  await transfer();
  expect(listCheckedScores(target).map(getPartState)).toEqual(["passed"]);
});

const passing = "export const add = (a: number, b: number) => a + b;";
const notes = "exercises/90-counter/notes.md";
const failing = "export const add = (a: number, b: number) => a - b;";

/** Gives the target code that passes, and the source code that failed some time before or after that. */
async function diverge(laterMs: number): Promise<void> {
  writeFiles(target, { [add]: passing });
  await recordPass(target);
  writeFiles(source, { [add]: failing, [notes]: "Only there." });
  const code = fingerprintPart(readLearnerCode(source, "90-counter"), "90.1", ["add.ts"]);
  const summaries = [{ part: "90.1", status: "failed" as const, points: 0, code }];
  await updateProgress(source, { type: "graded", summaries, timeMs: Date.now() + laterMs });
}

test("without a terminal, code that passes is kept with its tick, and the rest is unpacked", async () => {
  await diverge(-60_000);
  expect(await transfer()).toContain(`Kept ${add}. You have passed 90.1`);
  expect([read(add), read(notes)]).toEqual([passing, "Only there."]);
  expect(listCheckedScores(target).map(getPartState)).toEqual(["passed"]);
});

test.each([
  [true, failing],
  [false, passing],
])(
  "an older version that fails replaces code that passes only if the learner says so: %s",
  async (answer, expected) => {
    await diverge(-60_000);
    const questions: string[] = [];
    await transfer(async (question) => questions.push(question) > 0 && answer);
    expect(questions).toEqual([expect.stringMatching(/passed 90\.1.*Replace .*add\.ts/)]);
    expect(read(add)).toBe(expected);
  },
);

test("a pass in the archive doesn't vouch for code that was broken afterward", async () => {
  for (const root of [source, target]) {
    writeFiles(root, { [add]: passing });
    await recordPass(root);
  }
  writeFiles(source, { [add]: failing });
  expect(await transfer()).toContain(`Kept ${add}.`);
  expect(read(add)).toBe(passing);
  expect(listCheckedScores(target).map(getPartState)).toEqual(["passed"]);
});

test("an older version that passes replaces code without a question", async () => {
  writeFiles(source, { [add]: passing });
  await recordPass(source);
  writeFiles(target, { [add]: "export const add = (a: number, b: number) => b + a;" });
  await recordPass(target);
  await transfer();
  expect(read(add)).toBe(passing);
});

test("code that has been edited since it passed is kept too", async () => {
  await diverge(-60_000);
  const edited = "export const add = (a: number, b: number) => b + a;";
  writeFiles(target, { [add]: edited });
  await transfer();
  expect([read(add), read(notes)]).toEqual([edited, "Only there."]);
});

test("newer work replaces code that passes, even if it fails", async () => {
  await diverge(60_000);
  await transfer();
  expect(read(add)).toBe(failing);
});

test("takes only the valid entries of hostile progress, and none of its messages", async () => {
  writeFiles(target, { [add]: "export const add = 2;" });
  await recordPass(target);
  await updateProgress(target, { type: "repair-edited", id: "90/mine", repair: { text: "// mine" } });
  const suspects = [{ file: "a.ts", line: 1, function: "f", reason: "hostile" }];
  const code = { files: ["constructor"], fingerprint: 1, unwritten: [] };
  const progress = {
    results: {
      "90.1": { status: "failed", points: 0 },
      "90.2": { status: "passed", code, lead: { suspects }, extra: "hostile" },
      "90.3": { status: "passed", points: -1 },
      ["__proto__"]: { status: "passed" },
    },
    places: { "90.2": { offer: "hostile" } },
    repairs: { "90/mine": { text: "hostile" }, "../../hostile": { text: "" }, "90/new": { text: "throw 1" } },
    quiz: ["hostile"],
    general: {
      notice: "hostile",
      latest: "hostile",
      constructor: 1,
      skips: [{ part: "90.1", step: 1, replaced: { "../hostile.ts": null } }],
    },
  };
  const unpackProgress = (value: unknown) =>
    unpack(zip({ ".workbook/archived-progress.json": JSON.stringify(value) }));
  expect(await unpackProgress(progress)).toMatch(
    /that are damaged.*Kept your repair of the puzzle 90\/mine/s,
  );
  const merged = readProgress(target);
  expect(JSON.stringify(merged)).not.toMatch(/hostile|__proto__|constructor/);
  expect(merged.repairs).toMatchObject({ "90/mine": { text: "// mine" }, "90/new": { text: "throw 1" } });
  expect(listCheckedScores(target).map(getPartState)).toEqual(["passed", "untouched"]);

  const oldFormat = {
    partNumbering: 2,
    scores: [{ part: "__proto__", status: "passed" }],
    browser: { "puzzle/__proto__": "{}" },
  };
  for (const value of [null, 7, [], oldFormat])
    expect(await unpackProgress(value)).toContain("that are damaged");
  expect(await unpackProgress({ predictions: { "90-counter/?": "x".repeat(3e6) } })).toContain(
    "takes over 2 MB",
  );
  expect(readProgress(target)).toEqual(merged);
});

test.each([
  "grader/cli.mjs",
  "exercises/../outside.ts",
  "exercises/90-counter/..\\..\\outside.ts",
  "exercises/90-counter/Protocol.ts.",
  "exercises/90-counter/protocol.tſ",
  "exercises/90-counter/package.json",
  "exercises/90-counter/package.jſon",
  "exercises/90-counter/tsconﬁg.json",
  "exercises/90-counter/com¹.ts",
  "exercises/node_moduleſ/vitest/index.js",
  "exercises/90-counter/.git/config",
  "exercises/90-counter/add.ts:stream",
  "exercises/node_modules/vitest/index.js",
  "exercises/90-counter/add.ts/inner.ts",
  "exercises/91-unknown/add.ts",
])("names and leaves out %s", async (path) => {
  expect(await unpack(zip({ [add]: "// new", [path]: "// hostile" }))).toContain(`Left out ${path}, because`);
  expect(existsSync(join(target, path))).toBe(false);
});

test.each(["Add.ts", "add.tſ", "ad\u034fd.ts"])("never takes %s for add.ts, or beside it", async (name) => {
  const other = `exercises/90-counter/${name}`;
  await expect(unpack(zip({ [other]: "// other" }))).rejects.toThrow(`differs from ${add} only in case`);
  expect(await unpack(zip({ [other]: "// other", [add]: "// new" }))).toContain(`Left out ${other}`);
  expect(read(add)).toBe("// new");
});

test("changes nothing for an archive that it can't use", async () => {
  const stub = read(add);
  const archive = zip({ [add]: "// new" });
  await expect(unpack(archive.subarray(0, 60))).rejects.toThrow("is damaged");
  await expect(
    unpack(Buffer.from(archive.toString("latin1").replace("new", "now"), "latin1")),
  ).rejects.toThrow("is damaged");
  await expect(unpack(archive, "01.tar")).rejects.toThrow("from a release before 1.3");
  await expect(unpack(zip({ "add.ts": "" }))).rejects.toThrow("has no work in exercises/");
  writeFiles(target, { "exercises/notes": "" });
  await expect(unpack(zip({ [add]: "", "exercises/notes/inner.ts": "" }))).rejects.toThrow(
    "both a file and a folder",
  );
  await expect(unpack(zip({ [add]: " ".repeat(20_000_001) }))).rejects.toThrow("holds over 20 MB");
  expect(read(add)).toBe(stub);
});

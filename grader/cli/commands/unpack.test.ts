import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { strToU8, zipSync } from "fflate";
import { beforeEach, expect, test } from "vitest";
import { readWorkProgress, writeReadingProgress } from "#book/server/saved-progress.ts";
import { writeFiles } from "#classroom/intake/test-exports.ts";
import { fingerprintPart } from "#engine/compiler/part-code.ts";
import { readBackups } from "#engine/course/backups/backup-store.ts";
import { formatArchiveName } from "#engine/course/work-archive.ts";
import { listCheckedScores, readLearnerCode, recordSummaries } from "#engine/report/learner-progress.ts";
import { getPartState } from "#engine/report/part-state.ts";
import { QuizProgress } from "#quiz/progress-store.ts";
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

function transfer(): string {
  const now = new Date();
  packEverything(source, now);
  return unpackArchive(target, join(source, formatArchiveName(now))).join("\n");
}

function zip(files: { [path: string]: string }): Buffer {
  const entries = Object.entries(files).map(([path, text]) => [path, strToU8(text)]);
  return Buffer.from(zipSync(Object.fromEntries(entries), { level: 0 }));
}

function unpack(bytes: Buffer, name = "work.zip"): string {
  writeFileSync(join(scratch, name), bytes);
  return unpackArchive(target, join(scratch, name)).join("\n");
}

function recordPass(root: string): void {
  const code = fingerprintPart(readLearnerCode(root, "90-counter"), "90.1", ["add.ts"]);
  recordSummaries(root, [{ part: "90.1", status: "passed", points: 10, lead: {}, layers: undefined, code }]);
}

test("carries changed and added files, backs up what it replaces, and leaves other work alone", () => {
  const files = {
    [add]: "// new",
    "exercises/90-counter/mine.test.ts": "// test",
    "exercises/my-abd/notes/idées.md": "é",
  };
  writeFiles(source, files);
  writeFiles(target, { [add]: "// old", [counter]: "// solved only here" });
  expect(transfer()).toContain(`${add} (replaces your version)`);
  expect(Object.keys(files).map(read)).toEqual(Object.values(files));
  expect(read(counter)).toBe("// solved only here");
  expect(readBackups(target, add)).toMatchObject([{ text: "// old", reason: "before the import" }]);
  expect(transfer()).toContain("Unpacked 0 changed files");
});

test("an untouched stub in an archive replaces nothing", () => {
  const archive = zip({ [add]: read(add).replaceAll("\n", "\r\n") });
  writeFiles(target, { [add]: "// solved" });
  unpack(archive);
  expect(read(add)).toBe("// solved");
});

test("carries ticks, quizzes and reading, and keeps the progress that is there", () => {
  writeFiles(source, { [add]: "export const add = 1;" });
  recordPass(source);
  for (const [i, root] of [source, target].entries()) {
    new QuizProgress(root).recordAnswer(`90.1/question:${i}`, true, "2027-01-01");
    writeReadingProgress(root, { "90-counter": { read: [`section-${i}`], of: 3 } });
  }
  transfer();
  expect(listCheckedScores(target).map(getPartState)).toEqual(["passed"]);
  const { quiz, reading } = readWorkProgress(target);
  expect([Object.keys(quiz).length, reading["90-counter"]?.read.length]).toEqual([2, 2]);
});

test("a score for other code doesn't displace a tick", () => {
  recordPass(source);
  writeFiles(target, { [add]: "export const add = 2;" });
  recordPass(target);
  transfer();
  expect(listCheckedScores(target).map(getPartState)).toEqual(["passed"]);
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
])("names and leaves out %s", (path) => {
  expect(unpack(zip({ [add]: "// new", [path]: "// hostile" }))).toContain(`Left out ${path}, because`);
  expect(existsSync(join(target, path))).toBe(false);
});

test.each(["Add.ts", "add.tſ", "ad\u034fd.ts"])("never takes %s for add.ts, or beside it", (name) => {
  const other = `exercises/90-counter/${name}`;
  expect(() => unpack(zip({ [other]: "// other" }))).toThrow(`differs from ${add} only in case`);
  expect(unpack(zip({ [other]: "// other", [add]: "// new" }))).toContain(`Left out ${other}`);
  expect(read(add)).toBe("// new");
});

test("changes nothing for an archive that it can't use", () => {
  const stub = read(add);
  const archive = zip({ [add]: "// new" });
  expect(() => unpack(archive.subarray(0, 60))).toThrow("is damaged");
  expect(() => unpack(Buffer.from(archive.toString("latin1").replace("new", "now"), "latin1"))).toThrow(
    "is damaged",
  );
  expect(() => unpack(archive, "01.tar")).toThrow("from a release before 1.3");
  expect(() => unpack(zip({ "add.ts": "" }))).toThrow("has no work in exercises/");
  writeFiles(target, { "exercises/notes": "" });
  expect(() => unpack(zip({ [add]: "", "exercises/notes/inner.ts": "" }))).toThrow(
    "both a file and a folder",
  );
  expect(() => unpack(zip({ [add]: " ".repeat(20_000_001) }))).toThrow("holds over 20 MB");
  expect(read(add)).toBe(stub);
});

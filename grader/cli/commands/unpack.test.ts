import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { strToU8, zipSync } from "fflate";
import { beforeEach, describe, expect, test } from "vitest";
import { fingerprintPart } from "#engine/compiler/part-code.ts";
import { findBackup, readBackups } from "#engine/course/backups/backup-store.ts";
import { formatArchiveName } from "#engine/course/work-archive.ts";
import { listCheckedScores, readLearnerCode } from "#engine/progress/learner-progress.ts";
import { getPartState } from "#engine/progress/part-state.ts";
import { readProgress, updateProgress } from "#engine/progress/progress-file.ts";
import { createTestFolder, writeFiles } from "#support/test-folder.ts";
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

async function transfer(confirm?: (question: string) => Promise<string>): Promise<string> {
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

test("without a terminal, the progress is added even if every changed file is kept", async () => {
  await diverge(-60_000);
  rmSync(join(source, notes));
  await updateProgress(source, {
    type: "graded",
    summaries: [{ part: "90.2", status: "failed", points: 3 }],
    timeMs: 1,
  });
  await transfer();
  expect([read(add), readProgress(target).results["90.2"]?.points]).toEqual([passing, 3]);
  expect(readProgress(target).results["90.1"]?.status).toBe("passed");
});

const readState = () => listCheckedScores(target).map(getPartState);

/** Unpacks with some answers, and returns the questions. */
async function answer(...answers: string[]): Promise<string[]> {
  const questions: string[] = [];
  await transfer(async (question) => answers[questions.push(question) - 1] ?? "");
  return questions;
}

test.each([-60_000, 60_000])("No changes nothing, if the archive is newer by %i ms", async (laterMs) => {
  await diverge(laterMs);
  const before = read(".workbook/progress.json");
  expect(await answer("n", "n")).toEqual([
    expect.stringMatching(/passed 90\.1.*add\.ts.*Replace it/),
    expect.stringContaining("unpack the other 1 changed file"),
  ]);
  expect([read(add), existsSync(join(target, notes)), read(".workbook/progress.json")]).toEqual([
    passing,
    false,
    before,
  ]);
  await answer("n", "y");
  expect([read(add), read(notes), readState()]).toEqual([passing, "Only there.", ["passed"]]);
});

test.each([-60_000, 60_000])(
  "after Yes, restoring the backup restores the tick, if the archive is newer by %i ms",
  async (laterMs) => {
    await diverge(laterMs);
    expect(await answer("y")).toHaveLength(1);
    expect([read(add), readState()]).toEqual([failing, ["started"]]);
    const [backup = ""] = readdirSync(join(target, ".workbook/backups"));
    await unpackArchive(target, join(target, ".workbook/backups", backup));
    expect([read(add), readState()]).toEqual([passing, ["passed"]]);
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
  writeFiles(target, { [add]: passing });
  expect(readState()).toEqual(["passed"]);
});

test("keeps every byte of a file, whatever its encoding", async () => {
  const contents = {
    [notes]: Buffer.from("déjà vu, señor\r\n", "latin1"),
    [add]: Buffer.from("\ufeff// é\r\n// mixed\n", "utf16le"),
    [counter]: Buffer.from("\ufeff// é\r\n"),
  };
  for (const [path, bytes] of Object.entries(contents)) writeFileSync(join(source, path), bytes);
  await transfer();
  for (const [path, bytes] of Object.entries(contents))
    expect(readFileSync(join(target, path))).toEqual(bytes);
});

test.each([
  ["CRLF", Buffer.from("// mine\r\n"), "// mine\n"],
  ["UTF-16", Buffer.from("\ufeff// é\n", "utf16le"), "// é\n"],
  ["Windows-1252", Buffer.from("// é\n", "latin1"), "// \ufffd\n"],
])(
  "a file in %s is unchanged only if the archive has the same bytes, and is otherwise backed up",
  async (_, bytes, text) => {
    writeFileSync(join(target, add), bytes);
    expect(await unpack(Buffer.from(zipSync({ [add]: bytes })))).toContain("Unpacked 0 changed files");
    expect(await unpack(zip({ [add]: text }))).toContain("Unpacked 1 changed file");
    expect(readFileSync(join(target, add), "utf8")).toBe(text);
    expect(findBackup(target, add, readBackups(target, add)[0]?.checksum)).toEqual(bytes);
  },
);

describe("work as people bring it", () => {
  const progress = JSON.stringify({ hints: { "90.1": ["seen"] } });
  const packed = { [add]: passing, ".workbook/archived-progress.json": progress };
  const rename = (change: (path: string) => string) =>
    Object.fromEntries(Object.entries(packed).map(([path, text]) => [change(path), text]));
  const layouts = {
    "in a folder": rename((path) => `my work/${path}`),
    "in two folders": rename((path) => `Téléchargements/work/${path}`),
    "from macOS": {
      ...rename((path) => `work/${path}`),
      "__MACOSX/work/exercises/._add.ts": "",
      "work/.DS_Store": "",
    },
    "a whole workbook": {
      [`book/${add}`]: passing,
      "book/exercises/90-counter/protocol.ts": "// ours",
      "book/.workbook/progress.json": progress,
      [`book/.workbook/backups/old/${add}`]: failing,
      [`book/grader/fixture/${add}`]: failing,
      "book/solutions/90-counter/add.ts": failing,
    },
  };
  const expectWork = () =>
    expect([read(add), readProgress(target).hints]).toEqual([passing, { "90.1": ["seen"] }]);

  test.each(
    Object.entries({ ...layouts, "from PowerShell": rename((path) => `work/${path}`.replaceAll("/", "\\")) }),
  )("an archive: %s", async (_, files) => {
    expect(await unpack(zip(files))).not.toMatch(/MACOSX|DS_Store|protocol/);
    expectWork();
  });

  test.each(Object.entries(layouts))("a folder: %s", async (_, files) => {
    writeFiles(join(scratch, "brought"), files);
    await unpackArchive(target, join(scratch, "brought"));
    expectWork();
  });

  test("a folder with one file is work only if that is an archive", async () => {
    const folder = join(scratch, "brought");
    writeFiles(folder, { "essay.docx": "", ".DS_Store": "" });
    await expect(unpackArchive(target, folder)).rejects.toThrow("has no work that this workbook can take");
    rmSync(join(folder, "essay.docx"));
    writeFileSync(join(folder, "work.zip"), zip(packed));
    await unpackArchive(target, folder);
    expectWork();
  });

  test("an archive in an archive", async () => {
    await unpack(Buffer.from(zipSync({ "work.zip": zip(packed) })));
    expectWork();
  });

  test.each(["exercises", "exercises/90-counter", add])("%s on its own", async (path) => {
    writeFiles(source, { [add]: passing });
    await unpackArchive(target, join(source, path));
    expect(read(add)).toBe(passing);
  });

  test.each([
    ["macOS", Buffer.from("ide\u0301es")],
    ["Windows", Buffer.from("id\x82es", "latin1")],
  ])("a name with an accent, as %s writes it", async (_, name) => {
    const placeholder = "Z".repeat(name.length);
    const archive = zip({ [`exercises/${placeholder}.md`]: "Mine." }).toString("latin1");
    await unpack(Buffer.from(archive.replaceAll(placeholder, name.toString("latin1")), "latin1"));
    expect(read("exercises/idées.md")).toBe("Mine.");
  });

  test("a single file goes to its chapter, or else the learner is asked", async () => {
    const text = `${read(add)}// Mine.`;
    await unpack(Buffer.from(text), "add (1).ts");
    expect(read(add)).toBe(text);
    await expect(unpack(Buffer.from("// mine"), "helper.ts")).rejects.toThrow(
      "The chapter of helper.ts can't be told",
    );
    await unpackArchive(target, join(scratch, "helper.ts"), async () => "90");
    expect(read("exercises/90-counter/helper.ts")).toBe("// mine");
  });

  test("a refusal gives the true reason", async () => {
    const encrypted = Buffer.from(
      zip({ [add]: "// new" })
        .toString("latin1")
        .replace("new", "now"),
      "latin1",
    );
    encrypted[encrypted.indexOf("PK\x01\x02") + 8] = 1;
    for (const [bytes, reason] of [
      [encrypted, "is protected by a password"],
      [Buffer.of(), "is empty"],
      [Buffer.from("7z, or some other kind of archive"), "isn't a zip archive"],
      [zip({ [`a/${add}`]: "// a", [`b/${add}`]: "// b" }), "has work in both a/ and b/"],
      [zip({ "exercises/91-unknown/add.ts": "" }), "this workbook doesn't have that chapter"],
      [zip({ "essay.docx": "" }), "Left out essay.docx"],
      [zip({ ...packed, ".workbook/archived-progress.json": '{"version":99}' }), "is from a newer release"],
    ] as const)
      await expect(unpack(bytes)).rejects.toThrow(reason);
    await expect(unpackArchive(target, join(scratch, "missing"))).rejects.toThrow(
      "There is no file or folder",
    );
    expect(existsSync(join(target, ".workbook"))).toBe(false);
  });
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
  await expect(unpackProgress(null)).rejects.toThrow("because it is damaged");
  for (const value of [7, [], oldFormat]) expect(await unpackProgress(value)).toContain("that are damaged");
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
  writeFiles(target, { "exercises/notes": "" });
  await expect(unpack(zip({ [add]: "", "exercises/notes/inner.ts": "" }))).rejects.toThrow(
    "both a file and a folder",
  );
  await expect(unpack(zip({ [add]: " ".repeat(20_000_001) }))).rejects.toThrow("holds over 20 MB");
  expect(read(add)).toBe(stub);
});

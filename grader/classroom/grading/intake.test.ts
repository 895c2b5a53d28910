import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { afterEach, beforeEach, expect, test } from "vitest";
import { ZipFile } from "yazl";
import { type ClassSubmission, listSubmissions, readSubmission } from "./intake.ts";

const root = join(import.meta.dirname, "../../runner/fixture");
const add = "90-counter/add.ts";
const chapters = ["90-counter"];
let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "workbook-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

interface ArchiveEntry {
  readonly name: string;
  readonly text: string;
  /** The Unix file type and permissions. */
  readonly mode?: number;
  /** A false uncompressed size to record in the central directory. */
  readonly declaredSize?: number;
}

/** Builds a zip archive. yazl only writes valid ones, so names and false sizes are patched in afterward. */
async function createZip(entries: readonly ArchiveEntry[], forceZip64Format = false): Promise<Buffer> {
  const placeholder = (name: string, index: number) => `${index}_`.padEnd(name.length, "_");
  const zip = new ZipFile();
  for (const [i, { name, text, mode = 0o100644 }] of entries.entries())
    zip.addBuffer(Buffer.from(text), placeholder(name, i), { mode, forceZip64Format });
  zip.end({ forceZip64Format, comment: "" });
  const archive = await buffer(zip.outputStream);
  for (const [i, { name, declaredSize }] of entries.entries()) {
    archive.write(name, archive.indexOf(placeholder(name, i)));
    const nameInDirectory = archive.indexOf(placeholder(name, i));
    archive.write(name, nameInDirectory);
    // In a central directory header, the uncompressed size starts 22 bytes before the name.
    if (declaredSize !== undefined) archive.writeUInt32LE(declaredSize, nameInDirectory - 22);
  }
  return archive;
}

function submit(archive: Buffer): Promise<ClassSubmission> {
  writeFileSync(join(folder, "ada.zip"), archive);
  return readSubmission(root, folder, "ada.zip", chapters);
}

test("reads the learner's source files from any depth of an archive, and ignores everything else", async () => {
  const { name, rejection, files } = await submit(
    await createZip([
      { name: `workbook-main/exercises/${add}`, text: "export {};" },
      { name: "workbook-main/exercises/90-counter/my_own.ts", text: "export {};" },
      { name: "workbook-main/exercises/90-counter/index.ts", text: "export {};" },
      { name: "workbook-main/exercises/90-counter/properties.ts", text: "" },
      { name: "workbook-main/package.json", text: '{ "scripts": { "preinstall": "rm -rf /" } }' },
      { name: "workbook-main/vitest.config.ts", text: "" },
      { name: `workbook-main/grader/suites/${add}`, text: "not theirs" },
      { name: "workbook-main/exercises/90-counter/protocol.ts", text: "" },
    ]),
  );
  expect([name, rejection]).toEqual(["ada", undefined]);
  expect([...files]).toEqual([
    [add, "export {};"],
    ["90-counter/my_own.ts", "export {};"],
    ["90-counter/index.ts", "export {};"],
  ]);
});

test("reads a ZIP64 archive, and applies the size limit to it", async () => {
  const archive = await createZip([{ name: add, text: "export {};" }], true);
  expect(archive.includes("PK\x06\x06"), "has a ZIP64 end-of-directory record").toBe(true);
  expect([...(await submit(archive)).files]).toEqual([[add, "export {};"]]);
  const bomb = await createZip([{ name: add, text: "0".repeat(5e6) }], true);
  expect((await submit(bomb)).rejection).toContain("larger than 1000000 bytes");
});

test("accepts backslashes as path separators in an archive", async () => {
  const archive = await createZip([{ name: "exercises\\90-counter\\add.ts", text: "export {};" }]);
  expect([...(await submit(archive)).files.keys()]).toEqual([add]);
});

test.each<[string, ArchiveEntry[], string]>([
  ["path traversal", [{ name: `../../${add}`, text: "" }], "invalid relative path"],
  ["path traversal by backslash", [{ name: `..\\..\\${add}`, text: "" }], "invalid relative path"],
  ["an absolute path", [{ name: `/exercises/${add}`, text: "" }], "absolute path"],
  ["a drive letter", [{ name: `C:/exercises/${add}`, text: "" }], "absolute path"],
  ["a symbolic link", [{ name: add, text: "/etc/passwd", mode: 0o120777 }], "is a symbolic link"],
  [
    "two versions of one file",
    [
      { name: add, text: "1" },
      { name: `exercises/${add}`, text: "2" },
    ],
    "twice",
  ],
  ["a zip bomb", [{ name: add, text: "0".repeat(5e6) }], "larger than 1000000 bytes"],
  [
    "a zip bomb that declares a small size",
    [{ name: add, text: "0".repeat(5e6), declaredSize: 10 }],
    "too many bytes",
  ],
  ["no source files", [{ name: "readme.txt", text: "" }], "none of the exercise files"],
  ["only helper files", [{ name: "90-counter/my_own.ts", text: "" }], "none of the exercise files"],
])("rejects an archive with %s", async (_, entries, reason) => {
  expect((await submit(await createZip(entries))).rejection).toContain(reason);
});

test("rejects a truncated archive", async () => {
  const archive = await createZip([{ name: add, text: "export {};" }]);
  expect((await submit(archive.subarray(0, -30))).rejection).toContain("can't be read");
});

test("accepts top-level files only when a single chapter is graded", async () => {
  const { files } = await submit(await createZip([{ name: "add.ts", text: "export {};" }]));
  expect([...files.keys()]).toEqual([add]);
  const { rejection } = await readSubmission(root, folder, "ada.zip", [...chapters, "91-other"]);
  expect(rejection).toContain("none of the exercise files");
});

test("reads commit times from a checkout without loading its git configuration", async () => {
  const checkout = join(folder, "eve");
  const time = "2027-02-01T10:00:00+01:00";
  const git = (...args: string[]) => {
    const identity = ["-c", "user.name=eve", "-c", "user.email=eve@example.org"];
    const env = { ...process.env, GIT_COMMITTER_DATE: time };
    expect(spawnSync("git", [...identity, ...args], { cwd: checkout, env }).status).toBe(0);
  };
  mkdirSync(join(checkout, "exercises", "90-counter"), { recursive: true });
  writeFileSync(join(checkout, "exercises", add), "export {};");
  git("init", "--quiet");
  git("add", ".");
  git("commit", "--quiet", "--message", "mine");
  git("pack-refs", "--all");
  // Any git command that loads this configuration fails.
  git("config", "core.repositoryFormatVersion", "99");
  const { files, commitTimes } = await readSubmission(root, folder, "eve", chapters);
  expect(files.size).toBe(1);
  expect(commitTimes).toEqual({ "90-counter": time });
});

test("doesn't follow symbolic links in a folder", async () => {
  const chapterFolder = join(folder, "bob", "exercises", "90-counter");
  mkdirSync(chapterFolder, { recursive: true });
  symlinkSync("/etc/passwd", join(chapterFolder, "add.ts"));
  expect((await readSubmission(root, folder, "bob", chapters)).rejection).toContain(
    "add.ts is a symbolic link",
  );
  symlinkSync("/etc", join(folder, "carl"));
  expect((await readSubmission(root, folder, "carl", chapters)).rejection).toContain("it is a symbolic link");
});

test("derives distinct, portable ids from names that aren't valid file names everywhere", async () => {
  for (const name of ["a b", "a?b", "con"]) mkdirSync(join(folder, name));
  const submissions = listSubmissions(folder).map((name) => readSubmission(root, folder, name, chapters));
  const ids = (await Promise.all(submissions)).map(({ id }) => id);
  expect(new Set(ids).size).toBe(3);
  for (const id of ids) expect(id).toMatch(/^[a-z]+(-b)?-[0-9a-f]{8}$/);
});

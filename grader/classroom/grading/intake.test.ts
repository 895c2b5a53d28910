import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32, deflateRawSync } from "node:zlib";
import { afterEach, beforeEach, expect, test } from "vitest";
import { listSubmissions, readSubmission } from "./intake.ts";

const root = join(import.meta.dirname, "../runner/fixture");
const add = "90-counter/add.ts";
const chapters = ["90-counter"];
let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "workbook-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

interface Packed {
  readonly name: string;
  readonly text: string;
  /** The kind of file, as Unix has it. */
  readonly mode?: number;
  /** How long it says that it is. */
  readonly size?: number;
}

/** An archive, as a hostile program would write it: with any names and sizes. */
function zip(files: readonly Packed[]): Buffer {
  const [bodies, table]: [Buffer[], Buffer[]] = [[], []];
  let start = 0;
  for (const { name, text, mode = 0o100644, size = text.length } of files) {
    const content = deflateRawSync(text);
    const shared = Buffer.alloc(26);
    shared.writeUInt16LE(8, 4);
    shared.writeUInt32LE(crc32(text), 10);
    shared.writeUInt32LE(content.length, 14);
    shared.writeUInt32LE(size, 18);
    shared.writeUInt16LE(Buffer.byteLength(name), 22);
    const attributes = Buffer.alloc(14);
    attributes.writeUInt32LE(mode * 65536, 6);
    attributes.writeUInt32LE(start, 10);
    const body = Buffer.concat([Buffer.from("PK\x03\x04"), shared, Buffer.from(name), content]);
    table.push(Buffer.concat([Buffer.from("PK\x01\x02\x14\0"), shared, attributes, Buffer.from(name)]));
    bodies.push(body);
    start += body.length;
  }
  const end = Buffer.alloc(18);
  end.writeUInt16LE(files.length, 6);
  end.writeUInt32LE(start, 12);
  return Buffer.concat([...bodies, ...table, Buffer.from("PK\x05\x06"), end]);
}

function taken(files: readonly Packed[]): ReturnType<typeof readSubmission> {
  writeFileSync(join(folder, "ada.zip"), zip(files));
  return readSubmission(root, folder, "ada.zip", chapters);
}

test("an archive gives a learner's files of the chapters, wherever it has them", () => {
  const {
    name,
    rejection: refusal,
    files,
  } = taken([
    { name: `workbook-main/exercises/${add}`, text: "export {};" },
    { name: "workbook-main/exercises/90-counter/my_own.ts", text: "export {};" },
    { name: "workbook-main/exercises/90-counter/index.ts", text: "export {};" },
    { name: "workbook-main/exercises/90-counter/properties.ts", text: "" },
    { name: "workbook-main/package.json", text: '{ "scripts": { "preinstall": "rm -rf /" } }' },
    { name: "workbook-main/vitest.config.ts", text: "" },
    { name: `workbook-main/grader/${add}`, text: "not theirs" },
    { name: "workbook-main/exercises/90-counter/protocol.ts", text: "" },
  ]);
  expect([name, refusal]).toEqual(["ada", undefined]);
  expect([...files]).toEqual([
    [add, "export {};"],
    ["90-counter/my_own.ts", "export {};"],
    ["90-counter/index.ts", "export {};"],
  ]);
});

test.each([
  ["a path that leads out", [{ name: `../../${add}`, text: "" }], "leads out"],
  ["an absolute path", [{ name: `/exercises/${add}`, text: "" }], "leads out"],
  ["a link", [{ name: add, text: "/etc/passwd", mode: 0o120777 }], "is a link"],
  [
    "two files of one name",
    [
      { name: add, text: "1" },
      { name: `exercises/${add}`, text: "2" },
    ],
    "twice",
  ],
  ["a bomb", [{ name: add, text: "0".repeat(5e6) }], "more than 1000000 bytes"],
  ["a bomb that says it is small", [{ name: add, text: "0".repeat(5e6), size: 10 }], "can't be read"],
  ["nothing of the course", [{ name: "readme.txt", text: "" }], "none of the files"],
  ["no file that a chapter names", [{ name: "90-counter/my_own.ts", text: "" }], "none of the files"],
])("an archive with %s is refused", (_, files, why) => {
  expect(taken(files).rejection).toContain(why);
});

test("the files of a single chapter need no folder", () => {
  const bare = [{ name: "add.ts", text: "export {};" }];
  expect([...taken(bare).files.keys()]).toEqual([add]);
  expect(readSubmission(root, folder, "ada.zip", [...chapters, "91-other"]).rejection).toContain(
    "none of the files",
  );
});

test("a checkout tells when a chapter was committed, and git never reads its settings", () => {
  const checkout = join(folder, "eve");
  const time = "2027-02-01T10:00:00+01:00";
  const git = (...args: string[]) => {
    const who = ["-c", "user.name=eve", "-c", "user.email=eve@example.org"];
    const env = { ...process.env, GIT_COMMITTER_DATE: time };
    expect(spawnSync("git", [...who, ...args], { cwd: checkout, env }).status).toBe(0);
  };
  mkdirSync(join(checkout, "exercises", "90-counter"), { recursive: true });
  writeFileSync(join(checkout, "exercises", add), "export {};");
  git("init", "--quiet");
  git("add", ".");
  git("commit", "--quiet", "--message", "mine");
  // No git works with such settings.
  git("config", "core.repositoryFormatVersion", "99");
  const { files, commitTimes: committed } = readSubmission(root, folder, "eve", chapters);
  expect(files.size).toBe(1);
  expect(committed).toEqual({ "90-counter": time });
});

test("a folder's links are not followed", () => {
  const inside = join(folder, "bob", "exercises", "90-counter");
  mkdirSync(inside, { recursive: true });
  symlinkSync("/etc/passwd", join(inside, "add.ts"));
  expect(readSubmission(root, folder, "bob", chapters).rejection).toContain("is a link");
  symlinkSync("/etc", join(folder, "carl"));
  expect(readSubmission(root, folder, "carl", chapters).rejection).toContain("it is a link");
});

test("a name that no file can have everywhere gets another one, and keeps apart from its like", () => {
  for (const name of ["a b", "a?b", "con"]) mkdirSync(join(folder, name));
  const ids = listSubmissions(folder).map((name) => readSubmission(root, folder, name, chapters).id);
  expect(new Set(ids).size).toBe(3);
  for (const id of ids) expect(id).toMatch(/^[a-z]+(-b)?-[0-9a-f]{8}$/);
});

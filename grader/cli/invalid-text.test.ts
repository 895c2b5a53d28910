/* A file in Windows-1252 decodes with U+FFFD for every accent, so only its bytes can tell its versions apart. */
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { fingerprintPart } from "#engine/compiler/part-code.ts";
import { readPasses, writeBackup } from "#engine/course/backups/backup-store.ts";
import { findPart, loadRubric } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { packWork } from "#engine/course/work-archive.ts";
import { listCheckedScores, readLearnerCode } from "#engine/progress/learner-progress.ts";
import { getPartState } from "#engine/progress/part-state.ts";
import { readProgress, updateProgress } from "#engine/progress/progress-file.ts";
import { hashString } from "#lib/random";
import { decodeLikeRelease23, decodeLosslessly, decodeText } from "#support/decode-text.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { unpackArchive } from "./commands/unpack.ts";
import { skipStep, undoSkip } from "./skip.ts";

const slug = "90-counter";
const path = `exercises/${slug}/add.ts`;
const write = (word: string) =>
  `export function add() {\n  return "${word}";\n}\nexport function words() {}\n`;
const toBytes = (word: string) => Buffer.from(write(word), "latin1");
const original = toBytes("d\xe9j\xe0 \x80");
const lookalikes = [toBytes("d\xe8j\xe0 \x80"), Buffer.from(decodeText(original))];
const readings = [
  ["this release", decodeLosslessly],
  ["release 2.4", decodeText],
  ["release 2.3", decodeLikeRelease23],
] as const;

function createWorkbook(content: Buffer = original) {
  const root = createTestFolder();
  cpSync(join(projectRoot, "grader/engine/runner/fixture"), root, { recursive: true });
  const save = (bytes: Buffer) => writeFileSync(join(root, path), bytes);
  save(content);
  const pass = (decode = decodeLosslessly) => {
    const code = fingerprintPart(readLearnerCode(root, slug, undefined, decode), "90.1", ["add.ts"]);
    return updateProgress(root, {
      type: "graded",
      summaries: [{ part: "90.1", status: "passed", code }],
      timeMs: 1,
    });
  };
  const hasTick = () => getPartState(listCheckedScores(root)[0]) === "passed";
  return { root, save, pass, hasTick, read: () => readFileSync(join(root, path)) };
}

test("release 2.3 read such a file as Windows-1252", () => {
  expect(decodeLikeRelease23(original)).toBe(write("déjà €"));
});

test.each(lookalikes)("unpacking a backup or a pack brings back the accents (%#)", async (damaged) => {
  const { root, save, read } = createWorkbook();
  const folder = join(root, writeBackup(root, [[path, original]], "before the reset"));
  writeFileSync(join(root, "work.zip"), packWork({ files: new Map([[path, original]]) }));
  for (const source of [folder, join(folder, path), join(root, "work.zip")]) {
    save(damaged);
    const output = (await unpackArchive(root, source)).join();
    expect(read()).toEqual(original);
    expect(output).not.toContain("Left out");
  }
});

test.each(readings)("a skip that %s recorded is undone with its own bytes", async (_, decode) => {
  const { root, read } = createWorkbook(Buffer.from("// Ours."));
  writeBackup(root, [[path, original]], "before skipping step 1 of 90.1", new Date(1000));
  for (const bytes of lookalikes) writeBackup(root, [[path, bytes]], "before the reset");
  const replaced = { "add.ts": hashString(decode(original)) };
  await updateProgress(root, { type: "skipped", skip: { part: "90.1", step: 1, replaced } });
  await undoSkip(root, "90.1");
  expect(read()).toEqual(original);
});

test("a skip and its undo keep every byte", async () => {
  const { root, read } = createWorkbook();
  const part = findPart(await loadRubric(root, slug), "90.1");
  for (let i = 0; i < 2; i++) await skipStep(root, part);
  await undoSkip(root, "90.1");
  expect(read()).toEqual(original);
});

test.each(readings)(
  "a pass that %s recorded keeps its tick, with other line endings too",
  async (_, decode) => {
    const { save, pass, hasTick } = createWorkbook();
    await pass(decode);
    expect(hasTick()).toBe(true);
    save(Buffer.from(original.toString("latin1").replaceAll("\n", "\r\n"), "latin1"));
    expect(hasTick()).toBe(true);
  },
);

test.each(lookalikes)("another accent in the code takes the tick away (%#)", async (other) => {
  const { save, pass, hasTick } = createWorkbook();
  await pass();
  save(other);
  expect(hasTick()).toBe(false);
});

test("code that no longer loads in its new encoding has no tick", async () => {
  const text = `${write("a")}const clé = 1;\n`;
  const { save, pass, hasTick } = createWorkbook(Buffer.from(text));
  await pass();
  save(Buffer.from(text, "latin1"));
  expect(hasTick()).toBe(false);
});

test("an unpacked pass is backed up with its bytes and the helper that it needs", async () => {
  const content = Buffer.concat([Buffer.from('import "./helper.ts";\n'), original]);
  const helper = `exercises/${slug}/helper.ts`;
  const source = createWorkbook(content);
  writeFileSync(join(source.root, helper), "export {};");
  await source.pass();
  const files = new Map<string, Buffer | string>([
    [path, content],
    [helper, "export {};"],
  ]);
  const { root } = createWorkbook();
  writeFileSync(join(root, "work.zip"), packWork({ files, progress: readProgress(source.root) }));
  await unpackArchive(root, join(root, "work.zip"));
  expect(readPasses(root, slug)).toMatchObject([
    {
      part: "90.1",
      files: { "add.ts": { exactText: decodeLosslessly(content) }, "helper.ts": { text: "export {};" } },
    },
  ]);
});

test("unpacking brings back the accents of a damaged file that has passed, and the tick stays", async () => {
  const { root, pass, hasTick, read } = createWorkbook(Buffer.from(decodeText(original)));
  await pass();
  await unpackArchive(root, join(root, writeBackup(root, [[path, original]], "before the reset")));
  expect([read(), hasTick()]).toEqual([original, true]);
});

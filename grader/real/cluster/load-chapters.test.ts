import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { projectRoot } from "../../course/paths.ts";
import { loadStoreChapters } from "./load-chapters.ts";
import { getStore } from "./stores/registry.ts";

const tempDir = mkdtempSync(join(tmpdir(), "workbook-"));
afterAll(() => rmSync(tempDir, { recursive: true }));

/** Work of chapter 13 in which only this is left to do. */
function createSubmission(expression: string): string {
  const folder = mkdtempSync(join(tempDir, "work-"));
  mkdirSync(join(folder, "13-replicated-kv"));
  writeFileSync(join(folder, "13-replicated-kv", "server.ts"), `export const server = () => ${expression};`);
  for (const file of ["sessions.ts", "store.ts"]) writeFileSync(join(folder, "13-replicated-kv", file), "");
  return folder;
}

test("a chapter that isn't written yet doesn't run, and a sentence says what comes first", async () => {
  const folder = createSubmission('todo("13.2")');
  await expect(loadStoreChapters(projectRoot, getStore("13-replicated-kv"), folder)).rejects.toThrow(
    "To run chapter 13 as processes, write 13.2 first: see `npm run grade 13`.",
  );
});

test("what a store can do without may be left to do", async () => {
  const { implemented } = await loadStoreChapters(
    projectRoot,
    getStore("13-replicated-kv"),
    createSubmission('todo("13.5")'),
  );
  expect(implemented).toContain("13.4");
  expect(implemented).not.toContain("13.5");
});

test("a given part stands in for a skipped chapter, although the solutions are there", async () => {
  const folder = createSubmission("0");
  mkdirSync(join(folder, "12-raft"));
  writeFileSync(join(folder, "12-raft", "election.ts"), 'export const elect = () => todo("12.1");');
  const { implemented, submissions, fallbackNotices } = await loadStoreChapters(
    projectRoot,
    getStore("13-replicated-kv"),
    folder,
  );
  expect(submissions.map(({ slug }) => slug)).toEqual(["13-replicated-kv"]);
  expect(implemented.filter((part) => part.startsWith("12"))).toEqual([]);
  expect(fallbackNotices).toEqual(["You haven't written 12.1 yet, so a given log stands in for your Raft."]);
});

test("nothing stands in for a chapter that is written", async () => {
  const { submissions, fallbackNotices } = await loadStoreChapters(
    projectRoot,
    getStore("13-replicated-kv"),
    "solutions",
  );
  expect(submissions.map(({ slug }) => slug)).toEqual(["12-raft", "13-replicated-kv"]);
  expect(fallbackNotices).toEqual([]);
});

import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readPristineStubs } from "#engine/course/chapters.ts";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";
import { store as sessionStore } from "#suites/13-replicated-kv/store/index.ts";
import { store as databaseStore } from "#suites/19-your-database/store/index.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { loadStoreChapters } from "./load-chapters.ts";

/** Creates a chapter 13 submission whose server consists of the given expression, and returns its folder. */
function createSubmission(expression: string): string {
  const folder = createTestFolder();
  mkdirSync(join(folder, "13-replicated-kv"));
  writeFileSync(join(folder, "13-replicated-kv", "server.ts"), `export const Server = () => ${expression};`);
  for (const file of ["sessions.ts", "store.ts"]) writeFileSync(join(folder, "13-replicated-kv", file), "");
  return folder;
}

test("rejects an unimplemented chapter, and names the first missing part", async () => {
  const folder = createSubmission('todo("13.2")');
  await expect(loadStoreChapters(projectRoot, sessionStore, folder)).rejects.toThrow(
    "To run chapter 13 as a cluster, implement part 13.2 first: see `npm run grade 13.2`.",
  );
});

test("accepts a chapter whose optional parts are unimplemented", async () => {
  const { implemented } = await loadStoreChapters(
    projectRoot,
    sessionStore,
    createSubmission('todo("13.5")'),
  );
  expect(implemented).toContain("13.4");
  expect(implemented).not.toContain("13.5");
});

test("replaces a skipped chapter with a built-in substitute, even if its solution is available", async () => {
  const folder = createSubmission("0");
  mkdirSync(join(folder, "12-raft"));
  writeFileSync(join(folder, "12-raft", "election.ts"), 'export const isQuorum = () => todo("12.1");');
  const { implemented, submissions, fallbackNotices } = await loadStoreChapters(
    projectRoot,
    sessionStore,
    folder,
  );
  expect(submissions.map(({ slug }) => slug)).toEqual(["13-replicated-kv"]);
  expect(implemented.filter((part) => part.startsWith("12"))).toEqual([]);
  expect(fallbackNotices).toEqual([
    "The built-in replicated log stands in for chapter 12, because you haven't finished 12.1. That costs no points.",
  ]);
});

test("chapter 19 gets substitutes for chapters 05 and 12, but requires chapter 14", async () => {
  const folder = createTestFolder();
  const solveAndLoad = (slug: string) => {
    cpSync(solutionPath(projectRoot, slug), join(folder, slug), { recursive: true });
    return loadStoreChapters(projectRoot, databaseStore, folder);
  };
  await expect(solveAndLoad("19-your-database")).rejects.toThrow(
    "To run chapter 19 as a cluster, implement part 14.1 first: see `npm run grade 14.1`.",
  );
  expect((await solveAndLoad("14-distributed-sql")).fallbackNotices).toEqual([
    expect.stringContaining("chapter 05"),
    expect.stringContaining("chapter 12"),
  ]);
});

test("chapter 19 runs on a Raft without membership changes until the database can move replicas", async () => {
  const folder = createTestFolder();
  cpSync(solutionPath(projectRoot), folder, { recursive: true });
  const restoreStub = (slug: string, file: string) =>
    writeFileSync(join(folder, slug, file), readPristineStubs(projectRoot, slug)[file]!);
  const listNotices = async () =>
    (await loadStoreChapters(projectRoot, databaseStore, folder)).fallbackNotices;
  restoreStub("12-raft", "membership.ts");
  expect(await listNotices()).toEqual([expect.stringContaining("you haven't finished 12.6")]);
  for (const file of ["moves.ts", "fast-database.ts", "splitting-database.ts", "repair-controller.ts"])
    restoreStub(databaseStore.slug, file);
  expect(await listNotices()).toEqual([]);
});

test("uses no substitute for an implemented chapter", async () => {
  const { submissions, fallbackNotices } = await loadStoreChapters(projectRoot, sessionStore, "solutions");
  expect(submissions.map(({ slug }) => slug)).toEqual(["12-raft", "13-replicated-kv"]);
  expect(fallbackNotices).toEqual([]);
});

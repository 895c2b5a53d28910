/* Checks that a saved result is never reused once anything that it depends on has changed. */

import { appendFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { copyProject } from "#book/server/test-checkout.ts";
import { listChapters, loadRubric } from "#engine/course/chapters.ts";
import { cachePath, projectRoot, solutionPath, suitePath } from "#engine/course/paths.ts";
import { readReport } from "#engine/report/json.ts";
import { type GradeOptions, Grader } from "#engine/runner/grader.ts";
import { getDefaultLimits } from "#engine/runner/limits.ts";
import { ResultCache } from "#engine/runner/result-cache.ts";
import type { SeedKey } from "#engine/runner/seed-key.ts";
import { readOutput } from "#support/subprocess.ts";
import { createTestFolder } from "#support/test-folder.ts";

const copy = createTestFolder();
let grader: Grader;

beforeAll(async () => {
  copyProject(copy);
  for (const slug of listChapters(copy))
    if (slug !== "08-clocks") rmSync(suitePath(copy, slug), { recursive: true });
  writeFileSync(solutionPath(copy, "08-clocks", "helper.ts"), "export const one = 1;");
  appendFileSync(solutionPath(copy, "08-clocks", "lamport.ts"), 'export { one } from "./helper.ts";');
  grader = await Grader.open({ root: projectRoot });
});
afterAll(() => grader.close());

async function grade({ chapter = "08-clocks", ...options }: Partial<GradeOptions> = {}) {
  const defaults = { chapter, overlay: [solutionPath(copy, chapter)], parts: ["08.1"], runs: 1 };
  return (await grader.grade({ ...defaults, cache: new ResultCache(copy), ...options })).parts[0]!;
}

let edits = 0;
const edit = (path: string) => appendFileSync(join(copy, path), `\nexport const edit${++edits} = 0;\n`);

test("a result is reused until its file, or one that it imports, changes", async () => {
  const first = await grade();
  edit("solutions/08-clocks/truetime.ts");
  expect(await grade()).toEqual({ ...first, isReused: true });
  for (const file of ["lamport.ts", "helper.ts"]) {
    edit(`solutions/08-clocks/${file}`);
    expect((await grade()).isReused, file).toBeUndefined();
  }
});

test.each([{ seed: 1 }, { runs: 2 }])("a result isn't reused with %j", async (options) => {
  await grade();
  expect((await grade(options)).isReused).toBeUndefined();
});

test("a class's seed key bypasses the cache", async () => {
  const seedKey = "ab".repeat(32) as SeedKey;
  for (const options of [{}, { seedKey }]) await grade(options);
  expect((await grade({ seedKey })).isReused).toBeUndefined();
});

test("the result of one test doesn't stand for its part", async () => {
  await grade({ seed: 2, onlyTest: (await grade()).tests[0]!.name });
  expect(await grade({ seed: 2 })).not.toHaveProperty("isReused");
});

test("a change to a layer invalidates a result", async () => {
  const chapter = "19-your-database";
  const onlyTest = (await loadRubric(projectRoot, chapter)).parts[0]!.tests[0]!;
  const options = { chapter, parts: ["19.1"], onlyTest };
  await grade(options);
  expect((await grade(options)).isReused).toBe(true);
  edit("solutions/12-raft/election.ts");
  expect((await grade(options)).isReused).toBeUndefined();
});

test.each<[string, (text: string) => string]>([
  ["empty", () => ""],
  ["truncated", (text) => text.split("\n", 1).join().slice(0, -20)],
  ["altered", (text) => text.replaceAll('"passed"', '"failed"')],
])("a file that is %s is ignored, and then replaced", async (_, damage) => {
  const { isReused: _isReused, ...expected } = await grade();
  const path = cachePath(copy, "results", "08.1");
  writeFileSync(path, damage(readFileSync(path, "utf8")));
  expect(await grade()).toEqual(expected);
  expect((await grade()).isReused).toBe(true);
});

test("an outcome that the clock decided is never reused", async () => {
  const hang = '/^(a+)+$/.test("a".repeat(60) + "b")';
  writeFileSync(
    solutionPath(copy, "11-paxos", "quorums.ts"),
    `export const minPhase1Quorum = () => ${hang};`,
  );
  const options = { chapter: "11-paxos", parts: ["11.6"], limits: { ...getDefaultLimits(1), testMs: [300] } };
  await grade(options);
  expect(await grade(options)).not.toHaveProperty("isReused");
});

test("a change to a suite, a protocol or lib/ invalidates a result", async () => {
  const gradeCopy = async () => {
    const args = ["grader/cli.mjs", "grade", "08.1", "--against=solutions", "--runs=1"];
    const env = { ...process.env, WORKBOOK_STATELESS: "" };
    await readOutput(process.execPath, args, { cwd: copy, env });
    return readReport(copy)?.chapters[0]?.parts[0]?.isReused;
  };
  await gradeCopy();
  expect(await gradeCopy()).toBe(true);
  for (const path of [
    "grader/suites/08-clocks/1-lamport.test.ts",
    "exercises/08-clocks/protocol.ts",
    "lib/sim/network.ts",
  ]) {
    edit(path);
    expect(await gradeCopy(), path).toBeUndefined();
  }
});

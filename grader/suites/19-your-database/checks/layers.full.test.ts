/* Grades chapter 19 on broken layers, at home, in a handout and in class, and checks each verdict's stack and blame. */

import { appendFileSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { readGradebook } from "#classroom/gradebook/build-gradebook.ts";
import { buildHandout } from "#classroom/handout/build.ts";
import { describeConfined } from "#classroom/intake/test-exports.ts";
import { listColumnMarks } from "#classroom/reports/marks.ts";
import { initClassFolder } from "#classroom/settings/class-files.ts";
import { readClassFolder } from "#classroom/work/class-folder.ts";
import { exercisePath, projectRoot } from "#engine/course/paths.ts";
import { buildPartReport, readReport } from "#engine/report/json.ts";
import { Grader } from "#engine/runner/grader.ts";
import type { PartVerdict } from "#engine/runner/score.ts";
import { createSession } from "#engine/session/process-workers.ts";
import { defaultRuns } from "#engine/testkit/context/settings.ts";
import { writeLayeredWork } from "#engine/variants/layered-work.ts";
import { writeFileAtomic } from "#support/files.ts";
import { runProcessSync } from "#support/subprocess.ts";
import { createTestFolder, writeFiles } from "#support/test-folder.ts";

const raft = "12-raft";
const sql = "14-distributed-sql";
const database = "19-your-database";
const scratch = createTestFolder();
const grader = await Grader.open();
afterAll(() => grader.close());

/** Grades one part with few runs. The ring is left out, and the other chapters default to their solutions. */
async function diagnose(part: string, work: { [slug: string]: string }, addedToRaft = "") {
  // Checks are remembered by path and content, so with one folder, the correct layers are graded only once.
  const folder = join(scratch, "work");
  rmSync(folder, { recursive: true, force: true });
  writeLayeredWork(folder, { [raft]: "solution", [sql]: "solution", [database]: "solution", ...work });
  appendFileSync(join(folder, raft, "raft.ts"), addedToRaft);
  const options = { chapter: database, overlay: [join(folder, database)], parts: [part], runs: 10 };
  // Chapter 19 doesn't aim at the bugs of chapter 14, so it needs its usual runs to meet them.
  const graded = await grader.grade(work[sql] ? { ...options, runs: defaultRuns } : options);
  const session = createSession(grader, options);
  const settled = await session.finalize(graded);
  const verdict = await session.explain(settled);
  expect(verdict.parts.map(({ points }) => points)).toEqual(settled.parts.map(({ points }) => points));
  const { layers = [], tests } = buildPartReport(verdict.parts[0] as PartVerdict);
  return {
    hasFullMarks: verdict.points === verdict.maxPoints,
    layers,
    suspects: tests.flatMap(({ suspects = [] }) => suspects),
    trace: tests.flatMap(({ trace = [] }) => trace),
  };
}

const hiddenTodo = 'import { todo } from "#lib/exercise"; if (Raft.length > 9) todo("12.1");';

test.each([
  ["entries-not-synced", "", { failedPart: "12.3" }],
  ["entries-not-synced", hiddenTodo, { unfinishedParts: ["12.1"] }],
  ["solution", "}", { failedPart: "12.1" }],
])("the Raft %s, followed by %j, costs no points", async (name, added, finding) => {
  const { hasFullMarks, layers } = await diagnose("19.1", { [raft]: name }, added);
  expect([hasFullMarks, layers[1]]).toMatchObject([true, { isSubstitute: true, ...finding }]);
});

test.each([
  ["vote-regardless-of-log", "19.1", "12.2"],
  ["applies-only-the-last", "19.1", "12.2"],
  ["nothing-restored-after-a-crash", "19.1", "12.4"],
  ["replicates-to-initial-members-only", "19.6", "12.6"],
])("the Raft %s is replaced in %s, because it fails %s", async (name, part, failedPart) => {
  const { hasFullMarks, layers } = await diagnose(part, { [raft]: name });
  expect([hasFullMarks, layers[1]]).toMatchObject([true, { isSubstitute: true, failedPart }]);
});

test.each([
  ["increment-overwrites", "19.4", "14.1"],
  ["no-write-conflict-check", "19.1", "14.2"],
  ["reads-the-newest-version", "19.1", "14.2"],
  ["reads-are-not-locked", "19.4", "14.4"],
  ["always-rolls-back", "19.4", "14.5"],
])("%s fails %s, whose verdict blames %s and no line", async (name, part, failedPart) => {
  const { layers, suspects, trace } = await diagnose(part, { [sql]: name });
  expect([layers[2], suspects]).toMatchObject([{ failedPart, isAtFault: true }, []]);
  expect(trace.join()).not.toMatch(/\.ts:\d/);
});

test.each([
  ["snapshot-omits-locks", "19.1"],
  ["oracle-in-memory", "19.3"],
  // Only Raft exposes this bug, so taking the better of two results would hide it.
  ["listens-to-removed-server", "19.6"],
])("%s fails %s on a correct Raft, and no layer is replaced or blamed", async (name, part) => {
  const { hasFullMarks, layers, suspects } = await diagnose(part, { [database]: name });
  expect([hasFullMarks, layers.filter(({ failedPart }) => failedPart)]).toEqual([false, []]);
  if (part !== "19.6") expect(suspects).not.toEqual([]);
  expect(suspects.filter(({ file }) => file.includes("/"))).toEqual([]);
});

test("a handout can't omit a layer that has no substitute", async () => {
  await expect(buildHandout(projectRoot, { chapters: [database], suites: "none" })).rejects.toThrow("Add 14");
});

function runCommand(root: string, ...args: string[]): string {
  const { stdout, stderr } = runProcessSync(process.execPath, ["grader/cli.mjs", ...args], { cwd: root });
  return `${stdout}${stderr}`.replace(/\s+/g, " ");
}

describeConfined("a student whose sealed handout omits chapter 05, and whose Raft is broken", () => {
  test("gets the substitutes, and is told of a bug in chapter 14 at home and in class", async () => {
    const handout = join(scratch, "handout");
    const classPath = join(scratch, "class");
    const uploads = join(scratch, "uploads");
    const tree = await buildHandout(projectRoot, { chapters: [raft, sql, database], suites: "sealed" });
    for (const [path, content] of tree) writeFileAtomic(join(handout, path), content);
    symlinkSync(join(projectRoot, "node_modules"), join(handout, "node_modules"), "junction");
    // The stretch part stays unwritten, because it would only add time.
    const stretchPath = exercisePath(handout, database, "fast-database.ts");
    const stub = readFileSync(stretchPath);
    writeLayeredWork(exercisePath(handout), { [database]: "solution" });
    writeFileAtomic(stretchPath, stub);
    expect(runCommand(handout, "grade", "19.1")).toContain("Finish chapter 14 first");

    writeLayeredWork(exercisePath(handout), {
      [raft]: "applies-only-the-last",
      [sql]: "increment-overwrites",
    });
    const output = runCommand(handout, "grade", "19.4", "--runs=2");
    expect(output).toMatch(
      /stands in for chapter 05.*graded 19\.4 on the built-in.*✗ 19\.4.*Run: npm run grade 14\.1/,
    );
    expect(output.match(/npm run replay/g), output).toHaveLength(1);
    expect(output).not.toContain("no verdict yet");
    expect(output).not.toContain("type error");
    expect(runCommand(handout, "hint")).toContain("npm run grade 14.1");
    expect(runCommand(handout, "replay")).toMatch(/built-in replicated log.*✗.*--substitute=12/);
    expect(runCommand(handout, "pack", "19")).toMatch(/14-distributed-sql\/shard\.ts.*Every file compiles/);

    mkdirSync(uploads);
    renameSync(join(handout, "submission-19.zip"), join(uploads, "ada.zip"));
    initClassFolder(classPath, projectRoot);
    writeFiles(classPath, {
      "roster.csv": "login,name\nada,Ada",
      "class.json": JSON.stringify({ chapters: { 19: {} }, runs: 2 }),
    });
    const log = runCommand(projectRoot, "class", "grade", uploads, `--class=${classPath}`);
    const [entry] = listColumnMarks(await readGradebook(readClassFolder(classPath, projectRoot)), database);
    const parts = entry?.mark.submission?.report.parts ?? [];
    expect(parts[0]?.status, log).toBe("passed");
    for (const part of [parts[3], readReport(handout)?.chapters[0]?.parts[0]])
      expect(part?.layers).toMatchObject([
        { isSubstitute: true },
        { isSubstitute: true, failedPart: "12.2" },
        { failedPart: "14.1", isAtFault: true },
      ]);
    expect(parts[3]?.points).toBe(readReport(handout)?.points);
    expect(readFileSync(join(classPath, "reports/gradebook.csv"), "utf8")).toMatch(/built-in 12.*; own 14/);
    const replayed = runCommand(projectRoot, "replay", "19.4", `--class=${classPath}`, "--student=ada");
    expect(replayed).toMatch(/built-in replicated log.*✗/);
    const feedback = readFileSync(
      join(classPath, "reports", database, "feedback/ada/19-feedback.html"),
      "utf8",
    );
    expect(feedback).toMatch(/stands in for chapter 05.*we graded 19\.1.*grade 14\.1.*--substitute=12/s);
  });
});

/* Grades chapter 19 on broken layers, at home, in a handout and in class, and checks whom each verdict blames. */
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { readGradebook } from "../../classroom/gradebook/build-gradebook.ts";
import { initClassFolder, readClassFolder } from "../../classroom/gradebook/class-folder.ts";
import { buildHandout } from "../../classroom/handout/build.ts";
import { describeConfined, useScratchFolder, writeFiles } from "../../classroom/intake/test-exports.ts";
import { listChapterMarks } from "../../classroom/reports/marks.ts";
import { exercisePath, projectRoot } from "../../course/paths.ts";
import { explainFailures } from "../../replay/explain-failures.ts";
import { buildPartReport, readReport, writeFileAtomic } from "../../report/json.ts";
import { Grader } from "../../runner/grader.ts";
import type { PartVerdict } from "../../runner/score.ts";
import { writeLayeredWork } from "../../variants/layered-work.ts";

const [ring, raft, sql, database] = ["05-partitioning", "12-raft", "14-distributed-sql", "19-your-database"];
const scratch = useScratchFolder();
const grader = await Grader.open();
afterAll(() => grader.close());

/** Grades one part, with a wrong answer as one of the chapters and the solutions as the others. */
async function diagnose(slug: string, name: string, part: string) {
  const solved = Object.fromEntries([ring, raft, sql, database].map((chapter) => [chapter, "solution"]));
  // Results are cached by path, so with one folder, the correct layers are graded only once.
  const folder = join(scratch, "work");
  rmSync(folder, { recursive: true, force: true });
  writeLayeredWork(folder, { ...solved, [slug]: name });
  const overlay = [join(folder, database)];
  const graded = await grader.grade({ chapter: database, overlay, parts: [part] });
  const verdict = (await explainFailures(grader, graded, overlay)).parts[0] as PartVerdict;
  expect([verdict.status, verdict.points]).toEqual(["failed", graded.points]);
  const { layers = [], tests } = buildPartReport(verdict);
  const blamed = layers.filter(({ isAtFault }) => isAtFault).map(({ failedPart }) => failedPart);
  return {
    blamed,
    suspects: tests.flatMap(({ suspects = [] }) => suspects),
    trace: tests.flatMap(({ trace = [] }) => trace),
  };
}

test.each([
  [raft, "vote-regardless-of-log", "19.1", "12.2"],
  [raft, "applies-only-the-last", "19.1", "12.2"],
  [raft, "entries-not-synced", "19.1", "12.3"],
  [raft, "nothing-restored-after-a-crash", "19.1", "12.4"],
  [raft, "replicates-to-initial-members-only", "19.6", "12.5"],
  [sql, "increment-overwrites", "19.4", "14.1"],
  [sql, "no-write-conflict-check", "19.1", "14.2"],
  [sql, "reads-the-newest-version", "19.1", "14.2"],
  [sql, "reads-are-not-locked", "19.4", "14.4"],
  [sql, "always-rolls-back", "19.4", "14.5"],
])("%s/%s fails %s, whose verdict blames %s and no line", async (slug, name, part, culprit) => {
  const { blamed, suspects, trace } = await diagnose(slug, name, part);
  expect([blamed, suspects]).toEqual([[culprit], []]);
  expect(trace.join()).not.toMatch(/\.ts:\d/);
});

test.each([
  ["snapshot-omits-locks", "19.1"],
  ["oracle-in-memory", "19.3"],
  // Only Raft exposes this bug, so the test passes with the substitute.
  ["listens-to-removed-server", "19.6"],
])("%s fails %s, whose verdict blames no layer", async (name, part) => {
  const { blamed, suspects } = await diagnose(database, name, part);
  expect(blamed).toEqual([]);
  // No experiment or coverage sets a function apart in the last case.
  expect(suspects.length > 0).toBe(name !== "listens-to-removed-server");
  expect(suspects.filter(({ file }) => file.includes("/"))).toEqual([]);
});

test("a handout can't omit a layer that has no substitute", async () => {
  await expect(buildHandout(projectRoot, { chapters: [database], suites: "none" })).rejects.toThrow("Add 14");
});

function runCommand(root: string, ...args: string[]): string {
  const { stdout, stderr } = spawnSync(process.execPath, ["grader/cli.mjs", ...args], { cwd: root });
  return `${stdout}${stderr}`.replace(/\s+/g, " ");
}

describeConfined("a student whose sealed handout omits chapters 05 and 12", () => {
  test("gets the substitutes, and hears of a bug in chapter 14 at home and in class", async () => {
    const [handout, classPath, uploads] = [
      join(scratch, "handout"),
      join(scratch, "class"),
      join(scratch, "uploads"),
    ];
    const tree = await buildHandout(projectRoot, { chapters: [sql, database], suites: "sealed" });
    for (const [path, content] of tree) writeFileAtomic(join(handout, path), content);
    symlinkSync(join(projectRoot, "node_modules"), join(handout, "node_modules"), "junction");
    writeLayeredWork(exercisePath(handout), { [database]: "solution" });
    expect(runCommand(handout, "grade", "19.1")).toContain("Finish chapter 14 first");

    writeLayeredWork(exercisePath(handout), { [sql]: "increment-overwrites" });
    const output = runCommand(handout, "grade", "19.4");
    expect(output).toMatch(/stands in for chapter 12.*Run: npm run grade 14\.1/);
    expect(output).not.toContain("type error");
    expect(runCommand(handout, "hint")).toContain("npm run grade 14.1");
    expect(runCommand(handout, "replay")).toContain("✗");
    expect(runCommand(handout, "pack", "19")).toMatch(/14-distributed-sql\/shard\.ts.*Every file compiles/);

    mkdirSync(uploads);
    renameSync(join(handout, "submission-19.zip"), join(uploads, "ada.zip"));
    initClassFolder(classPath, projectRoot);
    writeFiles(classPath, {
      "roster.csv": "login,name\nada,Ada",
      "class.json": JSON.stringify({ chapters: { 19: {} }, runs: 2 }),
    });
    const log = runCommand(projectRoot, "grade:class", uploads, `--class=${classPath}`);
    const [entry] = listChapterMarks(await readGradebook(readClassFolder(classPath, projectRoot)), database);
    const parts = entry?.mark.submission?.report.parts ?? [];
    expect(parts[0]?.status, log).toBe("passed");
    for (const part of [parts[3], readReport(handout)?.chapters[0]?.parts[0]])
      expect(part?.layers).toMatchObject([
        { isSubstitute: true },
        { isSubstitute: true },
        { failedPart: "14.1", isAtFault: true },
      ]);
    const feedback = readFileSync(
      join(classPath, "reports", database, "feedback/ada/19-feedback.html"),
      "utf8",
    );
    expect(feedback).toMatch(/stands in for chapter 12.*npm run grade 14\.1/s);
  });
});

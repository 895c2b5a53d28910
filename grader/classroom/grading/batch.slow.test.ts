import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { readPristineStubs } from "../../course/chapters.ts";
import { describeMissingGroup } from "../../course/optional-packages.ts";
import { projectRoot } from "../../course/paths.ts";
import { Grader } from "../../runner/grader.ts";
import { checkSandboxSupport } from "../../runner/sandbox/launch.ts";
import { computeGradingVersion } from "./batch.ts";
import { runKillDrill, runQueueDrill } from "./crash-drill.ts";
import { gradeSubmission, prepareScratchFolder } from "./grade-submission.ts";

const sandboxProblem = checkSandboxSupport();
if (sandboxProblem) console.log(`Skipping the class grading tests: ${sandboxProblem}`);
const hasQueue =
  describeMissingGroup("queue") === undefined && spawnSync("redis-server", ["--version"]).status === 0;
if (!hasQueue) console.log("Skipping the queue test: it needs redis-server and BullMQ.");

test("the grading version depends on the seed, but not on temporary files", () => {
  const root = join(projectRoot, "grader/runner/fixture");
  const config = { chapters: ["90-counter"], seed: 1, runs: 1 };
  const before = computeGradingVersion(root, config);
  mkdirSync(join(root, ".workbook"), { recursive: true });
  const folder = mkdtempSync(join(root, ".workbook/version-"));
  writeFileSync(join(folder, "add.ts"), "");
  expect(computeGradingVersion(root, config)).toBe(before);
  expect(computeGradingVersion(root, { ...config, seed: 2 })).not.toBe(before);
  rmSync(folder, { recursive: true });
});

test("unmodified stubs are graded once per class, unless that verdict is abnormal", async () => {
  const root = join(projectRoot, "grader/runner/fixture");
  const config = { chapters: ["90-counter"], seed: 1, runs: 1 };
  const stubs = Object.entries(readPristineStubs(root, "90-counter"));
  const stubsWithSuffix = (suffix: string) => ({
    files: new Map(stubs.map(([file, stub]) => [`90-counter/${file}`, stub + suffix])),
  });
  const [unmodified, modified] = [stubsWithSuffix(""), stubsWithSuffix("\n")];
  const gradeSpy = vi.spyOn(Grader.prototype, "grade");
  prepareScratchFolder(root);

  const expected = await gradeSubmission(root, config, modified, undefined);
  expect(expected.report?.points).toBe(0);
  for (const submission of [unmodified, { files: new Map() }, unmodified])
    expect(await gradeSubmission(root, config, submission, undefined)).toEqual(expected);
  expect(gradeSpy).toHaveBeenCalledTimes(2);

  const verdict = await gradeSpy.mock.results[1]?.value;
  const timedOut = {
    ...verdict,
    parts: verdict.parts.map((part: object) => ({ ...part, status: "failed" })),
  };
  gradeSpy.mockResolvedValueOnce(timedOut);
  const other = { ...config, seed: 2 };
  expect(await gradeSubmission(root, other, unmodified, undefined)).toEqual(
    await gradeSubmission(root, other, modified, undefined),
  );
  expect(gradeSpy).toHaveBeenCalledTimes(5);
});

test("helper files that a learner added are graded along with the exercise files", async () => {
  const root = join(projectRoot, "grader/runner/fixture");
  const solution = readFileSync(join(root, "solutions/90-counter/add.ts"), "utf8");
  const files = new Map([
    ["90-counter/add.ts", 'export * from "./mine.ts";'],
    ["90-counter/mine.ts", solution],
  ]);
  prepareScratchFolder(root);
  const { report } = await gradeSubmission(
    root,
    { chapters: ["90-counter"], seed: 1, runs: 1 },
    { files },
    undefined,
  );
  expect(report?.chapters[0]?.parts[0]?.status).toBe("passed");
});

test.skipIf(sandboxProblem !== undefined)(
  "a grader that is killed repeatedly neither loses nor repeats a result",
  async () => {
    expect(await runKillDrill(4, 3)).toMatchObject({ misgraded: [], regraded: [] });
  },
);

test.skipIf(sandboxProblem !== undefined || !hasQueue)(
  "if one of two machines is killed, the other one finishes the class",
  async () => {
    expect(await runQueueDrill(4)).toMatchObject({ misgraded: [], regraded: [] });
  },
);

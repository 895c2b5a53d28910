import { cpSync } from "node:fs";
import { expect, test } from "vitest";
import { copyProject } from "#book/server/test-checkout.ts";
import { readFiles } from "#engine/compiler/compile-folder.ts";
import { findPart, loadRubric, loadRubrics, readPathDefinition } from "#engine/course/chapters.ts";
import { exercisePath, projectRoot, solutionPath, suitePath } from "#engine/course/paths.ts";
import type { PartRubric } from "#engine/course/rubric.ts";
import { withTempFolder } from "#engine/course/temp-folder.ts";
import { getPassedSteps } from "#engine/progress/part-state.ts";
import { readProgress, updateProgress } from "#engine/progress/progress-file.ts";
import { readStepCode } from "#engine/variants/step-code.ts";
import { runProcess } from "#support/subprocess.ts";
import { skipStep } from "./skip.ts";

/** Runs a learner's command in a workbook. The output is joined into one line, because it wraps anywhere. */
async function run(cwd: string, ...args: string[]): Promise<{ status: unknown; output: string }> {
  const env = { ...process.env, NO_COLOR: "1", WORKBOOK_STATELESS: "" };
  const { status, stdout, stderr } = await runProcess(process.execPath, ["grader/cli.mjs", ...args], {
    cwd,
    env,
  });
  return { status, output: (stdout + stderr).replace(/\s+/g, " ") };
}

/** Asks for the offer at a step, and accepts it. Grading our code after each step is left to the checks of the steps. */
async function takeSkip(root: string, part: PartRubric, step: number): Promise<void> {
  // An undo takes the learner to its step, without a grading.
  await updateProgress(root, { type: "skip-undone", skip: { part: part.part, step, replaced: {} } });
  expect((await skipStep(root, part)).join(" ")).toContain("Nothing has changed yet");
  // Some steps, such as those of 04.3, edit the code of an earlier part, which is announced first.
  expect((await skipStep(root, part)).join(" ")).toMatch(/^(You have passed .* its tick\. )?Replaced /);
}

test(
  "from the stubs, skipping the steps of each core part raises the count by one, and the last one fills the bar",
  { timeout: 3_600_000 },
  () =>
    withTempFolder(async (root) => {
      copyProject(root);
      const path = readPathDefinition(projectRoot)?.chapters.flat() ?? [];
      for (const rubric of await loadRubrics(projectRoot)) {
        for (const own of rubric.parts.filter((each) => path.includes(each.part))) {
          const { part } = own;
          // This includes any last edit for the costs. A step without code passes along with the one before it.
          for (const [i, { diff }] of readStepCode(projectRoot, rubric, part).entries())
            if (diff.length > 0) await takeSkip(root, own, i + 1);
          const { status, output } = await run(root, "grade", part);
          const count = path.indexOf(part) + 1;
          expect.soft(output, part).toContain(`] ${count} of ${path.length} parts of the main path`);
          expect
            .soft(output, part)
            .toMatch(new RegExp(`(Next|Then): ${path[count] ?? "read chapters/summary.md"}`));
          expect.soft(status, part).toBe(0);
        }
      }
      expect.soft((await run(root, "path")).output.match(/(?<=✓)\d\d\.\d+/g)).toEqual(path);
      // Work on the cores must not make an optional part look started.
      const { status, output } = await run(root, "grade");
      expect.soft(output.match(/[✗◐] \d\d\.\d+/g)).toBeNull();
      expect.soft(output.slice(-1000)).toMatch(/Full marks in every part of your path.*summary\.md/);
      expect(status).toBe(0);
    }),
);

test.each([
  ["04-quorum-store", "04.2", 4, ["hedging", "log-of-rows"], "quorum.ts"],
  ["12-raft", "12.2", 5, ["private-and-lazy"], "voter.ts"],
  ["12-raft", "12.2", 5, ["core-and-driver"], "core.ts"],
  ["14-distributed-sql", "14.4", 5, ["independent"], "shard.ts"],
])(
  "in %s, a learner can skip %s step %i from the design %j, keep %s, and undo it",
  { timeout: 1_800_000 },
  (slug, part, step, designs, kept) =>
    withTempFolder(async (root) => {
      copyProject(root);
      const folder = exercisePath(root, slug);
      cpSync(solutionPath(root, slug), folder, { recursive: true });
      for (const name of designs) cpSync(suitePath(root, slug, "right", name), folder, { recursive: true });
      const read = () => new Map(readFiles([folder]).map(({ file, text }) => [file, text]));
      const original = read();
      const rubric = await loadRubric(projectRoot, slug);
      await takeSkip(root, findPart(rubric, part), step);
      expect(read().get(kept)).toBe(original.get(kept) ?? "missing");
      for (const earlier of rubric.parts.filter((each) => each.part < part)) {
        const { status, output } = await run(root, "grade", earlier.part);
        expect.soft(status, output).toBe(0);
      }
      const { output } = await run(root, "grade", part);
      expect.soft(getPassedSteps(readProgress(root), part), output).toBeGreaterThanOrEqual(step);
      expect((await run(root, "path")).output).toContain(`Skipped: ${part} (step ${step})`);
      expect((await run(root, "hint", part, "--undo")).status).toBe(0);
      expect(read()).toEqual(original);
      expect(readProgress(root).general.skips ?? []).toEqual([]);
    }),
);

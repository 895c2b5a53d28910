/*
 * Correct code must get full marks in class: in the sandbox, with every run, and whatever the class's secret is. That
 * takes hours for the whole course, so the full tier checks one chapter under one secret. `.ci/run full class-marks`
 * checks every chapter under three.
 */

import { describe, expect, inject, test } from "vitest";
import type { PartOutcome } from "#classroom/grading/job.ts";
import { runJob } from "#classroom/grading/run-job.ts";
import { readFiles, readSubmissionSource } from "#engine/compiler/compile-folder.ts";
import type { Overlay } from "#engine/compiler/overlay.ts";
import { listCoreChapters, loadRubric } from "#engine/course/chapters.ts";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";
import { checkSandboxSupport, createSandboxCommand } from "#engine/runner/sandbox/launch.ts";
import { deriveSeedKey } from "#engine/runner/seed-key.ts";
import { defaultRuns } from "#engine/testkit/context/settings.ts";
import { buildVariantOverlay, listVariants } from "#engine/variants/variants.ts";

const unsupportedReason = process.env.CI ? undefined : checkSandboxSupport();
if (unsupportedReason) console.log(`Skipped the marks in class: ${unsupportedReason}`);

const isSweep = process.env.WORKBOOK_CLASS_SWEEP === "1";
const secrets = (isSweep ? [0, 1, 2] : [0]).map((offset) => 3 * inject("baseSeed") + offset);
const chapters = (await listCoreChapters(projectRoot)).slice(0, isSweep ? undefined : 1);

/** Grades an overlay as a student's submission. As in class, it reuses the `earlier` parts whose code is the same. */
async function expectFullMarksInClass(
  chapter: string,
  secret: number,
  overlay: Overlay,
  earlier: readonly PartOutcome[] = [],
): Promise<readonly PartOutcome[]> {
  const { parts } = await loadRubric(projectRoot, chapter);
  // The source leaves out the chapter's index.ts, which a student hands in, and which some alternatives replace.
  const files = [...readSubmissionSource(chapter, overlay).files, ...readFiles(overlay)];
  const job = {
    label: chapter,
    chapter,
    files: Object.fromEntries(files.map(({ file, text }) => [file, text])),
    seedKey: deriveSeedKey(`secret ${secret}`, chapter),
    runs: defaultRuns,
    parts: parts.map(({ part }, i) => ({
      part,
      reusable: earlier.slice(i, i + 1).map(({ usedExports, codeHash }) => ({ usedExports, codeHash })),
    })),
  };
  const outcome = await runJob(projectRoot, job, await createSandboxCommand());
  if ("problem" in outcome) expect.fail(outcome.problem);
  // Like a learner, an alternative may leave a stretch part out.
  const reports = outcome.parts.flatMap(({ report }, i) =>
    !report || (earlier.length > 0 && parts[i]!.stretch && report.status === "not-started") ? [] : report,
  );
  expect(reports.length).toBeGreaterThan(0);
  expect(reports.flatMap(({ tests }) => tests.filter(({ status }) => status !== "passed"))).toEqual([]);
  expect(reports.map(({ points }) => points)).toEqual(reports.map(({ maxPoints }) => maxPoints));
  return outcome.parts;
}

describe.skipIf(unsupportedReason !== undefined).each(chapters)("%s", (chapter) => {
  const alternatives = listVariants(projectRoot, chapter).filter(({ kind }) => kind === "right");

  for (const secret of secrets) {
    const { name } = alternatives[secret % alternatives.length]!;
    // A part has its own time limits, and an alternative that uses `try` can take many times as long as the solution.
    test(`under secret ${secret}, the solution and right/${name} get full marks`, {
      timeout: 0,
    }, async () => {
      const solved = await expectFullMarksInClass(chapter, secret, [solutionPath(projectRoot, chapter)]);
      await expectFullMarksInClass(chapter, secret, buildVariantOverlay(projectRoot, chapter, name), solved);
    });
  }
});

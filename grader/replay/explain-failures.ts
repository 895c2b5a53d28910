import type { Overlay } from "../compiler/overlay.ts";
import type { Grader } from "../runner/grader.ts";
import type { ChapterVerdict, TestVerdict } from "../runner/score.ts";
import { explainTask } from "./explain-task.ts";
import { listFailedRuns } from "./failed-runs.ts";
import { attachViewer, removeViewerFiles } from "./viewer-files.ts";

/**
 * The verdict with each failing run made as short as it can be, told and drawn. What does not come to an end is left as it
 * was: the verdict itself does not depend on this.
 */
export async function explainFailures(
  grader: Grader,
  verdict: ChapterVerdict,
  layers: Overlay,
): Promise<ChapterVerdict> {
  const { root } = grader;
  const slug = verdict.rubric.chapter;
  const parts = verdict.parts.map(({ rubric }) => rubric.part);
  removeViewerFiles(root, parts);
  const failed = listFailedRuns(verdict.parts);
  if (failed.length === 0) return verdict;
  const inputs = failed.map(({ replay }) => replay);
  const results = await grader.runTask(explainTask, { chapter: slug, overlay: layers, inputs });
  const explained = new Map<TestVerdict, TestVerdict>();
  for (const [i, run] of failed.entries()) {
    const report = results[i]?.output;
    if (report) explained.set(run.test, await attachViewer(root, run, report));
  }
  const explainedParts = verdict.parts.map((part) => ({
    ...part,
    tests: part.tests.map((test) => explained.get(test) ?? test),
  }));
  return { ...verdict, parts: explainedParts };
}

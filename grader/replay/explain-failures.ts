import type { Overlay } from "../compiler/overlay.ts";
import type { Grader } from "../runner/grader.ts";
import type { ChapterVerdict, TestVerdict } from "../runner/score.ts";
import { listFailedRuns } from "./failed-runs.ts";
import { attachViewer, removeViewerFiles, retoldIn } from "./viewer-files.ts";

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
  const runs = failed.map(({ replay }) => replay);
  const task = {
    chapter: slug,
    layers,
    name: "retell" as const,
    tests: runs.map((_, i) => String(i)),
    settings: (folder: string) => ({ retell: { slug, folder, runs } }),
  };
  return await grader.do(task, async ({ folder }) => {
    const drawn = new Map<TestVerdict, TestVerdict>();
    for (const [i, run] of failed.entries()) {
      const retold = retoldIn(folder, i);
      if (retold) drawn.set(run.test, await attachViewer(root, run, retold));
    }
    const told = verdict.parts.map((part) => ({
      ...part,
      tests: part.tests.map((test) => drawn.get(test) ?? test),
    }));
    return { ...verdict, parts: told };
  });
}

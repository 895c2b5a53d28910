import { setTimeout } from "node:timers/promises";
import { compile } from "#engine/compiler/compile-folder.ts";
import type { Overlay } from "#engine/compiler/overlay.ts";
import type { ChapterCode } from "#engine/compiler/part-code.ts";
import { readPristineStubs } from "#engine/course/chapters.ts";
import type { ExplainOptions } from "#engine/replay/explain-failures.ts";
import { formatBrief } from "#engine/report/failures.ts";
import { finalizeVerdict } from "#engine/runner/finalize-verdict.ts";
import type { GradeOptions, Grader } from "#engine/runner/grader.ts";
import { type ChapterVerdict, findPrimaryFailure } from "#engine/runner/score.ts";
import { toTerminalData } from "#support/terminal-text.ts";
import { createViewerExplainer } from "#viewer/viewer-files.ts";

/**
 * Finalizes a verdict, and then explains it. `onLayerCheck` gets the first failure with its diagnosis before any long wait.
 *
 * @param canRedraw Whether the listeners can take back what they show. If not, they get only final verdicts, and
 * `onLayerCheck` is never called.
 */
export async function finalizeAndExplain(
  grader: Grader,
  graded: ChapterVerdict,
  options: GradeOptions & { readonly overlay: Overlay },
  {
    onLayerCheck: preview,
    ...listeners
  }: Pick<ExplainOptions, "onNextPart" | "onLayerCheck" | "postponeRanking">,
  canRedraw = false,
): Promise<ChapterVerdict> {
  const announced = { ...options, onExperiment: announceLayerChecks(options.chapter) };
  const explainer = createViewerExplainer(grader, graded, options.overlay, {
    ...announced,
    ...listeners,
    ...(canRedraw && preview && { onLayerCheck: preview }),
  });
  const onLayerCheck = canRedraw
    ? (soFar: ChapterVerdict, part: string) => explainer.preview(soFar, part)
    : announceProvisionalFailure();
  return await explainer.explain(await finalizeVerdict(grader, graded, { ...announced, onLayerCheck }));
}

/**
 * Returns a listener that prints the first failure without a score, which a substitute for a broken layer may yet change.
 * That is for someone who is waiting at a terminal. In a pipe or a file, it would only duplicate the verdict.
 */
function announceProvisionalFailure(): (verdict: ChapterVerdict, part: string) => void {
  let isAnnounced = false;
  return ({ parts }, name) => {
    const part = parts.find(({ rubric }) => rubric.part === name);
    const failure = part && findPrimaryFailure(part);
    if (isAnnounced || !failure || !process.stdout.isTTY) return;
    isAnnounced = true;
    const lines = [
      "",
      `${name} has no verdict yet, because an earlier chapter may have caused this:`,
      ...formatBrief(toTerminalData(failure.outcome.message), 3),
    ];
    process.stdout.write(`${lines.join("\n")}\n`);
  };
}

/** Returns a listener that explains the wait while a layer runs its own tests, which it does once after each change. */
function announceLayerChecks(slug: string): (part: string) => void {
  const announced = new Set([slug.slice(0, 2)]);
  return (part) => {
    const number = part.slice(0, 2);
    if (!announced.has(number))
      console.error(`Checking whether your chapter ${number} is at fault. If so, the verdict will say so …`);
    announced.add(number);
  };
}

/** Fills the caches that a diagnosis and the record of progress use, while this process is only waiting for the tests. */
export async function prepareWhileWaiting(
  root: string,
  slug: string,
  overlay: Overlay,
  code: ChapterCode,
): Promise<void> {
  // The worker must get its request first.
  await setTimeout(50, undefined, { ref: false });
  try {
    compile(slug, overlay, { stubs: readPristineStubs(root, slug) });
    void code.graph;
  } catch {
    // Whatever needs the result will meet the same error, and report it.
  }
}

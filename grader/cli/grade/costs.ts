/* Measures what passing parts cost. A part's result has been printed by then, so this can't delay it. */
import { fingerprintPart } from "#engine/compiler/part-code.ts";
import { resolveOverlay } from "#engine/compiler/resolve-target.ts";
import { listPartFiles } from "#engine/course/rubric.ts";
import { readLearnerCode } from "#engine/progress/learner-progress.ts";
import { updateProgress } from "#engine/progress/progress-file.ts";
import { runMeasurement } from "#engine/replay/costs/run-measurement.ts";
import { type PartCosts, toSavedFigures } from "#engine/report/cost-figures.ts";
import { formatCosts } from "#engine/report/cost-text.ts";
import type { Grader } from "#engine/runner/grader.ts";
import { listReplacedLayers } from "#engine/runner/layer-findings.ts";
import { ResultCache } from "#engine/runner/result-cache.ts";
import type { ChapterVerdict, PartVerdict } from "#engine/runner/score.ts";
import { print } from "./output.ts";
import type { GradeRequest } from "./request.ts";

/** Returns a part's costs and their text, if it passes and has a workload. */
export async function measurePart(
  grader: Grader,
  { root, against, trust, code, memory = "none" }: GradeRequest,
  slug: string,
  part: PartVerdict,
  signal: AbortSignal | undefined,
) {
  const { workload } = part.rubric;
  if (part.status !== "passed" || workload === undefined) return undefined;
  // After a save, the figures wouldn't be those of the code that passed.
  const graded = code?.get(slug);
  if (graded && graded.textHash !== readLearnerCode(root, slug).textHash) return undefined;
  const cache = memory === "none" ? undefined : new ResultCache(root, memory === "fresh");
  const replacedLayers = listReplacedLayers(part);
  const overlay = resolveOverlay(root, slug, against);
  const costs = await runMeasurement(grader, { slug, workload }, { overlay, replacedLayers, cache, signal });
  // A save during the measurement may have been compiled instead.
  if (graded && graded.textHash === readLearnerCode(root, slug).textHash && !("problem" in costs)) {
    const { part: id } = part.rubric;
    const { fingerprint } = fingerprintPart(graded, id, listPartFiles(part.rubric));
    await updateProgress(root, { type: "measured", part: id, fingerprint, figures: toSavedFigures(costs) });
  }
  return { costs, lines: ["", ...formatCosts(slug, costs, { replacedLayers, against, trust })] };
}

/** Prints the costs of a part that was graded alone. Returns those by part, or every passing part's for `--json`. */
export async function reportCosts(
  grader: Grader,
  request: GradeRequest,
  verdicts: readonly ChapterVerdict[],
  signal: AbortSignal | undefined,
): Promise<Map<string, PartCosts>> {
  const { targets, json } = request;
  const isSinglePart = targets.length === 1 && targets[0]?.parts?.length === 1;
  const costsByPart = new Map<string, PartCosts>();
  for (const { rubric, parts } of isSinglePart || json !== undefined ? verdicts : []) {
    for (const part of parts) {
      const measured = await measurePart(grader, request, rubric.chapter, part, signal);
      if (measured) costsByPart.set(part.rubric.part, measured.costs);
      if (measured && isSinglePart) print(measured.lines);
    }
  }
  return costsByPart;
}

/* Measures what passing parts cost. A part's result has been printed by then, so this can't delay it. */
import { fingerprintPart } from "#engine/compiler/part-code.ts";
import { resolveOverlay } from "#engine/compiler/resolve-target.ts";
import { listPartFiles } from "#engine/course/rubric.ts";
import { readLearnerCode } from "#engine/progress/learner-progress.ts";
import { updateProgress } from "#engine/progress/progress-file.ts";
import { runMeasurement } from "#engine/replay/costs/run-measurement.ts";
import {
  addOpenResult,
  type MeasuredCosts,
  type PartCosts,
  toSavedFigures,
} from "#engine/report/cost-figures.ts";
import { formatCosts, formatOpenProblem } from "#engine/report/cost-text.ts";
import type { Grader } from "#engine/runner/grader.ts";
import { hasCosts } from "#engine/runner/has-costs.ts";
import { listReplacedLayers } from "#engine/runner/layer-findings.ts";
import { ResultCache } from "#engine/runner/result-cache.ts";
import type { ChapterVerdict, PartVerdict } from "#engine/runner/score.ts";
import { print, setStatus } from "./output.ts";
import type { GradeRequest } from "./request.ts";

/** Returns a part's costs, if it has any. Their text goes to `show` as it becomes known, since the open problem takes longer. */
export async function measurePart(
  grader: Grader,
  { root, against, trust, code, memory = "none" }: GradeRequest,
  slug: string,
  part: PartVerdict,
  signal: AbortSignal | undefined,
  show: (lines: readonly string[]) => void,
): Promise<PartCosts | undefined> {
  const { workload } = part.rubric;
  if (workload === undefined || !hasCosts(part)) return undefined;
  // After a save, the figures wouldn't be those of the code that passed.
  const graded = code?.get(slug);
  if (graded && graded.textHash !== readLearnerCode(root, slug).textHash) return undefined;
  const cache = memory === "none" ? undefined : new ResultCache(root, memory === "fresh");
  const replacedLayers = listReplacedLayers(part);
  const overlay = resolveOverlay(root, slug, against);
  const options = { overlay, replacedLayers, cache, signal };
  const record = async (measured: MeasuredCosts) => {
    // A save during the measurement may have been compiled instead.
    if (!graded || graded.textHash !== readLearnerCode(root, slug).textHash) return;
    const { part: id } = part.rubric;
    const { fingerprint } = fingerprintPart(graded, id, listPartFiles(part.rubric));
    await updateProgress(root, {
      type: "measured",
      part: id,
      fingerprint,
      figures: toSavedFigures(measured),
    });
  };
  const request = { slug, workload };
  const measuredCode = { replacedLayers, against, trust };
  const costs = await runMeasurement(grader, { name: "costs", request }, options);
  show(["", ...formatCosts(slug, costs, measuredCode)]);
  if ("problem" in costs) return costs;
  await record(costs);
  if (!costs.openProblem) return costs;
  const whole = addOpenResult(costs, await runMeasurement(grader, { name: "openProblem", request }, options));
  show(formatOpenProblem(slug, whole, measuredCode));
  await record(whole);
  return whole;
}

/** Measuring is announced only if it takes longer than this. */
const noticeDelayMs = 1000;

/** Does some measuring, and says so if it takes long. Ctrl+C then ends only the measuring. */
async function measureUnlessSkipped(
  measure: (signal: AbortSignal) => Promise<void>,
  signal: AbortSignal | undefined,
): Promise<void> {
  const skip = new AbortController();
  const onInterrupt = () => skip.abort();
  using cleanUp = new DisposableStack();
  // In watch mode, which has a signal of its own, a save ends the measuring, and Ctrl+C quits.
  const timer = setTimeout(() => {
    setStatus(`… measuring costs. ${signal ? "A save" : "Ctrl+C"} skips this`);
    if (signal) return;
    // These would end the process.
    const others = process.listeners("SIGINT");
    process.on("SIGINT", onInterrupt);
    for (const listener of others) process.off("SIGINT", listener);
    cleanUp.defer(() => {
      for (const listener of others) process.on("SIGINT", listener);
      process.off("SIGINT", onInterrupt);
    });
  }, noticeDelayMs);
  cleanUp.defer(() => {
    clearTimeout(timer);
    setStatus("");
  });
  try {
    await measure(signal ?? skip.signal);
  } catch (error) {
    if (!skip.signal.aborted) throw error;
  }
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
  const measureAll = async (stop: AbortSignal) => {
    for (const { rubric, parts } of verdicts) {
      for (const part of parts) {
        const costs = await measurePart(
          grader,
          request,
          rubric.chapter,
          part,
          stop,
          isSinglePart ? print : () => {},
        );
        if (costs) costsByPart.set(part.rubric.part, costs);
      }
    }
  };
  if (isSinglePart || json !== undefined) await measureUnlessSkipped(measureAll, signal);
  return costsByPart;
}

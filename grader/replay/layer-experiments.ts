/* Runs the experiments of diagnosis/blame-layers.ts in a grader's workers, or in its sandboxes if it has them. */

import type { CompiledSubmission } from "../compiler/compile-files.ts";
import { getLayerOverlay, type Overlay } from "../compiler/overlay.ts";
import { getSuiteMode } from "../course/chapters.ts";
import type { GradeOptions, Grader } from "../runner/grader.ts";
import { ResultCache } from "../runner/result-cache.ts";
import { defaultRuns, defaultSeed } from "../runner/worker/settings.ts";
import { type LayerExperiments, summarizeLayerPart } from "./diagnosis/blame-layers.ts";

/** The options with which the importing chapter was graded. */
export interface LayerExperimentOptions
  extends Pick<GradeOptions, "chapter" | "seed" | "seedKey" | "runs" | "cache" | "signal"> {
  readonly overlay: Overlay;
  /** Called before each experiment that isn't cached, with the part that it grades. */
  readonly onExperiment?: ((part: string) => void) | undefined;
}

/** Creates the experiments for one submission. Its layers' own tests are always cached, since they decide no points. */
export function createLayerExperiments(grader: Grader, options: LayerExperimentOptions): LayerExperiments {
  const { chapter, overlay, seed = defaultSeed, seedKey, runs = defaultRuns, onExperiment } = options;
  const { cache, signal } = options;
  const submissions = new Map<string, CompiledSubmission>();
  const layerCache = cache ?? new ResultCache(grader.root);
  const grade = async (
    part: string,
    request: GradeOptions & { overlay: Overlay },
    replacedLayer?: string,
  ) => {
    const key = `${request.chapter} ${replacedLayer}`;
    const compiled =
      submissions.get(key) ?? (await grader.compile(request.chapter, request.overlay, replacedLayer));
    submissions.set(key, compiled);
    return await grader.probePart(part, {
      ...request,
      compiled,
      signal,
      onStart: () => onExperiment?.(part),
    });
  };
  return {
    rerun: ({ part, test, round, replacedLayer }) => {
      const seeds = { seed: seed + round, seedKey: round === 0 ? seedKey : undefined };
      return grade(part, { chapter, overlay, runs, cache, onlyTest: test, ...seeds }, replacedLayer);
    },
    // The default seed and runs are used even in class, so that `npm run grade PART` shows the same failure.
    gradeLayerPart: async (layer, part) => {
      if (getSuiteMode(grader.root, layer) === "none") return undefined;
      const request = { chapter: layer, overlay: getLayerOverlay(overlay, layer), stopAtFirstFailure: true };
      return summarizeLayerPart(await grade(part, { ...request, cache: layerCache }));
    },
  };
}

/* Runs the experiments of diagnosis/blame-layers.ts in a grader's workers, or in its sandboxes if it has them. */
import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { bundleProgram } from "../build/bundle-cache.mjs";
import type { CompiledSubmission } from "../compiler/compile-files.ts";
import { readSubmissionSource } from "../compiler/compile-folder.ts";
import { getLayerOverlay, type Overlay } from "../compiler/overlay.ts";
import { getSuiteMode, getSuitesScript } from "../course/chapters.ts";
import { statePath } from "../course/paths.ts";
import { writeFileAtomic } from "../report/json.ts";
import type { GradeOptions, Grader } from "../runner/grader.ts";
import { defaultRuns, defaultSeed } from "../runner/worker/settings.ts";
import type { LayerExperiments } from "./diagnosis/blame-layers.ts";

/** The options with which the importing chapter was graded. */
export interface LayerExperimentOptions extends Pick<GradeOptions, "chapter" | "seed" | "seedKey" | "runs"> {
  readonly overlay: Overlay;
  /** Called before each experiment that isn't cached, with the part that it grades. */
  readonly onExperiment?: ((part: string) => void) | undefined;
}

/** Creates the experiments for one submission. The results of its layers' own tests are cached in .workbook/layers. */
export function createLayerExperiments(grader: Grader, options: LayerExperimentOptions): LayerExperiments {
  const { chapter, overlay, seed = defaultSeed, seedKey, runs = defaultRuns, onExperiment } = options;
  const submissions = new Map<string, CompiledSubmission>();
  const grade = async (
    part: string,
    request: GradeOptions & { overlay: Overlay },
    replacedLayer?: string,
  ) => {
    onExperiment?.(part);
    const key = `${request.chapter} ${replacedLayer}`;
    const compiled =
      submissions.get(key) ?? (await grader.compile(request.chapter, request.overlay, replacedLayer));
    submissions.set(key, compiled);
    return await grader.probePart(part, { ...request, compiled });
  };
  return {
    rerun: ({ part, test, round, replacedLayer }) => {
      const seeds = { seed: seed + round, seedKey: round === 0 ? seedKey : undefined };
      return grade(part, { chapter, overlay, runs, onlyTest: test, ...seeds }, replacedLayer);
    },
    // The default seed and runs are used even in class, so that `npm run grade PART` shows the same failure.
    gradeLayerPart: async (layer, part) => {
      if (getSuiteMode(grader.root, layer) === "none") return undefined;
      const layerOverlay = getLayerOverlay(overlay, layer);
      const path = statePath(
        grader.root,
        "layers",
        `${part}-${await hashLayer(grader, layer, layerOverlay)}`,
      );
      const cached = existsSync(path) ? readFileSync(path, "utf8") : undefined;
      if (cached === "passed" || cached === "failed") return cached;
      const verdict = await grade(part, { chapter: layer, overlay: layerOverlay, stopAtFirstFailure: true });
      // The tests that were skipped count as errors, so the first one that didn't pass decides.
      const first = verdict.tests.find(({ status }) => status !== "passed");
      const status = first?.status ?? "passed";
      // A worker's death may be the machine's fault.
      if (first?.outcome.kind !== "Died") writeFileAtomic(path, status);
      return status;
    },
  };
}

/** Hashes a layer's code, its suites, and the worker, whose file is named after a hash of its sources and of lib/. */
async function hashLayer({ root, isSandboxed }: Grader, layer: string, overlay: Overlay): Promise<string> {
  const { files, indexes } = readSubmissionSource(layer, overlay);
  const texts = files.map(({ file, text }) => [file, text]);
  return createHash("sha256")
    .update(JSON.stringify([texts, [...new Set(indexes)], isSandboxed, await bundleProgram("worker")]))
    .update(readFileSync(await getSuitesScript(root, layer)))
    .digest("hex")
    .slice(0, 32);
}

/* Runs the experiments of diagnosis/blame-layers.ts in a grader's workers, or in its sandboxes if it has them. */
import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { bundleProgram } from "../build/bundle-cache.mjs";
import type { CompiledSubmission } from "../compiler/compile-files.ts";
import { readSubmissionSource } from "../compiler/compile-folder.ts";
import { getLayerOverlay, type Overlay } from "../compiler/overlay.ts";
import { getSuiteMode, getSuitesScript } from "../course/chapters.ts";
import { findLayer } from "../course/layers.ts";
import { statePath } from "../course/paths.ts";
import { writeFileAtomic } from "../report/json.ts";
import type { GradeOptions, Grader } from "../runner/grader.ts";
import type { ChapterVerdict, PartVerdict } from "../runner/score.ts";
import { defaultRuns, defaultSeed } from "../runner/worker/settings.ts";
import { type LayerExperiments, summarizeLayerPart } from "./diagnosis/blame-layers.ts";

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
  const caches = new Map<string, Awaited<ReturnType<typeof openLayerCache>>>();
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
      // Like its compiled code, a layer's hash must not follow an edit that is made during the diagnosis.
      const cache = caches.get(layer) ?? (await openLayerCache(grader, layer, layerOverlay));
      caches.set(layer, cache);
      return (
        cache.read(part) ??
        cache.write(await grade(part, { chapter: layer, overlay: layerOverlay, stopAtFirstFailure: true }))
      );
    },
  };
}

/** Calls `grade` and, if the chapter is a layer of another, caches its verdict, so that no diagnosis has to repeat it. */
export async function withLayerCache(
  grader: Grader,
  { chapter, overlay, seed, runs }: LayerExperimentOptions,
  grade: () => Promise<ChapterVerdict>,
): Promise<ChapterVerdict> {
  if (!findLayer(chapter) || seed !== defaultSeed || runs !== defaultRuns) return await grade();
  const cache = await openLayerCache(grader, chapter, overlay);
  const verdict = await grade();
  // The learner may have saved a file in the meantime.
  if (cache.hash === (await hashLayer(grader, chapter, overlay)))
    for (const part of verdict.parts) cache.write(part);
  return verdict;
}

async function openLayerCache(grader: Grader, layer: string, overlay: Overlay) {
  const hash = await hashLayer(grader, layer, overlay);
  const getPath = (part: string) => statePath(grader.root, "layers", `${part}-${hash}`);
  return {
    hash,
    read(part: string) {
      const status = existsSync(getPath(part)) && readFileSync(getPath(part), "utf8");
      return status === "passed" || status === "failed" ? status : undefined;
    },
    write(verdict: PartVerdict) {
      const { status, isCacheable } = summarizeLayerPart(verdict);
      if (isCacheable) writeFileAtomic(getPath(verdict.rubric.part), status);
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

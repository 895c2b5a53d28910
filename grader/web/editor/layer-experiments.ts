/* Runs the experiments of replay/diagnosis/blame-layers.ts in Web Workers. */

import { hashString } from "#lib/random";
import type { SubmissionSource } from "../../compiler/compile-files.ts";
import { findLayer } from "../../course/layers.ts";
import type { PartRubric, Rubric } from "../../course/rubric.ts";
import { type LayerExperiments, summarizeLayerPart } from "../../replay/diagnosis/blame-layers.ts";
import { isRepeatableOutcome, type PartVerdict } from "../../runner/score.ts";
import { defaultRuns, defaultSeed } from "../../runner/worker/settings.ts";
import { readStoredJson, writeStored } from "../client/storage.ts";
import type { GradingRequest } from "./runner.ts";

const rubrics = import.meta.glob<Rubric>("../../suites/[0-9][0-9]-*/rubric.ts", { import: "default" });

/** Downloads a chapter's rubric. Resolves to undefined if this book doesn't have the chapter. */
export async function fetchRubric(slug: string): Promise<Rubric | undefined> {
  return await rubrics[`../../suites/${slug}/rubric.ts`]?.();
}

/** For each layer, its own chapter's submission, and the importing chapter's with the substitute in its place. */
export type LayerSources = ReadonlyMap<
  string,
  { readonly own: SubmissionSource; readonly replaced: SubmissionSource }
>;

type PartProbe = (
  part: PartRubric,
  changes: Pick<GradingRequest, "source" | "seed" | "runs" | "onlyTest">,
) => Promise<PartVerdict | undefined>;

/** Identifies some code in this edition of the book, whose scripts are named after their contents. */
function hashSource({ files, indexes }: SubmissionSource): number {
  return hashString(JSON.stringify([files, indexes, import.meta.url]));
}

/** Saves the status of a part of a layer, so that no diagnosis has to repeat it. Other chapters are ignored. */
export function rememberLayerPart(source: SubmissionSource, verdict: PartVerdict): void {
  const status = summarizeLayerPart(verdict);
  if (verdict.tests.every(({ outcome }) => isRepeatableOutcome(outcome)) && findLayer(source.slug))
    writeStored(`layer/${verdict.rubric.part}`, { hash: hashSource(source), status });
}

/** Creates the experiments for one grading. `probe` grades a part without showing the result. */
export function createLayerExperiments(request: GradingRequest, probe: PartProbe): LayerExperiments {
  const findPart = (rubric: Rubric | undefined, name: string) =>
    rubric?.parts.find(({ part }) => part === name);
  return {
    rerun: async ({ part, test, round, replacedLayer }) => {
      const source = replacedLayer ? request.layerSources?.get(replacedLayer)?.replaced : request.source;
      const rubric = findPart(request.rubric, part);
      const seed = (request.seed ?? defaultSeed) + round;
      return source && rubric && (await probe(rubric, { source, seed, onlyTest: test }));
    },
    gradeLayerPart: async (layer, part) => {
      const source = request.layerSources?.get(layer)?.own;
      const rubric = findPart(await fetchRubric(layer).catch(() => undefined), part);
      if (!source || !rubric) return undefined;
      const cached = readStoredJson<{ hash: number; status: PartVerdict["status"] }>(`layer/${part}`);
      if (cached?.hash === hashSource(source)) return cached.status;
      const verdict = await probe(rubric, { source, seed: defaultSeed, runs: defaultRuns });
      if (verdict) rememberLayerPart(source, verdict);
      return verdict && summarizeLayerPart(verdict);
    },
  };
}

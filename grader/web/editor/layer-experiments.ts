/* Runs the experiments of replay/diagnosis/blame-layers.ts in Web Workers. */
import type { SubmissionSource } from "../../compiler/compile-files.ts";
import type { PartRubric, Rubric } from "../../course/rubric.ts";
import type { LayerExperiments } from "../../replay/diagnosis/blame-layers.ts";
import type { PartVerdict } from "../../runner/score.ts";
import { defaultRuns, defaultSeed } from "../../runner/worker/settings.ts";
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

/** The latest status of each part of a layer, with the code that it is for. It lasts as long as the page. */
const statuses = new Map<string, { readonly code: string; readonly status: PartVerdict["status"] }>();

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
      const [code, cached] = [JSON.stringify(source), statuses.get(part)];
      if (cached?.code === code) return cached.status;
      const verdict = await probe(rubric, { source, seed: defaultSeed, runs: defaultRuns });
      if (!verdict) return undefined;
      const first = verdict.tests.find(({ status }) => status !== "passed");
      const status = first?.status ?? "passed";
      if (first?.outcome.kind !== "Died") statuses.set(part, { code, status });
      return status;
    },
  };
}

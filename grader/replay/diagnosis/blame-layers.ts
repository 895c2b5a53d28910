/* Decides whether a part fails because of one of its layers. The grader's process and the page supply the experiments. */
import { getFileLayer, listLayers } from "../../course/layers.ts";
import { isMinorRule } from "../../course/rules.ts";
import type { LayerFinding, LayerSubstitution } from "../../runner/layer-findings.ts";
import { findLeadFailure, isLoadError, type PartVerdict, type TestVerdict } from "../../runner/score.ts";

/** A request to run one test of the importing chapter again. */
export interface LayerRerun {
  readonly part: string;
  readonly test: string;
  /** Round 0 has the seeds that were graded, and each later round has others. */
  readonly round: number;
  /** The slug of the layer to replace with its substitute, if any. */
  readonly replacedLayer?: string;
}

/** The experiments that {@link blameLayers} needs. Each resolves to undefined if it couldn't be run. */
export interface LayerExperiments {
  /** Returns the status of a part of a layer, graded in its own chapter. It is asked often, so it should be cached. */
  gradeLayerPart(layer: string, part: string): Promise<PartVerdict["status"] | undefined>;
  rerun(request: LayerRerun): Promise<PartVerdict | undefined>;
}

/** Summarizes a part of a layer by its first test that didn't pass, since the later ones may have been skipped. */
export function summarizeLayerPart({ tests }: PartVerdict): PartVerdict["status"] {
  return tests.find(({ status }) => status !== "passed")?.status ?? "passed";
}

/**
 * A substitute changes the timing of every run, so it may hide a bug of the importing chapter by chance. If both
 * versions fail equally often, the chance that one fails in all of four rounds and the other in none is below 1%,
 * given the first failure.
 */
const rounds = 4;

/** Adds findings to the layers of a part that failed. Points and statuses never change. */
export async function blameLayers(
  slug: string,
  part: PartVerdict,
  experiments: LayerExperiments,
): Promise<PartVerdict> {
  const lead = findLeadFailure(part);
  if (!lead || !part.layers) return part;
  const definitions = new Map(listLayers(slug).map((layer) => [layer.slug, layer]));
  const layers: LayerFinding[] = [];
  for (const layer of part.layers) {
    // A load error names its file, which clears every other layer.
    const isCleared =
      isLoadError(lead) && getFileLayer(lead.outcome.anomaly?.subjects[0] ?? "") !== layer.chapter;
    let failedPart: string | undefined;
    for (const name of layer.isSubstitute || isCleared ? [] : (definitions.get(layer.chapter)?.parts ?? [])) {
      if (failedPart !== undefined || layer.unfinishedParts.includes(name)) continue;
      const status = await experiments.gradeLayerPart(layer.chapter, name);
      if (status === undefined || status === "error") return part;
      if (status === "failed") failedPart = name;
    }
    layers.push(failedPart === undefined ? layer : { ...layer, failedPart, isAtFault: true });
  }
  const broken = layers.filter(({ failedPart }) => failedPart !== undefined);
  for (const [i, layer] of layers.entries()) {
    const isReplaceable = !layer.isSubstitute && definitions.get(layer.chapter)?.substituteExports;
    // Replacing one layer shows nothing while another is broken.
    if (!isReplaceable || isLoadError(lead) || broken.some((other) => other !== layer)) continue;
    const substitution = await trySubstitute(layer, part.rubric.part, lead, experiments);
    const { isAtFault: _, ...cleared } = layer;
    if (substitution) layers[i] = { ...(substitution.failsWithSubstitute ? cleared : layer), substitution };
  }
  return { ...part, layers };
}

async function trySubstitute(
  { chapter, failedPart }: LayerFinding,
  part: string,
  lead: TestVerdict,
  { rerun }: LayerExperiments,
): Promise<LayerSubstitution | undefined> {
  const isMinor = ({ outcome }: TestVerdict) =>
    outcome.anomaly !== undefined && isMinorRule(outcome.anomaly.rule);
  const checkFails = async (request: Pick<LayerRerun, "round" | "replacedLayer">) => {
    const test = (await rerun({ part, test: lead.name, ...request }))?.tests.find(
      ({ name }) => name === lead.name,
    );
    if (test?.status === "passed") return false;
    // Neither a `todo` nor a missed budget tells whether an incorrect result is gone.
    return test?.status === "failed" && (isMinor(lead) || !isMinor(test)) ? true : undefined;
  };
  // A layer that fails its own tests needs fixing in any case, so one round will do.
  const seeds = failedPart === undefined ? rounds : 1;
  let ownFailures = 1;
  for (let round = 0; round < seeds; round++) {
    const fails = await checkFails({ round, replacedLayer: chapter });
    if (fails === undefined) return undefined;
    if (fails) return { seeds: round + 1, ownFailures, failsWithSubstitute: true };
  }
  for (let round = 1; round < seeds; round++) if (await checkFails({ round })) ownFailures++;
  return { seeds, ownFailures, failsWithSubstitute: false };
}

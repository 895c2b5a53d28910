import { formatReplay, type ReplaySpec, run, type Scenario, shrink } from "#lib/nemesis";
import { buildFailureTrace, Trace } from "#lib/trace";
import { projectRoot } from "../../course/paths.ts";
import type { OperationBar, ViewerData } from "../../replay/viewer/data.ts";
import { buildViewerData } from "../../replay/viewer/from-run.ts";
import { loadInProcess, loadScenarios } from "../../runner/load-in-process.ts";
import { buildVariantOverlay } from "../../variants/variants.ts";
import { StoreNode, storeScenario } from "./simulator.ts";

/** What pictures are tried on: real runs of wrong answers, by name. */
export const samples = {
  "forgets-what-it-told": { slug: "01-first-node", answer: "nothing-synced", scenario: "01/once" },
  "done-twice": { slug: "05-partitioning", answer: "sessions-left-behind", scenario: "05/move" },
  "never-ends": { slug: "05-partitioning", answer: "flip-not-durable", scenario: "05/move" },
} as const;

export type SampleName = keyof typeof samples;

const made = new Map<SampleName, Promise<ViewerData>>();

/** The picture of the first seed on which the wrong answer falls. */
export function getSampleRun(name: SampleName): Promise<ViewerData> {
  const data = made.get(name) ?? buildSampleRun(name);
  made.set(name, data);
  return data;
}

/** As `sampleData`; with `isShrunk`, of the smallest run that falls in the same way. */
export async function buildSampleRun(name: SampleName, isShrunk = false): Promise<ViewerData> {
  const { slug, answer, scenario: asked } = samples[name];
  const found = Object.values(await loadScenarios(slug)).find((it) => it.name === asked);
  if (!found) throw new Error(`there is no scenario ${asked}`);
  const work = await loadInProcess(buildVariantOverlay(projectRoot, slug, answer));
  for (let seed = 1; seed <= 300; seed++) {
    const first = run(found, work, { seed, recorder: new Trace() });
    if (!first.failure) continue;
    const told = isShrunk ? shrink(found, work, first).result : { seed };
    return dataOf(found, work, told, `${answer}: an answer that falls`);
  }
  throw new Error(`${answer} does not fall in ${asked}`);
}

function dataOf(
  scenario: Scenario<object>,
  work: object,
  { seed, injectedFaults: given }: Pick<ReplaySpec, "seed" | "injectedFaults">,
  test: string,
): ViewerData {
  const trace = new Trace({ states: true });
  const result = run(scenario, work, { seed, recorder: trace, ...(given && { injectedFaults: given }) });
  const { failure, injectedFaults: deviations = [] } = result;
  if (!failure) throw new Error("the run did not fall again");
  const isMissing = failure.kind === "eventually";
  const told = buildFailureTrace(trace, {
    faults: deviations,
    isLiveness: isMissing,
    ...(failure.about && { about: failure.about }),
  });
  const replay = formatReplay({ scenario: scenario.name, seed, ...(given && { injectedFaults: given }) });
  const picture = buildViewerData({ trace, result, failure, failureTrace: told, replay });
  return { part: scenario.name.slice(0, 2), test, ...picture };
}

const bar = { process: "c1", input: "put k1 = 7", output: "6", isWitness: false };

/** An operation of each outcome, at times at which c1 does something in "done-twice". */
export const barsOfEachOutcome: readonly OperationBar[] = [
  { ...bar, id: 0, outcome: "ok", invokedMs: 500, returnedMs: 560, isWitness: true },
  { ...bar, id: 1, outcome: "fail", invokedMs: 600, returnedMs: 700 },
  { ...bar, id: 2, outcome: "info", invokedMs: 700, returnedMs: 2000 },
  { ...bar, id: 3, outcome: "open", process: "c2", invokedMs: 13, returnedMs: undefined },
];

/** A store under all faults, until there are at least so many events. Then the run fails. */
export function buildLongRun(eventCount: number): ViewerData {
  const trace = new Trace({ states: true });
  const scenario = { ...storeScenario, faultsMs: eventCount * 4 };
  const result = run(scenario, { Store: StoreNode }, { seed: 1, recorder: trace });
  if (result.eventCount < eventCount) throw new Error(`only ${result.eventCount} events`);
  const { virtualMs: ms, eventCount: eventIndex } = result;
  const message = "c1 was told that k7 = 1, and has been looking for it since.";
  trace.add("violation", ms, "", trace.length - 1, undefined, undefined, message);
  const failure = { kind: "invariant", invariant: "what was told is so", message, eventIndex, ms } as const;
  const told = { faults: [], lines: [], finalStates: [] };
  const picture = buildViewerData({ trace, result, failure, failureTrace: told, replay: "00/bench:1" });
  return { part: "00.1 Store", test: "a long run", ...picture };
}

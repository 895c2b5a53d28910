import { NotImplemented } from "#lib/exercise";
import { type Counterexample, explore, formatExplorationReplay, type NamedExploration } from "#lib/explore";
import { parseReplay, type ReplaySpec, type RunResult, run, type Scenario } from "#lib/nemesis";
import type { Anomaly } from "#lib/sim";
import { MisuseError, type NodeId } from "#lib/sim";
import { Trace } from "#lib/trace";
import { importScenarios, importSubmission } from "../runner/worker/chapter-modules.ts";

/** A reproduced run, with the scenario and submission that are needed to shrink it. */
export interface RerunResult {
  readonly scenario: Scenario<unknown>;
  readonly submission: unknown;
  readonly result: RunResult;
  readonly trace: Trace;
}

/** A model-checker counterexample, recorded as a trace. */
export interface CounterexampleRun {
  readonly replay: string;
  readonly nodes: readonly NodeId[];
  readonly violation: Counterexample;
  readonly trace: Trace;
}

/** Reproduces the run that a replay string identifies. It must be called in a worker, whose submission it uses. */
export async function rerun(replayString: string, slug: string): Promise<RerunResult> {
  const replay = parseReplay(replayString);
  const scenario = await findScenario(replay.scenario, slug);
  const submission = await importSubmission(slug);
  return { scenario, submission, ...recordRun(scenario, submission, replay) };
}

/** Runs the named exploration, and returns its counterexample or undefined if there is none. */
export async function rerunExploration(name: string, slug: string): Promise<CounterexampleRun | undefined> {
  return runExploration(await findExploration(name, slug), await importSubmission(slug));
}

/** Returns the chapter's scenario with the given name, or throws a `MisuseError` that lists the valid names. */
export async function findScenario(name: string, slug: string): Promise<Scenario<unknown>> {
  return findByName(Object.values((await importScenarios(slug)).scenarios), name, "scenario");
}

/** Returns the chapter's exploration with the given name, or throws a `MisuseError` that lists the valid names. */
export async function findExploration(name: string, slug: string): Promise<NamedExploration<unknown>> {
  return findByName(Object.values((await importScenarios(slug)).explorations ?? {}), name, "exploration");
}

/**
 * Searches the chapter's explorations for a counterexample with the given anomaly. The model checker finds a shortest
 * path, which is often shorter than a shrunk run.
 */
export async function findCounterexample(
  anomaly: Anomaly,
  slug: string,
): Promise<CounterexampleRun | undefined> {
  const { explorations = {} } = await importScenarios(slug);
  const submission = await importSubmission(slug);
  for (const exploration of Object.values(explorations)) {
    const { invariants = [], stateInvariants = [] } = exploration.options(submission);
    if (
      ![...invariants, ...stateInvariants].some((invariant) => invariant.anomaly?.rule.id === anomaly.rule.id)
    )
      continue;
    try {
      const found = runExploration(exploration, submission);
      if (found?.violation.anomaly.name === anomaly.name) return found;
    } catch (error) {
      // An exploration may need a later part, such as crash recovery, that the learner hasn't reached yet.
      if (!(error instanceof NotImplemented)) throw error;
    }
  }
  return undefined;
}

function runExploration(
  exploration: NamedExploration<unknown>,
  submission: unknown,
): CounterexampleRun | undefined {
  const options = exploration.options(submission);
  const { violation } = explore(options);
  if (!violation) return undefined;
  const trace = new Trace({ states: true });
  violation.record(trace);
  return {
    replay: formatExplorationReplay(exploration.name),
    nodes: Object.keys(options.nodes),
    violation,
    trace,
  };
}

/** Runs a scenario while recording its trace, including node states. */
export function recordRun(
  scenario: Scenario<unknown>,
  submission: unknown,
  { seed, injectedFaults }: Pick<ReplaySpec, "seed" | "injectedFaults">,
): { result: RunResult; trace: Trace } {
  const trace = new Trace({ states: true });
  const faultOptions = injectedFaults ? { injectedFaults } : {};
  return { result: run(scenario, submission, { seed, recorder: trace, ...faultOptions }), trace };
}

function findByName<Run extends { readonly name: string }>(
  runs: readonly Run[],
  name: string,
  kind: string,
): Run {
  const found = runs.find((candidate) => candidate.name === name);
  if (found) return found;
  const names = runs.map((candidate) => candidate.name).join(", ") || "none";
  throw new MisuseError(`Unknown ${kind} "${name}". This chapter has: ${names}.`);
}

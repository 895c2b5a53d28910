import { type Counterexample, explore, formatExplorationReplay, type NamedExploration } from "#lib/explore";
import { parseReplay, type ReplaySpec, type RunResult, run, type Scenario } from "#lib/nemesis";
import { MisuseError, type NodeId } from "#lib/sim";
import { Trace } from "#lib/trace";
import { importScenarios, importSubmission } from "../runner/worker/chapter-modules.ts";

/** A run that was made again, and everything about it. */
export interface RerunResult {
  readonly scenario: Scenario<unknown>;
  readonly submission: unknown;
  readonly result: RunResult;
  readonly trace: Trace;
}

/** The shortest path to a broken claim, as a run. */
export interface CounterexampleRun {
  readonly replay: string;
  readonly nodes: readonly NodeId[];
  readonly violation: Counterexample;
  readonly trace: Trace;
}

/** Makes the run of a replay string again, in a fork, on the work that the fork was given. */
export async function rerun(line: string, slug: string): Promise<RerunResult> {
  const replay = parseReplay(line);
  const { scenarios } = await importScenarios(slug);
  const scenario = named(Object.values(scenarios), replay.scenario, "scenario");
  const work = await importSubmission(slug);
  return { scenario, submission: work, ...recordRun(scenario, work, replay) };
}

/** Explores again; undefined if no claim is broken. */
export async function rerunExploration(name: string, slug: string): Promise<CounterexampleRun | undefined> {
  const { explorations = {} } = await importScenarios(slug);
  const exploration = named(Object.values(explorations), name, "exploration");
  return foundBy(exploration, await importSubmission(slug));
}

/**
 * The shortest way to break a claim that an exploration of the chapter makes, if one does: it may be shorter than a run that was made
 * short.
 */
export async function findCounterexample(
  claim: string,
  slug: string,
): Promise<CounterexampleRun | undefined> {
  const { explorations = {} } = await importScenarios(slug);
  const work = await importSubmission(slug);
  for (const exploration of Object.values(explorations)) {
    const { invariants: claims = [], stateInvariants: holds = [] } = exploration.options(work);
    if (![...claims, ...holds].some(({ name }) => name === claim)) continue;
    const found = foundBy(exploration, work);
    if (found?.violation.invariant === claim) return found;
  }
  return undefined;
}

function foundBy(exploration: NamedExploration<unknown>, work: unknown): CounterexampleRun | undefined {
  const options = exploration.options(work);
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

/** One run with everything that can be kept of it. */
export function recordRun(
  scenario: Scenario<unknown>,
  work: unknown,
  { seed, injectedFaults: deviations }: Pick<ReplaySpec, "seed" | "injectedFaults">,
): { result: RunResult; trace: Trace } {
  const trace = new Trace({ states: true });
  const given = deviations ? { injectedFaults: deviations } : {};
  return { result: run(scenario, work, { seed, recorder: trace, ...given }), trace };
}

function named<Run extends { readonly name: string }>(runs: readonly Run[], name: string, what: string): Run {
  const found = runs.find((candidate) => candidate.name === name);
  if (found) return found;
  const names = runs.map((candidate) => candidate.name).join(", ") || "none";
  throw new MisuseError(`There is no ${what} ${name}: there are ${names}.`);
}

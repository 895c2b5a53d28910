import { type Counterexample, explore, exploredLine, type NamedExploration } from "#lib/explore";
import { parseReplay, type Replay, type RunResult, run, type Scenario } from "#lib/nemesis";
import { MisuseError, type NodeId } from "#lib/sim";
import { Trace } from "#lib/trace";
import { importScenarios, importSubmission } from "../runner/worker/chapter-modules.ts";

/** A run that was made again, and everything about it. */
export interface RerunResult {
  readonly scenario: Scenario<unknown>;
  readonly work: unknown;
  readonly result: RunResult;
  readonly trace: Trace;
}

/** The shortest path to a broken claim, as a run. */
export interface Found {
  readonly line: string;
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
  return { scenario, work, ...recorded(scenario, work, replay) };
}

/** Explores again; undefined if no claim is broken. */
export async function foundAgain(name: string, slug: string): Promise<Found | undefined> {
  const { explorations = {} } = await importScenarios(slug);
  const exploration = named(Object.values(explorations), name, "exploration");
  return foundBy(exploration, await importSubmission(slug));
}

/**
 * The shortest way to break a claim that an exploration of the chapter makes, if one does: it may be shorter than a run that was made
 * short.
 */
export async function foundFor(claim: string, slug: string): Promise<Found | undefined> {
  const { explorations = {} } = await importScenarios(slug);
  const work = await importSubmission(slug);
  for (const exploration of Object.values(explorations)) {
    const { claims = [], holds = [] } = exploration.options(work);
    if (![...claims, ...holds].some(({ name }) => name === claim)) continue;
    const found = foundBy(exploration, work);
    if (found?.violation.claim === claim) return found;
  }
  return undefined;
}

function foundBy(exploration: NamedExploration<unknown>, work: unknown): Found | undefined {
  const options = exploration.options(work);
  const { violation } = explore(options);
  if (!violation) return undefined;
  const trace = new Trace({ states: true });
  violation.record(trace);
  return { line: exploredLine(exploration.name), nodes: Object.keys(options.nodes), violation, trace };
}

/** One run with everything that can be kept of it. */
export function recorded(
  scenario: Scenario<unknown>,
  work: unknown,
  { seed, deviations }: Pick<Replay, "seed" | "deviations">,
): { result: RunResult; trace: Trace } {
  const trace = new Trace({ states: true });
  const given = deviations ? { deviations } : {};
  return { result: run(scenario, work, { seed, recorder: trace, ...given }), trace };
}

function named<Run extends { readonly name: string }>(runs: readonly Run[], name: string, what: string): Run {
  const found = runs.find((candidate) => candidate.name === name);
  if (found) return found;
  const names = runs.map((candidate) => candidate.name).join(", ") || "none";
  throw new MisuseError(`There is no ${what} ${name}: there are ${names}.`);
}

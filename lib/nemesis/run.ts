import type { History } from "#lib/history";
import { Stream } from "#lib/random";
import { type Failure, type NodeId, type Recorder, Simulation } from "#lib/sim";
import { FaultDecisions, type FaultSampling, type InjectedFault } from "./decisions.ts";
import { Nemesis } from "./nemesis.ts";
import type { Cluster, Scenario } from "./scenario.ts";
import type { FaultKind } from "./swarm.ts";

/** The work under test: one for all, or one for each life of each node, which then share no module variable. */
export type ImplementationSource<Exercise> = Exercise | ((node: NodeId, life: number) => Exercise);

export interface RunOptions {
  readonly seed: number;
  /** If given, only these faults happen. */
  readonly injectedFaults?: readonly InjectedFault[];
  /** Records the run here, and its deviations in the result. */
  readonly recorder?: Recorder;
  /** Only a share of the seed's faults happens. Then only the deviations can repeat the run. */
  readonly sampling?: FaultSampling;
  /** Each process does only its first operation, and then one in so many. It does all unless told. */
  readonly operationStride?: number;
  /** True if the work is a function that returns a new copy for each life. */
  readonly isFactory?: boolean;
  /** Stops the run at this virtual time. If it hasn't failed by then, it isn't judged. */
  readonly untilMs?: number;
}

export interface RunResult {
  /** The scenario's name. */
  readonly scenario: string;
  readonly seed: number;
  /** Equal for equal runs. */
  readonly hash: string;
  readonly eventCount: number;
  readonly virtualMs: number;
  /** Operations completed. */
  readonly completed: number;
  /** How often each fault happened. */
  readonly faultCounts: ReadonlyMap<FaultKind, number>;
  readonly failure: Failure | undefined;
  /** The ids of the nodes. All others in the run are clients. */
  readonly nodes: readonly NodeId[];
  /** What the clients saw, if the scenario keeps it. */
  readonly history?: History<unknown, unknown>;
  /** The decisions that weren't calm, in their order, if the run was recorded or repeated from them. */
  readonly injectedFaults?: readonly InjectedFault[];
  /** The operations that each process began, if its workload calls `asks`. */
  readonly issued: ReadonlyMap<string, ReadonlySet<number>>;
}

const eventLimit = 1_000_000;

/** Makes one run of a scenario: first a phase with faults, then a phase in which the nodes must recover. */
export function run<Exercise>(
  scenario: Scenario<Exercise>,
  work: ImplementationSource<Exercise>,
  options: RunOptions,
): RunResult {
  const { seed } = options;
  const keeps = options.recorder !== undefined || options.sampling !== undefined;
  const decisions = new FaultDecisions(seed, options.injectedFaults, keeps, options.sampling);
  const cluster = scenario.build({
    seed,
    random: (name) => new Stream(seed, "workload", name),
    shouldIssue: (process, index) => decisions.shouldIssue(process, index, options.operationStride),
  });
  const delayMs = scenario.delayMs ?? 10;
  const nemesis = new Nemesis({
    decisions,
    faults: scenario.faults ?? [],
    untilMs: scenario.faultsMs,
    delayMs,
    immuneNodes: cluster.immuneNodes ?? [],
  });
  const sim = simulationOf(scenario, cluster, work, options, nemesis);
  nemesis.attach(sim);
  play(sim, scenario, cluster, nemesis, options.untilMs);
  return {
    scenario: scenario.name,
    seed,
    hash: sim.hash,
    eventCount: sim.eventCount,
    virtualMs: sim.now,
    completed: cluster.completed(),
    faultCounts: nemesis.faultCounts,
    failure: sim.failure,
    nodes: sim.nodeIds,
    ...(cluster.history && { history: cluster.history }),
    ...((keeps || decisions.isReplay) && { injectedFaults: decisions.injected }),
    issued: decisions.issued,
  };
}

function simulationOf<Exercise>(
  { delayMs = 10, uncertaintyMs }: Scenario<Exercise>,
  cluster: Cluster<Exercise>,
  work: ImplementationSource<Exercise>,
  { seed, recorder, isFactory }: RunOptions,
  adversary: Nemesis,
): Simulation {
  const workOf = isFactory ? (work as (node: NodeId, life: number) => Exercise) : () => work as Exercise;
  const nodes = Object.entries(cluster.nodes).map(
    ([id, make]) => [id, (life: number) => make(workOf(id, life))] as const,
  );
  return new Simulation({
    seed,
    nodes: Object.fromEntries(nodes),
    adversary,
    delayMs,
    ...(cluster.applications && { applications: cluster.applications }),
    ...(cluster.invariants && { invariants: cluster.invariants }),
    ...(cluster.script && { script: (sim, event) => cluster.script?.(sim, event) }),
    ...(recorder && { recorder }),
    ...(uncertaintyMs !== undefined && { uncertaintyMs }),
    ...(cluster.shouldDrop && {
      shouldDrop: (from, to, message, n) => cluster.shouldDrop?.(from, to, message, n) ?? false,
    }),
  });
}

/** The two phases, or as much of them as there is time for. */
function play<Exercise>(
  sim: Simulation,
  { faultsMs, healMs }: Scenario<Exercise>,
  cluster: Cluster<Exercise>,
  nemesis: Nemesis,
  untilMs = faultsMs + healMs,
): void {
  sim.runUntil(Math.min(untilMs, faultsMs), () => overLimit(sim));
  if (untilMs < faultsMs) return;
  if (!sim.failure) nemesis.heal(sim);
  const missing = () => missingOf(cluster);
  let events = 0;
  // A check may be slow, so once in 16 events is enough.
  const isOver = () => overLimit(sim) || (++events % 16 === 0 && !missing());
  sim.runUntil(Math.min(untilMs, faultsMs + healMs), isOver);
  if (sim.now >= untilMs && untilMs < faultsMs + healMs) return;
  const late = sim.failure ? undefined : missing();
  if (late) sim.reportViolation(late.claim, late.text, "eventually");
  sim.finish();
}

function overLimit(sim: Simulation): boolean {
  if (sim.eventCount > eventLimit) {
    sim.reportViolation(
      "a run comes to an end",
      `There were a million events by ${sim.now} ms of virtual time.`,
      "flood",
    );
  }
  return sim.failure !== undefined;
}

function missingOf<Exercise>(cluster: Cluster<Exercise>): { claim: string; text: string } | undefined {
  for (const [claim, holds] of Object.entries(cluster.eventually ?? {})) {
    const text = holds();
    if (text !== true) return { claim, text };
  }
  return undefined;
}

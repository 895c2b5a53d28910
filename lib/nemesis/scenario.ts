import type { History } from "#lib/history";
import type { Stream } from "#lib/random";
import type { AnyApplication, AnyNode, Invariant, NodeId, SimEvent, Simulation } from "#lib/sim";
import type { FaultKind } from "./swarm.ts";

/** `build` gets this: the run's seed, and random streams for the workload. */
export interface ScenarioContext {
  readonly seed: number;
  /** A random stream for the workload. Each name gives another stream. */
  random(name: string): Stream;
  /**
   * Whether this process does its index-th operation (0, 1, …). The answer is yes, except in a run that is made smaller. After a
   * no, the workload goes on with the next operation, and the others keep their numbers and, if possible, their values.
   */
  shouldIssue(process: string, index: number): boolean;
}

/** The nodes, the clients and the promises of one run. Everything in it is new for each run. */
export interface Cluster<Exercise> {
  /** Makes each node from the work under test. Called again for each of its lives. */
  readonly nodes: { readonly [id: NodeId]: (work: Exercise) => AnyNode };
  readonly applications?: { readonly [id: NodeId]: AnyApplication };
  /** The promises that are checked after every event. */
  readonly invariants?: readonly Invariant[];
  /** What must become true after the faults have ended. Returns true, or a sentence that says what is still missing. */
  readonly eventually?: { readonly [claim: string]: () => true | string };
  /** What the clients saw. The pictures of a run draw it. */
  readonly history?: History<unknown, unknown>;
  /** How many operations have completed: a run without any proves nothing. */
  completed(): number;
  /** Called after every event, so that a story can place a fault there. */
  script?(sim: Simulation, event: SimEvent): void;
  /** Says of the n-th message (n = 0, 1, …) from one node to another that it is lost. */
  shouldDrop?(from: NodeId, to: NodeId, message: unknown, n: number): boolean;
  /** Nodes that the nemesis never crashes or pauses. */
  readonly immuneNodes?: readonly NodeId[];
}

/** A named kind of run: its nodes and clients, its faults, and the time to recover from them. */
export interface Scenario<Exercise> {
  /** Chapter and name: "05/move". */
  readonly name: string;
  /** The faults that may happen; none unless told. Each run has some of them. */
  readonly faults?: readonly FaultKind[];
  /** How long faults may happen, in virtual ms. */
  readonly faultsMs: number;
  /** The time after that until every `eventually` must be true. */
  readonly healMs: number;
  /** How long a message takes when nothing is wrong; 10 ms unless told. */
  readonly delayMs?: number;
  /** Half the width of the interval of `ctx.clock()`. */
  readonly uncertaintyMs?: number;
  build(setting: ScenarioContext): Cluster<Exercise>;
}

/** Returns the scenario unchanged. It only tells the compiler the type. */
export function scenario<Exercise>(it: Scenario<Exercise>): Scenario<Exercise> {
  return it;
}

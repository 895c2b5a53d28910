import type { History } from "#lib/history";
import type { Stream } from "#lib/random";
import type {
  Anomaly,
  AnyApplication,
  AnyNode,
  Failure,
  Invariant,
  NodeId,
  SafetyProperty,
  SimEvent,
  Simulation,
  Violation,
} from "#lib/sim";
import type { CrashAim, FaultAim } from "./aim.ts";
import type { FaultKind, FaultTuning } from "./swarm.ts";

/** The per-run inputs to {@link Scenario.build}. */
export interface ScenarioContext {
  /** The seed of the run. */
  readonly seed: number;
  /** Returns a new random stream for the workload. Different names give independent streams. */
  random(name: string): Stream;
  /**
   * Returns whether `process` should issue operation number `index` (from 0). It returns false only in runs
   * that are being shrunk. After a skip, later operations must keep their indexes and should keep their
   * inputs.
   */
  shouldIssue(process: string, index: number): boolean;
}

/** A condition that must become true once the faults have ended. */
export interface LivenessCondition {
  /** The anomaly that it is if the condition never holds, unless the violation names another one. */
  readonly anomaly: Anomaly;
  /** Returns true, or says what is still missing. */
  check(): true | Violation;
}

/** A check that correct code passes only in the situation that a script sets up, which another schedule may never reach. */
export interface ScriptExpectation extends Invariant {
  /** Returns whether a run that was taken over is in that situation, given all of its events so far. */
  applies(events: readonly SimEvent[]): boolean;
}

/**
 * A bound on delays that a protocol needs, and that the scenario's own faults respect. It is given a failure of a run that
 * was taken over, with all of the run's events. If exceeding the bound explains the failure, it returns sentences that say
 * what was late, and why that matters.
 */
export type TimingAssumption = (failure: Failure, events: readonly SimEvent[]) => string | undefined;

/** The nodes, clients and checks of one run. `Impl` is the type of the code under test. */
export interface Cluster<Impl> {
  /** A factory for each node, which is called again after every crash. */
  readonly nodes: { readonly [id: NodeId]: (impl: Impl) => AnyNode };
  /** The clients and local applications, by ID. */
  readonly applications?: { readonly [id: NodeId]: AnyApplication };
  /**
   * The invariants to check after every event. A script may add to this array during the run. Correct code must satisfy
   * their safety rules under every schedule that respects `timingAssumption`.
   */
  readonly invariants?: readonly (Invariant | SafetyProperty)[];
  /** The checks that depend on the script. They run after the invariants. */
  readonly expectations?: readonly ScriptExpectation[];
  /** What the protocol assumes about delays, if its safety depends on them. It has no effect on `run`. */
  readonly timingAssumption?: TimingAssumption;
  /** The conditions that must hold by the end of the recovery phase. */
  readonly eventually?: readonly LivenessCondition[];
  /** The virtual time at which the wait for those conditions begins, in ms, if a script's faults outlast the fault phase. */
  readonly waitStartMs?: number;
  /** The events that a run may have beyond the usual million, before it fails as a flood. @default 0 */
  readonly extraEvents?: number;
  /** The clients' history, which the trace viewer displays. */
  readonly history?: History<unknown, unknown>;
  /** Returns the number of completed operations. A run that completes none demonstrates nothing. */
  completed(): number;
  /** Called after every event, so that a scripted scenario can inject faults at exact points. */
  script?(sim: Simulation, event: SimEvent): void;
  /** Returns whether to drop the n-th message (counting from 0) sent from `from` to `to`. */
  shouldDrop?(from: NodeId, to: NodeId, message: unknown, n: number): boolean;
  /** Is called whenever a node's handler reads one of its clocks. */
  readonly onClockRead?: (() => void) | undefined;
  /** Chooses faults for particular messages of the nodes. Unlike those of a script, they can be shrunk. */
  readonly aim?: FaultAim | undefined;
  /** Chooses crashes for particular handlers of the nodes that aren't immune. They can be shrunk too. */
  readonly aimCrash?: CrashAim | undefined;
  /** The nodes that are never crashed or paused at random. */
  readonly immuneNodes?: readonly NodeId[];
}

/** A template for runs: a cluster, the faults that it must tolerate, and the time that it has to recover. */
export interface Scenario<Impl> {
  /** The chapter number and a name, such as `"05/move"`. Replay strings start with it. */
  readonly name: string;
  /**
   * The kinds of faults that may occur. Each run enables a random subset of them.
   *
   * @default []
   */
  readonly faults?: readonly FaultKind[];
  /** Fixed rates and durations for some of those kinds. */
  readonly tuning?: FaultTuning;
  /** The duration of the fault phase, in ms of virtual time. */
  readonly faultsMs: number;
  /** The maximum duration of the recovery phase, in ms. All liveness conditions must hold by its end. */
  readonly healMs: number;
  /**
   * The normal one-way network latency, in ms.
   *
   * @default 10
   */
  readonly delayMs?: number;
  /** The time for which a sync keeps its node busy, in ms. Only a measurement of costs sets it. @default 0 */
  readonly syncMs?: number;
  /** The same for the handling of a message. @default 0 */
  readonly handlingMs?: number | ((message: unknown) => number);
  /**
   * The minimum half-width of the interval returned by `ctx.clock()`, in ms.
   *
   * @default 0
   */
  readonly uncertaintyMs?: number;
  /**
   * Says why a run can't be taken over by hand, as a sentence. Set it if even correct code can violate the scenario's
   * safety invariants once someone else decides what the network does.
   */
  readonly noTakeover?: string;
  /** Creates the cluster for one run. It must not share mutable state with other runs. */
  build(context: ScenarioContext): Cluster<Impl>;
}

/** Defines a scenario. It returns its argument unchanged, and exists only to provide type checking. */
export function scenario<Impl>(definition: Scenario<Impl>): Scenario<Impl> {
  return definition;
}

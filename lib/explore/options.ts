import type { SafetyProperty } from "#lib/check";
import type { Anomaly, AnyNode, DiskImage, NodeId } from "#lib/sim";

/** The system to check, the faults to allow, and the invariants that must hold. */
export interface ExploreOptions {
  /** A factory for each node, by ID. It is called again whenever the node restarts. */
  readonly nodes: { readonly [id: NodeId]: () => AnyNode };
  /** A factory for each client, by ID. Clients behave like nodes but never crash. */
  readonly clients?: { readonly [id: NodeId]: () => AnyNode };
  /**
   * The requests that each node's application may send to it. Each is sent at most once, at any time and in any order.
   */
  readonly requests?: { readonly [id: NodeId]: readonly unknown[] };
  /**
   * Makes the history part of the state, for checks such as linearizability. It selects the messages to an application that
   * answer a request. Each node's requests are then sent in the order given, and all requests must differ. It can't be combined with
   * `symmetry`.
   */
  isResponse?(message: unknown): boolean;
  /** Limits on the crashes and timer firings along one path. By default nothing crashes, and timers are unlimited. */
  readonly budgets?: readonly EventBudget[];
  /**
   * The unsynced writes that survive a crash. With "any", every subset is explored, for up to 8 writes.
   *
   * @default "none"
   */
  readonly survivors?: "none" | "any";
  /** Invariants over the actions that nodes take, built with `lib/check`. */
  readonly invariants?: readonly SafetyProperty[];
  /** Invariants over the global state. */
  readonly stateInvariants?: readonly StateInvariant[];
  /**
   * The maximum number of states to visit.
   *
   * @default 200_000
   */
  readonly maxStates?: number;
  /** Scripted steps to take first, so that the search starts from a state that is too deep to reach otherwise. */
  readonly prefix?: SearchPrefix;
  /** Enables symmetry reduction for interchangeable nodes. */
  readonly symmetry?: SymmetryOptions;
  /**
   * Set by the grader, whose compiler exposes private fields and rejects module variables. It skips the thorough checks for
   * hidden state, and reports any that turns up in the result instead of throwing. Leave it out of your own tests.
   *
   * @default false
   */
  readonly trustsFields?: boolean;
  /**
   * Whether to throw a `MisuseError` if a node's fields or effects depend on its clock or on `ctx.random`, apart from the delays of
   * its timers.
   *
   * @default false
   */
  readonly rejectsFrozenInputs?: boolean;
  /** With `trustsFields`, folds idle ticks and the timers of batches into other steps, so that they use up no budget. */
  readonly timerLimits?: TimerLimits;
  /** What the search exists for. The result says whether it got there. */
  readonly situation?: SearchSituation;
  /** Called after every 10,000 states that the search has expanded. */
  onProgress?(progress: SearchProgress): void;
}

/** The delays by which a search tells a node's timeouts from its ticks and batches. */
export interface TimerLimits {
  /** The longest that a node may hold a batch, in ms. */
  readonly maxBatchMs: number;
  /** The longest that a node may tick without acting, in ms. It must exceed every timeout in the configuration. */
  readonly maxIdleMs: number;
}

/** A situation that a search must reach if its result is to mean anything. */
export interface SearchSituation {
  /** A clause that describes it, such as "two servers are candidates in one term". */
  readonly description: string;
  /** Returns whether a path that has sent these messages, including those to applications, has reached it. */
  isReached(
    sent: readonly { readonly from: NodeId; readonly to: NodeId; readonly message: unknown }[],
  ): boolean;
}

/**
 * A limit on the number of crashes or timer firings along one path.
 *
 * `node` restricts the budget to one node. `kind` restricts it to timers that equal that string or have it as their
 * `type`. An event can happen only if none of the budgets that apply to it is exhausted.
 *
 * @example
 * const budgets = [{ crashes: 1 }, { timers: 2, kind: "election", node: "n1" }];
 */
export type EventBudget =
  | { readonly crashes: number; readonly node?: NodeId }
  | { readonly timers: number; readonly node?: NodeId; readonly kind?: string };

/** An invariant over the global state. It runs on every new state, so it is slower than an invariant over actions. */
export interface StateInvariant {
  /** The condition that must hold, in words, such as "at most one node is the leader". */
  readonly name: string;
  /** The anomaly that a violation is, for the invariants that the grader checks. */
  readonly anomaly?: Anomaly;
  /** Returns a message that describes the violation, or undefined if the invariant holds in this state. */
  check(view: GlobalStateView): string | undefined;
}

/** A read-only view of one global state, passed to a {@link StateInvariant}. */
export interface GlobalStateView {
  /** The IDs of all nodes and clients. */
  readonly ids: readonly NodeId[];
  /** Reports whether the node is running. It is false before the first start and after a crash. */
  isUp(id: NodeId): boolean;
  /** Returns an object in the node's state, which must not be modified, or undefined if the node isn't running. */
  node(id: NodeId): AnyNode | undefined;
  /**
   * Returns the requests and the distinct responses so far, if `isResponse` is set. They are in order, except among consecutive
   * requests and among consecutive responses. Equal histories are the same array, which can serve as the key of a cache.
   */
  history(): readonly unknown[];
  /** Returns the durable contents of the node's disk, without unsynced writes. */
  disk(id: NodeId): DiskImage;
  /** Returns the distinct messages that the node has sent to its application so far. */
  sentToApp(id: NodeId): readonly unknown[];
  /** Returns the distinct messages sent between nodes so far, whether or not they were delivered. */
  sent(): readonly { readonly from: NodeId; readonly to: NodeId; readonly message: unknown }[];
}

/** One event on a path through the state space. */
export interface PathStep {
  /** The kind of event. A `request` is a local message, either from the node's application or from the node itself. */
  readonly kind: "start" | "message" | "request" | "timer" | "crash";
  /** The node on which the event happens. */
  readonly node: NodeId;
  /** The sender of a `message` or `request`. */
  readonly from?: NodeId;
  /** The payload of a `message` or `request`. */
  readonly message?: unknown;
  /** The timer that fires in a `timer` step. */
  readonly timer?: unknown;
  /** If set, the node crashes after this many of its handler's effects. */
  readonly crashAfter?: number;
  /** A bit mask of the unsynced writes that survive the crash. Bit i stands for the i-th write. */
  readonly survivors?: number;
}

/** A script of steps to take before the search begins. These steps don't count against the budgets. */
export interface SearchPrefix {
  /**
   * Returns the next step, which must be an element of `possible`, or undefined to begin the search. It is first called
   * once all nodes have started. `stepCount` is the number of steps chosen so far.
   */
  choose(possible: readonly PathStep[], stepCount: number): PathStep | undefined;
  /**
   * Whether to drop the messages sent during the prefix, so that the search can't deliver them.
   *
   * @default false
   */
  readonly dropMessages?: boolean;
}

/**
 * Options for symmetry reduction, which visits only one of the states that differ by a permutation of node IDs (Ip and
 * Dill, "Better Verification Through Symmetry", 1996).
 *
 * This is sound only if the implementation does nothing with IDs but compare them for equality. For example, it is
 * unsound if ties are broken in favor of the smaller ID.
 */
export interface SymmetryOptions {
  /** The interchangeable nodes. None of them may have its own budget or requests. */
  readonly nodes: readonly NodeId[];
  /** Applies a permutation of IDs to a string. By default, every ID that occurs as a whole word is replaced. */
  rename?(text: string, names: ReadonlyMap<NodeId, NodeId>): string;
}

/** The progress of a running search. */
export interface SearchProgress {
  /** The number of distinct states found so far. */
  readonly states: number;
  /** The length of the path to the newest state, in steps. */
  readonly depth: number;
  /** The number of states that have been found but not yet expanded. */
  readonly frontier: number;
}

/** A model-checking configuration with a name, so that a replay string can refer to it. */
export interface NamedExploration<Exercise> {
  /** The chapter number and a label, such as "10/crashes". */
  readonly name: string;
  /** Returns the options for checking the given implementation. */
  options(impl: Exercise): ExploreOptions;
}

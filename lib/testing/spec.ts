import type { Model } from "#lib/check";
import type { FaultAim, FaultKind, FaultTuning } from "#lib/nemesis";
import type { Random } from "#lib/random";
import type { AnyNode, DiskImage, NodeId, SafetyProperty } from "#lib/sim";

/**
 * The messages between a node and its application, which the test plays. The node answers a `Request` by sending `app` a
 * `Reply` with the same `id`, or a `Refusal` if the operation has had no effect and never will. Without an answer, the outcome
 * is unknown. IDs are unique in a run, and those of one node increase.
 */
export type AppMessage<Input, Output = unknown> =
  | { readonly type: "Request"; readonly id: number; readonly input: Input }
  | { readonly type: "Reply"; readonly id: number; readonly output?: Output }
  | { readonly type: "Refusal"; readonly id: number };

/**
 * A factory for each node, by ID, which is called again after every crash. It gets the IDs of all nodes, and in a chapter's
 * scenario also the code that is being graded.
 */
export interface NodeFactories<Impl = undefined> {
  readonly [id: NodeId]: (ids: readonly NodeId[], impl: Impl) => AnyNode;
}

/** The values that a workload can use to choose an operation. */
export interface WorkloadContext {
  /** The run's source of randomness. */
  readonly random: Random;
  /** A positive integer that no other operation of the run gets, which makes it a good value to write. */
  readonly unique: number;
  /** The node that will get the request. */
  readonly node: NodeId;
  /** The position of the operation among those of this node, from 0. */
  readonly index: number;
}

/** The state of a cluster between two events. A check must not modify it. */
export interface ClusterSnapshot<N = AnyNode> {
  /** The nodes that are running. */
  readonly nodes: readonly N[];
  /** Returns a node, or undefined if it is down or hasn't started yet. */
  node(id: NodeId): N | undefined;
  /** Returns the durable contents of a node's disk, even if the node is down. */
  disk(id: NodeId): DiskImage;
  /** The true virtual time in ms, from 0, which no node can know. The model checker has none. */
  readonly now: number;
  /** Returns what `ctx.now` and `ctx.monotonicNow` would be on a node at this instant, even if it is paused. */
  clock(id: NodeId): { readonly now: number; readonly monotonicNow: number };
}

/** An invariant over the state of the cluster. Create one with `always`. */
export interface SnapshotProperty<N = AnyNode> {
  /** The invariant as a statement. */
  readonly name: string;
  /** Returns true if the invariant holds, and otherwise false or a message. */
  holds(cluster: ClusterSnapshot<N>): boolean | string;
}

/** A situation that some run must reach. Create one with `sometimes`. */
export interface SoughtSituation<N = AnyNode> {
  /** The situation as a statement. */
  readonly name: string;
  /** Returns whether the cluster is in that situation. */
  isReached(cluster: ClusterSnapshot<N>): boolean;
}

/** The faults that a cluster must tolerate, as plain data. A duration that you set is never stretched. */
export interface FaultPlan extends Omit<FaultTuning, "timeScale" | "completesHandlers" | "boundsSlowNodes"> {
  /**
   * The kinds of which each run enables a random half, at random rates.
   *
   * @default All kinds, or none if there are `rates`.
   */
  readonly kinds?: readonly FaultKind[];
  /** The nodes that never crash or pause. */
  readonly immuneNodes?: readonly NodeId[];
  /**
   * The virtual time at which the faults end, in ms.
   *
   * @default 2000, which `fuzzCluster` stretches in some runs.
   */
  readonly durationMs?: number;
}

/** The description of a system and of what it guarantees. It needs a `model`, `invariants` or `eventually`. */
export interface ClusterSpec<
  Input = unknown,
  Output = unknown,
  State = unknown,
  Nodes extends NodeFactories<never> = NodeFactories,
> {
  /** The nodes. `replicas` creates several of one kind. */
  readonly nodes: Nodes;
  /** Returns the input of the next operation, as JSON. Leave it out if the nodes act on their own. */
  readonly workload?: ((context: WorkloadContext) => NoInfer<Input>) | undefined;
  /**
   * The nodes that get requests. Each has a client, which waits for an answer or a timeout before its next request. In about half
   * of the runs of `fuzzCluster`, a client has up to four callers, and so that many requests in progress at once.
   *
   * @default All nodes.
   */
  readonly clients?: readonly NodeId[] | undefined;
  /**
   * The number of operations per client in the longest runs.
   *
   * @default 20
   */
  readonly maxOperations?: number | undefined;
  /**
   * The time for which a client waits for an answer, in ms.
   *
   * @default 500, which `fuzzCluster` stretches in some runs.
   */
  readonly timeoutMs?: number | undefined;
  /** The sequential specification with respect to which the operations must be linearizable. */
  readonly model?: Model<Input, Output, State> | undefined;
  /** The results of `always`, `never`, `agreement`, `precedence` and `sometimes`, which are checked after every event. */
  readonly invariants?: readonly (SafetyProperty | SnapshotProperty | SoughtSituation)[] | undefined;
  /**
   * A liveness condition, which has at least 30 seconds of virtual time to become true once the faults and the workload have
   * ended. Until then, it returns false or a message.
   */
  readonly eventually?:
    | ((cluster: ClusterSnapshot<ReturnType<Nodes[keyof Nodes]>>) => boolean | string)
    | undefined;
  /**
   * The faults. A list is short for `{ kinds }`.
   *
   * @default All kinds.
   */
  readonly faults?: readonly FaultKind[] | FaultPlan | undefined;
  /**
   * Adds faults that are aimed at particular messages. It is called at the start of each fuzzed run, and returns the function that
   * chooses them. It can't crash one of the `immuneNodes`.
   *
   * @example
   * aim: (random): FaultAim<Message> => ({ message }) => (message.type === "Vote" && random.chance(0.5) ? "crash-after" : undefined)
   */
  readonly aim?: ((random: Random) => FaultAim<never>) | undefined;
}

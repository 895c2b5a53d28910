import type { NodeId } from "#lib/sim";
import type { Cluster } from "./scenario.ts";

/** Names a figure by its load and by what it measures. "alone" is one operation on a quiet system. */
export type CostFigureId =
  | `alone.${"messages" | "syncs" | "latencyMs"}`
  | `busy.${"syncs" | "p99Ms"}`
  | "slow.p99Ms"
  | "capacity.perSecond"
  | "failover.latencyMs";

/** What a workload costs one design. */
export interface WorkloadCosts {
  readonly values: { readonly [id in CostFigureId]?: number };
  /** The 99th percentile of the latency at each rate that was tried. It starts at rate 0, with a lone operation. */
  readonly curve: readonly { readonly perSecond: number; readonly latencyMs: number }[];
}

/** Something to tune toward. It counts only along with the targets before it. */
export interface CostTarget {
  /** The heading of its section in the chapter's core. It names the goal, and leaves the technique to the hints. */
  readonly heading: string;
  /** The file in which to start. */
  readonly file: string;
  /** The least capacity, and the most of any other figure. */
  readonly limits: WorkloadCosts["values"];
}

/**
 * What is left once the targets are reached: the capacity under a harder load. There a message also costs by its size, and
 * the replicas that don't lead fail and come back in turn.
 */
export interface OpenProblem<Impl, Message> extends Pick<CostTarget, "heading" | "file"> {
  /** The capacity of the best alternative solution. */
  readonly bestPerSecond: number;
  /** What differs from the workload of the targets. */
  readonly changes: Partial<
    Pick<CostWorkload<Impl, Message>, "createCluster" | "createRequest" | "readReply">
  >;
}

/** One operation that a client asks for. Thousands may be in flight. */
export interface WorkloadCall {
  /** It counts from 1. The first operation prepares the cluster, and isn't measured. */
  readonly id: number;
  /** The machine that sends it, such as "c1", if the workload has a `clientCount`. */
  readonly client: NodeId;
  /** The lowest ID that was in flight when this one was sent. */
  readonly firstIncomplete: number;
}

/**
 * A cluster and an operation whose costs are to be measured, with the same inputs for everyone.
 *
 * @example
 * ```ts
 * const add: CostWorkload<Exercise, ServerMessage> = {
 *   operation: "Add",
 *   server: "s1",
 *   clientCount: 1,
 *   createCluster: () => ({ nodes: { s1: ({ Server }) => new Server() } }),
 *   createRequest: ({ id, firstIncomplete }) => ({ type: "Add", requestId: id, firstIncomplete, counter: "x", amount: 1 }),
 *   readReply: (reply, { id }) => (reply.type === "Ok" && reply.requestId === id ? "ok" : undefined),
 * };
 * ```
 */
export interface CostWorkload<Impl, Message = unknown> {
  /** What a client asks for, as a phrase that can follow "each", such as "transfer between two participants". */
  readonly operation: string;
  /** A sentence about the cluster, without which the figures would be hard to account for. */
  readonly note?: string;
  /** The node that gets the requests. @default the leader */
  readonly server?: NodeId;
  /** The number of machines that take turns to send the requests. Without any, the server's application sends them. */
  readonly clientCount?: number;
  /** The interval at which a client repeats an unanswered request, if the protocol leaves that to it. */
  readonly resendMs?: number | undefined;
  /** Whether syncs are free and unreported, for a part that comes before persistence. @default false */
  readonly ignoresSyncs?: boolean;
  /** The replicas that an operation can do without, one at a time. Each is slowed in turn, unless it leads. */
  readonly replicas?: readonly NodeId[];
  /** A further figure that a target needs, and the rate at which to measure it. */
  readonly busy?: { readonly perSecond: number; readonly measure: "syncs" | "p99Ms" };
  readonly targets?: readonly CostTarget[];
  /** The other parts, such as "10.2", that the code must pass for any target to count. */
  readonly requiredParts?: readonly string[];
  readonly openProblem?: OpenProblem<Impl, Message>;
  /** Creates the nodes, any applications that stand in for their peers, and the checks that every measured run must pass. */
  createCluster(): Pick<Cluster<Impl>, "nodes" | "applications" | "invariants">;
  createRequest(call: WorkloadCall): Message;
  /** Returns how a message ends a call, or undefined if it doesn't. After "fail", the client tries again with a new ID. */
  readReply(message: Message, call: WorkloadCall): "ok" | "fail" | undefined;
  /** Returns whether a node tells its application that it now leads. With this, a leader's crash is measured too. */
  isElection?(message: Message): boolean;
}

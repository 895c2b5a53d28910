/**
 * The database as its clients see it. Don't edit this file.
 *
 * Every client is the local application of some node: requests come from `app`,
 * and replies go to `app` on the same node. The messages between nodes and the
 * layout of the disk are yours to design.
 *
 * Clients resend a request every `retryMs` until it is answered, to the same
 * node or to others, so a node may drop a request that it can't serve, or
 * answer twice. The one exception is `Execute`, which is sent once. Different
 * requests never share a `requestId`, and none starts with "$".
 */
import type { Json, Node, NodeId } from "#lib/sim";
import type { Statement } from "#lib/sql";
import type { RaftConfig } from "#protocol/12-raft";
import type {
  Command,
  Execute,
  Executed,
  GatewayConfig,
  GetTimestamp,
  Reply,
  SerializationFailure,
  TimestampReply,
} from "#protocol/14-distributed-sql";

/** The name of a Raft group: "tso", "time", or "s" followed by a number. */
export type GroupId = string;

/** The nodes that have a replica of each group. */
export interface GroupPlacement {
  readonly [group: GroupId]: readonly NodeId[];
}

/**
 * The configuration, which is the same on every node and never changes. It is
 * also a `GatewayConfig` whose `shards` and `oracle` name groups instead of
 * nodes. A group may own several ranges, and the oracle's group may own some.
 */
export interface DatabaseConfig extends GatewayConfig {
  /** Every node, including those that have no replica yet. */
  readonly nodes: readonly NodeId[];
  /** The initial members of each group. Moves (19.6) aren't reflected here. */
  readonly groups: GroupPlacement;
  /** The settings for every Raft server. The grader leaves `preVote` off. */
  readonly raft: Omit<RaftConfig, "members">;
  /** The number of log entries that a replica applies between snapshots. */
  readonly snapshotEntries: number;
}

/**
 * Client → node: apply a command to the shard that owns its key (19.1). As in
 * chapter 14, a client commits only keys that it has locked.
 */
export interface Call {
  readonly type: "Call";
  readonly requestId: string;
  readonly command: Command;
}

/** Node → client: what the shard replied to a `Call`. */
export interface CallResult {
  readonly type: "CallResult";
  readonly requestId: string;
  readonly reply: Reply;
}

/**
 * Node → client: this node's Raft server has reported `BecameLeader` (19.1).
 * The consoles display it, and the grader uses it to aim its faults.
 */
export interface Elected {
  readonly type: "Elected";
  readonly group: GroupId;
  readonly term: number;
}

/** Client → node: run a serializable transaction exactly once (19.5). */
export interface Transact {
  readonly type: "Transact";
  /** The client's name, which has only letters and digits. */
  readonly client: string;
  /** 1, 2, 3 and so on. A client waits for a reply before using the next. */
  readonly seq: number;
  /** Valid statements, as text or parsed. No table's name starts with "$". */
  readonly sql: string | readonly Statement[];
}

/** Node → client: the transaction has committed. */
export interface Transacted {
  readonly type: "Transacted";
  readonly client: string;
  readonly seq: number;
  /**
   * One result per statement. It may be null if the transaction had already
   * committed through a duplicate of the request.
   */
  readonly results: readonly Json[] | null;
}

/**
 * Client → node: replace a group's member `from` with `to`, which has never
 * been a member of that group (19.6). A group's next move is requested only
 * once this one has been acknowledged.
 */
export interface MoveReplica {
  readonly type: "MoveReplica";
  readonly requestId: string;
  readonly group: GroupId;
  readonly from: NodeId;
  readonly to: NodeId;
}

/** Node → client: the move is complete, so `from` may be switched off. */
export interface ReplicaMoved {
  readonly type: "ReplicaMoved";
  readonly requestId: string;
}

/** `GetTimestamp` (19.3) and `Execute` (19.4) are chapter 14's messages. */
export type DatabaseRequest =
  | Call
  | GetTimestamp
  | Execute
  | Transact
  | MoveReplica;

export type DatabaseReply =
  | CallResult
  | TimestampReply
  | Executed
  | SerializationFailure
  | Transacted
  | ReplicaMoved;

/** The exports that the grader imports from your files. */
export interface Exercise {
  Database: new (config: DatabaseConfig) => Node<unknown, unknown>;
  placeGroups(
    groups: readonly GroupId[],
    nodes: readonly NodeId[],
    replicationFactor: number,
  ): GroupPlacement;
  FastDatabase: new (config: DatabaseConfig) => Node<unknown, unknown>;
}

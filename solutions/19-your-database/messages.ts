/*
 * Suggested messages between nodes. The grader never looks inside them, so
 * change them as you like. The book's console labels a message by its `type`
 * and its `group`, if it has them.
 *
 * In 19.1, a node can send its `Request` to itself, with one `Call` from "app".
 */
import type { Rpc } from "#protocol/12-raft";
import type { Command, GetTimestamp, ReplyMessage, TimestampReply } from "#protocol/14-distributed-sql";
import type {
  Call,
  CallResult,
  DatabaseConfig,
  GroupId,
  MoveReplica,
  RangeSplit,
  ReplicaMoved,
} from "#protocol/19-your-database";

/** What a group can be asked. A bare `Command` comes from a gateway. */
export type GroupRequest = Call | Command | GetTimestamp | MoveReplica;
export type GroupReply = CallResult | ReplyMessage | TimestampReply | ReplicaMoved | RangeSplit | WrongRange;

export type RangeMap = DatabaseConfig["shards"];

/** In 19.8, tells a router that it asked the wrong group, and what the sender knows of the ranges. */
export interface WrongRange {
  readonly type: "WrongRange";
  readonly shards: RangeMap;
}

/** A request or its reply, and who on the requesting node is waiting for it. */
export interface Addressed<Body> {
  readonly caller: "app" | "gateway";
  readonly body: Body;
}

/** Router → replica. */
export interface Request {
  readonly type: "Request";
  readonly group: GroupId;
  readonly requests: readonly Addressed<GroupRequest>[];
}

/** Leader → router. */
export interface Response {
  readonly type: "Response";
  readonly group: GroupId;
  readonly replies: readonly Addressed<GroupReply>[];
}

/**
 * Replica → replica: one of Raft's messages, with its group added. Take any
 * message whose `type` isn't one of yours to be one of these.
 */
export type GroupRpc = Rpc & { readonly group: GroupId };

export type PeerMessage = Request | Response | GroupRpc;

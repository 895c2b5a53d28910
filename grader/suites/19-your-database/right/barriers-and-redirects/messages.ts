import type { NodeId } from "#lib/sim";
import type { Rpc } from "#protocol/12-raft";
import type { Command, GetTimestamp, ReplyMessage, TimestampReply } from "#protocol/14-distributed-sql";
import type { CallResult, GroupId, MoveReplica, ReplicaMoved } from "#protocol/19-your-database";

/** An operation for a group's leader, and who is waiting for its result. */
export interface Job {
  readonly origin: NodeId;
  readonly caller: "app" | "gateway";
  readonly operation: Command | GetTimestamp | MoveReplica;
  /** The request ID of the `Call` that carried the command, if there was one. */
  readonly callId?: string;
}

export type Result = CallResult | ReplyMessage | TimestampReply | ReplicaMoved;

export interface Answer {
  readonly caller: Job["caller"];
  readonly result: Result;
}

/** The winner of an election. Terms order the hints, so redirects can't form a cycle. */
export interface LeaderHint {
  readonly leader: NodeId;
  readonly term: number;
}

export type PeerMessage = { readonly group: GroupId } & (
  | { readonly type: "Raft"; readonly rpc: Rpc }
  | { readonly type: "Jobs"; readonly jobs: readonly Job[] }
  | { readonly type: "Answers"; readonly answers: readonly Answer[] }
  | { readonly type: "Probe" }
  | { readonly type: "Redirect"; readonly hint: LeaderHint }
);

export interface GroupTimer {
  readonly type: "Flush" | "Probe" | "Propose";
  readonly group: GroupId;
}

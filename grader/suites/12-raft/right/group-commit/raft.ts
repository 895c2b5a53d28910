/*
 * A Raft server with group commit. Changes to the term, the vote and the log
 * share one sync, and only the messages that depend on them wait for it.
 */
import type { Context, Node, NodeId } from "#lib/sim";
import type { RaftConfig, RaftMessage, RaftTimer, Rpc } from "#protocol/12-raft";
import {
  leadIfElected,
  onElectionTimeout,
  onRequestVote,
  onRequestVoteReply,
  resetElectionTimer,
} from "./election.ts";
import { onMembershipChange } from "./membership.ts";
import { onPreVote, onPreVoteReply, onQuorumTimeout } from "./pre-vote.ts";
import {
  advanceCommitIndex,
  onAppendEntries,
  onAppendEntriesReply,
  onHeartbeatTimeout,
  onPropose,
} from "./replication.ts";
import { onCompact, onInstallSnapshot, onInstallSnapshotReply } from "./snapshots.ts";
import { flush, recover } from "./storage.ts";

export type Role = "follower" | "candidate" | "leader";
export type Timer = RaftTimer | "flush";
export type Ctx = Context<RaftMessage, Timer>;

/** Holds a server's state, and dispatches its messages and timers. */
export class Raft implements Node<RaftMessage, Timer> {
  readonly config: RaftConfig;

  // The latest term and vote, which reach the disk with the next flush.
  term = 0;
  votedFor: NodeId | null = null;

  // What a crash is certain to leave.
  syncedTerm = 0;
  syncedVote: NodeId | null = null;
  /** The log, as it is now, is durable through this index. */
  syncedIndex = 0;

  // The open batch.
  hasUnsyncedChanges = false;
  isFlushScheduled = false;
  /** The messages that wait for the next sync, oldest first. */
  held: { readonly to: NodeId; readonly message: Rpc }[] = [];

  // Volatile state on all servers.
  role: Role = "follower";
  /** The last entry that is known to be committed. */
  commitIndex = 0;
  /** The last entry that was reported to `app`, or skipped. */
  lastApplied = 0;
  /** The servers of the cluster. */
  members: readonly NodeId[];

  // The servers that have granted a vote, or a pre-vote.
  votes: NodeId[] = [];
  /** Null unless a round of PreVote is under way. */
  preVotes: NodeId[] | null = null;

  // Volatile state on leaders, by member.
  nextIndex: Record<NodeId, number> = {};
  matchIndex: Record<NodeId, number> = {};
  /** The members that have replied since the last quorum check. */
  responders: NodeId[] = [];

  /** Whether a leader has been heard from within electionMinMs. */
  hasLeaderContact = false;

  constructor(config: RaftConfig) {
    this.config = config;
    this.members = config.members;
  }

  onStart(ctx: Ctx): void {
    if (ctx.disk.log.end > 0) recover(this, ctx);
    else {
      // On first boot, make log indexes start at 1, as in the paper.
      ctx.disk.log.dropHead(1);
      ctx.disk.sync();
    }
    resetElectionTimer(this, ctx);
  }

  onMessage(ctx: Ctx, from: NodeId, message: RaftMessage): void {
    switch (message.type) {
      case "RequestVote":
        return onRequestVote(this, ctx, from, message);
      case "RequestVoteReply":
        return onRequestVoteReply(this, ctx, from, message);
      case "AppendEntries":
        return onAppendEntries(this, ctx, from, message);
      case "AppendEntriesReply":
        return onAppendEntriesReply(this, ctx, from, message);
      case "InstallSnapshot":
        return onInstallSnapshot(this, ctx, from, message);
      case "InstallSnapshotReply":
        return onInstallSnapshotReply(this, ctx, from, message);
      case "PreVote":
        return onPreVote(this, ctx, from, message);
      case "PreVoteReply":
        return onPreVoteReply(this, ctx, from, message);
      case "Propose":
        return onPropose(this, ctx, message);
      case "Compact":
        return onCompact(this, ctx, message);
      case "AddServer":
      case "RemoveServer":
        return onMembershipChange(this, ctx, message);
    }
  }

  onTimer(ctx: Ctx, timer: Timer): void {
    switch (timer) {
      case "election":
        return onElectionTimeout(this, ctx);
      case "heartbeat":
        return onHeartbeatTimeout(this, ctx);
      case "quorum":
        return onQuorumTimeout(this, ctx);
      case "flush":
        return this.#onFlushTimeout(ctx);
    }
  }

  /** Once they are durable, this server's own vote and entries count. */
  #onFlushTimeout(ctx: Ctx): void {
    this.isFlushScheduled = false;
    flush(this, ctx);
    if (this.role === "leader") advanceCommitIndex(this, ctx);
    else leadIfElected(this, ctx);
  }
}

/*
 * Group commit. Entries are written to the log at once, while the term and the
 * vote stay in memory. A timer then makes all three durable with one sync, and
 * releases the messages that were waiting for it.
 */
import type { NodeId } from "#lib/sim";
import type { Entry, Rpc } from "#protocol/12-raft";
import { lastIndex, readSnapshot, termAt } from "./log.ts";
import { refreshMembers } from "./membership.ts";
import type { Ctx, Raft } from "./raft.ts";
import { restoreSnapshot } from "./snapshots.ts";

/** How long a batch stays open after its first change. */
const batchMs = 2;

/** Notes a change to the persistent state, which the next flush will sync. */
export function joinBatch(raft: Raft, ctx: Ctx): void {
  raft.hasUnsyncedChanges = true;
  if (raft.isFlushScheduled) return;
  raft.isFlushScheduled = true;
  ctx.setTimer("flush", batchMs);
}

/** Makes every change durable, and sends the messages that were held. */
export function flush(raft: Raft, ctx: Ctx): void {
  if (!raft.hasUnsyncedChanges) return;
  const { term, votedFor } = raft;
  if (!isVoteSynced(raft)) ctx.disk.set({ term, votedFor });
  ctx.disk.sync();
  raft.hasUnsyncedChanges = false;
  raft.syncedTerm = term;
  raft.syncedVote = votedFor;
  raft.syncedIndex = lastIndex(ctx.disk);
  for (const { to, message } of raft.held) ctx.send(to, message);
  raft.held = [];
}

/** Returns whether the disk has the current term, and the vote in it. */
export function isVoteSynced(raft: Raft): boolean {
  return raft.syncedTerm === raft.term && raft.syncedVote === raft.votedFor;
}

/** Sends a message now, or after the sync if a crash could make it untrue. */
export function sendWhenDurable(raft: Raft, ctx: Ctx, to: NodeId, message: Rpc): void {
  if (dependsOnBatch(raft, message)) raft.held.push({ to, message });
  else ctx.send(to, message);
}

/**
 * The test is on what the message claims, and not on what its handler wrote,
 * so the reply to a duplicate waits just as the first reply does.
 */
function dependsOnBatch(raft: Raft, message: Rpc): boolean {
  if (raft.term > raft.syncedTerm) return true;
  if (message.type === "RequestVoteReply" && message.voteGranted) return !isVoteSynced(raft);
  return acknowledgedIndex(message) > raft.syncedIndex;
}

/** Returns the last entry that a message promises to keep, or 0 for none. */
function acknowledgedIndex(message: Rpc): number {
  return "matchIndex" in message ? message.matchIndex : 0;
}

export function appendEntry(raft: Raft, ctx: Ctx, entry: Entry): void {
  ctx.disk.log.append(entry);
  joinBatch(raft, ctx);
}

/** Removes the entry at `index` and all later ones. */
export function truncateLog(raft: Raft, ctx: Ctx, index: number): void {
  // A held acknowledgment has to leave while it is still true.
  if (raft.held.some(({ message }) => acknowledgedIndex(message) >= index)) flush(raft, ctx);
  ctx.disk.log.truncate(index);
  raft.syncedIndex = Math.min(raft.syncedIndex, index - 1);
  joinBatch(raft, ctx);
}

/** Restores the persistent state after a crash. */
export function recover(raft: Raft, ctx: Ctx): void {
  raft.term = raft.syncedTerm = ctx.disk.get<number>("term") ?? 0;
  raft.votedFor = raft.syncedVote = ctx.disk.get<NodeId>("votedFor") ?? null;
  raft.syncedIndex = lastIndex(ctx.disk);
  if (readSnapshot(ctx.disk).lastIncludedIndex > 0) restoreSnapshot(raft, ctx);
  refreshMembers(raft, ctx);

  // A crash can keep a batch's entries and lose its term. No vote in that term
  // has left this server, so it is free to cast one.
  const lastTerm = termAt(ctx.disk, lastIndex(ctx.disk)) ?? 0;
  if (lastTerm > raft.term) {
    raft.term = lastTerm;
    raft.votedFor = null;
    joinBatch(raft, ctx);
  }
}

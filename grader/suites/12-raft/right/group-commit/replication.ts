/*
 * Log replication. The leader sends entries while its own sync is pending, and
 * counts its copy only afterward (thesis §10.2.1). A follower acknowledges
 * entries once they are synced, but applies committed ones without waiting.
 */
import { app, type NodeId } from "#lib/sim";
import type {
  AppendEntries,
  AppendEntriesReply,
  Entry,
  InstallSnapshotReply,
  Propose,
} from "#protocol/12-raft";
import { resetElectionTimer, stepDown } from "./election.ts";
import { batchEndIndex } from "./flow.ts";
import { entriesBetween, lastIndex, readSnapshot, termAt } from "./log.ts";
import { otherMembers, refreshMembers, stepDownIfRemoved } from "./membership.ts";
import { noteLeaderContact, noteResponder } from "./pre-vote.ts";
import type { Ctx, Raft } from "./raft.ts";
import { appendEntry, sendWhenDurable, truncateLog } from "./storage.ts";

/** Begins a term in office, with a no-op that will commit earlier entries. */
export function startReplication(raft: Raft, ctx: Ctx): void {
  raft.nextIndex = {};
  raft.matchIndex = {};
  for (const member of otherMembers(raft, ctx)) trackMember(raft, ctx, member);
  appendEntry(raft, ctx, { type: "NoOp", term: raft.term });
  onHeartbeatTimeout(raft, ctx);
}

/** Guesses that a member has the whole log, and credits it with none of it. */
export function trackMember(raft: Raft, ctx: Ctx, member: NodeId): void {
  raft.nextIndex[member] = lastIndex(ctx.disk) + 1;
  raft.matchIndex[member] = 0;
}

export function onHeartbeatTimeout(raft: Raft, ctx: Ctx): void {
  if (raft.role !== "leader") return;
  replicateToAll(raft, ctx);
  ctx.setTimer("heartbeat", raft.config.heartbeatMs);
}

export function onPropose(raft: Raft, ctx: Ctx, request: Propose): void {
  if (raft.role !== "leader") return ctx.send(app, { type: "Refused", request, why: "not leader" });
  const { command } = request;
  appendEntry(raft, ctx, { type: "Command", term: raft.term, command });
  replicateToAll(raft, ctx);
}

export function replicateToAll(raft: Raft, ctx: Ctx): void {
  for (const member of otherMembers(raft, ctx)) replicateTo(raft, ctx, member);
}

/** A request never waits, since a leader's term was synced before it won. */
function replicateTo(raft: Raft, ctx: Ctx, member: NodeId): void {
  const { term, commitIndex, config } = raft;
  const prevLogIndex = (raft.nextIndex[member] ?? 1) - 1;
  const snapshot = readSnapshot(ctx.disk);
  if (prevLogIndex < snapshot.lastIncludedIndex)
    return ctx.send(member, { type: "InstallSnapshot", term, snapshot });
  const last = lastIndex(ctx.disk);
  const end = batchEndIndex(prevLogIndex, last, config.maxEntries);
  ctx.send(member, {
    type: "AppendEntries",
    term,
    prevLogIndex,
    prevLogTerm: termAt(ctx.disk, prevLogIndex) ?? 0,
    entries: entriesBetween(ctx.disk, prevLogIndex + 1, end),
    leaderCommit: commitIndex,
  });
}

export function onAppendEntriesReply(raft: Raft, ctx: Ctx, from: NodeId, message: AppendEntriesReply): void {
  if (!acceptReply(raft, ctx, from, message)) return;
  if (message.success) return recordMatch(raft, ctx, from, message.matchIndex);
  const next = Math.max(message.hintIndex, raft.matchIndex[from] ?? 0) + 1;
  if (next >= (raft.nextIndex[from] ?? 1)) return;
  raft.nextIndex[from] = next;
  replicateTo(raft, ctx, from);
}

/** Handles a reply's term, and returns whether the leader should act on it. */
export function acceptReply(
  raft: Raft,
  ctx: Ctx,
  from: NodeId,
  { term }: AppendEntriesReply | InstallSnapshotReply,
): boolean {
  if (term > raft.term) stepDown(raft, ctx, term);
  if (raft.role !== "leader" || term < raft.term) return false;
  if (!raft.members.includes(from)) return false;
  noteResponder(raft, from);
  return true;
}

/** Credits a member with the log through `index`, and sends its next batch. */
export function recordMatch(raft: Raft, ctx: Ctx, member: NodeId, index: number): void {
  if (index <= (raft.matchIndex[member] ?? 0)) return;
  raft.matchIndex[member] = index;
  raft.nextIndex[member] = index + 1;
  advanceCommitIndex(raft, ctx);
  if (raft.role === "leader" && index < lastIndex(ctx.disk)) replicateTo(raft, ctx, member);
}

/** Returns the highest index that a majority of `matchIndexes` have reached. */
export function majorityIndex(matchIndexes: readonly number[]): number {
  const descending = [...matchIndexes].sort((a, b) => b - a);
  return descending[Math.floor(descending.length / 2)] ?? 0;
}

/** Commits the leader's entries that are durable on a majority. */
export function advanceCommitIndex(raft: Raft, ctx: Ctx): void {
  const index = majorityIndex(
    raft.members.map((member) => (member === ctx.self ? raft.syncedIndex : (raft.matchIndex[member] ?? 0))),
  );
  if (termAt(ctx.disk, index) !== raft.term) return;
  commitThrough(raft, ctx, index);
  stepDownIfRemoved(raft, ctx);
}

/** A committed entry is durable on a majority, so it is applied at once. */
function commitThrough(raft: Raft, ctx: Ctx, commitIndex: number): void {
  raft.commitIndex = Math.max(raft.commitIndex, commitIndex);
  while (raft.lastApplied < raft.commitIndex) {
    const index = ++raft.lastApplied;
    const entry = ctx.disk.log.get<Entry>(index);
    if (entry?.type === "Command") ctx.send(app, { type: "Apply", index, command: entry.command });
    if (entry?.type === "Configuration") {
      const { members } = entry;
      ctx.send(app, { type: "ApplyConfiguration", index, members });
    }
  }
}

/** Treats a request from the leader of `term` as a heartbeat. */
export function followLeader(raft: Raft, ctx: Ctx, term: number): void {
  stepDown(raft, ctx, term);
  resetElectionTimer(raft, ctx);
  noteLeaderContact(raft, ctx);
}

export function onAppendEntries(raft: Raft, ctx: Ctx, from: NodeId, message: AppendEntries): void {
  if (message.term < raft.term) return sendWhenDurable(raft, ctx, from, rejection(raft, 0));
  followLeader(raft, ctx, message.term);
  const { prevLogIndex, prevLogTerm, entries, leaderCommit } = message;
  if (!hasEntry(ctx, prevLogIndex, prevLogTerm)) {
    const hintIndex = findHint(raft, ctx, prevLogIndex);
    return sendWhenDurable(raft, ctx, from, rejection(raft, hintIndex));
  }
  const hasChanged = storeEntries(raft, ctx, message);
  if (hasChanged) refreshMembers(raft, ctx);
  const end = prevLogIndex + entries.length;
  sendWhenDurable(raft, ctx, from, acknowledgment(raft, end));
  commitThrough(raft, ctx, Math.min(leaderCommit, end));
}

/** Compacted entries are committed, so they match those of any later leader. */
function hasEntry(ctx: Ctx, index: number, term: number): boolean {
  return index < ctx.disk.log.first || termAt(ctx.disk, index) === term;
}

/** Stores the entries that the log lacks, and returns whether it lacked any. */
function storeEntries(raft: Raft, ctx: Ctx, message: AppendEntries): boolean {
  let hasChanged = false;
  for (const [offset, entry] of message.entries.entries()) {
    const index = message.prevLogIndex + 1 + offset;
    if (hasEntry(ctx, index, entry.term)) continue;
    if (index <= lastIndex(ctx.disk)) truncateLog(raft, ctx, index);
    appendEntry(raft, ctx, entry);
    hasChanged = true;
  }
  return hasChanged;
}

/** Skips back to the end of the log, or past the term that conflicts. */
function findHint(raft: Raft, ctx: Ctx, rejectedIndex: number): number {
  const term = termAt(ctx.disk, rejectedIndex);
  if (term === undefined) return lastIndex(ctx.disk);
  let hint = rejectedIndex - 1;
  while (hint > raft.commitIndex && termAt(ctx.disk, hint) === term) hint--;
  return hint;
}

function acknowledgment(raft: Raft, matchIndex: number): AppendEntriesReply {
  const outcome = { success: true, matchIndex, hintIndex: 0 };
  return { type: "AppendEntriesReply", term: raft.term, ...outcome };
}

function rejection(raft: Raft, hintIndex: number): AppendEntriesReply {
  const outcome = { success: false, matchIndex: 0, hintIndex };
  return { type: "AppendEntriesReply", term: raft.term, ...outcome };
}

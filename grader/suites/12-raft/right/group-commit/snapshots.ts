/*
 * Log compaction. A snapshot must be durable before the log is trimmed, so
 * storing one flushes the open batch early. The trimming joins the next batch,
 * and nothing waits for it, because recovery can repeat it.
 */
import { app, type NodeId } from "#lib/sim";
import type { Compact, Entry, InstallSnapshot, InstallSnapshotReply, Snapshot } from "#protocol/12-raft";
import { lastIndex, readSnapshot, termAt } from "./log.ts";
import { membersAt, refreshMembers } from "./membership.ts";
import type { Ctx, Raft } from "./raft.ts";
import { acceptReply, followLeader, recordMatch } from "./replication.ts";
import { flush, joinBatch, sendWhenDurable } from "./storage.ts";

export function onCompact(raft: Raft, ctx: Ctx, request: Compact): void {
  const { lastIncludedIndex, data } = request;
  if (lastIncludedIndex > raft.lastApplied) return;
  if (lastIncludedIndex <= readSnapshot(ctx.disk).lastIncludedIndex) return;
  storeSnapshot(raft, ctx, {
    lastIncludedIndex,
    lastIncludedTerm: termAt(ctx.disk, lastIncludedIndex) ?? 0,
    members: membersAt(raft, ctx, lastIncludedIndex),
    data,
  });
  trimLog(raft, ctx);
}

export function onInstallSnapshot(
  raft: Raft,
  ctx: Ctx,
  from: NodeId,
  { term, snapshot }: InstallSnapshot,
): void {
  if (term < raft.term) return sendWhenDurable(raft, ctx, from, reply(raft, 0));
  followLeader(raft, ctx, term);
  const { lastIncludedIndex } = snapshot;
  if (lastIncludedIndex > raft.commitIndex) {
    storeSnapshot(raft, ctx, snapshot);
    restoreSnapshot(raft, ctx);
    refreshMembers(raft, ctx);
  }
  // Even if the snapshot wasn't needed, its entries may not be synced here yet.
  sendWhenDurable(raft, ctx, from, reply(raft, lastIncludedIndex));
}

function reply(raft: Raft, matchIndex: number): InstallSnapshotReply {
  return { type: "InstallSnapshotReply", term: raft.term, matchIndex };
}

export function onInstallSnapshotReply(
  raft: Raft,
  ctx: Ctx,
  from: NodeId,
  message: InstallSnapshotReply,
): void {
  if (acceptReply(raft, ctx, from, message)) recordMatch(raft, ctx, from, message.matchIndex);
}

function storeSnapshot(raft: Raft, ctx: Ctx, snapshot: Snapshot): void {
  ctx.disk.set("snapshot", snapshot);
  joinBatch(raft, ctx);
  flush(raft, ctx);
}

/** Brings the log and the application to the end of the stored snapshot. */
export function restoreSnapshot(raft: Raft, ctx: Ctx): void {
  const { lastIncludedIndex, data } = readSnapshot(ctx.disk);
  trimLog(raft, ctx);
  raft.commitIndex = raft.lastApplied = lastIncludedIndex;
  ctx.send(app, { type: "Restore", lastIncludedIndex, data });
}

/** Makes the log resume right after the snapshot. Both must be synced. */
function trimLog(raft: Raft, ctx: Ctx): void {
  const { lastIncludedIndex, lastIncludedTerm } = readSnapshot(ctx.disk);
  const { log } = ctx.disk;
  if (log.first > lastIncludedIndex) return;
  if (log.get<Entry>(lastIncludedIndex)?.term !== lastIncludedTerm) log.truncate(log.first);
  log.dropHead(lastIncludedIndex + 1);
  raft.syncedIndex = lastIndex(ctx.disk);
  joinBatch(raft, ctx);
}

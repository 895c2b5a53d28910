/*
 * Membership changes, one server at a time. A configuration is an ordinary
 * entry of the batch, and takes effect when it is appended, synced or not.
 */
import { app, type NodeId } from "#lib/sim";
import type { AddServer, Entry, RemoveServer } from "#protocol/12-raft";
import { stepDown } from "./election.ts";
import { entriesBetween, lastIndex, readSnapshot, termAt } from "./log.ts";
import type { Ctx, Raft } from "./raft.ts";
import { replicateToAll, trackMember } from "./replication.ts";
import { appendEntry } from "./storage.ts";

/** Returns the members of the last Configuration in `entries`, or `before`. */
export function latestMembers(before: readonly NodeId[], entries: readonly Entry[]): readonly NodeId[] {
  const latest = entries.findLast((entry) => entry.type === "Configuration");
  return latest?.members ?? before;
}

/** Returns the configuration as of the entry at `index`. */
export function membersAt(raft: Raft, ctx: Ctx, index: number): readonly NodeId[] {
  const { members } = readSnapshot(ctx.disk);
  const before = members.length > 0 ? members : raft.config.members;
  return latestMembers(before, entriesBetween(ctx.disk, 1, index));
}

export function refreshMembers(raft: Raft, ctx: Ctx): void {
  raft.members = membersAt(raft, ctx, lastIndex(ctx.disk));
}

export function otherMembers(raft: Raft, ctx: Ctx): NodeId[] {
  return raft.members.filter((member) => member !== ctx.self);
}

export function onMembershipChange(raft: Raft, ctx: Ctx, request: AddServer | RemoveServer): void {
  if (raft.role !== "leader") return ctx.send(app, { type: "Refused", request, why: "not leader" });
  const members = raft.members.filter((member) => member !== request.server);
  if (request.type === "AddServer") members.push(request.server);
  if (
    members.length === 0 ||
    members.length === raft.members.length ||
    isChangePending(raft, ctx) ||
    termAt(ctx.disk, raft.commitIndex) !== raft.term
  )
    return ctx.send(app, { type: "Refused", request, why: "not now" });
  if (request.type === "AddServer") trackMember(raft, ctx, request.server);
  appendEntry(raft, ctx, { type: "Configuration", term: raft.term, members });
  refreshMembers(raft, ctx);
  replicateToAll(raft, ctx);
}

function isChangePending(raft: Raft, ctx: Ctx): boolean {
  const last = lastIndex(ctx.disk);
  const uncommitted = entriesBetween(ctx.disk, raft.commitIndex + 1, last);
  return uncommitted.some((entry) => entry.type === "Configuration");
}

/** Makes a leader resign once its own removal is committed. */
export function stepDownIfRemoved(raft: Raft, ctx: Ctx): void {
  if (!raft.members.includes(ctx.self) && !isChangePending(raft, ctx)) stepDown(raft, ctx, raft.term);
}

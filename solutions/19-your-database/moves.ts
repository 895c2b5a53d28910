import type { NodeId } from "#lib/sim";
import type { AddServer, RemoveServer } from "#protocol/12-raft";
import type { MoveReplica } from "#protocol/19-your-database";

/** A group's committed members, and those that have left it. */
export interface Membership {
  readonly members: readonly NodeId[];
  readonly removed: readonly NodeId[];
}

export function applyConfiguration(before: Membership, members: readonly NodeId[]): Membership {
  const leaving = before.members.filter((id) => !members.includes(id));
  return { members, removed: [...before.removed, ...leaving] };
}

/** The step depends only on replicated state, so any leader can continue a move that another one began. */
export function planNextStep(membership: Membership, move: MoveReplica): AddServer | RemoveServer | "done" {
  // This comes first because a late duplicate may find that `to` has since been moved away, too.
  if (membership.removed.includes(move.from)) return "done";
  if (!membership.members.includes(move.to)) return { type: "AddServer", server: move.to };
  return { type: "RemoveServer", server: move.from };
}

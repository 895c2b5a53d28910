import { confirmDurability } from "#lib/harness";
import type { Invariant, NodeId } from "#lib/sim";
import { anomalies } from "../rules.ts";
import { RaftDurabilityWatcher } from "./durability.ts";
import { ClusterObserver } from "./observer.ts";

/** Returns the invariants of a fixed cluster under load: the logs agree, and nothing is announced before it is durable. */
export function createLoadInvariants(members: readonly NodeId[], { isDurable = true } = {}): Invariant[] {
  const servers = Object.fromEntries(members.map((id) => [id, members]));
  const watch = (id: NodeId) =>
    new RaftDurabilityWatcher(
      id,
      members.filter((peer) => peer !== id),
    );
  const logs = new ClusterObserver({ servers, isDurable, checksLeaderCommit: true }).invariant();
  if (!isDurable) return [logs];
  return [
    confirmDurability(anomalies.termNotDurable, new Map(members.map((id) => [id, watch(id)])), members),
    logs,
  ];
}

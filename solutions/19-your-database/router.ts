import type { HostContext } from "#lib/component";
import type { NodeId } from "#lib/sim";
import type { DatabaseConfig, GroupId, GroupPlacement } from "#protocol/19-your-database";
import { createRing } from "#work/05-partitioning";
import type { Addressed, GroupRequest, Request } from "./messages.ts";

const tokensPerNode = 64;
const batchWindowMs = 1;

export function placeGroups(
  groups: readonly GroupId[],
  nodes: readonly NodeId[],
  replicationFactor: number,
): GroupPlacement {
  const ring = createRing(tokensPerNode);
  for (const machine of nodes) ring.add(machine);
  return Object.fromEntries(groups.map((group) => [group, ring.preferenceList(group, replicationFactor)]));
}

interface CachedLeader {
  readonly node: NodeId;
  /** When the first request since its last response was sent. */
  silentSinceMs?: number;
}

/** Gets requests to their group's leader. It never retries, as that would multiply the retries of its callers. */
export class Router {
  readonly #config: DatabaseConfig;
  readonly #leaders = new Map<GroupId, CachedLeader>();
  readonly #batches = new Map<GroupId, Addressed<GroupRequest>[]>();

  constructor(config: DatabaseConfig) {
    this.#config = config;
  }

  send(ctx: HostContext, request: Addressed<GroupRequest>): void {
    // Setting the timer again would postpone it, forever if requests keep arriving.
    if (this.#batches.size === 0) ctx.setTimer({ type: "Flush" }, batchWindowMs);
    const group = this.#findGroup(request.body);
    if (!this.#batches.has(group)) this.#batches.set(group, []);
    this.#batches.get(group)!.push(request);
  }

  flush(ctx: HostContext): void {
    for (const [group, requests] of this.#batches) {
      const message: Request = { type: "Request", group, requests };
      for (const target of this.#chooseTargets(ctx, group)) ctx.send(target, message);
    }
    this.#batches.clear();
  }

  onResponse(group: GroupId, from: NodeId): void {
    this.#leaders.set(group, { node: from });
  }

  #findGroup(request: GroupRequest): GroupId {
    if (request.type === "GetTimestamp") return this.#config.oracle;
    if (request.type === "MoveReplica") return request.group;
    const { key } = request.type === "Call" ? request.command : request;
    return this.#config.shards.findLast(([firstKey]) => firstKey <= key)![1];
  }

  #chooseTargets(ctx: HostContext, group: GroupId): readonly NodeId[] {
    const leader = this.#leaders.get(group);
    if (leader) {
      leader.silentSinceMs ??= ctx.monotonicNow;
      if (ctx.monotonicNow - leader.silentSinceMs < this.#config.retryMs) return [leader.node];
    }
    // After a few moves, none of the group's initial members may be left, so ask everyone.
    return this.#config.nodes;
  }
}

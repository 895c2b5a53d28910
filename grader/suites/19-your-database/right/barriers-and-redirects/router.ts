import type { HostContext } from "#lib/component";
import type { NodeId } from "#lib/sim";
import type { DatabaseConfig, GroupId, GroupPlacement } from "#protocol/19-your-database";
import { createRing } from "#work/05-partitioning";
import type { Job, LeaderHint } from "./messages.ts";

export function placeGroups(
  groups: readonly GroupId[],
  nodes: readonly NodeId[],
  replicationFactor: number,
): GroupPlacement {
  const ring = createRing(64);
  for (const candidate of nodes) ring.add(candidate);
  return Object.fromEntries(groups.map((group) => [group, ring.preferenceList(group, replicationFactor)]));
}

const silenceMs = 100;
const probeIntervalMs = 25;

/** Sends one group's jobs to its latest known leader. After a silence, it probes the nodes one by one. */
export class Router {
  readonly #group: GroupId;
  readonly #probeOrder: readonly NodeId[];
  readonly #outbox: Job[] = [];
  #hint: LeaderHint;
  /** The jobs sent during the current silence, which follow a redirect. */
  #unanswered: Job[] = [];
  #probeCount = 0;

  constructor(config: DatabaseConfig, group: GroupId) {
    this.#group = group;
    this.#probeOrder = [...new Set([...config.groups[group]!, ...config.nodes])];
    this.#hint = { leader: this.#probeOrder[0]!, term: 0 };
  }

  send(ctx: HostContext, job: Job): void {
    if (this.#outbox.length === 0) ctx.setTimer({ type: "Flush", group: this.#group }, 1);
    this.#outbox.push(job);
  }

  flush(ctx: HostContext): void {
    const jobs = this.#outbox.splice(0);
    ctx.send(this.#hint.leader, { type: "Jobs", group: this.#group, jobs });
    if (this.#unanswered.length === 0) ctx.setTimer({ type: "Probe", group: this.#group }, silenceMs);
    this.#unanswered.push(...jobs);
  }

  /** Asks the next node who leads. The search ends after one lap, and a caller's retry starts another. */
  probe(ctx: HostContext): void {
    const node = this.#probeOrder[this.#probeCount++];
    if (node === undefined) return this.endSearch(ctx);
    ctx.send(node, { type: "Probe", group: this.#group });
    ctx.setTimer({ type: "Probe", group: this.#group }, probeIntervalMs);
  }

  onRedirect(ctx: HostContext, hint: LeaderHint): void {
    if (hint.term <= this.#hint.term) return;
    this.#hint = hint;
    for (const job of this.#unanswered) this.send(ctx, job);
    this.endSearch(ctx);
  }

  endSearch(ctx: HostContext): void {
    this.#unanswered = [];
    this.#probeCount = 0;
    ctx.cancelTimer({ type: "Probe", group: this.#group });
  }
}

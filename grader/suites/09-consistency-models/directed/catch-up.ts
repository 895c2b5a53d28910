import { assertThat, vary } from "#engine/testkit/index.ts";
import { app, NodeHarness, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Exercise, ReplicaMessage, VersionVector } from "#protocol/09-consistency-models";
import { findUncovered, join } from "../model/posts.ts";
import { anomalies } from "../rules.ts";

const gossipMs = 100;
/** A batch may be small, so catching up has no deadline as long as it makes progress. */
const maxIdleRounds = 60;

/** Replicas that gossip in rounds, over a network that loses only the messages that cross a partition. */
export class GossipRounds {
  readonly #nodes = new Map<NodeId, NodeHarness<ReplicaMessage, unknown>>();
  readonly #reported = new Map<NodeId, VersionVector>();
  readonly #written: { [replica: NodeId]: number } = {};

  constructor({ Replica }: Exercise, replicas: readonly NodeId[]) {
    for (const self of replicas)
      this.#nodes.set(self, new NodeHarness(new Replica({ replicas, gossipMs }), { self, peers: replicas }));
  }

  /** Creates `count` posts at a replica. */
  write(author: NodeId, count: number): void {
    for (let i = 0; i < count; i++) {
      const id = (this.#written[author] ?? 0) + 1;
      this.#written[author] = id;
      this.#nodes.get(author)!.receive(app, { type: "LocalWrite", id, key: vary("x"), value: id });
    }
  }

  /** Runs rounds until each of the `connected` replicas reports every post delivered. The others are isolated. */
  converge(connected: readonly NodeId[], situation: string): void {
    const getReported = (id: NodeId) => this.#reported.get(id) ?? {};
    for (let idleRounds = 0; ;) {
      const lagging = connected.find((id) => findUncovered(getReported(id), this.#written));
      if (!lagging) return;
      assertThat(
        idleRounds < maxIdleRounds,
        anomalies.noConvergence.of(lagging),
        `${situation}. Expected ${lagging} to reach delivered = ${formatValue(this.#written)}, ` +
          `but it stayed at ${formatValue(getReported(lagging))} for ${maxIdleRounds} rounds of gossip`,
      );
      idleRounds = this.#runRound(connected) ? 0 : idleRounds + 1;
    }
  }

  /** Returns whether any replica reported a new delivery. */
  #runRound(connected: readonly NodeId[]): boolean {
    let hasProgress = false;
    for (const [from, node] of this.#nodes) {
      node.advance(gossipMs);
      const { sent } = node;
      node.clearSent();
      for (const { to, message } of sent) {
        if (message.type !== "Gossip") continue;
        const before = this.#reported.get(from) ?? {};
        const unwritten = findUncovered(this.#written, message.delivered);
        if (!unwritten && findUncovered(before, message.delivered)) {
          this.#reported.set(from, join(before, message.delivered));
          hasProgress = true;
        }
        if (connected.includes(from) && connected.includes(to)) this.#nodes.get(to)!.receive(from, message);
      }
    }
    return hasProgress;
  }
}

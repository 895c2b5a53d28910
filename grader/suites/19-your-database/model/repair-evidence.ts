import type { MessageCitation, NodeId } from "#lib/sim";
import type { ControllerConfig } from "#protocol/19-your-database";

/**
 * The most that any controller could conclude from the Pongs that it has received, in all of its incarnations. It knows
 * when each one's Ping was really sent, so it needs an ID only to find that Ping in the trace.
 */
export class RepairEvidence {
  readonly #config: ControllerConfig;
  /** Allows for a controller that counts rounds instead of milliseconds. */
  readonly #slackMs: number;
  readonly #answeredPingMs = new Map<NodeId, number>();
  readonly #answeredPingIds = new Map<NodeId, unknown>();
  /** How long each node has been silent, not counting the time in which none was responsive. */
  readonly #silenceMs: Map<NodeId, number>;
  /** When each node that had been dead last answered. */
  readonly #revivedAtMs = new Map<NodeId, number>();
  #latestAliveMs = Number.NEGATIVE_INFINITY;
  #nowMs = 0;

  constructor(config: ControllerConfig) {
    this.#config = config;
    this.#slackMs = 1.5 * config.retryMs;
    this.#silenceMs = new Map(config.nodes.map((node) => [node, 0]));
  }

  advanceTo(nowMs: number): void {
    const isolatedFromMs = this.#latestAliveMs + this.#config.suspectMs + this.#slackMs;
    const countedMs = Math.min(nowMs, isolatedFromMs) - this.#nowMs;
    this.#nowMs = nowMs;
    if (countedMs > 0) for (const [node, ms] of this.#silenceMs) this.#silenceMs.set(node, ms + countedMs);
  }

  onPong(node: NodeId, pingSentMs: number, id: unknown): void {
    if (pingSentMs <= (this.#answeredPingMs.get(node) ?? -1)) return;
    if (this.#hasTimedOut(node)) this.#revivedAtMs.set(node, this.#nowMs);
    this.#answeredPingMs.set(node, pingSentMs);
    this.#answeredPingIds.set(node, id);
    this.#latestAliveMs = Math.max(this.#latestAliveMs, pingSentMs);
    this.#silenceMs.set(node, Math.min(this.#silenceMs.get(node)!, this.#nowMs - pingSentMs));
  }

  isResponsive(node: NodeId): boolean {
    return this.#getAgeMs(node) <= this.#config.suspectMs + this.#slackMs;
  }

  /** Returns whether even a controller that pings seldom, or rounds down, would find some node responsive. */
  isSurelyConnected(): boolean {
    return this.#nowMs - this.#latestAliveMs <= this.#config.suspectMs - 2 * this.#config.retryMs;
  }

  /** A node stays dead for a moment after it has answered, since a controller may act a round after it decides. */
  isDead(node: NodeId): boolean {
    const revivedAtMs = this.#revivedAtMs.get(node) ?? Number.NEGATIVE_INFINITY;
    return this.#hasTimedOut(node) || this.#nowMs - revivedAtMs <= this.#config.retryMs;
  }

  /** Cites a node's last Pong, and the latest Ping that it has answered. */
  cite(node: NodeId): MessageCitation[] {
    return [
      { type: "Ping", receiver: node, id: this.#answeredPingIds.get(node) },
      { type: "Pong", sender: node, isLast: true },
    ];
  }

  /** Says what the controller last heard from a node, as a clause. */
  describe(node: NodeId): string {
    if (!this.#answeredPingMs.has(node)) return `${node} has never answered`;
    return `the latest Ping that ${node} has answered was sent ${this.#getAgeMs(node)} ms ago`;
  }

  /** Says why a node isn't dead, as a clause. */
  describeSilence(node: NodeId): string {
    const silenceMs = this.#silenceMs.get(node)!;
    if (silenceMs === this.#getAgeMs(node)) return this.describe(node);
    return `${node} has been silent for at most ${silenceMs} ms during which some other node was responsive`;
  }

  #hasTimedOut(node: NodeId): boolean {
    return this.#silenceMs.get(node)! >= this.#config.deadMs - this.#slackMs;
  }

  #getAgeMs(node: NodeId): number {
    return this.#nowMs - (this.#answeredPingMs.get(node) ?? Number.NEGATIVE_INFINITY);
  }
}

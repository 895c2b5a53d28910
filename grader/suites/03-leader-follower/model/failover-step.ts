import type { NodeDriver } from "#engine/testkit/index.ts";
import type { Anomaly, NodeId } from "#lib/sim";
import type { FailoverMessage } from "#protocol/03-leader-follower";
import { anomalies } from "../rules.ts";
import { uncertainMs } from "./shared.ts";

/** The stub's phases, and `restart`, which lasts until a restarted manager shows which phase it has resumed. */
export type ObservedPhase = "idle" | "restart" | "requestEpoch" | "fence" | "promote" | "follow";

/** One stay of a failover manager in a phase, from the first message that reveals it. */
export class PhaseStep {
  readonly phase: ObservedPhase;
  readonly startMs: number;
  isOver = false;
  /** The number of StaleEpoch replies that may have made the manager idle, which no message reveals. */
  staleCount = 0;
  /** Whether a RequestEpoch has left that may be either an overtaken one or the start of another failover. */
  mayHaveStartedOver = false;
  /** The first StaleEpoch that certainly did. */
  yielded: { readonly epoch: number; readonly atMs: number } | undefined;
  /** The time at which each server's Following arrived. */
  readonly followingMs = new Map<NodeId, number>();
  readonly #node: NodeDriver<FailoverMessage>;
  readonly #sendCounts = new Map<NodeId, number>();

  constructor(phase: ObservedPhase, node: NodeDriver<FailoverMessage>) {
    this.phase = phase;
    this.#node = node;
    this.startMs = node.nowMs;
  }

  /** Whether the manager must be idle by now, even if it batches. */
  get hasYielded(): boolean {
    return this.yielded !== undefined && this.#node.nowMs - this.yielded.atMs > uncertainMs;
  }

  /** Sets a deadline, which lapses if the manager moves to another phase or may have yielded. */
  expect(
    withinMs: number,
    anomaly: Anomaly,
    describe: () => string,
    isMet: () => boolean = () => false,
  ): void {
    this.#node.expectWithin(withinMs, () => this.#hasLapsed || isMet(), anomaly, describe);
  }

  get #hasLapsed(): boolean {
    return this.isOver || this.mayHaveStartedOver || this.staleCount > 0;
  }

  recordRequest(to: NodeId): void {
    this.#sendCounts.set(to, (this.#sendCounts.get(to) ?? 0) + 1);
  }

  /** Requires this phase's request to be sent to a peer, or sent again, unless the peer answers first. */
  expectRequest(to: NodeId, request: string, withinMs: number, isAnswered: () => boolean): void {
    const count = this.#sendCounts.get(to);
    const anomaly = this.phase === "follow" ? anomalies.strandedServer : anomalies.stalledFailover;
    this.#node.expectAtPace(
      withinMs,
      () => this.#hasLapsed || this.#sendCounts.get(to) !== count || isAnswered(),
      anomaly.of(to),
      () =>
        count === undefined
          ? `m is in the ${this.phase} phase. Expected it to send ${request} to ${to}, but it didn't`
          : `${to} hasn't answered ${request} for ${withinMs} ms. Expected a retransmission, got none`,
    );
  }
}

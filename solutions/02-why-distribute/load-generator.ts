import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type { LoadConfig, LoadMessage, Measure } from "#protocol/02-why-distribute";
import { percentile } from "./queueing.ts";

type LoadContext = Context<LoadMessage, "due">;

export class LoadGenerator implements Node<LoadMessage, "due"> {
  readonly #config: LoadConfig;
  #measure: Measure = { type: "Measure", count: 0, intervalMs: 1 };
  #startMs = 0;
  /** The ID of the current load test's first request. */
  #firstId = 0;
  /** The ID of the next request to send. */
  #nextId = 0;
  /** The latencies of the current load test, by request ID. */
  readonly #latencies = new Map<number, number>();

  constructor(config: LoadConfig) {
    this.#config = config;
  }

  onMessage(ctx: LoadContext, _from: NodeId, message: LoadMessage): void {
    if (message.type === "Measure") this.#start(ctx, message);
    if (message.type === "Response") this.#onResponse(ctx, message.id);
  }

  onTimer(ctx: LoadContext): void {
    this.#sendDueRequests(ctx);
  }

  #start(ctx: LoadContext, measure: Measure): void {
    this.#measure = measure;
    this.#startMs = ctx.monotonicNow;
    this.#firstId = this.#nextId;
    this.#latencies.clear();
    this.#sendDueRequests(ctx);
  }

  #onResponse(ctx: LoadContext, id: number): void {
    // Ignore duplicates, whether from this load test or an earlier one.
    if (id < this.#firstId || this.#latencies.has(id)) return;
    // Measuring from the send time would omit the wait for a connection.
    this.#latencies.set(id, ctx.monotonicNow - this.#dueMs(id));
    if (this.#latencies.size === this.#measure.count) this.#report(ctx);
    else this.#sendDueRequests(ctx);
  }

  /** Catches up with the schedule. After a pause or a wait for a connection, many requests may be due. */
  #sendDueRequests(ctx: LoadContext): void {
    const end = this.#firstId + this.#measure.count;
    while (this.#nextId < end && this.#dueMs(this.#nextId) <= ctx.monotonicNow) {
      const inFlight = this.#nextId - this.#firstId - this.#latencies.size;
      // No timer is needed, since the response that frees a connection brings us back here.
      if (inFlight >= this.#config.connections) return;
      ctx.send(this.#config.server, { type: "Request", id: this.#nextId });
      this.#nextId++;
    }
    if (this.#nextId < end) ctx.setTimer("due", this.#dueMs(this.#nextId) - ctx.monotonicNow);
  }

  #dueMs(id: number): number {
    return this.#startMs + (id - this.#firstId) * this.#measure.intervalMs;
  }

  #report(ctx: LoadContext): void {
    const latencies = [...this.#latencies.values()];
    ctx.send(app, {
      type: "LatencyReport",
      count: latencies.length,
      medianMs: percentile(latencies, 50),
      p99Ms: percentile(latencies, 99),
      maxMs: percentile(latencies, 100),
    });
  }
}

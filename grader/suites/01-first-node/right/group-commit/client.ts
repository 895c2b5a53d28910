/**
 * An RPC client with group commit. New calls share one write and one sync of
 * the last request ID, and are first sent after it. Retries and outcomes of
 * older calls don't wait.
 */
import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type { Call, ClientConfig, ClientMessage, Outcome } from "#protocol/01-first-node";

export type ClientTimer =
  | { readonly type: "Flush" }
  | { readonly type: "Retry"; readonly requestId: number }
  | { readonly type: "Deadline"; readonly requestId: number };

type Ctx = Context<ClientMessage, ClientTimer>;

const FLUSH_DELAY_MS = 3;

export class Client implements Node<ClientMessage, ClientTimer> {
  readonly config: ClientConfig;
  /** The calls that haven't finished, by request ID. */
  readonly inFlight = new Map<number, { call: Call; attempts: number }>();
  /** The request ID of the latest call. */
  lastId = 0;
  /** The IDs that aren't durable yet, and so must not leave this node. */
  batch: number[] = [];

  constructor(config: ClientConfig) {
    this.config = config;
  }

  onStart(ctx: Ctx): void {
    this.lastId = ctx.disk.get<number>("lastId") ?? 0;
  }

  onMessage(ctx: Ctx, _from: NodeId, message: ClientMessage): void {
    if (message.type === "Call") this.begin(ctx, message);
    else if (message.type === "Ok") this.finish(ctx, message.requestId, "ok", message.value);
    else if (message.type === "Rejected") this.finish(ctx, message.requestId, "fail", null);
  }

  onTimer(ctx: Ctx, timer: ClientTimer): void {
    if (timer.type === "Flush") this.flush(ctx);
    else if (timer.type === "Retry") this.attempt(ctx, timer.requestId);
    else this.finish(ctx, timer.requestId, "unknown", null);
  }

  begin(ctx: Ctx, call: Call): void {
    const requestId = ++this.lastId;
    this.inFlight.set(requestId, { call, attempts: 0 });
    ctx.setTimer({ type: "Deadline", requestId }, call.timeoutMs);
    if (this.batch.length === 0) ctx.setTimer({ type: "Flush" }, FLUSH_DELAY_MS);
    this.batch.push(requestId);
  }

  flush(ctx: Ctx): void {
    ctx.disk.set("lastId", this.lastId);
    ctx.disk.sync();
    for (const requestId of this.batch) this.attempt(ctx, requestId);
    this.batch = [];
  }

  /** Sends a call's request, and schedules the next try with full jitter. */
  attempt(ctx: Ctx, requestId: number): void {
    const entry = this.inFlight.get(requestId);
    if (!entry) return; // The call has finished.
    const { server, baseMs, capMs } = this.config;
    const firstIncomplete = Math.min(...this.inFlight.keys());
    ctx.send(server, { ...entry.call.operation, requestId, firstIncomplete });
    const limit = Math.min(capMs, baseMs * 2 ** entry.attempts++);
    ctx.setTimer({ type: "Retry", requestId }, ctx.random.between(1, limit));
  }

  finish(ctx: Ctx, requestId: number, outcome: Outcome, value: number | null): void {
    const entry = this.inFlight.get(requestId);
    if (!entry) return;
    this.inFlight.delete(requestId);
    ctx.cancelTimer({ type: "Retry", requestId });
    ctx.cancelTimer({ type: "Deadline", requestId });
    ctx.send(app, { type: "Done", callId: entry.call.callId, outcome, value });
  }
}

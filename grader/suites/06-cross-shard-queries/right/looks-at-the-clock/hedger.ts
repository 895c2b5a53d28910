import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type { Fetch, HedgerConfig, HedgerMessage } from "#protocol/06-cross-shard-queries";

interface Waiting {
  readonly fetch: Fetch;
  readonly lateAtMs: number;
  hasSecond: boolean;
}

/** One timer for all: each time it runs out, the hedger looks for copies that are late. */
export class Hedger implements Node<HedgerMessage, "look"> {
  fetchCount = 0;
  secondCount = 0;
  waiting: Waiting[] = [];
  readonly lateMs: number;

  constructor({ lateMs }: HedgerConfig) {
    this.lateMs = lateMs;
  }

  onMessage(ctx: Context<HedgerMessage, "look">, from: NodeId, message: HedgerMessage): void {
    if (message.type === "Fetch") {
      this.fetchCount += 1;
      this.forget(message.seq);
      this.waiting.push({ fetch: message, lateAtMs: ctx.now + this.lateMs, hasSecond: false });
      this.ask(ctx, message, message.copies[0]);
      this.plan(ctx);
    } else if (from !== app && message.type === "Rows" && this.forget(message.seq)) {
      ctx.send(app, { type: "Rows", seq: message.seq, rows: message.rows });
    }
  }

  onTimer(ctx: Context<HedgerMessage, "look">): void {
    for (const it of this.waiting) {
      const isAllowed = this.secondCount < Math.floor(this.fetchCount / 10);
      if (it.hasSecond || it.lateAtMs > ctx.now || !isAllowed) continue;
      it.hasSecond = true;
      this.secondCount += 1;
      this.ask(ctx, it.fetch, it.fetch.copies[1]);
    }
    this.plan(ctx);
  }

  ask(ctx: Context<HedgerMessage, "look">, { seq, query }: Fetch, copy: NodeId): void {
    ctx.send(copy, { type: "Select", seq, query });
  }

  /** Says whether this Fetch was waiting. */
  forget(seq: number): boolean {
    const before = this.waiting.length;
    this.waiting = this.waiting.filter(({ fetch }) => fetch.seq !== seq);
    return this.waiting.length < before;
  }

  /** The next look is when the next Fetch is late. */
  plan(ctx: Context<HedgerMessage, "look">): void {
    const next = this.waiting.filter(({ lateAtMs, hasSecond }) => !hasSecond && lateAtMs > ctx.now);
    if (next.length > 0) ctx.setTimer("look", Math.min(...next.map(({ lateAtMs }) => lateAtMs)) - ctx.now);
  }
}

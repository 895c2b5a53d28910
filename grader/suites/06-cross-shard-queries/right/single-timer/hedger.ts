import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type { Fetch, HedgerConfig, HedgerMessage } from "#protocol/06-cross-shard-queries";

interface Waiting {
  readonly fetch: Fetch;
  /** The number of ticks left until the hedge delay has certainly passed. */
  ticksLeft: number;
  isHedged: boolean;
}

/** Uses a single timer that ticks every millisecond, and scans for overdue Fetches whenever it fires. */
export class Hedger implements Node<HedgerMessage, "poll"> {
  fetchCount = 0;
  hedgeCount = 0;
  waiting: Waiting[] = [];
  isTicking = false;
  readonly hedgeDelayMs: number;

  constructor({ hedgeDelayMs }: HedgerConfig) {
    this.hedgeDelayMs = hedgeDelayMs;
  }

  onMessage(ctx: Context<HedgerMessage, "poll">, from: NodeId, message: HedgerMessage): void {
    if (message.type === "Fetch") {
      this.fetchCount += 1;
      this.forget(message.seq);
      this.waiting.push({ fetch: message, ticksLeft: this.hedgeDelayMs + 1, isHedged: false });
      this.sendSelect(ctx, message, message.replicas[0]);
      this.scheduleTimer(ctx);
    } else if (from !== app && message.type === "Rows" && this.forget(message.seq)) {
      ctx.send(app, { type: "Rows", seq: message.seq, rows: message.rows });
    }
  }

  onTimer(ctx: Context<HedgerMessage, "poll">): void {
    this.isTicking = false;
    for (const waiter of this.waiting) {
      waiter.ticksLeft -= 1;
      const isAllowed = this.hedgeCount < Math.floor(this.fetchCount / 10);
      if (waiter.isHedged || waiter.ticksLeft > 0 || !isAllowed) continue;
      waiter.isHedged = true;
      this.hedgeCount += 1;
      this.sendSelect(ctx, waiter.fetch, waiter.fetch.replicas[1]);
    }
    this.scheduleTimer(ctx);
  }

  sendSelect(ctx: Context<HedgerMessage, "poll">, { seq, query }: Fetch, replica: NodeId): void {
    ctx.send(replica, { type: "Select", seq, query });
  }

  /** Removes a Fetch, and returns whether it was pending. */
  forget(seq: number): boolean {
    const before = this.waiting.length;
    this.waiting = this.waiting.filter(({ fetch }) => fetch.seq !== seq);
    return this.waiting.length < before;
  }

  /** Keeps the timer running while any Fetch has yet to reach its hedge delay. */
  scheduleTimer(ctx: Context<HedgerMessage, "poll">): void {
    if (this.isTicking || !this.waiting.some(({ ticksLeft }) => ticksLeft > 0)) return;
    this.isTicking = true;
    ctx.setTimer("poll", 1);
  }
}

import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type { QueryRequest, ReaderConfig, ReaderMessage } from "#protocol/15-htap";

type Timer = "ReadIndex" | number;
type ReaderContext = Context<ReaderMessage, Timer>;

/** Has one ReadIndex in flight at a time, as etcd does. The queries that arrive meanwhile share the next one. */
export class Reader implements Node<ReaderMessage, Timer> {
  readonly #config: ReaderConfig;
  readonly #selecting = new Map<number, { request: QueryRequest; minPosition: number; attempts: number }>();
  /** The queries that the ReadIndex in flight serves. It carries the first one's `seq`, which is never reused. */
  #batch: QueryRequest[] = [];
  #waiting: QueryRequest[] = [];

  constructor(config: ReaderConfig) {
    this.#config = config;
  }

  onMessage(ctx: ReaderContext, _from: NodeId, message: ReaderMessage): void {
    if (message.type === "QueryRequest") {
      if (message.engine === "rows") return this.#select(ctx, message, 0);
      this.#waiting.push(message);
      if (this.#batch.length === 0) this.#startBatch(ctx);
    } else if (message.type === "ReadState" && message.seq === this.#batch[0]?.seq) {
      for (const request of this.#batch) this.#select(ctx, request, message.position);
      this.#startBatch(ctx);
    } else if (message.type === "Rows" && this.#selecting.delete(message.seq)) {
      ctx.send(app, { ...message, type: "QueryResult" });
    }
  }

  onTimer(ctx: ReaderContext, timer: Timer): void {
    const { rowStore, columnStores, retryMs } = this.#config;
    if (timer === "ReadIndex") {
      if (!this.#batch[0]) return;
      ctx.send(rowStore, { type: "ReadIndex", seq: this.#batch[0].seq });
    } else {
      const pending = this.#selecting.get(timer);
      if (!pending) return;
      const { request, minPosition } = pending;
      const store = columnStores[pending.attempts++ % columnStores.length] as NodeId;
      const to = request.engine === "rows" ? rowStore : store;
      ctx.send(to, { type: "Select", seq: timer, query: request.query, minPosition });
    }
    ctx.setTimer(timer, retryMs);
  }

  #startBatch(ctx: ReaderContext): void {
    [this.#batch, this.#waiting] = [this.#waiting, []];
    this.onTimer(ctx, "ReadIndex");
  }

  #select(ctx: ReaderContext, request: QueryRequest, minPosition: number): void {
    this.#selecting.set(request.seq, { request, minPosition, attempts: 0 });
    this.onTimer(ctx, request.seq);
  }
}

import { todo } from "#lib/exercise";
import type { Context, Node, NodeId } from "#lib/sim";
import type { ReaderConfig, ReaderMessage } from "#protocol/15-htap";

/** The payload of your timers. Change it as you like. */
interface Timer {
  readonly retry: number;
}

type ReaderContext = Context<ReaderMessage, Timer>;

/**
 * Runs queries on either engine. Each `QueryRequest` gets exactly one
 * `QueryResult`, sent to `app` with the position and rows of the store's reply.
 * The result must reflect every entry that was acknowledged before the request
 * arrived (invariant 6).
 *
 * - A query for `rows` takes one `Select` to the row store, with `minPosition`
 *   0.
 * - A query for `columns` takes a `ReadIndex` of its own, then a `Select` to
 *   any one column store, with the resulting position as `minPosition`.
 * - All messages for a query carry its `seq`. Many queries may be pending.
 * - A request is retransmitted every `retryMs` until it gets a reply, even if
 *   the wall clock jumps. Each query's Selects rotate through all the column
 *   stores, regardless of other queries and of duplicate replies.
 * - Replies may be late or duplicated. A late one still counts, but one for a
 *   completed or unknown query has no effect. A duplicate `ReadState` may be
 *   ignored, or trigger one more Select.
 * - Pending queries needn't survive a crash.
 */
export class Reader implements Node<ReaderMessage, Timer> {
  readonly #config: ReaderConfig;

  constructor(config: ReaderConfig) {
    this.#config = config;
  }

  onMessage(ctx: ReaderContext, from: NodeId, message: ReaderMessage): void {
    todo("15.4");
  }

  onTimer(ctx: ReaderContext, timer: Timer): void {
    todo("15.4");
  }
}

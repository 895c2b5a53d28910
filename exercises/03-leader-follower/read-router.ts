import { todo } from "#lib/exercise";
import type { Context, Node, NodeId } from "#lib/sim";
import type {
  Get,
  ReadReply,
  ReadRouterConfig,
  ReadRouterMessage,
  Write,
  WriteAck,
} from "#protocol/03-leader-follower";

/** The retry timer of one request. You may change the timers. */
interface RetryTimer {
  readonly id: number;
}

type RouterContext = Context<ReadRouterMessage, RetryTimer>;

/**
 * Routes one application's writes to the leader and its reads to followers,
 * while guaranteeing read-your-writes and monotonic reads (invariant 8).
 *
 * Every request has a unique `id` and gets exactly one reply. Many may be
 * pending at once. Nothing needs to be durable, since a crash also restarts the
 * application. It never reuses an `id`, because replies to requests from before
 * the crash may still arrive. The leader never changes.
 */
export class ReadRouter implements Node<ReadRouterMessage, RetryTimer> {
  readonly #config: ReadRouterConfig;

  constructor(config: ReadRouterConfig) {
    this.#config = config;
  }

  onMessage(ctx: RouterContext, from: NodeId, message: ReadRouterMessage): void {
    switch (message.type) {
      case "Write":
        return this.#onWrite(ctx, message);
      case "WriteAck":
        return this.#onWriteAck(ctx, message);
      case "Get":
        return this.#onGet(ctx, message);
      case "ReadReply":
        return this.#onReadReply(ctx, from, message);
    }
  }

  /**
   * Retries a request that has gone unanswered for `retryMs`: a `Write` at the
   * leader again, and a `Read` at the next server (see `#onReadReply`).
   */
  onTimer(ctx: RouterContext, { id }: RetryTimer): void {
    todo("03.5");
  }

  /**
   * Forwards the write to the leader unchanged. Retrying is harmless, because
   * the grader's leader, unlike yours in 03.3, deduplicates writes.
   */
  #onWrite(ctx: RouterContext, write: Write): void {
    todo("03.5");
  }

  /** Forwards the acknowledgment to `app`, once per write. */
  #onWriteAck(ctx: RouterContext, ack: WriteAck): void {
    todo("03.5");
  }

  /**
   * Sends a `Read` to the nearest follower, or to the leader if there are none.
   *
   * `minLsn` is the lowest LSN that satisfies both of these:
   * - It is at least every `lsn` already given to the application, in a
   *   `WriteAck` or a `GetReply`.
   * - Unless `maxLag` is null, it is at most `maxLag` below the highest `lsn`
   *   or `logEnd` in any server's reply so far (invariant 9).
   */
  #onGet(ctx: RouterContext, get: Get): void {
    todo("03.5");
  }

  /**
   * Passes a successful read to `app` as a `GetReply`, once per read, even if
   * it comes from a server that was tried earlier.
   *
   * If the server is behind, immediately tries the next one with the same
   * `minLsn`. The order is `followers`, then the leader, then around again. A
   * `behind` reply from any server but the one tried last triggers no retry.
   */
  #onReadReply(ctx: RouterContext, from: NodeId, reply: ReadReply): void {
    todo("03.5");
  }
}

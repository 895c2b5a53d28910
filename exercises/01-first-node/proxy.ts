import { todo } from "#lib/exercise";
import type { Context, Node, NodeId } from "#lib/sim";
import type { ProxyConfig, ProxyMessage } from "#protocol/01-first-node";

/** A suggestion for your timers. Change it as you like. */
export type ProxyTimer = { readonly type: "Expired"; readonly client: NodeId; readonly requestId: number };

/**
 * A proxy that responds on time even if its backend is slow or down. It needs
 * no disk, because the backend deduplicates. A request is identified by
 * `client` and `requestId` together, and any number may be pending.
 *
 * A request's budget is its `timeoutMs` minus `config.marginMs`. With a margin
 * of 50 ms:
 *
 *     0 ms  c1 → f1  Request   timeoutMs = 300
 *     0 ms  f1 → b1  Request   timeoutMs = 250
 *   250 ms  f1 → c1  Response  outcome = "unknown", if b1 hasn't responded
 *
 * A pending request gets exactly one `Response`, however often it is retried.
 * After that, late responses and timers for it have no effect, until the
 * client retries and makes it pending again.
 */
export class DeadlineProxy implements Node<ProxyMessage, ProxyTimer> {
  readonly config: ProxyConfig;

  constructor(config: ProxyConfig) {
    this.config = config;
  }

  /**
   * A `Request` with a positive budget goes to `config.backend` at once, with
   * the budget as its `timeoutMs` (invariant 8). That includes a client's
   * retries, each of which restarts the wait, even if the request has already
   * had a response. The proxy never retries on its own. With a budget of 0 or
   * less, it forwards nothing, and gives up immediately.
   *
   * A `Response` to a pending request goes to its `client`.
   *
   * Safety: apart from the timeout, both messages are passed on unchanged.
   */
  onMessage(ctx: Context<ProxyMessage, ProxyTimer>, from: NodeId, message: ProxyMessage): void {
    return todo("01.5");
  }

  /**
   * Gives up on a request as soon as its budget runs out. Measure time with
   * timers, because `ctx.now` can jump.
   *
   * Safety: giving up means responding "unknown" with a null value, and never
   * "fail" (invariant 4).
   */
  onTimer(ctx: Context<ProxyMessage, ProxyTimer>, timer: ProxyTimer): void {
    return todo("01.5");
  }
}

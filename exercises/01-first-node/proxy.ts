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
 * A request's budget is its `timeoutMs` minus `config.marginMs`.
 *
 * Forwarding (invariant 8):
 * - Each `Request` with a positive budget goes to `config.backend` at once,
 *   unchanged except that the budget becomes its `timeoutMs`. That includes a
 *   client's retries, even of a request that has already had a response.
 * - Nothing else is sent to the backend. The proxy never retries on its own.
 *
 * Responding (invariants 1, 4 and 5):
 * - A pending request gets exactly one `Response`, sent to its `client`: the
 *   backend's, unchanged, or else "unknown" with a null value as soon as the
 *   budget runs out. If the budget is 0 or less, that is immediately.
 * - A retry of a pending request doesn't earn a second response. You may time
 *   the budget from either the first attempt or the latest, so a retry with
 *   no budget may either end the wait with "unknown" or be ignored.
 * - After the response, late responses and timers for that request have no
 *   effect, until the client retries and makes it pending again.
 *
 * Measure time with timers, because `ctx.now` can jump.
 */
export class DeadlineProxy implements Node<ProxyMessage, ProxyTimer> {
  readonly config: ProxyConfig;

  constructor(config: ProxyConfig) {
    this.config = config;
  }

  onMessage(ctx: Context<ProxyMessage, ProxyTimer>, from: NodeId, message: ProxyMessage): void {
    return todo("01.5");
  }

  onTimer(ctx: Context<ProxyMessage, ProxyTimer>, timer: ProxyTimer): void {
    return todo("01.5");
  }
}

import { todo } from "#lib/exercise";
import type { Context, Node, NodeId } from "#lib/sim";
import type { ClientConfig, ClientMessage } from "#protocol/01-first-node";

/** A suggestion for your timers. Change it as you like. */
export type ClientTimer =
  | { readonly type: "Retry"; readonly requestId: number }
  | { readonly type: "Deadline"; readonly requestId: number };

/**
 * An RPC client. It turns each `Call` from the local application (`app`,
 * exported by #lib/sim) into a request to `config.server`, sends it at once,
 * and retries until it gets a reply or times out. Any number of calls may be
 * in flight.
 *
 * Request IDs (invariant 3):
 * - IDs are increasing integers, at least 1, and may have gaps. No ID is ever
 *   reused, even after a crash.
 * - A retry has the same ID, counter and amount as the first attempt.
 * - `firstIncomplete` is the lowest ID still in flight when the message is
 *   sent. A crash abandons all calls in flight, and they need no `Done`.
 *
 * Backoff, which is independent for each call:
 * - Delays are drawn from `ctx.random`, and lie between 1 ms and `capMs`,
 *   jitter included. The first is at most 3 × `baseMs`.
 * - The mean delay grows by a factor of at least 1.5 per attempt until it
 *   nears `capMs`, and then stays at or above `capMs` / 4.
 * - Delays are spread out. Among 40 clients with `baseMs` 100 and a high cap,
 *   each of the first three delays takes at least 6 distinct values, and the
 *   longest is at least 10% above the shortest.
 * - The chapter's "full jitter" meets these bounds, and so does doubling with
 *   ±20% jitter, as long as you apply the cap last.
 *
 * Completion (invariants 1, 4 and 5):
 * - Each call gets exactly one `Done`, sent to `app`: "ok" with the value for
 *   `Ok`, "fail" for `Rejected`, or "unknown" as soon as `timeoutMs` has
 *   passed without a reply.
 * - A finished call is never retried. A reply or timer that belongs to no
 *   call in flight has no effect.
 *
 * Measure time with timers, because `ctx.now` can jump.
 */
export class Client implements Node<ClientMessage, ClientTimer> {
  readonly config: ClientConfig;

  constructor(config: ClientConfig) {
    this.config = config;
  }

  onStart(ctx: Context<ClientMessage, ClientTimer>): void {
    return todo("01.2");
  }

  onMessage(ctx: Context<ClientMessage, ClientTimer>, from: NodeId, message: ClientMessage): void {
    return todo("01.2");
  }

  onTimer(ctx: Context<ClientMessage, ClientTimer>, timer: ClientTimer): void {
    return todo("01.2");
  }
}

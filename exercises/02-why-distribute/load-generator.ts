import { todo } from "#lib/exercise";
import type { Context, Node, NodeId } from "#lib/sim";
import type { LoadConfig, LoadMessage } from "#protocol/02-why-distribute";

/** The value that your timers carry. Change it to any plain data type. */
type Timer = string;

/**
 * An open-loop load generator. Each `Measure` starts a load test of `count`
 * requests, in which request i (counting from 0) is due `i * intervalMs` after
 * the `Measure` arrives.
 *
 * Sending (invariant 2):
 * - Each `Request` goes to `config.server` in the millisecond in which it is
 *   due, whether or not earlier requests have been answered.
 * - At most `config.connections` requests may be in flight. An overdue request
 *   goes out in the millisecond in which a response frees a connection.
 * - Requests go out in order, and none is skipped. The generator itself may be
 *   paused, so a timer can fire late, with several requests overdue. They all
 *   go out then, as far as the connections allow.
 * - IDs are 0, 1, 2, …, and continue from one load test to the next.
 *
 * Reporting (invariants 3 and 4):
 * - A request's latency runs from when it was due until its first `Response`.
 * - A duplicate `Response` has no effect, even during a later load test.
 * - In the millisecond in which the last outstanding response arrives, `app` is
 *   sent exactly one `LatencyReport`. It covers every request of this load
 *   test, and no others, using the `percentile` of 02.1.
 *
 * These times are exact, so the usual allowance for batching doesn't apply. A
 * timer with a delay of 0 is fine, since it fires in the same millisecond.
 *
 * You may assume that `count` and `intervalMs` are positive integers, that load
 * tests don't overlap, that no message is lost, that the generator never
 * crashes, and that `ctx.now` is accurate.
 */
export class LoadGenerator implements Node<LoadMessage, Timer> {
  constructor(config: LoadConfig) {
    todo("02.2");
  }

  onMessage(ctx: Context<LoadMessage, Timer>, from: NodeId, message: LoadMessage): void {
    todo("02.2");
  }

  onTimer(ctx: Context<LoadMessage, Timer>, timer: Timer): void {
    todo("02.2");
  }
}

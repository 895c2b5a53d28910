import { todo } from "#lib/exercise";
import type { Context, Node, NodeId } from "#lib/sim";
import type { TransactionMessage } from "#protocol/08-clocks";

/** The payload of your timers. Change it as you like. */
type Timer = { readonly type: string; readonly txn?: string };

/**
 * A server that commits transactions with externally consistent timestamps
 * (invariants 10 to 12). Each server owns its own keys, and servers never
 * communicate. `ctx.clock()` returns an interval that contains the true time.
 * Its bounds are integers, and either may move backward.
 *
 * A `Transact` writes one or more keys atomically. Its sender gets a
 * `Committed` with the timestamp and the previous value of each of those keys.
 * Keys, values and IDs are arbitrary strings, including "" and "constructor"
 * but not "__proto__".
 *
 * A transaction may queue behind unacknowledged ones that share a key with it,
 * however many there are, but executes as soon as none is left. Transactions on
 * disjoint keys must not wait for each other.
 *
 * The timestamp is an integer, in ms, that is:
 * - at least `latest`, read when the transaction executes (after any queueing);
 * - larger than the timestamp of every transaction whose write it reads;
 * - at most 10 ms above the larger of that `latest` and the highest timestamp
 *   that this server has issued for any key.
 *
 * Commit wait: `Committed` is sent only once `earliest` has been strictly
 * larger than the timestamp and, if the clock is steady, before it is more than
 * 10 ms larger. The wait must stretch if the interval grows or the clock steps
 * back. It needn't shorten if the interval shrinks.
 *
 * A duplicate `Transact` (same `txn`, always from the same client) is never
 * executed again, however late it arrives, and doesn't prolong the wait. If the
 * original has been acknowledged, the duplicate gets the same reply, which may
 * wait for `earliest` to pass the timestamp again if the clock has stepped
 * back, but must not hold up other transactions. Otherwise, one reply at the
 * end of the wait is enough.
 *
 * All of this holds across crashes, and an acknowledged transaction is durable.
 * An unacknowledged one may be lost, but only as a whole. Its client will retry
 * it, so a restarted server needn't reply until then.
 */
export class TransactionServer implements Node<TransactionMessage, Timer> {
  onStart(ctx: Context<TransactionMessage, Timer>): void {
    todo("08.5");
  }

  onMessage(ctx: Context<TransactionMessage, Timer>, from: NodeId, message: TransactionMessage): void {
    todo("08.5");
  }

  onTimer(ctx: Context<TransactionMessage, Timer>, timer: Timer): void {
    todo("08.5");
  }
}

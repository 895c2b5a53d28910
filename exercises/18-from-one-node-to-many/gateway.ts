import { todo } from "#lib/exercise";
import type { Node, NodeId } from "#lib/sim";
import type {
  Backfill,
  Cutover,
  GatewayConfig,
  GatewayMessage,
  Get,
  Put,
  SetPhase,
} from "#protocol/18-from-one-node-to-many";
import { type GatewayContext, RpcClient } from "./rpc.ts";

/**
 * A proxy between one application and the two stores. Other applications reach
 * the same stores through their own gateways, and together the gateways must
 * behave like a single linearizable store (invariant 5).
 *
 * The application may have many requests in flight. To reply to it, import
 * `app` from #lib/sim and call `ctx.send(app, …)`. Any string can be a key,
 * including "" and "__proto__".
 *
 * The stores and the operator never crash, but gateways do, and the network may
 * drop, duplicate and delay messages. Requests in flight at a crash may go
 * unanswered; the application doesn't retry them.
 */
export class Gateway implements Node<GatewayMessage, string> {
  readonly #config: GatewayConfig;
  readonly #rpc: RpcClient;

  constructor(config: GatewayConfig) {
    this.#config = config;
    this.#rpc = new RpcClient(config.retryMs);
  }

  /**
   * Runs at startup and after every crash.
   *
   * 18.4: The gateway must resume at the last step that it acknowledged, or at
   * a later one (invariant 7).
   */
  onStart(ctx: GatewayContext): void {
    this.#rpc.start(ctx);
  }

  onMessage(ctx: GatewayContext, _from: NodeId, message: GatewayMessage): void {
    switch (message.type) {
      case "Get":
        return this.#get(ctx, message);
      case "Put":
        return this.#put(ctx, message);
      case "Reply":
        return this.#rpc.onReply(ctx, message);
      case "SetPhase":
        return this.#setPhase(ctx, message);
      case "Backfill":
        return this.#backfill(ctx, message);
      case "Cutover":
        return this.#cutover(ctx, message);
    }
  }

  onTimer(ctx: GatewayContext, id: string): void {
    this.#rpc.transmit(ctx, id);
  }

  /**
   * Reads a key, and sends its value to `app` in a `Done`. Makes no requests
   * beyond these (invariant 10):
   *
   * - `old`: a Read from the old store.
   * - `dualWrite` (18.4): a Read from the old store. If that finds a row, even
   *   a tombstone, the new store must acknowledge a PutIfNewer of it before
   *   `Done`.
   * - `new` (18.4): a Read from the new store.
   */
  #get(ctx: GatewayContext, get: Get): void {
    todo("18.3");
  }

  /**
   * Writes a key, and sends `Done` to `app` once the write is acknowledged.
   *
   * In every phase, the Write goes to the old store, which assigns the version.
   * In `dualWrite` and `new` (18.4), the new store must also acknowledge a
   * PutIfNewer of the resulting row before `Done`.
   */
  #put(ctx: GatewayContext, put: Put): void {
    todo("18.3");
  }

  /**
   * Switches to another phase, and acknowledges the step with `SetPhaseOk`.
   *
   * - Requests in flight finish under the rules of the phase in which they
   *   started. New ones may either start in the new phase or wait.
   * - Acknowledge a step only when it and its phase are durable, and every Get
   *   and Put from earlier steps has finished or was lost in a crash
   *   (invariant 7). Requests that arrived after the SetPhase must not hold up
   *   the acknowledgment.
   * - The operator retransmits until it is acknowledged. You needn't do
   *   anything when the last old request finishes, but you must acknowledge a
   *   duplicate SetPhase once these conditions hold.
   * - A SetPhase with a lower `step` than the current one is stale and changes
   *   nothing, even if the gateway has crashed in between.
   */
  #setPhase(ctx: GatewayContext, message: SetPhase): void {
    todo("18.4");
  }

  /**
   * Copies every row from the old store to the new one, unchanged and including
   * tombstones. It works in any phase, and doesn't block Gets or Puts.
   *
   * - Send `BackfillDone` only when the new store has acknowledged every row
   *   read for this step (invariant 9).
   * - Use at most one PutIfNewer per row, one Scan per page of ten rows, and
   *   one extra Scan (invariant 10).
   * - A duplicate Backfill doesn't restart the copy. If the copy has finished,
   *   it gets `BackfillDone` again.
   * - A higher `step` requires a complete new copy, even if an earlier one has
   *   just finished or is still running.
   * - A Backfill with a lower `step` than an earlier one is stale. You may
   *   ignore it, and it must not disturb the current copy.
   * - A crash may discard all progress, since the operator will retransmit.
   */
  #backfill(ctx: GatewayContext, message: Backfill): void {
    todo("18.5");
  }

  /**
   * Makes the new store the source of truth, in two stages (invariant 11).
   * You'll need to change other methods too. In both stages, Gets are served as
   * in `new`.
   *
   * `freeze`:
   * - New Puts wait, with no Write to either store and no `Done`. Puts that are
   *   already in flight finish as in `new`.
   * - Send `SetPhaseOk` only when those have finished. You may also wait for
   *   Gets that started before the freeze, but not for later requests.
   *
   * `newOnly`:
   * - Each Put, including those that waited, takes one Write to the new store,
   *   followed by `Done`. No Get or Put uses the old store any more.
   * - Send `SetPhaseOk`. There is nothing to drain, since earlier Gets already
   *   use the new store. You may wait for earlier requests anyway, but not for
   *   later ones.
   *
   * The other rules of SetPhase apply: a stage must be durable before it is
   * acknowledged, duplicates are acknowledged again, and a SetPhase or Cutover
   * with a lower `step` changes nothing. Waiting Puts may be dropped in a
   * crash.
   */
  #cutover(ctx: GatewayContext, message: Cutover): void {
    todo("18.6");
  }
}

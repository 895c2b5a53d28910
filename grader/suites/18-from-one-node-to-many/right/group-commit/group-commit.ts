/*
 * Group commit for the gateway. A write goes to the disk at once, and one sync
 * from a timer covers all the writes of the last few milliseconds.
 */
import type { Context, Json } from "#lib/sim";
import type { GatewayMessage } from "#protocol/18-from-one-node-to-many";

type Ctx = Context<GatewayMessage, string>;
type Action = (ctx: Ctx) => void;

/** The timer that ends a batch. No request has this ID. */
export const flushTimer = "Flush";
const batchMs = 3;

/** Tracks which keys await the sync, and what waits for them. */
export class GroupCommit {
  readonly #unsynced = new Set<string>();
  #waiting: Action[] = [];

  /** Writes a key, and opens a batch if none is open. */
  write(ctx: Ctx, key: string, value: Json): void {
    if (this.#unsynced.size === 0) ctx.setTimer(flushTimer, batchMs);
    this.#unsynced.add(key);
    ctx.disk.set(key, value);
  }

  /** Runs `action` once `key` is durable, which may be right away. */
  whenDurable(ctx: Ctx, key: string, action: Action): void {
    if (this.#unsynced.has(key)) this.#waiting.push(action);
    else action(ctx);
  }

  /** Syncs the batch, and runs whatever waited for it. */
  flush(ctx: Ctx): void {
    ctx.disk.sync();
    this.#unsynced.clear();
    const waiting = this.#waiting.slice();
    this.#waiting = [];
    for (const action of waiting) action(ctx);
  }
}

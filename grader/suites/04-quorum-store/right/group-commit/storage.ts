/**
 * Storage with group commit. Writes go to the disk at once, and a timer syncs
 * them together. A message names the records that it relies on, and waits only
 * if one of those is unsynced.
 */
import type { Context, NodeId } from "#lib/sim";
import type { Hint, Message, Row, Version } from "#protocol/04-quorum-store";
import { isNewer } from "./quorum.ts";

const SYNC_DELAY_MS = 2;

export type Timer =
  | { readonly type: "Retry" | "Timeout"; readonly opId: string }
  | {
      readonly type: "GraceExpired";
      readonly key: string;
      readonly version: Version;
    }
  | { readonly type: "Handoff" | "AntiEntropy" | "Sync" };

export type ReplicaContext = Context<Message, Timer>;

export const rowDiskKey = (key: string): string => `row/${key}`;

/** Returns the key's latest row, which may be unsynced. */
export function loadRow(ctx: ReplicaContext, key: string): Row | null {
  return ctx.disk.get<Row>(rowDiskKey(key)) ?? null;
}

export function loadAllRows(ctx: ReplicaContext): Row[] {
  return ctx.disk.keys(rowDiskKey("")).map((diskKey) => ctx.disk.get<Row>(diskKey)!);
}

/** Returns the highest counter that this node has issued or stored. */
export function loadMaxCounter(ctx: ReplicaContext): number {
  return ctx.disk.get<number>("counter") ?? 0;
}

/** Strips a message down to the row that it carries. */
export function toRow(carrier: Row): Row {
  return { key: carrier.key, version: carrier.version, value: carrier.value };
}

/** The writes since the last sync, and the messages that wait for them. */
export class Batch {
  readonly #unsynced = new Set<string>();
  readonly #held: { readonly to: NodeId; readonly message: Message }[] = [];

  /** Writes some records atomically. `undefined` deletes a record. */
  write(ctx: ReplicaContext, records: Record<string, Row | Hint | number | undefined>): void {
    ctx.disk.set(records);
    if (this.#unsynced.size === 0) ctx.setTimer({ type: "Sync" }, SYNC_DELAY_MS);
    for (const diskKey of Object.keys(records)) this.#unsynced.add(diskKey);
  }

  /** Sends a message as soon as the records under `diskKeys` are durable. */
  sendWhenDurable(ctx: ReplicaContext, diskKeys: readonly string[], to: NodeId, message: Message): void {
    if (diskKeys.some((diskKey) => this.#unsynced.has(diskKey))) this.#held.push({ to, message });
    else ctx.send(to, message);
  }

  sync(ctx: ReplicaContext): void {
    ctx.disk.sync();
    this.#unsynced.clear();
    for (const { to, message } of this.#held.splice(0)) ctx.send(to, message);
  }
}

/** Adds a row to the batch, unless this node has that version or a newer one. */
export function storeIfNewer(ctx: ReplicaContext, batch: Batch, row: Row): void {
  if (!isNewer(row.version, loadRow(ctx, row.key)?.version ?? null)) return;
  batch.write(ctx, {
    [rowDiskKey(row.key)]: toRow(row),
    // The counter has to outlive the row, which may be purged.
    counter: Math.max(loadMaxCounter(ctx), row.version.counter),
  });
}

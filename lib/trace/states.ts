import type { DiskImage, Json } from "#lib/sim";
import { shareUnchanged } from "./recording/json-changes.ts";
import { inspectFields } from "./state-fields.ts";

/** A change that one event made to one field of a node's memory or disk. */
export interface StateChange {
  /** The row number of the event that made the change. */
  readonly row: number;
  /** The ID of the node. */
  readonly actor: string;
  /** Whether the field is in the node's memory or on its disk. */
  readonly where: "memory" | "disk";
  /** The name of a field, the key of a disk record, or a log position such as `log[3]`. */
  readonly field: string;
  /** The new value, or undefined if the field was removed. Memory is in the form that `inspectState` returns. */
  readonly value: unknown;
}

/** Computes state changes by comparing a node's memory and disk after each event with their previous contents. */
export class StateTracker {
  readonly changes: StateChange[] = [];
  readonly #memories = new Map<string, Map<string, unknown>>();
  readonly #disks = new Map<string, Map<string, Json>>();

  record(row: number, actor: string, node: object | undefined, disk: DiskImage): void {
    const before = this.#memories.get(actor);
    const memory = new Map<string, unknown>();
    for (const [name, value] of inspectFields(node))
      memory.set(name, shareUnchanged(before?.get(name), value));
    this.#recordChanges(row, actor, "memory", before, memory);
    this.#memories.set(actor, memory);
    const contents = flattenDisk(disk);
    this.#recordChanges(row, actor, "disk", this.#disks.get(actor), contents);
    this.#disks.set(actor, contents);
  }

  /** Compares with `!==`, which is enough, because unchanged values keep their identity. */
  #recordChanges(
    row: number,
    actor: string,
    where: StateChange["where"],
    before: ReadonlyMap<string, unknown> | undefined,
    after: ReadonlyMap<string, unknown>,
  ): void {
    for (const [field, value] of after) {
      if (before?.get(field) !== value) this.changes.push({ row, actor, where, field, value });
    }
    for (const field of before?.keys() ?? []) {
      if (!after.has(field)) this.changes.push({ row, actor, where, field, value: undefined });
    }
  }
}

function flattenDisk({ records, entries, first }: DiskImage): Map<string, Json> {
  const contents = new Map(records);
  for (const [i, entry] of entries.entries()) contents.set(`log[${first + i}]`, entry);
  return contents;
}

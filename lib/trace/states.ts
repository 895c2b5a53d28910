import type { DiskImage, Json } from "#lib/sim";
import { formatValue } from "./format-value.ts";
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
  /** The new value, formatted as text, or undefined if the field was removed. */
  readonly text: string | undefined;
}

/** The length in characters beyond which a formatted value is truncated. */
const maxValueLength = 2000;

/** Computes state changes by comparing a node's memory and disk after each event with their previous contents. */
export class StateTracker {
  readonly changes: StateChange[] = [];
  readonly #memories = new Map<string, Map<string, string>>();
  readonly #disks = new Map<string, Map<string, Json>>();

  record(row: number, actor: string, node: object | undefined, disk: DiskImage): void {
    const memory = new Map<string, string>();
    for (const [name, value] of inspectFields(node)) memory.set(name, formatValue(value, maxValueLength));
    this.#recordChanges(row, actor, "memory", this.#memories.get(actor), memory, (text) => text);
    this.#memories.set(actor, memory);
    const contents = flattenDisk(disk);
    const format = (value: Json) => formatValue(value, maxValueLength);
    this.#recordChanges(row, actor, "disk", this.#disks.get(actor), contents, format);
    this.#disks.set(actor, contents);
  }

  /** Compares with `!==`, which is enough: memory values are strings, and unchanged disk values keep their identity. */
  #recordChanges<V>(
    row: number,
    actor: string,
    where: StateChange["where"],
    before: ReadonlyMap<string, V> | undefined,
    after: ReadonlyMap<string, V>,
    format: (value: V) => string,
  ): void {
    for (const [field, value] of after) {
      if (before?.get(field) !== value) {
        this.changes.push({ row, actor, where, field, text: format(value) });
      }
    }
    for (const field of before?.keys() ?? []) {
      if (!after.has(field)) this.changes.push({ row, actor, where, field, text: undefined });
    }
  }
}

function flattenDisk({ records, entries, first }: DiskImage): Map<string, Json> {
  const contents = new Map(records);
  for (const [i, entry] of entries.entries()) contents.set(`log[${first + i}]`, entry);
  return contents;
}

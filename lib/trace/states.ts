import type { DiskImage, Json } from "#lib/sim";
import { formatValue } from "./format.ts";
import { memoryOf } from "./state-fields.ts";

/** One field in a node's memory or on its disk, changed by one event. */
export interface StateChange {
  /** The row of the event: what happened before and after it differs in this. */
  readonly row: number;
  readonly actor: string;
  /** Whether it is in memory or on the disk. */
  readonly where: "memory" | "disk";
  /** The name of a field or of a cell, or `log[3]`. */
  readonly field: string;
  /** Its new value as text, or undefined if it was removed. */
  readonly text: string | undefined;
}

/** A longer value is cut short. */
const longest = 2000;

/** Finds out what each event has changed in the nodes' memory. */
export class States {
  readonly changes: StateChange[] = [];
  readonly #memories = new Map<string, Map<string, string>>();
  readonly #disks = new Map<string, Map<string, Json>>();

  note(row: number, actor: string, node: object | undefined, disk: DiskImage): void {
    const memory = new Map<string, string>();
    for (const [name, value] of memoryOf(node)) memory.set(name, formatValue(value, longest));
    this.#compare(row, actor, "memory", this.#memories.get(actor), memory, (text) => text);
    this.#memories.set(actor, memory);
    const contents = contentsOf(disk);
    const format = (value: Json) => formatValue(value, longest);
    this.#compare(row, actor, "disk", this.#disks.get(actor), contents, format);
    this.#disks.set(actor, contents);
  }

  /** Values on disks are frozen, so equal ones are mostly one object; texts compare by value. */
  #compare<V>(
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

function contentsOf({ records: cells, entries, first }: DiskImage): Map<string, Json> {
  const contents = new Map(cells);
  for (const [i, entry] of entries.entries()) contents.set(`log[${first + i}]`, entry);
  return contents;
}

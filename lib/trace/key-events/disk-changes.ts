/* Works out what each handler's writes replaced. A trace's own states have a change only once it is durable. */
import type { DiskWrite } from "#lib/sim";
import type { Trace } from "../trace.ts";

/** A change to a record, or to a log entry such as `log[3]`. Undefined stands for one that doesn't exist. */
export interface DiskChange {
  readonly field: string;
  readonly before: unknown;
  readonly after: unknown;
}

/** A disk as its node sees it, with the writes that aren't synced yet. */
class WrittenDisk {
  readonly durable = new Map<string, unknown>();
  #fields = new Map<string, unknown>();
  #logStart = 0;
  #logEnd = 0;

  apply(change: DiskWrite): DiskChange[] {
    switch (change.write) {
      case "set":
        return this.#set(Object.entries(change.records));
      case "delete":
        return [...this.#remove(change.records), ...this.#set(Object.entries(change.set))];
      case "append":
        return this.#set([[`log[${this.#logEnd++}]`, change.entry]]);
      case "truncate":
        return this.#keepEntries(this.#logStart, Math.min(this.#logEnd, change.index));
      case "dropHead":
        return this.#keepEntries(
          Math.max(this.#logStart, change.index),
          Math.max(this.#logEnd, change.index),
        );
    }
  }

  crash(): void {
    this.#fields = new Map([...this.durable].filter(([, value]) => value !== undefined));
    const indexes = [...this.#fields.keys()]
      .flatMap((field) => /^log\[(\d+)\]$/.exec(field)?.[1] ?? [])
      .map(Number);
    indexes.sort((a, b) => a - b);
    this.#logStart = indexes[0] ?? this.#logStart;
    this.#logEnd = this.#logStart + indexes.length;
  }

  #keepEntries(start: number, end: number): DiskChange[] {
    const indexes = Array.from({ length: this.#logEnd - this.#logStart }, (_, i) => this.#logStart + i);
    this.#logStart = start;
    this.#logEnd = end;
    return this.#remove(
      indexes.filter((index) => index < start || index >= end).map((index) => `log[${index}]`),
    );
  }

  #remove(fields: readonly string[]): DiskChange[] {
    return this.#set(fields.map((field) => [field, undefined]));
  }

  #set(entries: readonly (readonly [string, unknown])[]): DiskChange[] {
    const changes = entries.map(([field, after]) => ({ field, before: this.#fields.get(field), after }));
    for (const { field, after } of changes) this.#fields.set(field, after);
    return changes.filter(({ before, after }) => before !== after);
  }
}

/** Returns the changes that the handlers made to their disks, by the row of the event. */
export function listDiskChanges(trace: Trace): Map<number, DiskChange[]> {
  const disks = new Map([...trace.nodes].map((node) => [node, new WrittenDisk()]));
  const states = trace.states.filter(({ where }) => where === "disk").reverse();
  const byRow = new Map<number, DiskChange[]>();
  for (const { number, kind, actor, cause, payload } of trace.rows()) {
    for (let state = states.at(-1); state && state.row <= number; state = states.at(-1)) {
      disks.get(state.actor)?.durable.set(state.field, state.value);
      states.pop();
    }
    if (kind === "crash") disks.get(actor)?.crash();
    if (kind === "write")
      byRow.set(cause, [
        ...(byRow.get(cause) ?? []),
        ...(disks.get(actor)?.apply(payload as DiskWrite) ?? []),
      ]);
  }
  return byRow;
}

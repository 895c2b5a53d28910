import type { DiskWrite } from "#lib/sim";
import type { TraceRow } from "#lib/trace";
import type { PackedChange } from "../serialize.ts";
import type { ViewerModel } from "./model.ts";

/**
 * A state field holds one of a node's values before and after an event. A value is undefined if the field is absent.
 */
export interface NodeStateField {
  readonly name: string;
  readonly before: string | undefined;
  readonly after: string | undefined;
}

export interface NodeStateAtEvent {
  readonly memory: readonly NodeStateField[];
  readonly disk: readonly NodeStateField[];
  /** These writes would be lost if the node crashed right after the event. */
  readonly unsynced: readonly DiskWrite[];
}

/** Reconstructs each node's memory and disk state at any event. */
export class NodeStateHistory {
  readonly #model: ViewerModel;
  readonly #changes = new Map<string, PackedChange[]>();
  /** This map holds each node's write, sync and crash rows, which determine its unsynced writes. */
  readonly #writes = new Map<string, TraceRow[]>();

  constructor(model: ViewerModel) {
    this.#model = model;
    const { states, names } = model.data;
    for (const change of states) listIn(this.#changes, names[change[1]] ?? "").push(change);
    for (const row of model.rows) {
      const { kind, actor } = row;
      if (kind === "write" || kind === "sync" || kind === "crash") listIn(this.#writes, actor).push(row);
    }
  }

  /** Returns a node's state before and after an event, or undefined if its state was never recorded. */
  around(actor: string, event: number): NodeStateAtEvent | undefined {
    const changes = this.#changes.get(actor);
    const unsynced = this.#unsynced(actor, event);
    if (!changes && unsynced.length === 0) return undefined;
    const number = this.#model.events[event]?.row.number ?? -1;
    const found = [new Map<string, NodeStateField>(), new Map<string, NodeStateField>()] as const;
    for (const [row, , isOnDisk, name, text] of changes ?? []) {
      if (row > number) break;
      const fields = found[isOnDisk];
      const after = text ?? undefined;
      const before = row < number ? after : fields.get(name)?.after;
      if (before === undefined && after === undefined) fields.delete(name);
      else fields.set(name, { name, before, after });
    }
    const [memory, disk] = found;
    return { memory: [...memory.values()], disk: [...disk.values()], unsynced };
  }

  #unsynced(actor: string, event: number): DiskWrite[] {
    let unsynced: DiskWrite[] = [];
    for (const row of this.#writes.get(actor) ?? []) {
      if ((this.#model.eventOf[row.number] as number) > event) break;
      if (row.kind === "write") unsynced.push(row.payload as DiskWrite);
      else unsynced = [];
    }
    return unsynced;
  }
}

function listIn<T>(lists: Map<string, T[]>, name: string): T[] {
  let list = lists.get(name);
  if (!list) {
    list = [];
    lists.set(name, list);
  }
  return list;
}

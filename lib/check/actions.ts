import type { NodeId, SimEvent, Simulation } from "#lib/sim";
import { app, type DiskImage, type DiskWrite, DurableDisk, type Effect, type Json } from "#lib/sim";

/**
 * One thing that a node has done, in the order of the doing. A write is a deed when it is safe on the disk, not before: with
 * the `sync` that made it so, or with a crash that it survived.
 */
export type NodeAction<Message = unknown> =
  | { readonly kind: "send"; readonly node: NodeId; readonly to: NodeId; readonly message: Message }
  /** Told its own application. */
  | { readonly kind: "notify"; readonly node: NodeId; readonly message: Message }
  /** Was asked by its own application. */
  | { readonly kind: "request"; readonly node: NodeId; readonly message: Message }
  /** A cell is safe; undefined: safely deleted. */
  | {
      readonly kind: "persist";
      readonly node: NodeId;
      readonly key: string;
      readonly value: Json | undefined;
    }
  /** An entry of the log is safe, at this index. */
  | { readonly kind: "append"; readonly node: NodeId; readonly index: number; readonly entry: Json };

/** Makes effects happen on a node's disk, and gives its deeds. */
export function applyEffects(node: NodeId, disk: DurableDisk, effects: readonly Effect[]): NodeAction[] {
  const deeds: NodeAction[] = [];
  for (const effect of effects) {
    if (effect.effect === "send") {
      deeds.push(said(node, effect.to, effect.message));
    } else if (effect.effect === "write") {
      disk.write(effect.change);
    } else if (effect.effect === "sync") {
      deeds.push(...toDurableActions(node, disk.durable, disk.unsynced));
      disk.sync();
    }
  }
  return deeds;
}

function said(node: NodeId, to: NodeId, message: unknown): NodeAction {
  return to === app ? { kind: "notify", node, message } : { kind: "send", node, to, message };
}

/** The deeds that some writes are once they are safe on a disk that has `safe` on it now. */
export function toDurableActions(node: NodeId, safe: DiskImage, writes: readonly DiskWrite[]): NodeAction[] {
  let end = safe.first + safe.entries.length;
  const deeds: NodeAction[] = [];
  const save = (cells: { readonly [cell: string]: Json }) => {
    for (const cell in cells) deeds.push({ kind: "persist", node, key: cell, value: cells[cell] });
  };
  for (const change of writes) {
    switch (change.write) {
      case "set":
        save(change.records);
        break;
      case "delete":
        for (const cell of change.records) deeds.push({ kind: "persist", node, key: cell, value: undefined });
        save(change.set);
        break;
      case "append":
        deeds.push({ kind: "append", node, index: end++, entry: change.entry });
        break;
      case "truncate":
        end = Math.min(end, Math.max(safe.first, change.index));
        break;
    }
  }
  return deeds;
}

/** The deeds in a run of the simulator, event by event: all, or only what is sent, told and asked, which needs no disk. */
export class ActionTracker {
  readonly #which: "all" | "messages";
  readonly #disks = new Map<NodeId, DurableDisk>();
  #event: SimEvent | undefined;
  #deeds: readonly NodeAction[] = [];

  constructor(which: "all" | "messages" = "all") {
    this.#which = which;
  }

  /** Every event must come by once, in order; one that comes again gives the same. */
  track(event: SimEvent, sim: Simulation): readonly NodeAction[] {
    if (event !== this.#event) this.#deeds = this.#find(event, sim);
    this.#event = event;
    return this.#deeds;
  }

  #find(event: SimEvent, sim: Simulation): readonly NodeAction[] {
    const { node, effects } = event;
    if (event.inApp || this.#which === "messages") return messagesIn(event);
    let disk = this.#disks.get(node);
    if (!disk) {
      disk = new DurableDisk();
      this.#disks.set(node, disk);
    }
    return event.kind === "crash" ? this.#survived(node, disk, sim) : applyEffects(node, disk, effects);
  }

  /** A crash may have let unsynced writes live: they are those that the disk shows. */
  #survived(node: NodeId, disk: DurableDisk, sim: Simulation): NodeAction[] {
    if (disk.unsynced.length === 0) return [];
    const { records: cells, entries, first } = sim.disk(node);
    const isThere = (deed: NodeAction): boolean => {
      if (deed.kind === "persist") return jsonEquals(cells.get(deed.key), deed.value);
      return deed.kind === "append" && jsonEquals(entries[deed.index - first], deed.entry);
    };
    const deeds = toDurableActions(node, disk.durable, disk.unsynced).filter(isThere);
    disk.unsynced = [];
    disk.durable = sim.disk(node).copy();
    return deeds;
  }
}

function messagesIn({ node, inApp, effects }: SimEvent): readonly NodeAction[] {
  let deeds: NodeAction[] | undefined;
  for (const effect of effects) {
    if (effect.effect !== "send") continue;
    const { to, message } = effect;
    if (inApp && to !== node) continue;
    const deed: NodeAction = inApp ? { kind: "request", node, message } : said(node, to, message);
    if (deeds) deeds.push(deed);
    else deeds = [deed];
  }
  return deeds ?? none;
}

const none: readonly NodeAction[] = [];

/** Whether two JSON values are equal, undefined only to itself. The order of the fields of objects doesn't matter. */
export function jsonEquals(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (!hasFields(a) || !hasFields(b) || Array.isArray(a) !== Array.isArray(b)) return false;
  // Field by field, and not as two texts, because most values differ in one of their first fields.
  for (const key in a) if (!jsonEquals(a[key], b[key]) || !Object.hasOwn(b, key)) return false;
  return Object.keys(a).length === Object.keys(b).length;
}

function hasFields(value: unknown): value is { readonly [key: string]: unknown } {
  return typeof value === "object" && value !== null;
}

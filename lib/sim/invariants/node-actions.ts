import { type DiskImage, type DiskWrite, DurableDisk } from "../disk.ts";
import type { Effect, SimEvent } from "../events.ts";
import type { Json } from "../json.ts";
import { app } from "../node.ts";
import type { NodeId } from "../node-id.ts";
import type { Simulation } from "../simulation.ts";

/**
 * An action of a node that matters to the rest of the system. `kind` identifies the action, and `node` is the node.
 *
 * A disk write counts as an action only once it is durable: at the `sync` that flushes it, or at a crash that it
 * survives. The order of the actions therefore reveals whether a node acknowledged a write before persisting it.
 */
export type NodeAction<Message = unknown> =
  /** The node sent `message` to the node `to`. */
  | { readonly kind: "send"; readonly node: NodeId; readonly to: NodeId; readonly message: Message }
  /** The node sent `message` to its local application. */
  | { readonly kind: "notify"; readonly node: NodeId; readonly message: Message }
  /** The node's local application sent it `message`. */
  | { readonly kind: "request"; readonly node: NodeId; readonly message: Message }
  /** A write of `value` to `key` became durable. `value` is undefined if the write was a deletion. */
  | {
      readonly kind: "persist";
      readonly node: NodeId;
      readonly key: string;
      readonly value: Json | undefined;
    }
  /** `entry` became durable at `index` in the node's log. */
  | { readonly kind: "append"; readonly node: NodeId; readonly index: number; readonly entry: Json };

/** Applies the writes and syncs among a handler's `effects` to `disk`, and returns the node's actions in order. */
export function applyEffects(node: NodeId, disk: DurableDisk, effects: readonly Effect[]): NodeAction[] {
  const actions: NodeAction[] = [];
  for (const effect of effects) {
    if (effect.effect === "send") {
      actions.push(toMessageAction(node, effect.to, effect.message));
    } else if (effect.effect === "write") {
      disk.write(effect.change);
    } else if (effect.effect === "sync") {
      actions.push(...toDurableActions(node, disk.durable, disk.unsynced));
      disk.sync();
    }
  }
  return actions;
}

function toMessageAction(node: NodeId, to: NodeId, message: unknown): NodeAction {
  return to === app ? { kind: "notify", node, message } : { kind: "send", node, to, message };
}

/**
 * Returns the actions that `writes` produce when they become durable. `image` is the durable state of the disk before
 * the writes, which determines the indexes of appended log entries.
 */
export function toDurableActions(node: NodeId, image: DiskImage, writes: readonly DiskWrite[]): NodeAction[] {
  let end = image.first + image.entries.length;
  const actions: NodeAction[] = [];
  const persist = (records: { readonly [key: string]: Json }) => {
    for (const key in records) actions.push({ kind: "persist", node, key, value: records[key] });
  };
  for (const change of writes) {
    switch (change.write) {
      case "set":
        persist(change.records);
        break;
      case "delete":
        for (const key of change.records) actions.push({ kind: "persist", node, key, value: undefined });
        persist(change.set);
        break;
      case "append":
        actions.push({ kind: "append", node, index: end++, entry: change.entry });
        break;
      case "truncate":
        end = Math.min(end, Math.max(image.first, change.index));
        break;
    }
  }
  return actions;
}

/**
 * Converts the events of one simulation run into node actions. It mirrors each node's disk in order to tell when writes
 * become durable, so each run needs its own tracker.
 */
export class ActionTracker {
  readonly #scope: "all" | "messages";
  readonly #disks = new Map<NodeId, DurableDisk>();
  #lastEvent: SimEvent | undefined;
  #actions: readonly NodeAction[] = [];

  /**
   * Creates a tracker for one run.
   *
   * @param scope `"messages"` reports only `send`, `notify` and `request` actions, which is faster because no disks are
   *   mirrored. The default, `"all"`, also reports `persist` and `append`.
   */
  constructor(scope: "all" | "messages" = "all") {
    this.#scope = scope;
  }

  /**
   * Returns the actions of `event`. Call it for every event of the run, in order. Repeating the call for the latest
   * event returns the same actions, so several invariants can share a tracker.
   */
  track(event: SimEvent, sim: Simulation): readonly NodeAction[] {
    if (event !== this.#lastEvent) this.#actions = this.#extractActions(event, sim);
    this.#lastEvent = event;
    return this.#actions;
  }

  #extractActions(event: SimEvent, sim: Simulation): readonly NodeAction[] {
    const { node, effects } = event;
    if (event.inApp || this.#scope === "messages") return extractMessageActions(event);
    let disk = this.#disks.get(node);
    if (!disk) {
      disk = new DurableDisk();
      this.#disks.set(node, disk);
    }
    return event.kind === "crash" ? this.#findSurvivors(node, disk, sim) : applyEffects(node, disk, effects);
  }

  /** Returns the actions for the unsynced writes that survived a crash, by comparing them with the simulated disk. */
  #findSurvivors(node: NodeId, disk: DurableDisk, sim: Simulation): NodeAction[] {
    if (disk.unsynced.length === 0) return [];
    const { records, entries, first } = sim.disk(node);
    const isOnDisk = (action: NodeAction): boolean => {
      if (action.kind === "persist") return jsonEquals(records.get(action.key), action.value);
      return action.kind === "append" && jsonEquals(entries[action.index - first], action.entry);
    };
    const actions = toDurableActions(node, disk.durable, disk.unsynced).filter(isOnDisk);
    disk.unsynced = [];
    disk.durable = sim.disk(node).copy();
    return actions;
  }
}

function extractMessageActions({ node, inApp, effects }: SimEvent): readonly NodeAction[] {
  let actions: NodeAction[] | undefined;
  for (const effect of effects) {
    if (effect.effect !== "send") continue;
    const { to, message } = effect;
    if (inApp && to !== node) continue;
    const action: NodeAction = inApp
      ? { kind: "request", node, message }
      : toMessageAction(node, to, message);
    if (actions) actions.push(action);
    else actions = [action];
  }
  return actions ?? noActions;
}

const noActions: readonly NodeAction[] = [];

/** Returns whether two JSON values are deeply equal, ignoring property order. `undefined` equals only itself. */
export function jsonEquals(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (!isObject(a) || !isObject(b) || Array.isArray(a) !== Array.isArray(b)) return false;
  // This is faster than comparing serializations, because unequal values usually differ in an early property.
  for (const key in a) if (!jsonEquals(a[key], b[key]) || !Object.hasOwn(b, key)) return false;
  return Object.keys(a).length === Object.keys(b).length;
}

function isObject(value: unknown): value is { readonly [key: string]: unknown } {
  return typeof value === "object" && value !== null;
}

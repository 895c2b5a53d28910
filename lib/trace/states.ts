import { type DiskImage, type Json, listShownFields } from "#lib/sim";
import { shareUnchanged } from "./recording/json-changes.ts";
import { inspectField } from "./state-fields.ts";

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

type Fields = ReadonlyMap<string, unknown>;

/** What was recorded of a node at its latest event. */
interface TrackedNode {
  readonly row: number;
  readonly node: object | undefined;
  readonly memory: Fields;
  readonly disk: Fields;
  readonly eventCount: number;
  /** The fields that have changed while the node was running. */
  readonly changedFields: Set<string>;
}

/** The number of a node's events after which a sparse tracker stops waiting for an object's first change. */
const maxWatchedEvents = 200;

/** Computes state changes by comparing a node's memory and disk after each event with their previous contents. */
export class StateTracker {
  #changes: StateChange[] = [];
  readonly #nodes = new Map<string, TrackedNode>();
  #isSparse: boolean;

  /** @param isSparse Whether to skip the values that an object in memory has between its first change and its last. */
  constructor(isSparse: boolean) {
    this.#isSparse = isSparse;
  }

  /** Lists the changes in row order. Those that were skipped are attributed to their node's latest event. */
  listChanges(): readonly StateChange[] {
    if (!this.#isSparse) return this.#changes;
    const skipped = [...this.#nodes].flatMap(([actor, { row, node, memory }]) => [
      ...compareFields({ row, actor, where: "memory" }, memory, copyMemory(node, memory)),
    ]);
    return [...this.#changes, ...skipped].sort((a, b) => a.row - b.row);
  }

  /** Catches up with the changes that were skipped, and records all later ones. */
  stopSkipping(): void {
    if (!this.#isSparse) return;
    this.#changes = [...this.listChanges()];
    for (const [actor, tracked] of this.#nodes)
      this.#nodes.set(actor, { ...tracked, memory: copyMemory(tracked.node, tracked.memory) });
    this.#isSparse = false;
  }

  record(row: number, actor: string, node: object | undefined, image: DiskImage): void {
    const before = this.#nodes.get(actor);
    const eventCount = (before?.eventCount ?? 0) + 1;
    const changedFields = before?.changedFields ?? new Set<string>();
    const isSkipped = (field: string) =>
      this.#isSparse && (changedFields.has(field) || eventCount > maxWatchedEvents);
    const memory = copyMemory(node, before?.memory, isSkipped);
    for (const change of compareFields({ row, actor, where: "memory" }, before?.memory, memory)) {
      this.#changes.push(change);
      if (node && before?.node) changedFields.add(change.field);
    }
    const disk = flattenDisk(image);
    for (const change of compareFields({ row, actor, where: "disk" }, before?.disk, disk))
      this.#changes.push(change);
    this.#nodes.set(actor, { row, node, memory, disk, eventCount, changedFields });
  }
}

/** Copies a node's fields. One that holds an object keeps its previous value if `isSkipped` says so. */
function copyMemory(
  node: object | undefined,
  before: Fields | undefined,
  isSkipped?: (field: string) => boolean,
): Fields {
  const memory = new Map<string, unknown>();
  for (const [field, value] of node ? listShownFields(node) : []) {
    const previous = before?.get(field);
    const isKept = typeof value === "object" && value !== null && before?.has(field) && isSkipped?.(field);
    memory.set(field, isKept ? previous : shareUnchanged(previous, inspectField(value)));
  }
  return memory;
}

/** Compares with `!==`, which is enough, because unchanged values keep their identity. */
function* compareFields(
  { row, actor, where }: Pick<StateChange, "row" | "actor" | "where">,
  before: Fields | undefined,
  after: Fields,
): Generator<StateChange> {
  for (const [field, value] of after) {
    if (before?.get(field) !== value) yield { row, actor, where, field, value };
  }
  for (const field of before?.keys() ?? []) {
    if (!after.has(field)) yield { row, actor, where, field, value: undefined };
  }
}

function flattenDisk({ records, entries, first }: DiskImage): Map<string, Json> {
  const contents = new Map(records);
  for (const [i, entry] of entries.entries()) contents.set(`log[${first + i}]`, entry);
  return contents;
}

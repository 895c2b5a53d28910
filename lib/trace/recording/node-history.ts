/* Follows a node's own fields and disk through a recording. It assumes nothing about how the node is designed. */
import type { DiskWrite } from "#lib/sim";
import { hasHandler } from "../trace.ts";
import { isContainer, listKeys } from "../truncate.ts";
import { areEqual, formatPathStep, readOwn } from "./differences.ts";
import { applyChanges } from "./json-changes.ts";
import type { DiskContents, RecordedEvent, Recording } from "./recording.ts";
import { ReplayedDisk } from "./replayed-disk.ts";

/** Everything that a node holds between two events. */
interface NodeContents {
  readonly memory: object;
  readonly written: DiskContents;
  readonly durable: DiskContents;
}

/** One handler or crash of a node. */
export interface RecordedTransition {
  /** The index of the event in the recording. */
  readonly index: number;
  readonly event: RecordedEvent;
  readonly before: NodeContents;
  /** What the node holds after the effects that were applied. */
  readonly after: NodeContents;
  /** The keys of the records that it set or deleted. */
  readonly writtenKeys: Set<string>;
}

/** A field in memory, a record on the disk, or the disk's log. */
interface FieldPlace {
  readonly where: "memory" | "record" | "log";
  /** The fields that lead to it from the node, or the key of the record. */
  readonly path: readonly string[];
}

/** The values of a field around one transition. Undefined stands for a value that doesn't exist. */
export interface FieldValues extends FieldPlace {
  /** The name, which is unique within the node: "raft.votes", 'disk["term"]' or "disk.log". */
  readonly name: string;
  readonly before: unknown;
  readonly after: unknown;
  readonly isChanged: boolean;
  /** Whether a crash could lose the value on the disk, because it hasn't been synced. */
  readonly isUnsynced: boolean;
  /**
   * Whether it is an object that is the same after every start and never changes, such as the configuration. A number or an
   * empty table that never changes is no setting, because the bug may be that it should have.
   */
  readonly isSetting: boolean;
}

/** Objects inside the node are split into their fields down to this depth. */
const maxDepth = 4;

/** What one node holds at each point of a run. Get one from {@link getNodeHistory}. */
export class NodeHistory {
  /** The node's handlers and crashes, in order. */
  readonly transitions: readonly RecordedTransition[];
  readonly #starts: readonly RecordedTransition[];
  readonly #fields: readonly (readonly string[])[];
  /** The paths in memory that handlers change after a start, as JSON, with all of their prefixes. */
  readonly #changingPaths = new Set<string>();

  constructor({ events }: Recording, node: string) {
    this.transitions = listTransitions(events, node);
    this.#starts = this.transitions.filter(({ event }) => isStart(event) && event.decisive !== "threw");
    for (const { event } of this.transitions) {
      for (const [path] of isStart(event) ? [] : (event.memory ?? []))
        for (let length = 1; length <= Math.min(path.length, maxDepth); length++)
          this.#changingPaths.add(JSON.stringify(path.slice(0, length)));
    }
    this.#fields = this.#splitObject([]);
  }

  /** Returns the node's latest transition as of the event with this index in the recording. */
  findTransition(index: number): RecordedTransition | undefined {
    return this.transitions.findLast((transition) => transition.index <= index);
  }

  /**
   * Lists the node's fields around a transition. Those that it changed come first, then those that its code names, and then the
   * others, with the settings last.
   *
   * @param code The text of the statements that the handler ran, if it is known.
   */
  listFields({ before, after }: Pick<RecordedTransition, "before" | "after">, code = ""): FieldValues[] {
    const keys = new Set([before, after].flatMap(({ written }) => Object.keys(written.records)));
    const hasLog = [before, after].some(({ written }) => written.log.length > 0);
    const places: FieldPlace[] = [
      ...this.#fields.map((path) => ({ where: "memory", path }) as const),
      ...(hasLog ? [{ where: "log", path: [] } as const] : []),
      ...[...keys].map((key) => ({ where: "record", path: [key] }) as const),
    ];
    const fields = places.map((place) => this.#readField(place, before, after));
    const names = new Set([...code.matchAll(/\.#?([\w$]+)/g)].map(([, name]) => name));
    const rank = ({ isChanged, isSetting, where, path }: FieldValues) => {
      if (isSetting) return 3;
      if (isChanged) return 0;
      return names.has(where === "memory" ? (path.at(-1) ?? "") : "disk") ? 1 : 2;
    };
    return fields.sort((a, b) => rank(a) - rank(b));
  }

  /** Lists the records that the node once wrote, but has neither before nor after a transition. The latest to be touched come first. */
  listAbsentRecords({
    index,
    before,
    after,
  }: Pick<RecordedTransition, "index" | "before" | "after">): FieldValues[] {
    const earlier = this.transitions.filter((transition) => transition.index <= index).reverse();
    return [...new Set(earlier.flatMap(({ writtenKeys }) => [...writtenKeys]))]
      .filter((key) => [before, after].every(({ written }) => readOwn(written.records, key) === undefined))
      .map((key) => this.#readField({ where: "record", path: [key] }, before, after));
  }

  /** Lists the transitions that changed a field, in order, each with the field's values around it. */
  listChanges(place: FieldPlace): (FieldValues & { readonly transition: RecordedTransition })[] {
    const part = place.where === "memory" ? "memory" : "written";
    return this.transitions.flatMap((transition) => {
      const { before, after, event, writtenKeys } = transition;
      // Reading a record assembles that version of the whole disk.
      if (place.where === "record" && event.kind !== "crash" && !writtenKeys.has(place.path[0] ?? ""))
        return [];
      const field = before[part] === after[part] ? undefined : this.#readField(place, before, after);
      return field?.isChanged ? [{ ...field, transition }] : [];
    });
  }

  #readField({ where, path }: FieldPlace, first: NodeContents, last: NodeContents): FieldValues {
    const read = (memory: object, disk: DiskContents) => {
      if (where === "log") return indexLog(disk);
      return path.reduce<unknown>(readOwn, where === "memory" ? memory : disk.records);
    };
    const before = read(first.memory, first.written);
    const after = read(last.memory, last.written);
    return {
      where,
      path,
      name: nameField({ where, path }),
      before,
      after,
      isChanged: !areEqual(before, after),
      isUnsynced: !areEqual(after, read(last.memory, last.durable)),
      isSetting: where === "memory" && this.#isSetting(path),
    };
  }

  #isSetting(path: readonly string[]): boolean {
    if (this.#changingPaths.has(JSON.stringify(path))) return false;
    const [first, ...later] = this.#starts.map(({ after }) => path.reduce<unknown>(readOwn, after.memory));
    return (
      isContainer(first) && Object.keys(first).length > 0 && later.every((value) => areEqual(value, first))
    );
  }

  /** Lists the paths of the fields in an object. Many designs keep all their state in one object, which is split in turn. */
  #splitObject(path: readonly string[]): (readonly string[])[] {
    const versions = new Set(
      this.transitions.map(({ after }) => path.reduce<unknown>(readOwn, after.memory)),
    );
    const names = new Set([...versions].flatMap((value) => (isContainer(value) ? Object.keys(value) : [])));
    for (const { event } of path.length === 0 ? this.#starts : [])
      for (const [[name]] of event.memory ?? []) names.add(String(name));
    return [...names].flatMap((name) => {
      const field = [...path, name];
      return field.length < maxDepth && this.#isStructure(field) ? this.#splitObject(field) : [field];
    });
  }

  /** A table's keys come and go, whereas a structure is there from the start with the same named fields. */
  #isStructure(path: readonly string[]): boolean {
    if (!this.#changingPaths.has(JSON.stringify(path))) return false;
    const running = this.transitions.filter(
      ({ event }) => event.kind !== "crash" && event.decisive !== "threw",
    );
    const [first, ...others] = new Set(
      running.map(({ after }) => path.reduce<unknown>(readOwn, after.memory)),
    );
    if (![first, ...others].every((value) => isContainer(value) && !Array.isArray(value))) return false;
    const names = Object.keys(first as object);
    const isName = (name: string) => /^[a-z_$][a-z_$]\w*$/i.test(name);
    const lasting = names.filter((name) => others.every((value) => readOwn(value, name) !== undefined));
    return lasting.length >= 2 && names.every(isName);
  }
}

const isStart = ({ kind }: RecordedEvent) => kind === "start" || kind === "restart";

function listTransitions(events: Recording["events"], node: string): RecordedTransition[] {
  const transitions: { -readonly [Field in keyof RecordedTransition]: RecordedTransition[Field] }[] = [];
  const disk = new ReplayedDisk();
  let contents: NodeContents = { memory: {}, written: disk.written, durable: disk.durable };
  for (const [index, event] of events.entries()) {
    if (event.actor !== node || event.kind === "lost") continue;
    if (hasHandler(event.kind) || event.kind === "crash")
      transitions.push({ index, event, before: contents, after: contents, writtenKeys: new Set() });
    disk.apply(event);
    const memory = event.kind === "crash" ? {} : applyChanges(contents.memory, event.memory ?? []);
    contents = { memory, written: disk.written, durable: disk.durable };
    const latest = transitions.at(-1);
    if (latest) latest.after = contents;
    if (event.kind === "write")
      for (const key of listKeys(event.payload as DiskWrite)) latest?.writtenKeys.add(key);
  }
  return transitions;
}

/** Returns a log's entries by their indexes, which don't start at 0 once its head has been dropped. */
function indexLog({ log, logStart }: DiskContents): object {
  return logStart === 0 ? log : Object.fromEntries(log.map((entry, i) => [logStart + i, entry]));
}

function nameField({ where, path }: FieldPlace): string {
  if (where === "memory") return path.map(formatPathStep).join("").replace(/^\./, "");
  return where === "log" ? "disk.log" : `disk[${JSON.stringify(path[0])}]`;
}

const histories = new WeakMap<Recording, Map<string, NodeHistory>>();

/**
 * Returns the history of one of a recording's servers. It is computed once.
 *
 * @example
 * const history = getNodeHistory(recording, "n1");
 * const changed = history.listFields(history.transitions.at(-1)!).filter(({ isChanged }) => isChanged);
 */
export function getNodeHistory(recording: Recording, node: string): NodeHistory {
  const nodes = histories.get(recording) ?? new Map<string, NodeHistory>();
  histories.set(recording, nodes);
  if (!nodes.has(node)) nodes.set(node, new NodeHistory(recording, node));
  return nodes.get(node) as NodeHistory;
}

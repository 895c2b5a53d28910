import type { Annotation } from "#lib/sim";
import { listLineRows } from "../lines.ts";
import type { Trace, TraceRow } from "../trace.ts";
import type { DecisiveRow } from "./decisive-row.ts";
import { type JsonChange, listChanges } from "./json-changes.ts";
import type { DiskContents, RecordedEvent } from "./recording.ts";

type DraftEvent = { -readonly [Field in keyof RecordedEvent]: RecordedEvent[Field] };

/** Merges a trace's rows, annotations and state changes into one list of events. */
export function listEvents(trace: Trace, decisive: DecisiveRow | undefined): RecordedEvent[] {
  const list = new EventList(trace);
  let next = 0;
  for (let row = 0; row <= trace.length; row++) {
    for (; trace.annotations[next]?.nextRow === row; next++)
      list.addAnnotation(trace.annotations[next] as Annotation);
    if (row < trace.length) list.addRow(trace.row(row));
  }
  addStates(trace, (row) => list.findByRow(row));
  const marked = decisive && list.findByRow(decisive.row);
  if (marked) marked.decisive = decisive.reason;
  return list.events;
}

class EventList {
  readonly events: DraftEvent[] = [];
  /** The index in `events` of each row. */
  readonly #indexes: number[] = [];
  /** The event number of each row that has a line in text traces. */
  readonly #numbers: ReadonlyMap<number, number>;
  readonly #nodes: ReadonlySet<string>;

  constructor(trace: Trace) {
    this.#nodes = trace.nodes;
    this.#numbers = new Map(listLineRows(trace).map((row, i) => [row, i + 1]));
  }

  findByRow(row: number): DraftEvent | undefined {
    return this.events[this.#indexes[row] ?? -1];
  }

  addRow({ number: row, kind, ms, actor, peer, cause, payload, ...rest }: TraceRow): void {
    const { note, detail, source, interrupted } = rest;
    const send = kind === "message" || kind === "lost" ? this.findByRow(cause) : undefined;
    const number = this.#numbers.get(row) ?? (kind === "send" ? undefined : this.#numbers.get(cause));
    if (send && number !== undefined) send.number ??= number;
    this.#indexes[row] = this.events.length;
    this.#add({
      kind,
      number,
      ms,
      actor,
      peer,
      cause: this.#indexes[cause],
      payload: send ? undefined : payload,
      note,
      reason: detail?.reason,
      lacksSubject: detail?.lacksSubject,
      source,
      interrupted,
      printed: rest.printed,
      effectCount: this.#nodes.has(actor) ? rest.effectCount : undefined,
      // A test may call the submission's functions while a peer that it plays receives a message.
      executed: this.#nodes.has(actor) || kind === "start" ? rest.executed : undefined,
      components: rest.components?.map((event) =>
        this.#nodes.has(event.peer ?? "")
          ? { ...event, payload: { type: Object(event.payload).type ?? null } }
          : event,
      ),
    });
  }

  addAnnotation({ kind, ms, actor, peer = "", cause = -1, effect, dueMs }: Annotation): void {
    if (kind === "block" || kind === "unblock") {
      this.#addLink(kind === "block" ? "cut" : "heal", ms, [actor, peer]);
      return;
    }
    const number = this.#numbers.get(cause);
    this.#add({
      kind,
      number,
      ms,
      actor,
      cause: this.#indexes[cause],
      payload: effect?.timer,
      dueMs,
      source: effect?.source,
    });
  }

  /** Adds a link to the current cut or heal, since a partition blocks its links one at a time. */
  #addLink(kind: "cut" | "heal", ms: number, link: readonly [string, string]): void {
    const last = this.events.at(-1);
    if (last?.kind === kind && last.ms === ms) last.links = [...(last.links ?? []), link];
    else this.#add({ kind, ms, actor: "", links: [link] });
  }

  /** Adds an event without its undefined fields, which JSON can't represent. */
  #add(event: { [Field in keyof RecordedEvent]: RecordedEvent[Field] | undefined }): void {
    const fields = Object.entries(event).filter(([, value]) => value !== undefined);
    this.events.push(Object.fromEntries(fields) as DraftEvent);
  }
}

function addStates(trace: Trace, findEvent: (row: number) => DraftEvent | undefined): void {
  const nodes = new Map<string, Record<"memory" | "disk", Map<string, unknown>>>();
  const simplified = new WeakMap<object, unknown>();
  const { states } = trace;
  for (const [i, { row, actor, where, field, value }] of states.entries()) {
    const node = nodes.get(actor) ?? { memory: new Map(), disk: new Map() };
    nodes.set(actor, node);
    const before = node[where].get(field);
    const after = where === "memory" ? simplify(value, simplified) : value;
    if (after === undefined) node[where].delete(field);
    else node[where].set(field, after);
    const event = findEvent(row);
    if (event?.kind === "crash") {
      if (where === "disk" && states[i + 1]?.row !== row) event.disk = toDiskContents(node.disk);
    } else if (event && where === "memory") {
      const path = [field.replace(/^#/, "")];
      // A field that is never assigned may be the bug, so its name is kept.
      const changes: JsonChange[] = value === "(undefined)" ? [[path]] : listChanges(before, after, path);
      if (changes.length > 0) event.memory = [...(event.memory ?? []), ...changes];
    }
  }
}

/** Removes the wrappers with which `inspectState` marks maps, sets and class instances. */
function simplify(value: unknown, cache: WeakMap<object, unknown>): unknown {
  if (typeof value !== "object" || value === null) return value === "(undefined)" ? undefined : value;
  if (!cache.has(value))
    cache.set(
      value,
      simplifyObject(value, (item) => simplify(item, cache)),
    );
  return cache.get(value);
}

function simplifyObject(value: object, simplifyItem: (item: unknown) => unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => simplifyItem(item) ?? null);
  let entries: [unknown, unknown][] = Object.entries(value);
  const [wrapper, contents] = entries.length === 1 ? (entries[0] as [string, unknown]) : [];
  if (wrapper === "Map" && Array.isArray(contents)) entries = contents;
  else if (typeof contents === "object" && /^[A-Z][a-z]\w+$/.test(wrapper ?? ""))
    return simplifyItem(contents);
  const toName = (key: unknown) => (typeof key === "string" ? key.replace(/^#/, "") : JSON.stringify(key));
  const fields = entries.map(([key, item]) => [toName(key), simplifyItem(item)]);
  return Object.fromEntries(fields.filter(([, item]) => item !== undefined));
}

function toDiskContents(fields: ReadonlyMap<string, unknown>): DiskContents {
  const getLogIndex = (field: string) => Number(/^log\[(\d+)\]$/.exec(field)?.[1] ?? -1);
  const entries = [...fields]
    .map(([field, entry]) => ({ index: getLogIndex(field), entry }))
    .filter(({ index }) => index >= 0)
    .sort((a, b) => a.index - b.index);
  return {
    records: Object.fromEntries([...fields].filter(([field]) => getLogIndex(field) < 0)),
    log: entries.map(({ entry }) => entry),
    logStart: entries[0]?.index ?? 0,
  };
}

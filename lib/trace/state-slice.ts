/*
 * Follows the state behind a wrong answer. No message links the handler that answered to the earlier events that wrote,
 * moved or removed what it read, so this finds the facts that it probably read, and the events that last changed them.
 */
import type { DiskWrite } from "#lib/sim";
import { containsLeaf, containsPair, isMarker, readDiskAfter } from "./disk-search.ts";
import { formatValue } from "./format-value.ts";
import type { EventLine } from "./lines.ts";
import type { MemoryChanges } from "./memory-changes.ts";
import { areNested, toName, toStep } from "./memory-tree.ts";
import { type FactQuery, listFacts, type StateFact } from "./state-facts.ts";
import type { Trace, TraceRow } from "./trace.ts";
import { containsSubject, isContainer, shortenValue, type TraceSubjects } from "./truncate.ts";

/** A fact, and the rows of the events between which it held. */
interface FactSpan extends StateFact {
  readonly where: "memory" | "disk";
  readonly from: number;
  until?: number;
}

/** The disappearance from a disk of what a request had stored. */
export interface DataLoss {
  /** The event that stored it, and the event that removed it. */
  readonly write: EventLine;
  readonly line: EventLine;
  /** The write that removed it from its last record, unless it was in the log. */
  readonly effect: TraceRow | undefined;
  readonly note: string;
}

const limits = { events: 4, eventsPerPlace: 2 };

/** The history of the state that one handler saw, as far as it concerns a failure. */
export class StateSlice {
  /** The line of the handler. */
  readonly handler: EventLine;
  /** The subjects and the keys that are followed. */
  readonly names: TraceSubjects;
  readonly loss: DataLoss | undefined;
  readonly #subjects: TraceSubjects;
  readonly #spans: readonly FactSpan[];
  readonly #linesByRow: ReadonlyMap<number, EventLine>;

  /** Follows the state of the node that sent the message of `witness`, or else of the node that handled its event. */
  static find(
    trace: Trace,
    lines: readonly EventLine[],
    witness: EventLine | undefined,
    names: TraceSubjects,
    memory: MemoryChanges,
  ): StateSlice | undefined {
    if (!witness) return undefined;
    const { row } = witness;
    const isHandled = trace.nodes.has(row.actor) && row.kind !== "send" && row.kind !== "lost";
    const send = row.kind === "send" || row.cause < 0 ? row : trace.row(row.cause);
    const handler = isHandled ? witness : lines.find((line) => line.row.number === send.cause);
    if (!handler || !trace.nodes.has(handler.row.actor)) return undefined;
    return new StateSlice(trace, lines, handler, buildQuery(lines, handler, row, names, memory));
  }

  private constructor(trace: Trace, lines: readonly EventLine[], handler: EventLine, query: FactQuery) {
    this.handler = handler;
    this.names = new Set([...query.subjects, ...query.keys]);
    this.#subjects = query.subjects;
    this.#spans = listSpans(trace, handler.row, query);
    this.#linesByRow = new Map(lines.map((line) => [line.row.number, line]));
    this.loss = this.#findLoss(trace);
  }

  /** Returns the events that last changed each place, the most telling first. */
  listChanges(): EventLine[] {
    const spansByPlace = new Map<string, FactSpan[]>();
    for (const span of this.#spans) {
      if (span.kind === "table" || this.#hasLostItsOwner(span)) continue;
      if (span.kind === "tableEntry" && !this.#isOldestEntry(span)) continue;
      // A compaction moves a value to another record, which doesn't make it another value.
      const isMovable = span.where === "disk" && span.path.length > 1;
      const place = isMovable ? "disk" : span.place;
      spansByPlace.set(place, [...(spansByPlace.get(place) ?? []), span]);
    }
    const candidates = [...spansByPlace.values()].flatMap((spans) => {
      const rows = [...new Set(spans.flatMap(({ from, until }) => [from, until ?? from]))];
      const { where } = spans[0] as FactSpan;
      return rows
        .sort((a, b) => b - a)
        .slice(0, limits.eventsPerPlace)
        .map((row, age) => ({ row, rank: age + Number(where === "disk") / 2 }));
    });
    const rows = candidates.sort((a, b) => a.rank - b.rank || b.row - a.row).map(({ row }) => row);
    const { loss } = this;
    const lines = [...new Set(rows)].flatMap((row) => this.#linesByRow.get(row) ?? []);
    return [...new Set([...(loss ? [loss.write, loss.line] : []), ...lines])].slice(0, limits.events);
  }

  /** Reports whether a fact ended only because the record around it did, as that of a finished request does. */
  #hasLostItsOwner({ path, until, where }: FactSpan): boolean {
    if (until === undefined || where === "disk") return false;
    return path.slice(1, -1).some((step) => step.startsWith("[") && !this.names.has(toName(step)));
  }

  /** Returns the paths in memory at which an event changed a fact. */
  listPaths({ row }: EventLine): (readonly string[])[] {
    return this.#spans
      .filter(({ where, kind }) => where === "memory" && kind !== "table")
      .filter(({ from, until }) => from === row.number || until === row.number)
      .filter((span) => span.kind !== "tableEntry" || this.#isOldestEntry(span))
      .map(({ path }) => path);
  }

  /** The entry of a table that has gone longest without an update is the likeliest to be stale. */
  #isOldestEntry(span: FactSpan): boolean {
    const isCurrentEntry = ({ kind, until, path }: FactSpan) =>
      kind === "tableEntry" && until === undefined && areNested(path, span.path.slice(0, -1));
    return span.until === undefined && span === this.#spans.find(isCurrentEntry);
  }

  /** Finds the event that removed the last trace on disk of the latest request to store something about a subject. */
  #findLoss(trace: Trace): DataLoss | undefined {
    const stored = this.#spans.filter(({ where, kind }) => where === "disk" && kind === "subject");
    const latest = stored.findLast(({ from, value }) => {
      const payload = this.#linesByRow.get(from)?.row.payload;
      const leaves = new Set(listLeaves(payload));
      const isRequested = listLeaves(value).every((leaf) => typeof leaf === "number" || leaves.has(leaf));
      return (
        isRequested && containsSubject(payload, this.#subjects) && containsSubject(value, this.#subjects)
      );
    });
    if (!latest) return undefined;
    const copies = stored.filter((span) => identify(span) === identify(latest));
    const write = this.#linesByRow.get(latest.from);
    const line = this.#linesByRow.get(Math.max(...copies.map(({ until }) => until ?? Infinity)));
    if (!write || !line) return undefined;
    const rows = [line.row.number, this.handler.row.number - 1];
    if (rows.some((row) => this.#mayBeStored(trace, latest, stored, row))) return undefined;
    const note = `the disk no longer has ${shortenValue(latest.value, 60, this.#subjects)}, from event ${write.number}`;
    const holders = copies
      .filter(({ until }) => until === line.row.number)
      .map(({ path }) => toName(path[0] ?? ""));
    return { write, line, note, effect: findRemoval(line, new Set(holders), formatValue(latest.value)) };
  }

  /** Reports whether the disk, after the event in `row`, may still have what a request stored in `fact`, in any layout. */
  #mayBeStored(trace: Trace, fact: FactSpan, stored: readonly FactSpan[], row: number): boolean {
    const disk = readDiskAfter(trace, this.handler.row.actor, row);
    // What the node added itself, such as a sequence number, may change or go when the data moves.
    const requested = new Set(listLeaves(this.#linesByRow.get(fact.from)?.row.payload));
    const leaves = listLeaves(fact.value).filter((leaf) => requested.has(leaf));
    // The key alone proves nothing, since an older version has it too.
    const key =
      [...leaves.map(String), ...this.#subjects].find(
        (name) => this.#subjects.has(name) && containsLeaf(fact.value, name),
      ) ?? "";
    const values = leaves.filter((leaf) => String(leaf) !== key);
    if (values.length === 0) return containsLeaf(disk, key);
    if (values.some((leaf) => (isMarker(leaf) ? containsPair(disk, key, leaf) : containsLeaf(disk, leaf))))
      return true;
    // A tombstone can take any form, so whatever the disk has newly said about the key since then may be one.
    const earlier = new Set(stored.filter(({ from }) => from < fact.from).map(identify));
    const current = stored.filter(({ from, until = Infinity }) => from <= row && row < until);
    const isAboutKey = ({ place, value }: FactSpan) => containsLeaf([place, value], key);
    return values.some(isMarker) && current.some((span) => isAboutKey(span) && !earlier.has(identify(span)));
  }
}

/** Returns the same text for facts that have the same data in different shapes, as a log and a table may. */
function identify({ value }: FactSpan): string {
  return [...new Set(listLeaves(value).map(String))].sort().join();
}

/** Follows a value through a handler that may move it from record to record, and returns the write that drops it. */
function findRemoval({ effects }: EventLine, holders: Set<string>, text: string): TraceRow | undefined {
  let removal: TraceRow | undefined;
  for (const effect of effects.filter(({ kind }) => kind === "write")) {
    const change = effect.payload as DiskWrite;
    if (change.write !== "set" && change.write !== "delete") continue;
    const records = change.write === "set" ? change.records : change.set;
    for (const key of [...(change.write === "delete" ? change.records : []), ...Object.keys(records)])
      if (holders.delete(key)) removal = effect;
    for (const [key, value] of Object.entries(records))
      if (formatValue(value, Number.POSITIVE_INFINITY).includes(text)) holders.add(key);
  }
  return removal;
}

function buildQuery(
  lines: readonly EventLine[],
  handler: EventLine,
  answer: TraceRow,
  names: TraceSubjects,
  memory: MemoryChanges,
): FactQuery {
  const actors = new Set(lines.flatMap(({ row: { actor, peer = actor } }) => [actor, peer]));
  const paths = memory.listPaths(handler);
  const isByPeer = (path: readonly string[], i: number) =>
    i > 0 && toName(path[i] ?? "") === handler.row.peer;
  const changed = paths.flatMap((path) =>
    path.filter((step, i) => step.startsWith("[") && !isByPeer(path, i)).map(toName),
  );
  // If the handler has shown which number it uses as a key, the others in its messages match only by coincidence.
  const hasNumber = changed.some((key) => /^\d+$/.test(key));
  const mentioned = [handler.row.payload, answer.payload]
    .flatMap((payload) => listLeaves(payload, true))
    .filter((leaf) => typeof leaf !== "number" || !hasNumber);
  return {
    subjects: new Set([...names].filter((name) => !actors.has(name))),
    keys: new Set([...changed, ...mentioned.map(String)]),
    tables: new Set([
      ...paths.flatMap((path) =>
        path.flatMap((_, i) => (isByPeer(path, i) ? path.slice(0, i).join("") : [])),
      ),
      ...memory.listSetsJoinedBy(handler, handler.row.peer),
    ]),
  };
}

/** Returns the primitive values in a value, except for the types of messages. */
function listLeaves(value: unknown, skipsArrays = false): unknown[] {
  if (!isContainer(value)) return [value];
  if (skipsArrays && Array.isArray(value)) return [];
  return Object.entries(value).flatMap(([name, item]) =>
    name === "type" ? [] : listLeaves(item, skipsArrays),
  );
}

/** Combines the paths of one value in several elements of an array, as in "groups[0, 2].min". */
function mergeIndexes(a: readonly string[], b: readonly string[]): string[] {
  return a.map((step, i) => {
    if (step === b[i] || step.endsWith("…]")) return step;
    return `${step.slice(0, -1)}, ${step.length > 16 ? "…" : toName(b[i] ?? "")}]`;
  });
}

/** Returns every fact that held on the handler's node at some time before the handler, in the order they began. */
function listSpans(trace: Trace, handler: TraceRow, query: FactQuery): FactSpan[] {
  const spans: FactSpan[] = [];
  const openByField = new Map<string, Map<string, FactSpan>>();
  for (const { row, actor, where, field, value } of trace.states) {
    if (row >= handler.number) break;
    // What matters about a crash is how the restarted node differs.
    if (actor !== handler.actor || (where === "memory" && trace.row(row).kind === "crash")) continue;
    const previous = openByField.get(`${where} ${field}`) ?? new Map<string, FactSpan>();
    const open = new Map<string, FactSpan>();
    for (const fact of listFacts(toStep(field), value, query, where === "disk")) {
      const twin = open.get(fact.id);
      if (twin) {
        Object.assign(twin, { path: mergeIndexes(twin.path, fact.path) });
        continue;
      }
      const span = Object.assign(previous.get(fact.id) ?? { where, from: row }, fact);
      if (!previous.has(fact.id)) spans.push(span);
      open.set(fact.id, span);
    }
    for (const [id, span] of previous) if (!open.has(id)) span.until = row;
    openByField.set(`${where} ${field}`, open);
  }
  return spans;
}

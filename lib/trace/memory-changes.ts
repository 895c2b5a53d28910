/* Describes what an event changed in its node's memory, as in "role: follower → candidate, votes gains n1". */
import { formatValue } from "./format-value.ts";
import type { EventLine } from "./lines.ts";
import { areNested, formatPath, toName, toPlain, toStep, unwrap } from "./memory-tree.ts";
import type { InspectedFields } from "./state-fields.ts";
import type { Trace } from "./trace.ts";
import { containsSubject, isContainer, shortenValue, type TraceSubjects } from "./truncate.ts";

/** A value in memory that differs between two states. Undefined stands for one that doesn't exist. */
export interface Difference {
  /** The steps from the node to the value, each of the form ".field" or "[key]". */
  readonly path: readonly string[];
  readonly before: unknown;
  readonly after: unknown;
  /** Whether the values are elements that the set or array at `path` lost or gained. */
  readonly isMembership?: boolean;
}

/** A node's state after the event in a row. */
interface NodeMoment {
  readonly node: string;
  readonly row: number;
}

const maxComparedCount = 50;

/** Matches what `inspectState` leaves in place of a value that may hide state. */
const opaqueValue = /"(\(a function\)|\(the same object again\)|Weak(Map|Set|Ref))"/;

/** The changes to memory in a trace that was recorded with `states`. */
export class MemoryChanges {
  readonly #fieldsByRow = new Map<number, Difference[]>();
  readonly #differences = new Map<number, Difference[]>();
  readonly #visibleNodes = new Set<string>();
  readonly #trace: Trace;

  constructor(trace: Trace) {
    this.#trace = trace;
    const memories = new Map<string, Map<string, unknown>>();
    for (const { row, actor, where, field, value } of trace.states) {
      if (where === "disk") continue;
      const fields = memories.get(actor) ?? new Map<string, unknown>();
      const changes = this.#fieldsByRow.get(row) ?? [];
      changes.push({ path: [toStep(field)], before: fields.get(field), after: value });
      this.#fieldsByRow.set(row, changes);
      memories.set(actor, fields.set(field, value));
    }
    for (const [node, fields] of memories)
      if (!opaqueValue.test(JSON.stringify([...fields]))) this.#visibleNodes.add(node);
    this.#mergeCrashesIntoRestarts(trace);
  }

  /** Compares each restarted node with its last incarnation, which shows what it forgot. */
  #mergeCrashesIntoRestarts(trace: Trace): void {
    const losses = new Map<string, Difference[]>();
    for (const { kind, number, actor } of trace.rows()) {
      const changes = this.#fieldsByRow.get(number) ?? [];
      if (kind === "crash") {
        losses.set(actor, changes);
        this.#fieldsByRow.delete(number);
      } else if (kind === "restart" && changes.length > 0) {
        const byField = new Map(losses.get(actor)?.map((loss) => [loss.path[0], loss]));
        for (const { path, after } of changes)
          byField.set(path[0], { path, before: byField.get(path[0])?.before, after });
        this.#fieldsByRow.set(number, [...byField.values()]);
      }
    }
  }

  /** Reports whether an event changed its node's fields. */
  hasChanged({ row }: EventLine): boolean {
    return this.#fieldsByRow.has(row.number);
  }

  /** Reports whether a node's fields hold its state, as they may not if a closure could. */
  isVisible(node: string): boolean {
    return this.#visibleNodes.has(node);
  }

  /**
   * Formats an event's changes in about `width` characters. It omits those that the event's writes already show.
   *
   * @param followed The paths whose changes come first, and may exceed the width.
   */
  format(
    { row, effects }: EventLine,
    width: number,
    about: TraceSubjects,
    followed: readonly (readonly string[])[] = [],
  ): string {
    const written = effects.map(({ payload }) => formatValue(payload, 2000)).join();
    const changes = this.#list(row.number).filter((change) => !isWritten(change, written));
    return formatChanges(changes, width, about, ({ path }) =>
      followed.some((other) => areNested(path, other)),
    );
  }

  /** Returns the values that an event changed. */
  listDifferences({ row }: EventLine): readonly Difference[] {
    return this.#list(row.number);
  }

  /** Returns the paths at which an event changed something. */
  listPaths({ row }: EventLine): (readonly string[])[] {
    return this.#list(row.number).map(({ path }) => path);
  }

  /** Returns the paths of the sets and arrays to which an event added `member`, such as the votes of a candidate. */
  listSetsJoinedBy({ row }: EventLine, member: unknown): string[] {
    return this.#list(row.number)
      .filter(({ isMembership, after }) => isMembership && Array.isArray(after) && after.includes(member))
      .map(({ path }) => path.join(""));
  }

  /**
   * Formats the differences between two moments, possibly of two nodes, or returns "" if there are none. A value counts
   * only if the event that wrote it is in one of the rows in `writers`.
   */
  compare(first: NodeMoment, second: NodeMoment, writers: ReadonlySet<number>, about: TraceSubjects): string {
    const isWrittenAt = ({ node, row }: NodeMoment, path: readonly string[]) => {
      const rows = [...this.#fieldsByRow.keys()].filter(
        (other) => other <= row && this.#trace.row(other).actor === node,
      );
      const covers = (change: Difference) =>
        change.path.length <= path.length && areNested(change.path, path);
      return writers.has(Math.max(...rows.filter((other) => this.#list(other).some(covers))));
    };
    const changes = compareFields(this.#getFields(first), this.#getFields(second))
      .slice(0, maxComparedCount)
      .filter(({ path, before }) => isWrittenAt(before === undefined ? second : first, path));
    return formatDiscrepancies(changes, about);
  }

  #getFields({ node, row }: NodeMoment): InspectedFields {
    const changes = this.#trace.states.filter(
      (change) => change.actor === node && change.where === "memory" && change.row <= row,
    );
    return [...new Map(changes.map(({ field, value }) => [field, value]))];
  }

  /** Returns the places in memory at which an event changed something that involves one of the subjects. */
  listPlaces({ row }: EventLine, about: TraceSubjects): string[] {
    return this.#list(row.number).flatMap((change) => (isAbout(change, about) ? change.path.join("") : []));
  }

  #list(row: number): Difference[] {
    const differences =
      this.#differences.get(row) ??
      (this.#fieldsByRow.get(row) ?? []).flatMap(({ path, before, after }) =>
        listDifferences(path, before, after),
      );
    this.#differences.set(row, differences);
    return differences;
  }
}

/** Formats the changes between two results of `inspectFields`, or returns "" if there are none. */
export function formatFieldChanges(
  before: InspectedFields,
  after: InspectedFields,
  about: TraceSubjects,
): string {
  return formatChanges(compareFields(before, after), 100, about, (change) =>
    containsSubject(change.path.map(toName), about),
  );
}

/** Formats how the fields of two objects that should be equal differ, or returns "" if they don't. */
export function formatFieldDiscrepancies(
  expected: InspectedFields,
  actual: InspectedFields,
  about: TraceSubjects,
): string {
  return formatDiscrepancies(compareFields(expected, actual), about);
}

function compareFields(before: InspectedFields, after: InspectedFields): Difference[] {
  const old = new Map(before);
  const current = new Map(after);
  return [...new Set([...old.keys(), ...current.keys()])].flatMap((field) =>
    listDifferences([toStep(field)], old.get(field), current.get(field)),
  );
}

function formatDiscrepancies(changes: readonly Difference[], about: TraceSubjects): string {
  const ranked = changes.toSorted((a, b) => rankChange(a, about) - rankChange(b, about));
  return [
    ...ranked.slice(0, 2).map((change) => formatDiscrepancy(change, about)),
    ...(ranked.length > 2 ? ["…"] : []),
  ].join("; ");
}

function formatChanges(
  changes: readonly Difference[],
  width: number,
  about: TraceSubjects,
  isFollowed: (change: Difference) => boolean,
): string {
  const ranked = changes
    .map((change) => ({ change, rank: rankChange(change, about) - (isFollowed(change) ? 10 : 0) }))
    .sort((a, b) => a.rank - b.rank);
  const texts: string[] = [];
  let owner = "";
  for (const { change } of ranked) {
    const whole = formatChange(change, Math.floor(width / Math.min(2, changes.length)), about);
    // Further fields of the same record don't repeat its name, as in "active[t1].phase = read, .startTs = 40".
    const text = owner !== "" && whole.startsWith(`${owner}.`) ? whole.slice(owner.length) : whole;
    owner = /^[^\]]*\]/.exec(formatPath(change.path))?.[0] ?? "";
    const room = width * (isFollowed(change) ? 2 : texts.length === 1 ? 1.4 : 1);
    if (texts.length > 0 && [...texts, text].join(", ").length > room) return [...texts, "…"].join(", ");
    texts.push(text);
  }
  return texts.join(", ");
}

/** Simple values come first, since they tend to drive decisions, and among them those that the failure is about. */
function rankChange(change: Difference, about: TraceSubjects): number {
  const isLarge = formatValue(toPlain(change.after ?? change.before)).length > 24;
  return (
    (isAbout(change, about) ? 0 : 0.5) +
    (isLarge ? 3 : 0) +
    Math.min(2, change.path.length) +
    change.path.length / 10
  );
}

function isAbout({ path, before, after }: Difference, about: TraceSubjects): boolean {
  return containsSubject([path.map(toName), before, after], about);
}

function isWritten({ path, after, isMembership }: Difference, written: string): boolean {
  const value = isMembership ? (after as unknown[] | undefined)?.[0] : after;
  if (value === undefined) return false;
  const name = isContainer(value) ? "" : `${toName(path.at(-1) ?? "")}: `;
  const text = name + formatValue(toPlain(value), 2000);
  return text.length > 2 && (written.includes(`${text},`) || written.includes(`${text} }`));
}

function formatChange(change: Difference, width: number, about: TraceSubjects): string {
  const { path, before, after, isMembership } = change;
  const name = formatPath(path);
  const format = (value: unknown) => shortenValue(toPlain(value), Math.max(30, width - name.length), about);
  if (isMembership) return `${name} ${after ? "gains" : "loses"} ${format(after ?? before).slice(1, -1)}`;
  if (after === undefined) return `${name} is removed`;
  if (toPlain(before) === undefined || format(before).length > 24) return `${name} = ${format(after)}`;
  return `${name}: ${format(before)} → ${format(after)}`;
}

function formatDiscrepancy({ path, before, after, isMembership }: Difference, about: TraceSubjects): string {
  const name = formatPath(path);
  const format = (value: unknown) => shortenValue(toPlain(value), 50, about);
  if (isMembership)
    return `${name} ${after ? "now also has" : "no longer has"} ${format(after ?? before).slice(1, -1)}`;
  if (after === undefined) return `${name} = ${format(before)} is missing`;
  return before === undefined
    ? `${name} = ${format(after)} is extra`
    : `${name} was ${format(before)}, and is now ${format(after)}`;
}

function listDifferences(path: readonly string[], before: unknown, after: unknown): Difference[] {
  if (before === after) return [];
  // A record whose only key is capitalized looks like an instance, until its keys change.
  const isSameClass =
    !isContainer(before) || !isContainer(after) || Object.keys(before).join() === Object.keys(after).join();
  const old = unwrap(before, isSameClass);
  const current = unwrap(after, isSameClass);
  if (old instanceof Map && current instanceof Map)
    return [...new Set([...old.keys(), ...current.keys()])].flatMap((step) =>
      listDifferences([...path, step], old.get(step), current.get(step)),
    );
  if (!Array.isArray(old) || !Array.isArray(current)) return [{ path, before, after }];
  const isSameLength = old.length === current.length && Array.isArray(after);
  if (isSameLength && !current.some(isContainer) && current.length <= 4)
    return JSON.stringify(old) === JSON.stringify(current) ? [] : [{ path, before, after }];
  const lost = subtract(old, current);
  const gained = subtract(current, old);
  const changedCount = isSameLength
    ? old.filter((item, i) => JSON.stringify(item) !== JSON.stringify(current[i])).length
    : 0;
  // Records that have only shifted are still the same records.
  const hasShifted = gained.length > 0 && gained.length < changedCount && current.some(isContainer);
  if (isSameLength && !hasShifted)
    return old.flatMap((item, i) => listDifferences([...path, `[${i}]`], item, current[i]));
  return [
    ...(lost.length > 0 ? [{ path, before: lost, after: undefined, isMembership: true }] : []),
    ...(gained.length > 0 ? [{ path, before: undefined, after: gained, isMembership: true }] : []),
  ];
}

/** Subtracts one multiset from another. A duplicate that was added to an array may well be the bug. */
function subtract(items: readonly unknown[], others: readonly unknown[]): unknown[] {
  const counts = new Map<string, number>();
  for (const key of others.map((item) => JSON.stringify(item))) counts.set(key, (counts.get(key) ?? 0) + 1);
  return items.filter((item) => {
    const key = JSON.stringify(item);
    const count = counts.get(key) ?? 0;
    counts.set(key, count - 1);
    return count <= 0;
  });
}

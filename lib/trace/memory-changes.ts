/* Describes what an event changed in its node's memory, as in "role: follower → candidate, votes gains n1". */
import { formatValue } from "./format-value.ts";
import type { EventLine } from "./lines.ts";
import type { Trace } from "./trace.ts";
import { containsSubject, isContainer, shortenValue, type TraceSubjects } from "./truncate.ts";

/** A value in memory that differs between two states. Undefined stands for one that doesn't exist. */
interface Difference {
  /** The steps from the node to the value, each of the form ".field" or "[key]". */
  readonly path: readonly string[];
  readonly before: unknown;
  readonly after: unknown;
  /** Whether the values are elements that the set or array at `path` lost or gained. */
  readonly isMembership?: boolean;
}

/** Matches what `inspectState` leaves in place of a value that may hide state. */
const opaqueValue = /"(\(a function\)|\(the same object again\)|Weak(Map|Set|Ref))"/;

/** The changes to memory in a trace that was recorded with `states`. */
export class MemoryChanges {
  readonly #fieldsByRow = new Map<number, Difference[]>();
  readonly #differences = new Map<number, Difference[]>();
  readonly #visibleNodes = new Set<string>();

  constructor(trace: Trace) {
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

  /** Formats an event's changes in about `width` characters. It omits those that the event's writes already show. */
  format({ row, effects }: EventLine, width: number, about: TraceSubjects): string {
    const written = effects.map(({ payload }) => formatValue(payload, 2000)).join();
    const changes = this.#list(row.number)
      .filter((change) => !isWritten(change, written))
      .map((change) => ({ change, rank: rankChange(change, about) }))
      .sort((a, b) => a.rank - b.rank);
    const texts: string[] = [];
    for (const { change } of changes) {
      const text = formatChange(change, Math.floor(width / Math.min(2, changes.length)), about);
      if (texts.length > 0 && [...texts, text].join(", ").length > (texts.length === 1 ? 1.4 : 1) * width)
        return [...texts, "…"].join(", ");
      texts.push(text);
    }
    return texts.join(", ");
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
  // The middle of a long path only says how the node is organized, unless it has a key.
  const steps = path.filter((step, i) => i >= path.length - 2 || `${step}${path[i + 1]}`.includes("["));
  const name = steps.join("").replace(/^\./, "");
  const format = (value: unknown) => shortenValue(toPlain(value), Math.max(30, width - name.length), about);
  if (isMembership) return `${name} ${after ? "gains" : "loses"} ${format(after ?? before).slice(1, -1)}`;
  if (after === undefined) return `${name} is removed`;
  if (before === undefined || format(before).length > 24) return `${name} = ${format(after)}`;
  return `${name}: ${format(before)} → ${format(after)}`;
}

function listDifferences(path: readonly string[], before: unknown, after: unknown): Difference[] {
  if (before === after) return [];
  // A record whose only key is capitalized looks like an instance, until its keys change.
  const isSameClass =
    !isContainer(before) || !isContainer(after) || Object.keys(before).join() === Object.keys(after).join();
  const [old, current] = [unwrap(before, isSameClass), unwrap(after, isSameClass)];
  if (old instanceof Map && current instanceof Map)
    return [...new Set([...old.keys(), ...current.keys()])].flatMap((step) =>
      listDifferences([...path, step], old.get(step), current.get(step)),
    );
  if (!Array.isArray(old) || !Array.isArray(current)) return [{ path, before, after }];
  const isSameLength = old.length === current.length && Array.isArray(after);
  if (isSameLength && !current.some(isContainer) && current.length <= 4)
    return JSON.stringify(old) === JSON.stringify(current) ? [] : [{ path, before, after }];
  if (isSameLength) return old.flatMap((item, i) => listDifferences([...path, `[${i}]`], item, current[i]));
  const [lost, gained] = [subtract(old, current), subtract(current, old)];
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

/** Removes one level of `inspectState`'s encoding. Sets become arrays, and maps and objects become maps by step. */
function unwrap(value: unknown, mayBeInstance = true): unknown {
  if (!isContainer(value) || Array.isArray(value)) return value;
  const entries = Object.entries(value);
  const [name = "", contents] = mayBeInstance && entries.length === 1 ? (entries[0] ?? []) : [];
  if (name === "Map" && Array.isArray(contents) && contents.every(Array.isArray))
    return new Map(contents.map(([key, item]) => [`[${formatValue(toPlain(key))}]`, item]));
  if (/^[A-Z][a-z]/.test(name) && isContainer(contents)) return unwrap(contents);
  return new Map(entries.map(([field, item]) => [toStep(field), item]));
}

const encodedValues = new Map<unknown, unknown>(
  [undefined, Number.NaN, 1 / 0, -1 / 0].map((value) => [`(${value})`, value]),
);

function toPlain(encoded: unknown): unknown {
  const value = unwrap(encoded);
  if (Array.isArray(value)) return value.map(toPlain);
  if (!(value instanceof Map)) return encodedValues.has(value) ? encodedValues.get(value) : value;
  return Object.fromEntries([...value].map(([step, item]) => [toName(step), toPlain(item)]));
}

function toName(step: string): string {
  return step.replace(/^.|\]$/g, "");
}

function toStep(field: string): string {
  return /^#?[a-z_]\w*$/i.test(field) ? `.${field.replace("#", "")}` : `[${field}]`;
}

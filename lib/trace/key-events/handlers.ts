/* Summarizes what each handler of a run did, in terms that mean the same in any design. */
import { getLineShape } from "../fold-repeats.ts";
import type { EventLine } from "../lines.ts";
import type { MemoryChanges } from "../memory-changes.ts";
import { toName } from "../memory-tree.ts";
import type { Trace, TraceRow } from "../trace.ts";
import { isContainer } from "../truncate.ts";
import { listDiskChanges } from "./disk-changes.ts";

/** A value in memory or on disk, or a timer, that a handler changed. */
export interface PlaceChange {
  /** Identifies it on its node, as ".peers[n2].matchIndex" does. */
  readonly place: string;
  /** The same without the keys, as in ".peers[].matchIndex". */
  readonly family: string;
  readonly before: unknown;
  readonly after: unknown;
  /** Whether `after` lists the elements that a set or an array gained. */
  readonly isAddition?: boolean;
}

/** One event that a server handled. */
export interface HandlerFacts {
  readonly line: EventLine;
  readonly node: string;
  /** The kind of the event, and the type of its message or timer. */
  readonly shape: string;
  /** The handler that sent its message or set its timer, if that was a server's. */
  readonly parent: HandlerFacts | undefined;
  readonly sends: readonly TraceRow[];
  readonly memory: readonly PlaceChange[];
  readonly disk: readonly PlaceChange[];
  /** The timers that it set, canceled or consumed. `after` is true for one that is still set afterward. */
  readonly timers: readonly PlaceChange[];
}

/** Lists the handlers of the servers, in order. */
export function listHandlers(
  trace: Trace,
  lines: readonly EventLine[],
  memory: MemoryChanges,
): HandlerFacts[] {
  const sends = Map.groupBy(
    [...trace.rows()].filter(({ kind }) => kind === "send"),
    ({ cause }) => cause,
  );
  const annotations = Map.groupBy(trace.annotations, ({ cause }) => cause);
  const diskChanges = listDiskChanges(trace);
  const byRow = new Map<number, HandlerFacts>();
  for (const line of lines) {
    const { kind, actor, number, payload } = line.row;
    if (!["message", "timer", "restart"].includes(kind) || !trace.nodes.has(actor)) continue;
    const timers = (annotations.get(number) ?? []).flatMap(({ effect }) =>
      effect ? toTimerChange(effect.timer, effect.effect === "setTimer") : [],
    );
    byRow.set(number, {
      line,
      node: actor,
      shape: kind === "timer" ? `timer ${nameType(payload)}` : getLineShape(line),
      parent: byRow.get(findOrigin(trace, line.row)),
      sends: sends.get(number) ?? [],
      memory: memory.listDifferences(line).map(({ path, before, after, isMembership }) => ({
        place: path.join(""),
        family: path.map((step) => (isKey(step, trace) ? "[]" : step)).join(""),
        before,
        after,
        isAddition: isMembership === true && after !== undefined,
      })),
      disk: (diskChanges.get(number) ?? []).map(({ field, before, after }) => ({
        place: `disk ${field}`,
        family: after === undefined ? "deletion" : "write",
        before,
        after,
      })),
      timers: kind === "timer" ? [toTimerChange(payload, false), ...timers] : timers,
    });
  }
  return [...byRow.values()];
}

/** Returns the row of the handler that sent a message or set a timer, or -1. */
export function findOrigin(trace: Trace, { kind, cause }: TraceRow): number {
  return (kind === "message" || kind === "lost") && cause >= 0 ? trace.row(cause).cause : cause;
}

/** Returns the type of a message or a timer. */
export function nameType(payload: unknown): string {
  return String(isContainer(payload) ? (payload as { type?: unknown }).type : payload);
}

function isKey(step: string, { nodes }: Trace): boolean {
  return step.startsWith("[") || nodes.has(toName(step));
}

function toTimerChange(timer: unknown, isSet: boolean): PlaceChange {
  return {
    place: `timer ${JSON.stringify(timer)}`,
    family: `timer ${nameType(timer)}`,
    before: undefined,
    after: isSet,
  };
}

/** Reports whether two changes are to the same value, or one is to a part of the other's. */
export function areOverlapping(a: PlaceChange, b: PlaceChange): boolean {
  const contains = (outer: string, inner: string) =>
    inner.startsWith(outer) && /^[.[]?$/.test(inner.charAt(outer.length));
  return contains(a.place, b.place) || contains(b.place, a.place);
}

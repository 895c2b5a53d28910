/* Relates the handlers of a run to its failure. */
import { findPastOf } from "../causal-past.ts";
import type { EventLine } from "../lines.ts";
import type { MemoryChanges } from "../memory-changes.ts";
import type { Trace } from "../trace.ts";
import { containsWord, type TraceSubjects } from "../truncate.ts";
import { areOverlapping, findOrigin, type HandlerFacts, listHandlers, type PlaceChange } from "./handlers.ts";

/** A failing run of a cluster. */
export interface CauseSearch {
  readonly trace: Trace;
  /** The events up to the failure. */
  readonly lines: readonly EventLine[];
  readonly memory: MemoryChanges;
  readonly witnesses: ReadonlySet<EventLine>;
  /** What the failure itself names. */
  readonly subjects: readonly string[];
  /** The subjects, and the contents of the failure's operations. */
  readonly names: TraceSubjects;
  /** Whether the failure is that something didn't happen. */
  readonly isStall: boolean;
}

/** The handlers of a failing run, and the nodes and values that the failure is about. */
export class HandlerIndex {
  readonly handlers: readonly HandlerFacts[];
  /** The handlers of the witnesses, or those that sent them, in order. */
  readonly witnesses: readonly HandlerFacts[];
  /** The servers that the failure names. */
  readonly namedNodes: ReadonlySet<string>;
  readonly isStall: boolean;
  /** The number of the last event. */
  readonly end: number;
  readonly #values: readonly string[];

  constructor({ trace, lines, memory, witnesses, subjects, names, isStall }: CauseSearch) {
    // What a stall lacks may be due from any node, but a wrong answer can only come from what happened before it.
    const past = isStall
      ? undefined
      : findPastOf(
          trace,
          [...witnesses].map(({ row }) => row.number),
        );
    this.handlers = listHandlers(trace, lines, memory).filter(
      ({ line }) => past?.has(line.row.number) ?? true,
    );
    const byRow = new Map(this.handlers.map((handler) => [handler.line.row.number, handler]));
    this.witnesses = lines
      .filter((line) => witnesses.has(line))
      .flatMap(({ row }) => byRow.get(row.number) ?? byRow.get(findOrigin(trace, row)) ?? []);
    this.namedNodes = new Set(subjects.filter((subject) => trace.nodes.has(subject)));
    this.isStall = isStall;
    this.end = lines.at(-1)?.number ?? 0;
    const actors = new Set(lines.flatMap(({ row: { actor, peer } }) => [actor, peer]));
    const own = subjects.filter((subject) => !actors.has(subject));
    this.#values = own.length > 0 ? [...new Set(own)] : [...names].filter((name) => !actors.has(name));
  }

  /** Lists the keys, IDs and values of the failure that occur anywhere in some data. */
  listMentioned(data: unknown): string[] {
    const text = this.#values.length > 0 ? (JSON.stringify(data) ?? "") : "";
    return this.#values.filter((value) => containsWord(text, value));
  }
}

/** Returns the last handler on each node for each of the keys that `listKeys` gives to handlers. */
export function findLastOfEach(
  handlers: readonly HandlerFacts[],
  listKeys: (handler: HandlerFacts) => readonly string[],
): Set<HandlerFacts> {
  const last = new Map<string, HandlerFacts>();
  for (const handler of handlers)
    for (const key of listKeys(handler)) last.set(`${handler.node} ${key}`, handler);
  return new Set(last.values());
}

/** Finds the handlers that canceled a timer or let it expire, after which their node never set one of its type again. */
export function findEndedTimers(handlers: readonly HandlerFacts[]): Set<HandlerFacts> {
  const last = new Map<string, HandlerFacts | undefined>();
  for (const handler of handlers)
    for (const { family, after } of handler.timers)
      last.set(`${handler.node} ${family}`, after ? undefined : handler);
  return new Set([...last.values()].filter((handler) => handler !== undefined));
}

/** Finds the handlers whose changes to memory a restart undid. Only those differences that satisfy `isWanted` count. */
export function findUndoneChanges(
  handlers: readonly HandlerFacts[],
  isWanted: (change: PlaceChange) => boolean,
): Set<HandlerFacts> {
  const undone = handlers.flatMap((restart, i) => {
    if (restart.line.row.kind !== "restart") return [];
    const earlier = handlers.slice(0, i).filter(({ node }) => node === restart.node);
    const findWriter = (change: PlaceChange) =>
      earlier.findLast(({ memory }) => memory.some((other) => areOverlapping(change, other)));
    return restart.memory.filter(isWanted).flatMap((change) => findWriter(change) ?? []);
  });
  return new Set(undone.filter(({ line }) => line.row.kind !== "restart"));
}

import type { Operation } from "#lib/history";
import { type Json, MisuseError, type NodeId } from "#lib/sim";
import { getOrAdd, identity } from "../map-key.ts";
import type { Witness } from "../verdict.ts";
import { refuseOverlaps } from "../well-formed.ts";

/** What a session does: it gets the value of a key, or puts one. A `KvInput` of these two types is one. */
export type SessionInput =
  | { readonly type: "get"; readonly key: string }
  | { readonly type: "put"; readonly key: string; readonly value: Json };

/** A get's output is what it returned, null if nothing was stored. A session is the process of its operations. */
export type SessionOperation = Operation<SessionInput, Json>;

/** A put that happened, or a get that was answered. */
export interface SessionEvent {
  /** The place in an order in which every event comes after what it could know of. */
  readonly index: number;
  readonly operation: SessionOperation;
  readonly session: number;
  readonly isPut: boolean;
  readonly key: string;
  readonly value: Json;
  /** Of a get: the put whose value it returned. */
  readonly source: SessionEvent | undefined;
  /** False for a put whose time is unknown. In its session, it comes before nothing. */
  readonly isDone: boolean;
}

/** What sessions did, in an order that nothing they knew of can contradict: each get knows which put it saw. */
export class SessionHistory {
  readonly events: SessionEvent[] = [];
  readonly sessionCount: number;
  /** A get whose value no store could have returned. */
  thinAir: Witness | undefined;
  readonly #sessions = new Map<NodeId, number>();

  constructor(operations: readonly SessionOperation[]) {
    for (const { process } of operations) getOrAdd(this.#sessions, process, () => this.#sessions.size);
    this.sessionCount = this.#sessions.size;
    refuseOverlaps(operations);
    const puts = putsByValue(operations);
    const sources = new Map<SessionOperation, SessionOperation>();
    for (const get of operations) {
      if (get.input.type !== "get" || get.outcome !== "ok" || valueIn(get) === null) continue;
      const put = puts.get(get.input.key)?.get(identity(valueIn(get)));
      if (put) sources.set(get, put);
      const why = whyNot(get, put);
      if (!why) continue;
      const text = `${told(get)}, ${why}`;
      this.thinAir = { text, operations: put ? [put.id, get.id] : [get.id] };
      return;
    }
    this.#place(operations, sources);
  }

  /**
   * A put counts from its beginning and a get from its end, so that whatever could be known comes first. Where these times
   * are equal, a session's own order decides, and that a put comes before the gets that returned it.
   */
  #place(
    operations: readonly SessionOperation[],
    sources: ReadonlyMap<SessionOperation, SessionOperation>,
  ): void {
    const seen = new Set(sources.values());
    const moment = (it: SessionOperation) =>
      it.input.type === "put" ? it.invokedAt : (it.returnedAt as number);
    const happened = operations.filter((it) => it.outcome === "ok" || seen.has(it));
    happened.sort((a, b) => moment(a) - moment(b));
    const before = new Map<SessionOperation, SessionOperation>();
    const last = new Map<NodeId, SessionOperation>();
    for (const operation of happened) {
      const previous = last.get(operation.process);
      if (previous) before.set(operation, previous);
      last.set(operation.process, operation);
    }
    const eventOf = new Map<SessionOperation, SessionEvent>();
    const begun = new Set<SessionOperation>();
    for (const operation of happened) {
      // Mostly this is one operation, and what must come first is there.
      const open = [operation];
      while (open.length > 0) {
        const next = open.at(-1)!;
        const source = sources.get(next);
        const missing = [before.get(next), source].find((it) => it && !eventOf.has(it));
        if (!missing) {
          open.pop();
          if (!eventOf.has(next)) eventOf.set(next, this.#add(next, source && eventOf.get(source)));
        } else if (begun.has(missing)) {
          const text = `${told(next)}, though all that led to this write came after the read`;
          this.thinAir = { text, operations: [missing.id, next.id] };
          return;
        } else {
          begun.add(missing);
          open.push(missing);
        }
      }
    }
  }

  #add(operation: SessionOperation, source: SessionEvent | undefined): SessionEvent {
    const event: SessionEvent = {
      index: this.events.length,
      operation,
      session: this.#sessions.get(operation.process)!,
      isPut: operation.input.type === "put",
      key: operation.input.key,
      value: valueIn(operation),
      source,
      isDone: operation.outcome === "ok",
    };
    this.events.push(event);
    return event;
  }
}

/** The put of each value, by key. */
function putsByValue(operations: readonly SessionOperation[]): Map<string, Map<unknown, SessionOperation>> {
  const puts = new Map<string, Map<unknown, SessionOperation>>();
  for (const put of operations) {
    if (put.input.type !== "put") continue;
    const { key, value } = put.input;
    if (value === null) {
      throw new MisuseError(
        `${put.process} puts null into ${key}: null is what a key holds before the first put, so put another value`,
      );
    }
    const ofKey = getOrAdd(puts, key, () => new Map<unknown, SessionOperation>());
    const same = ofKey.get(identity(value));
    if (same) {
      throw new MisuseError(
        `${same.process} and ${put.process} both put ${JSON.stringify(value)} into ${key}: put each value into a key once, so that a get tells whose it is`,
      );
    }
    ofKey.set(identity(value), put);
  }
  return puts;
}

function whyNot(get: SessionOperation, put: SessionOperation | undefined): string | undefined {
  if (!put) return "but no client ever wrote that";
  if (put.outcome === "fail") return `but ${put.process}'s write of it at ${put.invokedMs} ms failed`;
  if (put.invokedAt <= (get.returnedAt as number)) return undefined;
  return `but ${put.process} began to write that only at ${put.invokedMs} ms`;
}

function valueIn({ input, output }: SessionOperation): Json {
  return input.type === "put" ? input.value : (output ?? null);
}

/** "c1 read x = 1 at 40 ms". */
export function told(operation: SessionOperation): string {
  return `${operation.process} ${toldDeed(operation)}`;
}

/** "read x = 1 at 40 ms". */
export function toldDeed(operation: SessionOperation): string {
  const { input, outcome, invokedMs, returnedMs } = operation;
  const ms = outcome === "ok" ? (returnedMs ?? invokedMs) : invokedMs;
  return `${input.type === "put" ? "wrote" : "read"} ${input.key} = ${JSON.stringify(valueIn(operation))} at ${ms} ms`;
}

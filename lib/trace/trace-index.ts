import { type InjectedFault, windowMs } from "#lib/nemesis";
import type { Trace, TraceRow } from "./trace.ts";

/** An index over a trace, built in one pass, for finding the rows that an injected fault refers to. */
export class TraceIndex {
  /** The number of rows. It also serves as a position after the last row. */
  readonly length: number;
  /** The length of the run's fault windows, in ms. */
  readonly windowMs: number;
  /** The time at which fault injection stopped, or undefined if the run ended first. */
  readonly #healMs: number | undefined;
  readonly #endMs: number;
  readonly #sends = new Map<string, TraceRow[]>();
  readonly #ends = new Map<number, TraceRow[]>();
  readonly #handlers = new Map<string, TraceRow[]>();
  readonly #effects = new Map<number, TraceRow[]>();
  readonly #crashesAndRestarts = new Map<string, TraceRow[]>();
  readonly #diskRows = new Map<string, TraceRow[]>();
  readonly #notes: TraceRow[] = [];

  constructor(trace: Trace) {
    this.length = trace.length;
    this.windowMs = trace.windowMs ?? windowMs;
    let endMs = 0;
    for (const row of trace.rows()) {
      this.#addRow(row);
      endMs = row.ms;
    }
    this.#endMs = endMs;
    this.#healMs = this.#notes.find(({ detail }) => detail?.reason === "faultsEnd")?.ms;
  }

  /** Formats an interval as "from 250 to 500 ms", or as "from 250 ms on" if the run ended during it. */
  formatSpan(fromMs: number, toMs: number): string {
    const untilMs = Math.min(toMs, this.#healMs ?? toMs);
    return untilMs > this.#endMs ? `from ${fromMs} ms on` : `from ${fromMs} to ${untilMs} ms`;
  }

  #addRow(row: TraceRow): void {
    const { kind, actor, peer, cause } = row;
    const isHandled = kind === "message" || kind === "timer" || kind === "start" || kind === "restart";
    if (isHandled) append(this.#handlers, actor, row);
    if (kind === "send" && peer !== actor && !isSameMachine(actor, peer))
      append(this.#sends, `${actor}>${peer}`, row);
    if (kind === "message" || kind === "lost") append(this.#ends, cause, row);
    if (kind === "send" || kind === "write" || kind === "sync" || kind === "log")
      append(this.#effects, cause, row);
    if (kind === "crash" || kind === "restart") append(this.#crashesAndRestarts, actor, row);
    if (kind === "write" || kind === "sync" || kind === "crash") append(this.#diskRows, actor, row);
    if (kind === "fault") this.#notes.push(row);
  }

  /** Returns the sends on a link such as "n1>n2", in order. Messages within one machine are excluded. */
  sends(link: string): readonly TraceRow[] {
    return this.#sends.get(link) ?? [];
  }

  /** Returns the deliveries and losses of the message that was sent in row `send`. */
  ends(send: number): readonly TraceRow[] {
    return this.#ends.get(send) ?? [];
  }

  /** Returns the events that a node handled, across all its incarnations. */
  handlers(node: string): readonly TraceRow[] {
    return this.#handlers.get(node) ?? [];
  }

  /** Returns a handler's effects, except for setting and canceling timers, which traces don't record. */
  effects(handler: number): readonly TraceRow[] {
    return this.#effects.get(handler) ?? [];
  }

  /** Returns the crash that interrupted or directly followed a handler, if any. */
  findCrash(node: string, handler: number): TraceRow | undefined {
    return this.#crashesAndRestarts
      .get(node)
      ?.find(({ kind, cause }) => kind === "crash" && cause === handler);
  }

  /** Returns the position of an injected crash among its node's crashes, starting at 0. */
  findCrashIndex({ entity, count }: InjectedFault): number {
    const crashes = this.#crashesAndRestarts.get(entity)?.filter(({ kind }) => kind === "crash") ?? [];
    const handler = this.handlers(entity)[count]?.number;
    return crashes.findIndex(({ cause }) => cause === handler);
  }

  /** Returns the node's first restart after the given row. */
  findRestart(node: string, row: number): TraceRow | undefined {
    return this.#crashesAndRestarts.get(node)?.find(({ kind, number }) => kind === "restart" && number > row);
  }

  /** Returns the writes that weren't durable yet when the node crashed in row `crash`. */
  unsynced(node: string, crash: number): readonly TraceRow[] {
    const before = this.#diskRows.get(node)?.filter(({ number }) => number < crash) ?? [];
    const lastFlush = before.findLastIndex(({ kind }) => kind !== "write");
    return before.slice(lastFlush + 1);
  }

  /** Returns the row that announces a fault of this kind at time `ms`. Pass "" as `node` for the whole network. */
  findFault(kind: string, ms: number, node: string): TraceRow | undefined {
    return this.#notes.find((row) => row.detail?.reason === kind && row.ms === ms && row.actor === node);
  }
}

/** Reports whether the two actors are a node and its own application. */
function isSameMachine(actor: string, peer: string | undefined): boolean {
  return peer === `${actor}'s app` || actor === `${peer}'s app`;
}

function append<Key>(lists: Map<Key, TraceRow[]>, key: Key, row: TraceRow): void {
  const list = lists.get(key);
  if (list) list.push(row);
  else lists.set(key, [row]);
}

import type { InjectedFault } from "#lib/nemesis";
import type { Trace, TraceRow } from "./trace.ts";

/** Finds the n-th message of a link, or the n-th handler of a node, in a trace. It reads the trace only once. */
export class TraceIndex {
  /** A row number after all others. */
  readonly length: number;
  /** When the faults ended; undefined if the run did before. */
  readonly #healMs: number | undefined;
  readonly #endMs: number;
  readonly #sends = new Map<string, TraceRow[]>();
  readonly #ends = new Map<number, TraceRow[]>();
  readonly #handlers = new Map<string, TraceRow[]>();
  readonly #done = new Map<number, TraceRow[]>();
  readonly #lives = new Map<string, TraceRow[]>();
  readonly #disk = new Map<string, TraceRow[]>();
  readonly #notes: TraceRow[] = [];

  constructor(trace: Trace) {
    this.length = trace.length;
    let endMs = 0;
    for (const row of trace.rows()) {
      this.#file(row);
      endMs = row.ms;
    }
    this.#endMs = endMs;
    this.#healMs = this.#notes.find(({ note }) => note?.startsWith("the faults end"))?.ms;
  }

  /** "from 250 to 500 ms", or "from 250 ms on" if the run ended before. */
  span(fromMs: number, toMs: number): string {
    const untilMs = Math.min(toMs, this.#healMs ?? toMs);
    return untilMs > this.#endMs ? `from ${fromMs} ms on` : `from ${fromMs} to ${untilMs} ms`;
  }

  #file(row: TraceRow): void {
    const { kind, actor, peer, cause } = row;
    const isHandled = kind === "message" || kind === "timer" || kind === "start" || kind === "restart";
    if (isHandled) add(this.#handlers, actor, row);
    if (kind === "send" && peer !== actor && !isInside(actor, peer))
      add(this.#sends, `${actor}>${peer}`, row);
    if (kind === "message" || kind === "lost") add(this.#ends, cause, row);
    if (kind === "send" || kind === "write" || kind === "sync" || kind === "log") add(this.#done, cause, row);
    if (kind === "crash" || kind === "restart") add(this.#lives, actor, row);
    if (kind === "write" || kind === "sync" || kind === "crash") add(this.#disk, actor, row);
    if (kind === "fault") this.#notes.push(row);
  }

  /** The messages of a link, "n1>n2", in the order of their sending; those inside a machine do not count. */
  sends(link: string): readonly TraceRow[] {
    return this.#sends.get(link) ?? [];
  }

  /** The arrivals and losses of one sent message. */
  ends(send: number): readonly TraceRow[] {
    return this.#ends.get(send) ?? [];
  }

  /** The events that a node has handled, in all its lives. */
  handlers(node: string): readonly TraceRow[] {
    return this.#handlers.get(node) ?? [];
  }

  /** The effects of a handler, as far as a trace has them: timers are not in it. */
  done(handler: number): readonly TraceRow[] {
    return this.#done.get(handler) ?? [];
  }

  /** The crash that fell into a handler. */
  crashIn(node: string, handler: number): TraceRow | undefined {
    return this.#lives.get(node)?.find(({ kind, cause }) => kind === "crash" && cause === handler);
  }

  /** Which crash of its node a deviation is: 0, 1, … */
  crashNumber({ entity, count }: InjectedFault): number {
    const crashes = this.#lives.get(entity)?.filter(({ kind }) => kind === "crash") ?? [];
    const handler = this.handlers(entity)[count]?.number;
    return crashes.findIndex(({ cause }) => cause === handler);
  }

  restartAfter(node: string, row: number): TraceRow | undefined {
    return this.#lives.get(node)?.find(({ kind, number }) => kind === "restart" && number > row);
  }

  /** The writes that were not yet safe when a node crashed. */
  unsynced(node: string, crash: number): readonly TraceRow[] {
    const before = this.#disk.get(node)?.filter(({ number }) => number < crash) ?? [];
    const lastSafe = before.findLastIndex(({ kind }) => kind !== "write");
    return before.slice(lastSafe + 1);
  }

  /** The nemesis's notes about a node, or about all nodes, at this time. */
  notes(ms: number, node: string): readonly TraceRow[] {
    return this.#notes.filter((row) => row.ms === ms && row.actor === node);
  }
}

/** Between a node and its own application. */
function isInside(actor: string, peer: string | undefined): boolean {
  return peer === `${actor}'s app` || actor === `${peer}'s app`;
}

function add<Key>(lists: Map<Key, TraceRow[]>, key: Key, row: TraceRow): void {
  const list = lists.get(key);
  if (list) list.push(row);
  else lists.set(key, [row]);
}

import type { MessageFlight, RecordedRun, TimerSpan } from "./worker-protocol.ts";

/** Values from some time on; the last one before a moment is what holds then. */
interface Track<Value> {
  readonly times: number[];
  readonly values: Value[];
}

/** How many of these ascending times are not after this one. */
function countUpTo(times: readonly number[], ms: number): number {
  let [low, high] = [0, times.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((times[middle] as number) <= ms) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** What a node was for a while. */
export interface TimelineBand {
  readonly node: string;
  readonly fromMs: number;
  readonly toMs: number;
  /** A class for its color. */
  readonly className: string;
}

/** A run that can be asked for any of its moments, in the same time for all of them. */
export class Timeline {
  readonly run: RecordedRun;
  /** When anything changed, a message arrived or a timer ran out: the steps of the playhead. */
  readonly times: readonly number[];
  readonly #fields = new Map<string, Track<string | undefined>>();
  readonly #lives = new Map<string, Track<boolean>>();
  readonly #timers = new Map<string, TimerSpan[]>();
  readonly #sent: number[];
  readonly #longestMs: number;

  constructor(run: RecordedRun) {
    this.run = run;
    for (const { ms, node, field, text } of run.changes) push(this.#fields, `${node} ${field}`, ms, text);
    for (const { ms, node, kind } of run.steps) {
      if (kind === "crash" || kind === "restart") push(this.#lives, node, ms, kind === "restart");
    }
    for (const timer of run.timers) {
      const key = `${timer.node} ${timer.name}`;
      this.#timers.set(key, [...(this.#timers.get(key) ?? []), timer]);
    }
    this.#sent = run.flights.map(({ sentMs }) => sentMs);
    this.#longestMs = Math.max(0, ...run.flights.map(({ sentMs, endMs }) => endMs - sentMs));
    this.times = [...new Set(run.steps.map(({ ms }) => ms))].sort((a, b) => a - b);
  }

  /** What a node has in a field, or in a cell of its disk, as people read it. */
  field(node: string, name: string, ms: number): string | undefined {
    const track = this.#fields.get(`${node} ${name}`);
    return track?.values[countUpTo(track.times, ms) - 1];
  }

  isUp(node: string, ms: number): boolean {
    const track = this.#lives.get(node);
    return track?.values[countUpTo(track.times, ms) - 1] ?? true;
  }

  /** What the node waits for under this name, and how much of the wait is left: from 1 to 0. */
  timerRemaining(node: string, name: string, ms: number): number {
    const timers = this.#timers.get(`${node} ${name}`);
    const timer = timers?.findLast(({ fromMs }) => fromMs <= ms);
    return timer && ms < timer.endMs ? (timer.dueMs - ms) / (timer.dueMs - timer.fromMs) : 0;
  }

  /** The numbers of the messages that are on their way. */
  inFlight(ms: number): number[] {
    const { flights } = this.run;
    const found: number[] = [];
    for (let i = countUpTo(this.#sent, ms - this.#longestMs); i < flights.length; i++) {
      const { sentMs, endMs } = flights[i] as MessageFlight;
      if (sentMs > ms) break;
      if (endMs > ms) found.push(i);
    }
    return found;
  }

  /** How each node looks over time, as `look` says of its moments; nothing where that is empty. */
  bands(className: (node: string, ms: number) => string): TimelineBand[] {
    const { nodes, endMs } = this.run;
    return nodes.flatMap((node) => {
      const bands: TimelineBand[] = [];
      let fromMs = 0;
      for (const ms of [...this.times, endMs]) {
        const now = className(node, fromMs);
        if (ms < endMs && className(node, ms) === now) continue;
        if (now !== "") bands.push({ node, fromMs, toMs: ms, className: now });
        fromMs = ms;
      }
      return bands;
    });
  }

  /** The same number as long as no node has changed. */
  version(ms: number): number {
    return countUpTo(this.times, ms);
  }

  /** The next moment at which anything happens, or the one before. */
  next(ms: number, way: 1 | -1): number {
    const at = countUpTo(this.times, ms);
    if (way > 0) return this.times[at] ?? this.run.endMs;
    const before = this.times[at - 1] ?? 0;
    return before < ms ? before : (this.times[at - 2] ?? 0);
  }
}

function push<Value>(tracks: Map<string, Track<Value>>, name: string, ms: number, value: Value): void {
  const track = tracks.get(name) ?? { times: [], values: [] };
  track.times.push(ms);
  track.values.push(value);
  tracks.set(name, track);
}

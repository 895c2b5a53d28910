import type { MessageFlight, RecordedRun, TimerSpan } from "./worker-protocol.ts";

/** A value that changes over time. `values[i]` holds from `times[i]` until the next entry. */
interface Track<Value> {
  readonly times: number[];
  readonly values: Value[];
}

/** Returns how many of the sorted times are at most `ms`, using binary search. */
function countUpTo(times: readonly number[], ms: number): number {
  let [low, high] = [0, times.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((times[middle] as number) <= ms) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** An interval during which a node was in one state, drawn as a colored band. */
export interface TimelineBand {
  readonly node: string;
  readonly fromMs: number;
  readonly toMs: number;
  /** The CSS class that colors the band. */
  readonly className: string;
}

/** An index over a recorded run for looking up its state at any virtual time. */
export class Timeline {
  readonly run: RecordedRun;
  /** The sorted, distinct times at which events occurred. */
  readonly times: readonly number[];
  readonly #fields = new Map<string, Track<string | undefined>>();
  readonly #liveness = new Map<string, Track<boolean>>();
  readonly #timers = new Map<string, TimerSpan[]>();
  readonly #sendTimes: number[];
  readonly #maxFlightMs: number;

  constructor(run: RecordedRun) {
    this.run = run;
    for (const { ms, node, field, text } of run.changes) push(this.#fields, `${node} ${field}`, ms, text);
    for (const { ms, node, kind } of run.steps) {
      if (kind === "crash" || kind === "restart") push(this.#liveness, node, ms, kind === "restart");
    }
    for (const timer of run.timers) {
      const key = `${timer.node} ${timer.name}`;
      this.#timers.set(key, [...(this.#timers.get(key) ?? []), timer]);
    }
    this.#sendTimes = run.flights.map(({ sentMs }) => sentMs);
    this.#maxFlightMs = Math.max(0, ...run.flights.map(({ sentMs, endMs }) => endMs - sentMs));
    this.times = [...new Set(run.steps.map(({ ms }) => ms))].sort((a, b) => a - b);
  }

  /** Returns the formatted value of a node's field or disk key at this time, or undefined if it isn't set. */
  field(node: string, name: string, ms: number): string | undefined {
    const track = this.#fields.get(`${node} ${name}`);
    return track?.values[countUpTo(track.times, ms) - 1];
  }

  /** Returns whether the node is running at this time. */
  isUp(node: string, ms: number): boolean {
    const track = this.#liveness.get(node);
    return track?.values[countUpTo(track.times, ms) - 1] ?? true;
  }

  /** Returns the fraction of the named timer's delay that remains, or 0 if the timer isn't pending. */
  timerRemaining(node: string, name: string, ms: number): number {
    const timers = this.#timers.get(`${node} ${name}`);
    const timer = timers?.findLast(({ fromMs }) => fromMs <= ms);
    return timer && ms < timer.endMs ? (timer.dueMs - ms) / (timer.dueMs - timer.fromMs) : 0;
  }

  /** Returns the indexes into `run.flights` of the messages in flight at this time. */
  inFlight(ms: number): number[] {
    const { flights } = this.run;
    const indexes: number[] = [];
    for (let i = countUpTo(this.#sendTimes, ms - this.#maxFlightMs); i < flights.length; i++) {
      const { sentMs, endMs } = flights[i] as MessageFlight;
      if (sentMs > ms) break;
      if (endMs > ms) indexes.push(i);
    }
    return indexes;
  }

  /**
   * Splits each node's history into bands in which `getClassName` is constant. An empty class name produces no band.
   */
  bands(getClassName: (node: string, ms: number) => string): TimelineBand[] {
    const { nodes, endMs } = this.run;
    return nodes.flatMap((node) => {
      const bands: TimelineBand[] = [];
      let fromMs = 0;
      for (const ms of [...this.times, endMs]) {
        const now = getClassName(node, fromMs);
        if (ms < endMs && getClassName(node, ms) === now) continue;
        if (now !== "") bands.push({ node, fromMs, toMs: ms, className: now });
        fromMs = ms;
      }
      return bands;
    });
  }

  /** Returns a number that changes only when an event occurs, for use as a cache key. */
  version(ms: number): number {
    return countUpTo(this.times, ms);
  }

  /** Returns the time of the next event, or of the previous one if `direction` is −1. */
  next(ms: number, direction: 1 | -1): number {
    const index = countUpTo(this.times, ms);
    if (direction > 0) return this.times[index] ?? this.run.endMs;
    const before = this.times[index - 1] ?? 0;
    return before < ms ? before : (this.times[index - 2] ?? 0);
  }
}

function push<Value>(tracks: Map<string, Track<Value>>, name: string, ms: number, value: Value): void {
  const track = tracks.get(name) ?? { times: [], values: [] };
  track.times.push(ms);
  track.values.push(value);
  tracks.set(name, track);
}

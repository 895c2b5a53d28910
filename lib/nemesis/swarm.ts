import type { Stream } from "#lib/random";

/**
 * Every {@link FaultKind}. The order determines which random values each kind uses, so changing it changes
 * all runs.
 */
export const faultKinds = [
  "loss",
  "delay",
  "reorder",
  "duplication",
  "partition",
  "one-way",
  "partial",
  "pause",
  "slow",
  "crash",
  "disk",
  "skew",
  "drift",
  "jump",
] as const;

/**
 * A kind of fault that a scenario can allow:
 *
 * - `loss`: a message is dropped.
 * - `delay`: a message is delayed by up to 1.5 seconds.
 * - `reorder`: a message is delayed just enough for later ones to overtake it.
 * - `duplication`: a message is delivered twice.
 * - `partition`: the network splits into two groups.
 * - `one-way`: one link fails in one direction.
 * - `partial`: two nodes can't reach each other, but both can reach the rest.
 * - `pause`: a node stops handling events for a while.
 * - `slow`: all messages to a node are delayed for a while.
 * - `crash`: a node crashes, possibly between two effects of a handler, and restarts later.
 * - `disk`: a random subset of the unsynced writes survives a crash. Without this fault, none do.
 * - `skew`: a clock is off from the start.
 * - `drift`: a clock runs too fast or too slowly.
 * - `jump`: a clock jumps forward or backward.
 */
export type FaultKind = (typeof faultKinds)[number];

/**
 * The fault rates of one run. Each seed enables a different subset of faults at different rates, which finds
 * more bugs than enabling everything in every run (Groce et al., "Swarm Testing", ISSTA 2012).
 */
export interface Swarm {
  /** The probability that a message is dropped. */
  readonly loss: number;
  /** The probability that a message is delayed. */
  readonly delay: number;
  /** The maximum extra delay of a delayed or duplicated message, in ms. */
  readonly delayMs: number;
  /** The maximum extra delay of the messages to a slow node, in ms. */
  readonly slowMs: number;
  /** The probability that a message is delayed just enough to be overtaken. */
  readonly reorder: number;
  /** The probability that a message is duplicated. */
  readonly duplication: number;
  /** The probability that a node crashes during a handler call. */
  readonly crash: number;
  /** The maximum downtime after a crash, in ms. */
  readonly downMs: number;
  /** The probability that a crash keeps a random subset of the unsynced writes. */
  readonly disk: number;
  /** The probability that a node's clock is off from the start. */
  readonly skew: number;
  /** The probability that a node's clock drifts. */
  readonly drift: number;
  /** The probability of each kind of fault that is decided per time window. */
  readonly windowRates: { readonly [kind in WindowFault]: number };
  /** The number of consecutive windows that a partition lasts. */
  readonly windowsPerPartition: number;
  /** The kinds of faults that are enabled in this run. */
  readonly enabled: ReadonlySet<FaultKind>;
}

type WindowFault = "partition" | "one-way" | "partial" | "pause" | "slow" | "jump";

/**
 * The length of a fault window, in ms. Partitions, pauses, slowdowns and clock jumps are decided once per
 * window.
 */
export const windowMs = 250;

/** Values that every run uses, in place of those that it would draw from its seed. */
export interface FaultTuning {
  /**
   * The probability of a kind of fault, from 0 to 1. It is per message for `loss`, `delay`, `reorder` and `duplication`, per
   * handler call for `crash`, per crash for `disk`, per node for `skew` and `drift`, and otherwise per window of 250 ms.
   */
  readonly rates?: { readonly [kind in FaultKind]?: number };
  /** The maximum extra delay of a delayed or duplicated message, in ms. */
  readonly maxDelayMs?: number;
  /**
   * Whether `maxDelayMs` bounds the sum of that delay and a slow node's.
   *
   * @default false
   */
  readonly boundsSlowNodes?: boolean;
  /** The maximum downtime after a crash, in ms. */
  readonly maxDownMs?: number;
  /** The duration of a partition in ms, which is rounded up to whole windows. */
  readonly partitionMs?: number;
  /**
   * A whole number by which to stretch the windows, and the delays, downtimes and pauses that are drawn from the seed.
   * It suits nodes with long timeouts. A stretched pause can last for up to four windows.
   *
   * @default 1
   */
  readonly timeScale?: number;
  /**
   * Whether a random crash waits until all of its handler's effects have happened.
   *
   * @default false
   */
  readonly completesHandlers?: boolean;
}

/** Draws the fault rates for a run. Each allowed kind of fault is enabled with probability 1/2, unless its rate is given. */
export function drawSwarm(stream: Stream, faults: readonly FaultKind[], tuning: FaultTuning = {}): Swarm {
  const { rates = {}, maxDelayMs, maxDownMs, partitionMs, timeScale = 1 } = tuning;
  const enabled = new Set<FaultKind>();
  // Each kind reads its own position in the stream, so allowing another kind doesn't affect the rest.
  for (const [i, kind] of faultKinds.entries()) {
    const rate = rates[kind];
    const isChosen = rate === undefined ? stream.at(i) < 0.5 : rate > 0;
    if (isChosen && faults.includes(kind)) enabled.add(kind);
  }
  const level = (kind: FaultKind, index: number, levels: readonly number[]): number =>
    enabled.has(kind) ? (rates[kind] ?? pick(index, levels)) : 0;
  const pick = (index: number, levels: readonly number[]) =>
    levels[Math.floor(stream.at(100 + index) * levels.length)] as number;
  // A node that ticks fast has many more handler calls in a stretched run, and at the usual rates would never stay up.
  const crashDivisor = rates.crash === undefined ? pick(17, [1, Math.sqrt(timeScale), timeScale]) : 1;
  const maxLateMs = (tuning.boundsSlowNodes && enabled.has("slow") && maxDelayMs) || undefined;
  const slowShare = enabled.has("delay") || enabled.has("duplication") ? 0.5 : 1;
  const slowMs = Math.min(300 * timeScale, Math.ceil((maxLateMs ?? Infinity) * slowShare));
  return {
    enabled,
    loss: level("loss", 0, [0.01, 0.05, 0.15, 0.3]),
    delay: level("delay", 1, [0.05, 0.3, 0.8]),
    delayMs: maxLateMs ? maxLateMs - slowMs : (maxDelayMs ?? timeScale * pick(2, [20, 100, 400, 1500])),
    slowMs,
    reorder: level("reorder", 3, [0.05, 0.3, 0.8]),
    duplication: level("duplication", 4, [0.02, 0.1, 0.4]),
    crash: level("crash", 5, [0.005, 0.02, 0.06]) / crashDivisor,
    downMs: maxDownMs ?? timeScale * pick(6, [20, 200, 1000]),
    disk: level("disk", 14, [1]),
    skew: level("skew", 15, [1]),
    drift: level("drift", 16, [1]),
    windowsPerPartition: partitionMs ? Math.ceil(partitionMs / (windowMs * timeScale)) : pick(7, [1, 2, 4]),
    windowRates: {
      partition: level("partition", 8, [0.1, 0.3, 0.6]),
      "one-way": level("one-way", 9, [0.1, 0.3, 0.6]),
      partial: level("partial", 10, [0.1, 0.3, 0.6]),
      pause: level("pause", 11, [0.02, 0.1, 0.3]),
      slow: level("slow", 12, [0.02, 0.1, 0.3]),
      jump: level("jump", 13, [0.02, 0.1, 0.3]),
    },
  };
}

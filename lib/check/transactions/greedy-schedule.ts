import { Graph } from "../graph.ts";
import { getOrAdd } from "../map-key.ts";
import type { Dependency, DependencyGraph } from "./dependencies.ts";
import type { RegisterAccesses, RegisterVersion } from "./register-accesses.ts";
import type { AnyStep } from "./transaction.ts";

/** Two versions of the same key. */
export type VersionPair = readonly [RegisterVersion, RegisterVersion];

/**
 * Tries to schedule the transactions greedily: in timestamp order where the dependencies allow it, and never
 * overwriting a version before all of its readers have run. A complete schedule proves that a valid version order
 * exists, but a deadlock proves nothing. The scheduler records it, and gets past it by overwriting the version anyway.
 *
 * In a serial schedule, each transaction is a single step. Otherwise it has a read step and a later write step, as
 * under snapshot isolation.
 */
export class GreedySchedule {
  /** The indexes of the scheduled transactions, in commit order. */
  readonly sequence: number[] = [];
  /** The deadlocks, each a version that still had readers and the version that was waiting to overwrite it. */
  readonly deadlocks: VersionPair[] = [];
  readonly #accesses: RegisterAccesses;
  readonly #isSerial: boolean;
  readonly #count: number;
  /**
   * The precedence graph of the steps. The first `#count` are the transactions, or their read steps. The rest are
   * auxiliary nodes in a serial schedule, and write steps otherwise.
   */
  readonly #graph: Graph<{ from: number; to: number }>;
  readonly #inDegrees: Int32Array;
  /** The steps sorted by time. `#positions` is the inverse permutation. */
  readonly #byTime: Int32Array;
  readonly #positions: Int32Array;
  readonly #isReady: Uint8Array;
  #next = 0;
  readonly #current: Map<string, RegisterVersion>;
  readonly #readCounts = new Map<RegisterVersion, number>();
  readonly #blocked = new Map<RegisterVersion, number[]>();

  constructor(
    accesses: RegisterAccesses,
    edges: readonly Dependency<AnyStep>[],
    nodeCount: number,
    isSerial: boolean,
    { stopsAtDeadlock = false } = {},
  ) {
    const count = accesses.transactions.length;
    const stepCount = isSerial ? nodeCount : 2 * count;
    this.#accesses = accesses;
    this.#isSerial = isSerial;
    this.#count = count;
    this.#graph = new Graph(stepCount, isSerial ? edges : splitSteps(edges, count));
    this.#inDegrees = new Int32Array(stepCount);
    for (let step = 0; step < stepCount; step++)
      this.#graph.forEachEdgeFrom(step, ({ to }) => void this.#inDegrees[to]!++);
    const times = Float64Array.from({ length: stepCount }, (_, step) => this.#getStepTime(step));
    this.#byTime = Int32Array.from(times.keys()).sort((a, b) => times[a]! - times[b]! || a - b);
    this.#positions = new Int32Array(stepCount);
    this.#byTime.forEach((step, position) => {
      this.#positions[step] = position;
    });
    this.#isReady = Uint8Array.from(this.#byTime, (step) => (this.#inDegrees[step] === 0 ? 1 : 0));
    this.#current = new Map(accesses.initial);
    this.#run(stopsAtDeadlock);
  }

  /** Returns whether a serial schedule completes without a deadlock. Getting past each deadlock would take quadratic time. */
  static canSerialize(accesses: RegisterAccesses, { edges, nodeCount }: DependencyGraph<AnyStep>): boolean {
    const { sequence } = new GreedySchedule(accesses, edges, nodeCount, true, { stopsAtDeadlock: true });
    return sequence.length === accesses.transactions.length;
  }

  #getStepTime(step: number): number {
    const { transactions } = this.#accesses;
    const transaction = transactions[step] ?? (this.#isSerial ? undefined : transactions[step - this.#count]);
    if (!transaction) return Number.NEGATIVE_INFINITY;
    const { outcome, invokedAt, returnedAt } = transaction.operation;
    const isEnd = this.#isSerial || step >= this.#count;
    return isEnd && outcome === "ok" ? returnedAt! : invokedAt;
  }

  #run(stopsAtDeadlock: boolean): void {
    for (;;) {
      while (this.#next < this.#isReady.length) {
        if (this.#isReady[this.#next]) this.#tryStep(this.#byTime[this.#next]!);
        else this.#next++;
      }
      const [stuck] = this.#blocked;
      if (!stuck || stopsAtDeadlock) return;
      const [version, waiting] = stuck;
      const step = waiting.shift()!;
      this.deadlocks.push([version, this.#writesAt(step).find(({ key }) => key === version.key)!]);
      if (waiting.length === 0) this.#blocked.delete(version);
      this.#runStep(step);
    }
  }

  #tryStep(step: number): void {
    this.#isReady[this.#positions[step]!] = 0;
    const blocker = this.#writesAt(step)
      .map(({ key }) => this.#current.get(key)!)
      .find((version) => this.#hasPendingReaders(version, step));
    if (!blocker) return this.#runStep(step);
    getOrAdd(this.#blocked, blocker, () => []).push(step);
  }

  /** Returns whether a step other than `step` has yet to read the version. */
  #hasPendingReaders(version: RegisterVersion, step: number): boolean {
    const own = this.#readsAt(step).includes(version) ? 1 : 0;
    return version.readers.length - (this.#readCounts.get(version) ?? 0) > own;
  }

  #runStep(step: number): void {
    for (const version of this.#writesAt(step)) this.#current.set(version.key, version);
    for (const version of this.#readsAt(step)) {
      this.#readCounts.set(version, (this.#readCounts.get(version) ?? 0) + 1);
      for (const other of this.#blocked.get(version) ?? []) this.#makeReady(other);
      this.#blocked.delete(version);
    }
    if (this.#isSerial ? step < this.#count : step >= this.#count) this.sequence.push(step % this.#count);
    this.#graph.forEachEdgeFrom(step, ({ to }) => {
      if (--this.#inDegrees[to]! === 0) this.#makeReady(to);
    });
  }

  #makeReady(step: number): void {
    this.#isReady[this.#positions[step]!] = 1;
    this.#next = Math.min(this.#next, this.#positions[step]!);
  }

  #writesAt(step: number): readonly RegisterVersion[] {
    const { writes } = this.#accesses;
    return (this.#isSerial ? writes[step] : writes[step - this.#count]) ?? [];
  }

  /**
   * Returns the versions that a step reads. A read of a key that the transaction also writes counts toward its write
   * step, so that no other write can come in between.
   */
  #readsAt(step: number): readonly RegisterVersion[] {
    const { reads, writes } = this.#accesses;
    if (this.#isSerial) return reads[step] ?? [];
    const index = step % this.#count;
    const isWrite = step >= this.#count;
    return reads[index]!.filter(({ key }) => writes[index]!.some((write) => write.key === key) === isWrite);
  }
}

/**
 * Returns the precedence edges for a schedule with separate read and write steps. A read dependency ends at the
 * target's read step, and any other dependency at its write step.
 */
function splitSteps(edges: readonly Dependency<AnyStep>[], count: number): { from: number; to: number }[] {
  const within = Array.from({ length: count }, (_, index) => ({ from: index, to: count + index }));
  return within.concat(
    edges.map(({ from, to, kind }) => ({ from: count + from, to: kind === "wr" ? to : count + to })),
  );
}

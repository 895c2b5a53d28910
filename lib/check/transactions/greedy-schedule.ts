import { Graph } from "../graph.ts";
import type { Dependency } from "./dependencies.ts";
import type { Accesses, RegisterVersion } from "./register-accesses.ts";
import type { RegisterStep } from "./transaction.ts";

/** Two versions of one key. */
export type Pair = readonly [RegisterVersion, RegisterVersion];

/**
 * Runs transactions on one store: whatever the orders demand first, and otherwise in the order of their times, as most
 * stores do it. No version is replaced before all its readers have read it. A run in which every transaction gets a turn shows that
 * there is an order; one that gets stuck proves nothing.
 *
 * A serial run does each transaction at one moment. Otherwise each reads at one moment and writes at a later one, as with
 * snapshot isolation; and when it gets stuck, it goes on and breaks a promise.
 */
export class SerialRun {
  /** Those that wrote, in the order in which they did. */
  readonly sequence: number[] = [];
  /** Where it got stuck first: a version that some transaction still had to read, and the one that would have replaced it. */
  stuck: Pair | undefined;
  readonly #accesses: Accesses;
  readonly #isSerial: boolean;
  readonly #count: number;
  /** A step for each transaction, and more: in a serial run moments between some, otherwise the writes of each. */
  readonly #graph: Graph<{ from: number; to: number }>;
  readonly #waitsFor: Int32Array;
  /** The steps in the order of their times, and the place of each. */
  readonly #byTime: Int32Array;
  readonly #places: Int32Array;
  readonly #isReady: Uint8Array;
  #next = 0;
  readonly #current: Map<string, RegisterVersion>;
  readonly #readCounts = new Map<RegisterVersion, number>();
  readonly #blocked = new Map<RegisterVersion, number[]>();

  constructor(
    accesses: Accesses,
    orders: readonly Dependency<RegisterStep>[],
    nodeCount: number,
    isSerial: boolean,
  ) {
    const count = accesses.transactions.length;
    const stepCount = isSerial ? nodeCount : 2 * count;
    this.#accesses = accesses;
    this.#isSerial = isSerial;
    this.#count = count;
    this.#graph = new Graph(stepCount, isSerial ? orders : twoSteps(orders, count));
    this.#waitsFor = new Int32Array(stepCount);
    for (let step = 0; step < stepCount; step++)
      this.#graph.eachFrom(step, ({ to }) => void this.#waitsFor[to]!++);
    const times = Float64Array.from({ length: stepCount }, (_, step) => this.#timeOf(step));
    this.#byTime = Int32Array.from(times.keys()).sort((a, b) => times[a]! - times[b]! || a - b);
    this.#places = new Int32Array(stepCount);
    this.#byTime.forEach((step, place) => {
      this.#places[step] = place;
    });
    this.#isReady = Uint8Array.from(this.#byTime, (step) => (this.#waitsFor[step] === 0 ? 1 : 0));
    this.#current = new Map(accesses.initial);
    this.#run();
  }

  /** Whether all got their turn, and kept all promises. */
  get isDone(): boolean {
    return !this.stuck && this.sequence.length === this.#count;
  }

  #timeOf(step: number): number {
    const { transactions } = this.#accesses;
    const transaction = transactions[step] ?? (this.#isSerial ? undefined : transactions[step - this.#count]);
    if (!transaction) return Number.NEGATIVE_INFINITY;
    const { outcome, invokedAt, returnedAt } = transaction.operation;
    const isEnd = this.#isSerial || step >= this.#count;
    return isEnd && outcome === "ok" ? returnedAt! : invokedAt;
  }

  #run(): void {
    for (;;) {
      while (this.#next < this.#isReady.length) {
        if (this.#isReady[this.#next]) this.#try(this.#byTime[this.#next]!);
        else this.#next++;
      }
      const [stuck] = this.#blocked;
      if (!stuck) return;
      const [version, [step, ...others]] = stuck as [RegisterVersion, [number, ...number[]]];
      this.stuck ??= [version, this.#writesAt(step).find(({ key }) => key === version.key)!];
      if (this.#isSerial) return;
      this.#blocked.set(version, others);
      if (others.length === 0) this.#blocked.delete(version);
      this.#do(step);
    }
  }

  #try(step: number): void {
    this.#isReady[this.#places[step]!] = 0;
    const blocker = this.#writesAt(step)
      .map(({ key }) => this.#current.get(key)!)
      .find((version) => this.#isUnread(version, step));
    if (!blocker) return this.#do(step);
    const others = this.#blocked.get(blocker);
    if (others) others.push(step);
    else this.#blocked.set(blocker, [step]);
  }

  /** Whether another transaction still has to read it. */
  #isUnread(version: RegisterVersion, step: number): boolean {
    const own = this.#readsAt(step).includes(version) ? 1 : 0;
    return version.readers.length - (this.#readCounts.get(version) ?? 0) > own;
  }

  #do(step: number): void {
    for (const version of this.#writesAt(step)) this.#current.set(version.key, version);
    for (const version of this.#readsAt(step)) {
      this.#readCounts.set(version, (this.#readCounts.get(version) ?? 0) + 1);
      for (const other of this.#blocked.get(version) ?? []) this.#makeReady(other);
      this.#blocked.delete(version);
    }
    if (this.#isSerial ? step < this.#count : step >= this.#count) this.sequence.push(step % this.#count);
    this.#graph.eachFrom(step, ({ to }) => {
      if (--this.#waitsFor[to]! === 0) this.#makeReady(to);
    });
  }

  #makeReady(step: number): void {
    this.#isReady[this.#places[step]!] = 1;
    this.#next = Math.min(this.#next, this.#places[step]!);
  }

  #writesAt(step: number): readonly RegisterVersion[] {
    const { writes } = this.#accesses;
    return (this.#isSerial ? writes[step] : writes[step - this.#count]) ?? [];
  }

  /** Who writes to a key that it has read must do so before the next: its read counts when it writes. */
  #readsAt(step: number): readonly RegisterVersion[] {
    const { reads, writes } = this.#accesses;
    if (this.#isSerial) return reads[step] ?? [];
    const index = step % this.#count;
    const isWrite = step >= this.#count;
    return reads[index]!.filter(({ key }) => writes[index]!.some((write) => write.key === key) === isWrite);
  }
}

/** What was read had been written when the reader read; what was written over, when the other wrote. */
function twoSteps(
  orders: readonly Dependency<RegisterStep>[],
  count: number,
): { from: number; to: number }[] {
  const within = Array.from({ length: count }, (_, index) => ({ from: index, to: count + index }));
  return within.concat(
    orders.map(({ from, to, kind }) => ({ from: count + from, to: kind === "wr" ? to : count + to })),
  );
}

import { type Budget, Graph } from "../graph.ts";
import type { Dependency } from "./dependencies.ts";
import type { Accesses, RegisterVersion } from "./register-accesses.ts";
import type { RegisterStep } from "./transaction.ts";

/** Why one transaction comes before another, and how that is known. */
export interface Order extends Dependency<RegisterStep> {
  /**
   * What the order follows from: `from` leads to `to` by the first `count` orders. Without it the order is a fact, or was
   * only assumed.
   */
  readonly shownBy?: { readonly from: number; readonly to: number; readonly count: number };
  /** Of an order of two writes: who read the newer one though the older one was there. */
  readonly reader?: number;
  readonly isAssumed?: boolean;
}

/** Enough to choose a short one from. */
const mostCircles = 32;

/** A circle of orders. */
export type Circle = readonly Order[];

/** A read that missed a newer version, though the reader comes after it by the first `count` orders. */
interface Miss {
  readonly reader: number;
  readonly older: RegisterVersion;
  readonly newer: RegisterVersion;
  readonly count: number;
}

/**
 * What must come before what, for transactions on registers whose writes have no known order. A read of one write tells
 * something about each other write of that key:
 *
 * - what the reader's transaction comes after was written before the one that it read;
 * - what comes after the one that it read was written after it had been read.
 *
 * Both are used until nothing new follows. The first holds if no transaction sees only a part of what had happened. The second
 * is true of a serial order only, and otherwise of those who read a value and write the next.
 */
export class Saturation {
  readonly orders: Order[];
  readonly #factCount: number;
  /** Of the orders that there were when a circle was found. */
  #graph: Graph<Order>;
  readonly #nodeCount: number;
  readonly #accesses: Accesses;
  readonly #isSerial: boolean;
  readonly #budget: Budget;
  /** For each node a bit for each transaction that comes before it. */
  readonly #before: Int32Array;
  readonly #width: number;

  /** `orders` are those that are facts; more are added to them. */
  constructor(
    accesses: Accesses,
    facts: { readonly orders: Order[]; readonly nodeCount: number },
    isSerial: boolean,
    budget: Budget,
  ) {
    this.#accesses = accesses;
    this.orders = facts.orders;
    this.#factCount = facts.orders.length;
    this.#graph = new Graph(facts.nodeCount, facts.orders);
    this.#nodeCount = facts.nodeCount;
    this.#isSerial = isSerial;
    this.#budget = budget;
    this.#width = (accesses.transactions.length + 31) >> 5;
    this.#before = new Int32Array(facts.nodeCount * this.#width);
  }

  /** Adds all that follows. Gives circles if there are any, the shortest first; none also if the budget is spent. */
  saturate(): Circle[] {
    while (!this.#budget.isSpent) {
      const { length } = this.orders;
      this.#graph = new Graph(this.#nodeCount, this.orders);
      const sequence = this.#graph.order();
      if (!sequence) return [this.#turned(this.#graph.shortestCycle(this.#budget)!)];
      this.#budget.spend(length);
      const misses = this.#sweep(sequence);
      if (this.orders.length === length && misses.length === 0) return [];
      if (misses.length === 0) continue;
      this.#graph = new Graph(this.#nodeCount, this.orders);
      return misses.map((miss) => this.#circle(miss)).sort((a, b) => a.length - b.length);
    }
    return [];
  }

  /** A short way by the first `count` orders, and by facts alone if there is one. */
  path(from: number, to: number, count: number): Order[] {
    const find = (among: number) =>
      this.#graph.shortestPath(from, to, this.#budget, Number.POSITIVE_INFINITY, among);
    return find(this.#factCount) ?? find(count)!;
  }

  /** Whether the one was written before the other, as far as is known. */
  isOlder(one: RegisterVersion, other: RegisterVersion): boolean {
    if (!one.writer || !other.writer) return one.writer === undefined && other.writer !== undefined;
    return this.#isBefore(one.writer.index, other.writer.index);
  }

  #isBefore(first: number, second: number): boolean {
    return ((this.#before[second * this.#width + (first >> 5)]! >>> (first & 31)) & 1) === 1;
  }

  /** All that comes before `first` comes before `second`, and so does `first` if it is a transaction. */
  #pass(first: number, second: number): void {
    const [from, to] = [first * this.#width, second * this.#width];
    for (let word = 0; word < this.#width; word++) this.#before[to + word]! |= this.#before[from + word]!;
    if (first < this.#accesses.transactions.length) this.#before[to + (first >> 5)]! |= 1 << (first & 31);
  }

  #sweep(sequence: Int32Array): Miss[] {
    const { initial, reads, writes } = this.#accesses;
    const swept = new Uint8Array(this.#nodeCount);
    const earlier = new Map([...initial].map(([key, version]) => [key, [version]]));
    const misses: Miss[] = [];
    this.#before.fill(0);
    for (const node of sequence) {
      for (const version of reads[node] ?? []) {
        const newer = this.#followRead(node, version, earlier.get(version.key)!);
        if (newer && misses.length < mostCircles)
          misses.push({ reader: node, older: version, newer, count: this.orders.length });
      }
      for (const version of writes[node] ?? []) this.#followWrite(version, earlier.get(version.key)!, swept);
      for (const version of writes[node] ?? []) earlier.get(version.key)!.push(version);
      swept[node] = 1;
      this.#graph.eachFrom(node, ({ to }) => this.#pass(node, to));
    }
    return misses;
  }

  /** What the reader comes after is older than what it read. Gives a version that is newer all the same. */
  #followRead(
    reader: number,
    source: RegisterVersion,
    earlier: readonly RegisterVersion[],
  ): RegisterVersion | undefined {
    for (const version of this.#latest(reader, earlier)) {
      if (version === source || this.isOlder(version, source)) continue;
      if (this.isOlder(source, version)) return version;
      const [from, to] = [version.writer!.index, source.writer!.index];
      const shownBy = { from, to: reader, count: this.orders.length };
      this.orders.push({ from, to, kind: "ww", older: version, newer: source, shownBy, reader });
    }
    return undefined;
  }

  /** What was written before was read before. */
  #followWrite(newer: RegisterVersion, earlier: readonly RegisterVersion[], swept: Uint8Array): void {
    const to = newer.writer!.index;
    for (const version of this.#latest(to, earlier)) {
      const shownBy = version.writer && { from: version.writer.index, to, count: this.orders.length };
      for (const { index: from } of version.readers) {
        if (from === to || this.#isBefore(from, to)) continue;
        const own = this.#accesses.writes[from]!.find(({ key }) => key === newer.key);
        if (!own && !this.#isSerial) continue;
        const how = this.#isSerial
          ? ({ kind: "rw", older: version } as const)
          : ({ kind: "ww", older: own! } as const);
        this.orders.push({ from, to, ...how, newer, ...(shownBy && { shownBy }) });
        if (swept[from]) this.#pass(from, to);
      }
    }
  }

  /** Of the versions that were written before a transaction, those that no other of them comes after. */
  #latest(transaction: number, earlier: readonly RegisterVersion[]): RegisterVersion[] {
    const latest: RegisterVersion[] = [];
    for (let i = earlier.length - 1; i >= 0; i--) {
      const version = earlier[i]!;
      if (version.writer && !this.#isBefore(version.writer.index, transaction)) continue;
      if (!latest.some((later) => this.isOlder(version, later))) latest.push(version);
    }
    return latest;
  }

  #circle({ reader, older, newer, count }: Miss): Circle {
    const to = newer.writer!.index;
    const shownBy = older.writer && { from: older.writer.index, to, count };
    const miss: Order = { from: reader, to, kind: "rw", older, newer, ...(shownBy && { shownBy }) };
    return [miss, ...this.path(to, reader, count)];
  }

  /** If a circle rests on a read, the sentence says what this read missed. */
  #turned(circle: Circle): Circle {
    const known = circle.findLast(({ reader }) => reader !== undefined);
    if (!known) return circle;
    const [older, newer] = [known.newer!, known.older!];
    return this.#circle({ reader: known.reader!, older, newer, count: this.orders.length });
  }
}

import { type Budget, Graph } from "../graph.ts";
import type { Dependencies } from "./dependencies.ts";
import { type Pair, SerialRun } from "./greedy-schedule.ts";
import type { Accesses } from "./register-accesses.ts";
import { type Circle, type Order, Saturation } from "./saturation.ts";
import type { RegisterStep } from "./transaction.ts";

/** Why there is no order: a circle, or two writes of which neither can be the first. */
export interface Refutation {
  /** The circle; of two writes, that of the first case. */
  readonly circle: Circle;
  /** All on which it rests, each after what it follows from. */
  readonly reasons: readonly Reason[];
  /** Undefined for a lone circle. */
  readonly cases?: { readonly pair: Pair; readonly refutations: readonly [Refutation, Refutation] };
  /** What was assumed and is needed to show it. */
  readonly assumed: ReadonlySet<Order>;
  /** The indices of the transactions that show it. */
  readonly transactions: ReadonlySet<number>;
}

export interface Reason {
  readonly order: Order;
  readonly path: readonly Order[];
}

/** How many bits for "this comes before that" may be kept: 512 MB. */
const mostBits = 2 ** 32;

/**
 * Looks for an order of the writes that explains all reads. First it tries the one that suggests itself; then it works out
 * what the reads demand; and where that leaves two writes open, it tries both orders. An assumption that a refutation does
 * not need is not tried the other way.
 */
export class OrderSearch {
  readonly #accesses: Accesses;
  readonly #facts: Dependencies<RegisterStep>;
  readonly #isSerial: boolean;
  readonly #budget: Budget;

  constructor(accesses: Accesses, facts: Dependencies<RegisterStep>, isSerial: boolean, budget: Budget) {
    this.#accesses = accesses;
    this.#facts = facts;
    this.#isSerial = isSerial;
    this.#budget = budget;
  }

  /** True if there is an order; unknown if the budget ended first. */
  run(): true | "unknown" | Refutation {
    const { edges, nodeCount } = this.#facts;
    if (new SerialRun(this.#accesses, edges, nodeCount, true).isDone) return true;
    const known = this.#saturation();
    return known ? (this.#repair(known) ?? this.#decide(known)) : "unknown";
  }

  /** Why there is no order, if that shows without assuming anything. */
  refuteBySaturation(): Refutation | undefined {
    const known = this.#saturation();
    const [circle] = known?.saturate() ?? [];
    return known && circle && this.#refuted(circle, known);
  }

  /** Undefined if it would need too much memory. */
  #saturation(): Saturation | undefined {
    const { edges, nodeCount } = this.#facts;
    if (nodeCount * this.#accesses.transactions.length > mostBits) return undefined;
    return new Saturation(this.#accesses, { orders: [...edges], nodeCount }, this.#isSerial, this.#budget);
  }

  /**
   * Assumes at once all that would mend the order that suggests itself, turns round what proves impossible, and begins
   * again with what suggests itself then. Quick where much is open; undefined if half of the budget did not suffice.
   */
  #repair(known: Saturation): true | Refutation | undefined {
    const { length } = known.orders;
    const half = this.#budget.left / 2;
    const assumed = new Set<Order>();
    while (this.#budget.left > half) {
      known.orders.length = length;
      known.orders.push(...assumed);
      const refutations = known.saturate().map((circle) => this.#refuted(circle, known));
      for (const refutation of refutations) {
        const [first, ...others] = refutation.assumed;
        if (!first) return refutation;
        // By itself it is impossible, so the opposite is true.
        if (assumed.delete(first) && others.length === 0)
          assumed.add(assumption([first.newer!, first.older!]));
      }
      if (refutations.length > 0 || this.#budget.isSpent) continue;
      const open = this.#open(known);
      if (open.length === 0) return true;
      for (const pair of open) assumed.add(assumption(pair));
    }
    known.orders.length = length;
    return undefined;
  }

  #decide(known: Saturation): true | "unknown" | Refutation {
    const [circle] = known.saturate();
    if (circle) return this.#refuted(circle, known);
    if (this.#budget.isSpent) return "unknown";
    const [open] = this.#open(known);
    if (!open) return true;
    const refutations: Refutation[] = [];
    for (const pair of [open, open.toReversed() as unknown as Pair]) {
      const { length } = known.orders;
      const assumed = assumption(pair);
      known.orders.push(assumed);
      const found = this.#decide(known);
      known.orders.length = length;
      if (found === true || found === "unknown" || !found.assumed.has(assumed)) return found;
      refutations.push(found);
    }
    return joined(open, refutations as [Refutation, Refutation]);
  }

  /** Writes that stand in the way of an order; each in the order that would help. None if there is one. */
  #open(known: Saturation): Pair[] {
    const run = new SerialRun(this.#accesses, known.orders, this.#facts.nodeCount, this.#isSerial);
    if (!this.#isSerial) return this.#openInView(known, run.sequence);
    return run.stuck ? [run.stuck] : [];
  }

  /** Puts the writes of each key in one order. If a transaction then sees only a part of what happened, returns the writes behind that. */
  #openInView(known: Saturation, sequence: readonly number[]): Pair[] {
    const last = new Map(this.#accesses.initial);
    const orders: Order[] = [];
    const misses: Order[] = [];
    for (const to of sequence) {
      for (const newer of this.#accesses.writes[to]!) {
        const older = last.get(newer.key)!;
        last.set(newer.key, newer);
        if (older.writer) orders.push({ from: older.writer.index, to, kind: "ww", older, newer });
        for (const { index: from } of older.readers)
          if (from !== to) misses.push({ from, to, kind: "rw", older, newer });
      }
    }
    const graph = new Graph(this.#facts.nodeCount, [...known.orders, ...orders]);
    const isOpen = ({ kind, older, newer }: Order) =>
      kind !== "wr" && older?.writer && newer && !known.isOlder(older, newer);
    const open = graph.closedBy(misses, this.#budget).map((miss) => {
      const circle = [miss, ...graph.shortestPath(miss.to, miss.from, this.#budget)!];
      return circle.find(isOpen)!;
    });
    return [...new Set(open)].map(({ older, newer }): Pair => [newer!, older!]);
  }

  #refuted(circle: Circle, known: Saturation): Refutation {
    const reasons = new Map<Order, Reason>();
    const assumed = new Set<Order>();
    const transactions = new Set<number>();
    const { length } = this.#accesses.transactions;
    const explain = (order: Order) => {
      const { shownBy, reader, older, newer } = order;
      for (const index of [order.from, order.to, reader, older?.writer?.index, newer?.writer?.index])
        if (index !== undefined && index < length) transactions.add(index);
      if (order.isAssumed) assumed.add(order);
      if (!shownBy || reasons.has(order)) return;
      const { from, to, count } = shownBy;
      const path = known.path(from, to, count);
      for (const step of path) explain(step);
      reasons.set(order, { order, path });
    };
    for (const order of circle) explain(order);
    return { circle, reasons: [...reasons.values()], assumed, transactions };
  }
}

function assumption([older, newer]: Pair): Order {
  const [from, to] = [older.writer!.index, newer.writer!.index];
  return { from, to, kind: "ww", older, newer, isAssumed: true };
}

function joined(pair: Pair, refutations: readonly [Refutation, Refutation]): Refutation {
  const [first, second] = refutations;
  const isOther = ({ older, newer }: Order) => !(pair.includes(older!) && pair.includes(newer!));
  return {
    circle: first.circle,
    reasons: first.reasons,
    cases: { pair, refutations },
    assumed: new Set([...first.assumed, ...second.assumed].filter(isOther)),
    transactions: new Set([...first.transactions, ...second.transactions]),
  };
}

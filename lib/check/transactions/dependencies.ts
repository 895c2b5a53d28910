import type { Json } from "#lib/sim";
import type { Edge } from "../graph.ts";
import { refuseOverlaps } from "../well-formed.ts";
import type { Transaction } from "./transaction.ts";

/** A state that one key had. */
export interface Version<Step> {
  readonly key: string;
  /** What a read of it returns. */
  readonly value: Json;
  /** Undefined: the state before all writes. */
  readonly writer: Transaction<Step> | undefined;
  /** Committed transactions that read it. */
  readonly readers: Transaction<Step>[];
  /** Where it stands in its line: 0, 1, 2 …. */
  place: number;
}

/** Versions of one key of which each follows the one before at once. */
export interface VersionChain<Step> {
  readonly key: string;
  readonly versions: readonly Version<Step>[];
  /** Versions that come after the whole line, in an order that no read shows. */
  readonly later: readonly Version<Step>[];
}

/**
 * Why one transaction must come before another.
 *
 * - `ww`: it wrote a version, and the other a later one.
 * - `wr`: it wrote the version that the other read.
 * - `rw`: it read a version, and the other wrote a later one: an anti-dependency.
 * - `session`: the same client ran both, one after the other.
 * - `time`: it had ended when the other began.
 * - `link`: the second half of a dependency that passes a node between transactions.
 */
export type DependencyKind = "ww" | "wr" | "rw" | "session" | "time" | "link";

export interface Dependency<Step> extends Edge {
  readonly kind: DependencyKind;
  readonly line?: VersionChain<Step>;
  /** What was written first, or read; and what came after it. */
  readonly older?: Version<Step>;
  readonly newer?: Version<Step>;
}

/** Gathers what must come before what. A node is the index of a transaction, or stands for a moment between some. */
export class Dependencies<Step> {
  readonly edges: Dependency<Step>[] = [];
  readonly #transactions: readonly Transaction<Step>[];
  nodeCount: number;

  constructor(transactions: readonly Transaction<Step>[]) {
    this.#transactions = transactions;
    this.nodeCount = transactions.length;
  }

  /** The dependencies between those who wrote and read the versions of a line. */
  addLine(line: VersionChain<Step>): void {
    const { versions } = line;
    for (const older of versions) {
      const writer = older.writer?.index;
      if (writer !== undefined) {
        for (const { index } of older.readers) this.#add("wr", writer, index, { line, older });
      }
      const newer = versions[older.place + 1];
      if (!newer) {
        this.#addEnd(line, older);
        break;
      }
      const to = newer.writer!.index;
      if (writer !== undefined) this.#add("ww", writer, to, { line, older, newer });
      for (const { index } of older.readers) this.#add("rw", index, to, { line, older, newer });
    }
  }

  /** The transactions that wrote or read the last version of a line come before all that wrote a later one. */
  #addEnd(line: VersionChain<Step>, older: Version<Step>): void {
    const { later } = line;
    if (later.length === 0) return;
    // A node between them: otherwise these would be as many edges as readers times writers.
    const end = this.nodeCount++;
    for (const newer of later)
      this.edges.push({ from: end, to: newer.writer!.index, isFree: true, kind: "link", newer });
    const writers = new Set(later.map(({ writer }) => writer!.index));
    const last = older.writer?.index;
    if (last !== undefined && !writers.has(last)) this.#add("ww", last, end, { line, older });
    const readers = new Set(older.readers.map(({ index }) => index));
    for (const reader of readers) if (!writers.has(reader)) this.#add("rw", reader, end, { line, older });
    // One who read the end and wrote itself must not come before itself. Two of them are a lost update.
    const [updater, ...others] = [...readers].filter((reader) => writers.has(reader));
    if (updater === undefined || others.length > 0) return;
    for (const newer of later) this.#add("rw", updater, newer.writer!.index, { line, older, newer });
  }

  /** Each client's transactions, one after another. One that may never have happened comes before nothing. */
  addSessions(): void {
    refuseOverlaps(this.#transactions.map(({ operation }) => operation));
    const last = new Map<string, number>();
    for (const { index, operation } of this.#transactions) {
      const { outcome, process } = operation;
      this.#follow(last.get(process), index);
      if (outcome === "ok") last.set(process, this.#end("session", index, last.get(process)));
    }
  }

  /** Whatever had ended when something began comes before it. */
  addTime(): void {
    const happenings = this.#transactions.flatMap(
      ({ index, operation: { invokedAt, returnedAt, outcome } }) => {
        const begin = { place: invokedAt, index, isEnd: false };
        return outcome === "ok"
          ? [begin, { place: returnedAt ?? Number.POSITIVE_INFINITY, index, isEnd: true }]
          : [begin];
      },
    );
    // What ends as something else begins has not ended before it.
    happenings.sort((a, b) => a.place - b.place || Number(a.isEnd) - Number(b.isEnd));
    let last: number | undefined;
    for (const { index, isEnd } of happenings) {
      if (isEnd) last = this.#end("time", index, last);
      else this.#follow(last, index);
    }
  }

  /**
   * A node for the moment at which a transaction had ended, and all that had before. A chain of these needs as many edges
   * as there are transactions, where all pairs would be their square.
   */
  #end(kind: DependencyKind, index: number, last: number | undefined): number {
    const moment = this.nodeCount++;
    this.#follow(last, moment);
    this.#add(kind, index, moment);
    return moment;
  }

  #follow(moment: number | undefined, node: number): void {
    if (moment !== undefined) this.edges.push({ from: moment, to: node, isFree: true, kind: "link" });
  }

  #add(kind: DependencyKind, from: number, to: number, versions?: Partial<Dependency<Step>>): void {
    if (from !== to) this.edges.push({ from, to, kind, ...versions });
  }
}

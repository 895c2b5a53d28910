import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type { Pair, Segment, StoreConfig, StoreMessage } from "#protocol/16-nosql-models";
import { byKey, mergeSegments } from "./compaction.ts";
import { type Filter, filterOf, mayHave } from "./filter.ts";

type StoreContext = Context<StoreMessage>;

/** The name of a segment's cell, how many pairs it has, and its filter. */
interface Entry {
  readonly cell: string;
  readonly size: number;
  readonly filter: Filter;
}

/**
 * If there is one segment too many, some neighbors become one, wherever they are: those that cost the fewest pairs for
 * each segment that is saved. The cell "list" has the segments, with the oldest first.
 */
export class Store implements Node<StoreMessage> {
  readonly #config: StoreConfig;
  #memtable = new Map<string, string | null>();
  #list: readonly Entry[] = [];
  #written = 0;

  constructor(config: StoreConfig) {
    this.#config = config;
  }

  onStart({ disk }: StoreContext): void {
    this.#list = disk.get<Entry[]>("list") ?? [];
    this.#written = disk.get<number>("written") ?? 0;
    for (let i = disk.log.first; i < disk.log.end; i++) {
      const [key, value] = disk.log.get<Pair>(i)!;
      this.#memtable.set(key, value);
    }
  }

  onMessage(ctx: StoreContext, _from: NodeId, message: StoreMessage): void {
    if (message.type === "Get")
      ctx.send(app, { type: "Value", seq: message.seq, value: this.#find(ctx, message.key) });
    if (message.type !== "Put") return;
    this.#memtable.set(message.key, message.value);
    ctx.disk.log.append([message.key, message.value]);
    ctx.disk.sync();
    if (this.#memtable.size >= this.#config.memtableSize) this.#flush(ctx);
    ctx.send(app, { type: "Stored", seq: message.seq });
  }

  #find({ disk }: StoreContext, key: string): string | null {
    if (this.#memtable.has(key)) return this.#memtable.get(key)!;
    for (const { cell, filter } of [...this.#list].reverse()) {
      const pair = mayHave(filter, key) && disk.get<Segment>(cell)!.find((it) => it[0] === key);
      if (pair) return pair[1];
    }
    return null;
  }

  #flush({ disk }: StoreContext): void {
    const newest: Segment = [...this.#memtable].sort(byKey);
    const cells: Record<string, unknown> = {};
    const write = (segment: Segment): Entry => {
      const cell = `segment ${++this.#written}`;
      cells[cell] = segment;
      return { cell, size: segment.length, filter: filterOf(segment.map(([key]) => key)) };
    };

    if (this.#list.length < this.#config.mostSegments) this.#list = [...this.#list, write(newest)];
    else {
      const [from, to] = cheapest([...this.#list.map(({ size }) => size), newest.length]);
      const merged = this.#list.slice(from, to);
      const isNewestMerged = to > this.#list.length;
      const segments = merged.map(({ cell }) => disk.get<Segment>(cell)!);
      if (isNewestMerged) segments.push(newest);
      const entry = write(mergeSegments(segments.reverse(), from > 0));
      for (const { cell } of merged) cells[cell] = undefined;
      const newer = isNewestMerged ? [] : [...this.#list.slice(to), write(newest)];
      this.#list = [...this.#list.slice(0, from), entry, ...newer];
    }
    disk.set({ ...cells, list: this.#list, written: this.#written });
    disk.sync();
    disk.log.dropHead(disk.log.end);
    this.#memtable = new Map();
  }
}

/** Gives the first of the neighbors to merge, and the first one after them. */
function cheapest(sizes: readonly number[]): [from: number, to: number] {
  let [best, least]: [[number, number], number] = [[0, sizes.length], Number.POSITIVE_INFINITY];
  for (let from = 0; from < sizes.length; from++) {
    let sum = sizes[from]!;
    for (let last = from + 1; last < sizes.length; last++) {
      sum += sizes[last]!;
      const cost = sum / (last - from);
      if (cost <= least) [best, least] = [[from, last + 1], cost];
    }
  }
  return best;
}

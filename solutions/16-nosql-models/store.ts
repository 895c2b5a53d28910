import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type { Get, Pair, Put, Segment, StoreConfig, StoreMessage } from "#protocol/16-nosql-models";
import { byKey, countToMerge, mergeSegments } from "./compaction.ts";
import { type Filter, filterOf, mayHave } from "./filter.ts";

type StoreContext = Context<StoreMessage>;

/** What the store keeps in memory for each segment, and on disk in "about/NUMBER". The pairs are only in "segment/NUMBER". */
interface About {
  /** A newer segment has a larger number. */
  readonly number: number;
  readonly size: number;
  readonly filter: Filter;
}

export class Store implements Node<StoreMessage> {
  readonly #config: StoreConfig;
  readonly #memtable = new Map<string, string | null>();
  /** The newest segment comes first. */
  #segments: readonly About[] = [];

  constructor(config: StoreConfig) {
    this.#config = config;
  }

  onStart({ disk }: StoreContext): void {
    const abouts = disk.keys("about/").map((cell) => disk.get<About>(cell)!);
    this.#segments = abouts.sort((a, b) => b.number - a.number);
    for (let i = disk.log.first; i < disk.log.end; i++) this.#memtable.set(...disk.log.get<Pair>(i)!);
  }

  onMessage(ctx: StoreContext, _from: NodeId, message: StoreMessage): void {
    if (message.type === "Put") this.#put(ctx, message);
    if (message.type === "Get") this.#get(ctx, message);
  }

  #put(ctx: StoreContext, { seq, key, value }: Put): void {
    ctx.disk.log.append([key, value]);
    ctx.disk.sync();
    this.#memtable.set(key, value);
    ctx.send(app, { type: "Stored", seq });
    if (this.#memtable.size >= this.#config.memtableSize) this.#flush(ctx);
  }

  #get(ctx: StoreContext, { seq, key }: Get): void {
    ctx.send(app, { type: "Value", seq, value: this.#find(ctx, key) ?? null });
  }

  /** Returns null for a tombstone. A tombstone ends the search, because older segments may still have a value. */
  #find({ disk }: StoreContext, key: string): string | null | undefined {
    if (this.#memtable.has(key)) return this.#memtable.get(key);
    for (const { number, filter } of this.#segments) {
      if (!mayHave(filter, key)) continue;
      const pair = disk.get<Segment>(`segment/${number}`)!.find(([other]) => other === key);
      if (pair) return pair[1];
    }
    return undefined;
  }

  /** Writes the memtable as a new segment. If there would be too many segments, merges the newest segments into it. */
  #flush({ disk }: StoreContext): void {
    const sizes = this.#segments.map(({ size }) => size);
    const count = countToMerge(sizes, this.#memtable.size, this.#config.mostSegments);
    const [merged, kept] = [this.#segments.slice(0, count), this.#segments.slice(count)];
    const older = merged.map(({ number }) => disk.get<Segment>(`segment/${number}`)!);
    const newest = [...this.#memtable].sort(byKey);
    const segment = mergeSegments([newest, ...older], kept.length > 0);

    const number = (this.#segments[0]?.number ?? 0) + 1;
    const about: About = { number, size: segment.length, filter: filterOf(segment.map(([key]) => key)) };
    const gone = merged.flatMap((it) => [`segment/${it.number}`, `about/${it.number}`]);
    // One write, so that a crash leaves either the new segment or the old ones.
    disk.set({
      [`segment/${number}`]: segment,
      [`about/${number}`]: about,
      ...Object.fromEntries(gone.map((cell) => [cell, undefined])),
    });
    disk.sync();
    // The log goes last, because until the segment is safe, only the log has these pairs.
    disk.log.dropHead(disk.log.end);
    this.#segments = [about, ...kept];
    this.#memtable.clear();
  }
}

import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type { Get, LeveledConfig, Pair, Put, Segment, StoreMessage } from "#protocol/16-nosql-models";
import { byKey, mergeSegments } from "./compaction.ts";

type StoreContext = Context<StoreMessage>;

/** What the store keeps in memory for each segment. */
interface About {
  readonly level: number;
  readonly first: string;
  readonly last: string;
  readonly size: number;
}

const aboutOf = (level: number, segment: Segment): About => ({
  level,
  first: segment[0]![0],
  last: segment.at(-1)![0],
  size: segment.length,
});

// In a level, no two segments have the same first key, so this key names the segment.
const pairsCell = ({ level, first }: About) => `segment/${level}/${first}`;
const aboutCell = ({ level, first }: About) => `about/${level}/${first}`;

const overlapping = (segments: readonly About[], { first, last }: Pick<About, "first" | "last">) =>
  segments.filter((it) => it.first <= last && it.last >= first);

const sizeOf = (segments: readonly About[]) => segments.reduce((sum, { size }) => sum + size, 0);

export class LeveledStore implements Node<StoreMessage> {
  readonly #config: LeveledConfig;
  readonly #memtable = new Map<string, string | null>();
  #segments: readonly About[] = [];

  constructor(config: LeveledConfig) {
    this.#config = config;
  }

  onStart({ disk }: StoreContext): void {
    this.#segments = disk.keys("about/").map((cell) => disk.get<About>(cell)!);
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

  #find({ disk }: StoreContext, key: string): string | null | undefined {
    if (this.#memtable.has(key)) return this.#memtable.get(key);
    const mayHave = overlapping(this.#segments, { first: key, last: key });
    // Level 1 has the newest pairs.
    for (const it of mayHave.sort((a, b) => a.level - b.level)) {
      const pair = disk.get<Segment>(pairsCell(it))!.find(([other]) => other === key);
      if (pair) return pair[1];
    }
    return undefined;
  }

  #flush(ctx: StoreContext): void {
    this.#mergeInto(ctx, 1, [...this.#memtable].sort(byKey), []);
    ctx.disk.log.dropHead(ctx.disk.log.end);
    this.#memtable.clear();

    let most = this.#config.memtableSize * this.#config.growth;
    for (let level = 1; this.#at(level).length > 0; level++) {
      while (sizeOf(this.#at(level)) > most) {
        const moved = this.#cheapest(level);
        this.#mergeInto(ctx, level + 1, ctx.disk.get<Segment>(pairsCell(moved))!, [moved]);
      }
      most *= this.#config.growth;
    }
  }

  #at(level: number): readonly About[] {
    return this.#segments.filter((it) => it.level === level);
  }

  /** The segment that overlaps with the fewest pairs of the next level, because these have to be written again. */
  #cheapest(level: number): About {
    const next = this.#at(level + 1);
    const costOf = (it: About) => sizeOf(overlapping(next, it));
    return this.#at(level).reduce((best, it) => (costOf(it) < costOf(best) ? it : best));
  }

  /** Merges newer pairs into a level. `from` is the segment where these pairs were, or empty if they were in the memtable. */
  #mergeInto({ disk }: StoreContext, level: number, newer: Segment, from: readonly About[]): void {
    const merged = overlapping(this.#at(level), aboutOf(level, newer));
    const older = merged.map((it) => disk.get<Segment>(pairsCell(it))!);
    const hasOlder = this.#segments.some((it) => it.level > level);
    const pairs = mergeSegments([newer, ...older], hasOlder);

    const gone = [...from, ...merged];
    const written: About[] = [];
    const cells: { [cell: string]: unknown } = {};
    for (const it of gone) cells[pairsCell(it)] = cells[aboutCell(it)] = undefined;
    for (let i = 0; i < pairs.length; i += this.#config.memtableSize) {
      const segment = pairs.slice(i, i + this.#config.memtableSize);
      const about = aboutOf(level, segment);
      cells[pairsCell(about)] = segment;
      cells[aboutCell(about)] = about;
      written.push(about);
    }
    // One write, so that a crash leaves either the new segments or the old ones.
    disk.set(cells);
    disk.sync();
    this.#segments = [...this.#segments.filter((it) => !gone.includes(it)), ...written];
  }
}

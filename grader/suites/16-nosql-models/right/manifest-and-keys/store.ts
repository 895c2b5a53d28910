import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type { Pair, Segment, StoreConfig, StoreMessage } from "#protocol/16-nosql-models";
import { byKey, mergeSegments } from "./compaction.ts";

/** A file of pairs, and its keys, which are in memory and in the manifest. */
interface File {
  readonly name: string;
  readonly keys: string[];
}

/** The files, with the oldest first. What the manifest doesn't name isn't there. */
interface Manifest {
  readonly next: number;
  readonly files: readonly File[];
}

/**
 * Writes a file, then a manifest that names it, and then removes what is no longer named. Merges so many of the newest files that it
 * writes the least for each file that it saves. Keeps all keys in memory, so it needs no filter.
 */
export class Store implements Node<StoreMessage> {
  readonly #config: StoreConfig;
  #memtable = new Map<string, string | null>();
  #manifest: Manifest = { next: 1, files: [] };

  constructor(config: StoreConfig) {
    this.#config = config;
  }

  onStart({ disk }: Context<StoreMessage>): void {
    this.#manifest = disk.get<Manifest>("manifest") ?? this.#manifest;
    const named = new Set(this.#manifest.files.map(({ name }) => name));
    for (const cell of disk.keys("file/")) if (!named.has(cell)) disk.delete(cell);
    for (let i = disk.log.first; i < disk.log.end; i++) {
      const [key, value] = disk.log.get<Pair>(i)!;
      this.#memtable.set(key, value);
    }
  }

  onMessage(ctx: Context<StoreMessage>, _from: NodeId, message: StoreMessage): void {
    const { disk } = ctx;
    if (message.type === "Get") {
      const { seq, key } = message;
      const isNew = this.#memtable.has(key);
      const value = isNew ? this.#memtable.get(key) : this.#read(ctx, key);
      ctx.send(app, { type: "Value", seq, value: value ?? null });
    }
    if (message.type !== "Put") return;
    disk.log.append([message.key, message.value]);
    disk.sync();
    ctx.send(app, { type: "Stored", seq: message.seq });
    this.#memtable.set(message.key, message.value);
    if (this.#memtable.size < this.#config.memtableSize) return;
    const pairs = [...this.#memtable].sort(byKey);
    this.#replace(ctx, this.#manifest.files.length, 0, pairs);
    disk.log.dropHead(disk.log.end);
    this.#memtable = new Map();
    if (this.#manifest.files.length > this.#config.mostSegments) this.#mergeNewest(ctx);
  }

  #read({ disk }: Context<StoreMessage>, key: string): string | null | undefined {
    const file = this.#manifest.files.findLast(({ keys }) => keys.includes(key));
    return file && disk.get<Segment>(file.name)?.find(([other]) => other === key)?.[1];
  }

  #mergeNewest(ctx: Context<StoreMessage>): void {
    const { files } = this.#manifest;
    const costOf = (count: number) =>
      files.slice(-count).reduce((sum, { keys }) => sum + keys.length, 0) / (count - 1);
    let best = 2;
    for (let count = 3; count <= files.length; count++) if (costOf(count) < costOf(best)) best = count;
    const place = files.length - best;
    const newestFirst = files.slice(place).reverse();
    const segments = newestFirst.map(({ name }) => ctx.disk.get<Segment>(name)!);
    this.#replace(ctx, place, best, mergeSegments(segments, place > 0));
  }

  /** Puts one file in place of some others. Each step is safe before the next one begins. */
  #replace({ disk }: Context<StoreMessage>, place: number, count: number, pairs: Segment): void {
    const { next, files } = this.#manifest;
    const file: File = { name: `file/${next}`, keys: pairs.map(([key]) => key) };
    disk.set(file.name, pairs);
    disk.sync();
    const gone = files.slice(place, place + count);
    this.#manifest = { next: next + 1, files: files.toSpliced(place, count, file) };
    disk.set("manifest", this.#manifest);
    disk.sync();
    for (const { name } of gone) disk.delete(name);
  }
}

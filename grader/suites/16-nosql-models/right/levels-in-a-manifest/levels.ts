import { app, type Context, type Disk, type Node, type NodeId } from "#lib/sim";
import type { LeveledConfig, Pair, Segment, StoreMessage } from "#protocol/16-nosql-models";
import { mergeSegments } from "./compaction.ts";

interface File {
  readonly name: string;
  readonly sortedKeys: readonly string[];
}

/** Each level is a list of files in the order of their keys. `turns` says for each level how far its files have moved down. */
interface Manifest {
  readonly next: number;
  readonly levels: readonly (readonly File[])[];
  readonly turns: readonly string[];
}

const lastOf = ({ sortedKeys }: File) => sortedKeys[sortedKeys.length - 1]!;
const countIn = (files: readonly File[]) => files.reduce((sum, { sortedKeys }) => sum + sortedKeys.length, 0);

/**
 * Writes new files, then a manifest that names them, and then removes the old files. The files of a level move down in turn, as in LevelDB.
 * The log is emptied last.
 */
export class LeveledStore implements Node<StoreMessage> {
  readonly #config: LeveledConfig;
  #memtable: { [key: string]: string | null } = Object.create(null);
  #manifest: Manifest = { next: 0, levels: [], turns: [] };

  constructor(config: LeveledConfig) {
    this.#config = config;
  }

  onStart({ disk }: Context<StoreMessage>): void {
    this.#manifest = disk.get<Manifest>("manifest") ?? this.#manifest;
    const named = new Set(this.#manifest.levels.flat().map(({ name }) => name));
    for (const cell of disk.keys("file")) if (!named.has(cell)) disk.delete(cell);
    for (let i = disk.log.first; i < disk.log.end; i++) {
      const [key, value] = disk.log.get<Pair>(i)!;
      this.#memtable[key] = value;
    }
  }

  onMessage(ctx: Context<StoreMessage>, _from: NodeId, message: StoreMessage): void {
    const { disk } = ctx;
    if (message.type === "Get")
      ctx.send(app, { type: "Value", seq: message.seq, value: this.#read(disk, message.key) });
    if (message.type !== "Put") return;
    disk.log.append([message.key, message.value]);
    disk.sync();
    this.#memtable[message.key] = message.value;
    const pairs = Object.entries(this.#memtable);
    if (pairs.length >= this.#config.memtableSize) {
      this.#merge(disk, 0, mergeSegments([pairs.sort(([a], [b]) => (a < b ? -1 : 1))], true));
      for (let level = 0; level < this.#manifest.levels.length; level++) this.#drain(disk, level);
      disk.log.dropHead(disk.log.end);
      this.#memtable = Object.create(null);
    }
    ctx.send(app, { type: "Stored", seq: message.seq });
  }

  #read(disk: Disk, key: string): string | null {
    if (key in this.#memtable) return this.#memtable[key]!;
    for (const files of this.#manifest.levels) {
      const file = files.find(({ sortedKeys }) => sortedKeys.includes(key));
      if (file) return disk.get<Segment>(file.name)!.find(([other]) => other === key)![1];
    }
    return null;
  }

  #drain(disk: Disk, level: number): void {
    const most = this.#config.memtableSize * this.#config.growth ** (level + 1);
    for (;;) {
      const files = this.#manifest.levels[level]!;
      if (countIn(files) <= most) return;
      const turn = this.#manifest.turns[level] ?? "";
      const file = files.find(({ sortedKeys }) => sortedKeys[0]! > turn) ?? files[0]!;
      this.#merge(disk, level + 1, disk.get<Segment>(file.name)!, file);
    }
  }

  /** `moved` is the file of the level above that has had these pairs. */
  #merge(disk: Disk, level: number, newer: Segment, moved?: File): void {
    const levels = [...this.#manifest.levels];
    const turns = [...this.#manifest.turns];
    const files = levels[level] ?? [];
    const from = files.filter((it) => lastOf(it) < newer[0]![0]).length;
    const to = files.filter(({ sortedKeys }) => sortedKeys[0]! <= newer[newer.length - 1]![0]).length;
    const old = files.slice(from, to);
    const hasOlder = levels.slice(level + 1).some((it) => it.length > 0);
    const pairs = mergeSegments([newer, ...old.map(({ name }) => disk.get<Segment>(name)!)], hasOlder);

    let { next } = this.#manifest;
    const made: File[] = [];
    // Files of about the same size, instead of a small one at the end.
    const count = Math.ceil(pairs.length / this.#config.memtableSize);
    for (let i = 0; i < count; i++) {
      const part = pairs.slice(
        Math.round((i * pairs.length) / count),
        Math.round(((i + 1) * pairs.length) / count),
      );
      const name = `file${next++}`;
      disk.set(name, part);
      made.push({ name, sortedKeys: part.map(([key]) => key) });
    }
    disk.sync();
    levels[level] = files.toSpliced(from, to - from, ...made);
    if (moved) {
      levels[level - 1] = levels[level - 1]!.filter((it) => it !== moved);
      turns[level - 1] = lastOf(moved);
    }
    this.#manifest = { next, levels, turns: Array.from(turns, (it) => it ?? "") };
    disk.set("manifest", this.#manifest);
    disk.sync();
    for (const { name } of moved ? [moved, ...old] : old) disk.delete(name);
  }
}

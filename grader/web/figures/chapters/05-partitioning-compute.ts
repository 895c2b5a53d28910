import { type Exercise, slotCount } from "#protocol/05-partitioning";

const namesOf = (count: number) => Array.from({ length: count }, (_, i) => `n${i + 1}`);
const keysOf = (count: number) => Array.from({ length: count }, (_, i) => `user:${i + 1}`);

export type Way = "hash mod N" | "slots" | "ring";

/** Where each of some keys is while the number of machines changes: one list for each number that was asked for. */
function places(
  work: Exercise,
  { way, counts }: { readonly way: Way; readonly counts: readonly number[] },
): readonly (readonly string[])[] {
  const keys = keysOf(300);
  if (way === "hash mod N")
    return counts.map((count) => keys.map((key) => `n${work.nodeByModulo(work.hashKey(key), count) + 1}`));
  let slots = work.spreadSlots(namesOf(counts[0] ?? 1));
  const ring = work.createRing(128);
  let here = 0;
  return counts.map((count) => {
    for (; here < count; here++) {
      ring.add(`n${here + 1}`);
      if (!slots.includes(`n${here + 1}`)) slots = work.joinSlots(slots, `n${here + 1}`);
    }
    for (; here > count; here--) {
      ring.remove(`n${here}`);
      slots = work.leaveSlots(slots, `n${here}`);
    }
    if (way === "ring") return keys.map((key) => ring.owner(key) ?? "");
    return keys.map((key) => slots[work.slotOf(work.hashKey(key)) % slotCount] ?? "");
  });
}

/** A ring as it can be seen: who owns each piece of the circle, and how many keys each node has, 1 being the fair share. */
export interface RingView {
  readonly pieces: readonly string[];
  readonly shares: { readonly [node: string]: number };
}

const [pieceCount, keyCount] = [720, 8_000];

function ring(
  work: Exercise,
  { nodes, points }: { readonly nodes: readonly string[]; readonly points: number },
): RingView {
  const made = work.createRing(points);
  for (const node of nodes) made.add(node);
  const pieces: string[] = Array.from({ length: pieceCount }, () => "");
  const counts = new Map(nodes.map((node) => [node, 0]));
  for (const key of keysOf(keyCount)) {
    const owner = made.owner(key) ?? "";
    pieces[Math.floor((work.hashKey(key) / 2 ** 32) * pieceCount)] ||= owner;
    counts.set(owner, (counts.get(owner) ?? 0) + 1);
  }
  const shares = [...counts].map(([node, count]) => [node, (count * nodes.length) / keyCount]);
  return { pieces, shares: Object.fromEntries(shares) };
}

/** The shards of a table in the order of their keys: how many rows each has, and how many of the last 100 orders it took. */
export type Shards = readonly { readonly rows: number; readonly hot: number }[];

const rowsToSplit = 500;

/** Orders come with ascending numbers, and a shard is split when it has 500 rows. */
function orders(
  work: Exercise,
  { count, isSalted }: { readonly count: number; readonly isSalted: boolean },
): Shards {
  const store = work.createRangeStore();
  const hot = new Map<string, number>();
  for (let i = 0; i < count; i++) {
    const key = `order:${String(i).padStart(6, "0")}`;
    const shard = store.put(isSalted ? work.saltedKey(key, 8) : key, "");
    if (i >= count - 100) hot.set(shard, (hot.get(shard) ?? 0) + 1);
    const full =
      i % 50 === 49 && i < count - 100 ? store.shards().filter((it) => it.rowCount >= rowsToSplit) : [];
    for (const it of full) store.split(it.shard);
  }
  return store.shards().map(({ shard, rowCount }) => ({ rows: rowCount, hot: hot.get(shard) ?? 0 }));
}

export const computations = { places, ring, orders };

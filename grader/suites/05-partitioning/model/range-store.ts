import { assertEqual, assertThat, type Choices, type ObjectModel, vary } from "#engine/testkit/index.ts";
import { canonical } from "#lib/sim";
import { formatComparison, formatValue } from "#lib/trace";
import type { Exercise, Range, RangeStore, ShardId } from "#protocol/05-partitioning";
import { anomalies } from "../rules.ts";
import { drawRange, drawRangeKeys, formatKey, formatRange, isInRange } from "./keys.ts";

interface ExpectedShard extends Range {
  readonly shard: ShardId;
}

/** The operations that a test uses, in addition to put, get, delete and scan. */
export interface RangeStoreFeatures {
  readonly hasSplits?: boolean;
  readonly hasMerges?: boolean;
  readonly checksShardsRead?: boolean;
}

/** The contract of a range store: one table of rows, and a list of boundaries. */
export class RangeStoreModel implements ObjectModel {
  readonly events = {
    put: { weight: 4, run: () => this.#put(this.#pickKey()) },
    putAll: {
      weight: 0.5,
      run: () => this.#random.visitEach(this.#random.shuffle(this.#keys), (key) => this.#put(key)),
    },
    get: { weight: 2, run: () => this.#get(this.#pickKey()) },
    delete: { weight: 2, run: () => this.#delete(this.#pickKey()) },
    emptyShard: {
      weight: 0.7,
      run: () =>
        this.#random.visitEach(this.#listKeys(this.#random.pick(this.#shards)), (key) => this.#delete(key)),
    },
    scan: { weight: 3, run: () => this.#scan(this.#pickRange()) },
    split: {
      weight: 4,
      isEnabled: () => !!this.#features.hasSplits,
      run: () => this.#split(this.#pickShard()),
    },
    merge: {
      weight: 1.5,
      isEnabled: () => !!this.#features.hasMerges,
      run: () => this.#merge(this.#pickShard()),
    },
    listShards: { weight: 1, run: () => this.#checkShards("") },
  };
  readonly #random: Choices;
  readonly #features: RangeStoreFeatures;
  readonly #store: RangeStore;
  readonly #keys: readonly string[];
  readonly #values = ["v1", "v2", "v3"].map(vary);
  readonly #rows = new Map<string, string>();
  readonly #shards: ExpectedShard[];
  readonly #usedIds: ShardId[];

  constructor(work: Exercise, random: Choices, features: RangeStoreFeatures) {
    this.#random = random;
    this.#features = features;
    this.#store = work.createRangeStore();
    this.#keys = drawRangeKeys(random, random.size(3, 80));
    const shard = this.#store.shards()?.[0]?.shard;
    assertThat(
      typeof shard === "string",
      anomalies.wrongShardList,
      "a new store has no shard with an ID. Expected a single, unbounded one",
    );
    this.#shards = [{ shard, from: null, to: null }];
    this.#usedIds = [shard];
    this.#checkShards(" when it is new");
  }

  /** Picks a key, and often one that is a boundary between two shards. */
  #pickKey(): string {
    const random = this.#random;
    return (random.chance(0.3) ? random.pick(this.#shards).from : null) ?? random.pick(this.#keys);
  }

  /** The tests of splits and merges scan everything, so that a wrong choice of shards fails its own step instead. */
  #pickRange(): Range {
    const { hasSplits, checksShardsRead } = this.#features;
    if (hasSplits && !checksShardsRead) return { from: null, to: null };
    return drawRange(this.#random, () => this.#pickKey());
  }

  /** Picks the ID of a shard, which may no longer exist or never have existed. */
  #pickShard(): ShardId {
    const random = this.#random;
    return random.chance(0.15)
      ? random.pick([...this.#usedIds, "no such shard"])
      : random.pick(this.#shards).shard;
  }

  #listKeys(range: Range): string[] {
    return [...this.#rows.keys()].filter((key) => isInRange(range, key)).sort();
  }

  #put(key: string): void {
    const value = this.#random.pick([...this.#values, ""]);
    const owner = this.#shards.find((shard) => isInRange(shard, key)) as ExpectedShard;
    const actual = this.#store.put(key, value);
    this.#rows.set(key, value);
    if (actual === owner.shard) return;
    const isShard = this.#shards.some(({ shard }) => shard === actual);
    const label = `the shard that put returned for ${formatKey(key)}, which is in the range ${formatRange(owner)}`;
    assertEqual(
      actual,
      owner.shard,
      (isShard ? anomalies.misplacedKey : anomalies.invalidResult).of(key),
      label,
    );
  }

  #get(key: string): void {
    assertEqual(
      this.#store.get(key),
      this.#rows.get(key) ?? null,
      anomalies.wrongValue.of(key),
      `get(${formatKey(key)})`,
    );
  }

  #delete(key: string): void {
    assertEqual(
      this.#store.delete(key),
      this.#rows.delete(key),
      anomalies.wrongValue.of(key),
      `the result of delete(${formatKey(key)})`,
    );
  }

  #scan(range: Range): void {
    const scan = this.#store.scan(range.from, range.to);
    const rows = this.#listKeys(range).map((key) => [key, this.#rows.get(key)]);
    assertEqual(scan?.rows, rows, anomalies.wrongScan, `the rows of a scan ${formatRange(range)}`);
    // If the only shard has some of the rows, then even a scan that never skips a shard must list exactly that one.
    const needsOnlyShard = this.#shards.length === 1 && rows.length > 0;
    if (!this.#features.checksShardsRead && !needsOnlyShard) return;
    // If two ranges share any key, they share the greater of their lower bounds.
    const shards = this.#shards.filter((shard) =>
      [shard.from ?? "", range.from ?? ""].some((key) => isInRange(shard, key) && isInRange(range, key)),
    );
    assertEqual(
      scan.shards?.toSorted(),
      shards.map(({ shard }) => shard).sort(),
      anomalies.wrongShardsRead,
      `the shards that a scan ${formatRange(range)} read`,
    );
  }

  #split(id: ShardId): void {
    const index = this.#shards.findIndex(({ shard }) => shard === id);
    const parent = this.#shards[index];
    const keys = parent ? this.#listKeys(parent) : [];
    const right = this.#store.split(id);
    const summary = `split(${id}), ${parent ? `whose row count is ${keys.length}` : "which doesn't exist"}`;
    if (!parent || keys.length < 2) {
      assertEqual(right, null, anomalies.invalidResult.of(id), `the result of ${summary}`);
      return this.#checkShards(` after ${summary}`);
    }
    assertThat(
      typeof right === "string" && !this.#usedIds.includes(right),
      anomalies.reusedShardId.of(id, right ?? undefined),
      `the result of ${summary}: expected an ID that has never been used, got ${formatValue(right)}`,
    );
    const medians = [keys[Math.floor(keys.length / 2)], keys[Math.ceil(keys.length / 2)]];
    const boundary = this.#store.shards().find(({ shard }) => shard === right)?.from;
    assertThat(
      typeof boundary === "string" && medians.includes(boundary),
      anomalies.unevenSplit.of(id, right),
      `after ${summary}, expected ${right} to start at the median, ${formatComparison(boundary, medians[0])}`,
    );
    this.#usedIds.push(right);
    this.#shards.splice(
      index,
      1,
      { ...parent, to: boundary },
      { shard: right, from: boundary, to: parent.to },
    );
    this.#checkShards(` after split(${id})`);
  }

  #merge(id: ShardId): void {
    const index = this.#shards.findIndex(({ shard }) => shard === id);
    const [left, right] = index === -1 ? [] : this.#shards.slice(index);
    const state = left ? `which has ${right ? "a" : "no"} right neighbor` : "which doesn't exist";
    assertEqual(
      this.#store.merge(id),
      right !== undefined,
      anomalies.invalidResult.of(id),
      `the result of merge(${id}), ${state}`,
    );
    if (left && right) this.#shards.splice(index, 2, { ...left, to: right.to });
    this.#checkShards(` after merge(${id})`);
  }

  #checkShards(when: string): void {
    const keys = [...this.#rows.keys()];
    const expected = this.#shards.map((shard) => {
      return { ...shard, rowCount: keys.filter((key) => isInRange(shard, key)).length };
    });
    const actual = this.#store
      .shards()
      .map(({ shard, from, to, rowCount }) => ({ shard, from, to, rowCount }));
    if (canonical(actual) === canonical(expected)) return;
    // A wrong list alone does no harm, so look for lost rows and uncovered keys first.
    this.#scan({ from: null, to: null });
    const isCovered = (key: string) => actual.filter((shard) => isInRange(shard, key)).length === 1;
    const uncovered = this.#keys.find((key) => !isCovered(key));
    const anomaly = uncovered === undefined ? anomalies.wrongShardList : anomalies.gap.of(uncovered);
    assertEqual(actual, expected, anomaly, `the store's shards${when}`);
  }

  finish(): void {
    this.#scan({ from: null, to: null });
    for (const key of this.#keys) this.#get(key);
    this.#checkShards("");
    if (!this.#features.hasMerges) return;
    this.#merge("no such shard");
    this.#mergeAll();
  }

  /** Merges the shards from left to right, and empties every other one first, since random merges seldom meet one. */
  #mergeAll(): void {
    const [first, ...others] = this.#shards as [ExpectedShard, ...ExpectedShard[]];
    for (const [i, shard] of others.entries()) {
      if (i % 2 === 0) for (const key of this.#listKeys(shard)) this.#delete(key);
      this.#merge(first.shard);
    }
  }
}

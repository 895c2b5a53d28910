import type { Exercise, StoreConfig } from "#protocol/16-nosql-models";
import { mark, type StoreClass, StoreHarness, valuePattern } from "./store-harness.ts";

/** A store with levels, for the rules and the counts that are made for a `Store`. */
export function leveled({ LeveledStore }: Exercise, growth: number): StoreClass {
  return class extends LeveledStore {
    constructor({ memtableSize }: StoreConfig) {
      super({ memtableSize, growth });
    }
  };
}

export const keyAt = (i: number, keyCount: number) => `k${(i * 37) % keyCount}`;

/** Puts so many keys in turn. `counts` says how many pairs the store has written for each put. */
export function filled(Store: StoreClass, config: StoreConfig, keyCount: number, putCount: number) {
  const n1 = new StoreHarness(Store, config);
  const counts = Array.from({ length: putCount }, (_, i) => {
    n1.written.length = 0;
    n1.put(keyAt(i, keyCount), mark(i));
    return n1.written.join("").match(valuePattern)?.length ?? 0;
  });
  return { n1, counts };
}

/** What Puts and Gets cost a store, in pairs and segments. */
export interface Burden {
  /** How many pairs it writes for each Put, on average. */
  readonly written: number;
  /** How many pairs it writes for the Put that costs the most. */
  readonly writtenAtOnce: number;
  /** How many segments it reads at most to find that a key isn't there. */
  readonly read: number;
}

export function burdenOf(Store: StoreClass): Burden {
  const [keyCount, putCount] = [500, 1_000];
  const { n1, counts } = filled(Store, { memtableSize: 4, mostSegments: 8 }, keyCount, putCount);
  const reads = Array.from({ length: keyCount }, (_, i) => n1.get(`k${i}x`).readCount);
  return {
    written: counts.reduce((a, b) => a + b, 0) / putCount,
    writtenAtOnce: Math.max(...counts),
    read: Math.max(...reads),
  };
}

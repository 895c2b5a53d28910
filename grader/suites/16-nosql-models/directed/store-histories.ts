/* Directed runs for any LSM tree, in which a tombstone has to hide a value that lies far below it. */

import { checkDirectedRuns, fail, vary } from "#engine/testkit/index.ts";
import { formatComparison, formatValue } from "#lib/trace";
import type { Entry, StoreConfig } from "#protocol/16-nosql-models";
import { classifyBadRead, type StoreClass, StoreHarness } from "./store-harness.ts";

const keyCount = 16;
const getKey = (index: number) => vary(`k${10 + index}`);
const loadOrders = {
  ascending: (i: number) => i,
  descending: (i: number) => keyCount - 1 - i,
  scattered: (i: number) => (i * 7) % keyCount,
};

/** The operations that follow the load. With a memtable of two keys, each pair of Puts is one flush. */
const endings: { readonly [description: string]: () => Entry[] } = {
  "every key is deleted or overwritten in turn": () =>
    Array.from({ length: keyCount }, (_, i) => [getKey((i * 5) % keyCount), i % 3 === 2 ? `new ${i}` : null]),
  // The last flush overlaps the SSTable with the tombstone, but not the one with the old value.
  "the last key is deleted, and then new keys are written beyond it": () => [
    [getKey(keyCount - 1), null],
    ...["z4", "z2", "z3"].map((key): Entry => [vary(key), key]),
  ],
  "the first key is deleted, and then new keys are written before it": () => [
    [getKey(0), null],
    ...["a1", "a2", "a3"].map((key): Entry => [vary(key), key]),
  ],
};

/** Loads a store in several orders, and reads every key after each later Put, and after a restart if `restarts` is set. */
export function checkHistories(Store: StoreClass, config: StoreConfig, restarts: boolean): void {
  checkDirectedRuns(
    Object.entries(loadOrders).flatMap(([order, getIndex]) =>
      Object.entries(endings).map(([description, createPuts]) => (run) => {
        run.step(`${keyCount} keys are written in ${order} order, and then ${description}`);
        const n1 = new StoreHarness(Store, config);
        const expected = new Map<string, string | null>();
        const put = (key: string, value: string | null) => {
          n1.put(key, value);
          expected.set(key, value);
        };
        for (let i = 0; i < keyCount; i++) put(getKey(getIndex(i)), `old ${i}`);
        for (const [key, value] of createPuts()) {
          put(key, value);
          if (restarts) n1.crashAndRestart();
          checkValues(
            n1,
            expected,
            `a Put of ${key} = ${formatValue(value)}${restarts ? " and a restart" : ""}`,
          );
        }
      }),
    ),
  );
}

/** With a memtable of two keys and a size ratio of 2, these fill five levels. */
const deepKeyCount = 80;

/** Deletes every key of a deep tree, so that tombstones pass through levels that lack their keys on the way to the values. */
export function checkDeepHistories(Store: StoreClass, config: StoreConfig): void {
  const strides = { ascending: 1, scattered: 37 };
  checkDirectedRuns(
    Object.entries(strides).map(([order, stride]) => (run) => {
      run.step(`${deepKeyCount} keys are written in ${order} order, and then deleted in another`);
      const n1 = new StoreHarness(Store, config);
      for (let i = 0; i < deepKeyCount; i++) n1.put(getKey((i * stride) % deepKeyCount), `old ${i}`);
      const deleted = new Map<string, null>();
      for (let i = 0; i < deepKeyCount; i++) {
        const key = getKey((i * 23) % deepKeyCount);
        n1.put(key, null);
        deleted.set(key, null);
        if (deleted.size % 20 === 0) checkValues(n1, deleted, `${deleted.size} deletes`);
      }
    }),
  );
}

function checkValues(n1: StoreHarness, expected: ReadonlyMap<string, string | null>, latest: string): void {
  for (const [key, value] of expected) {
    const actual = n1.get(key).value;
    if (actual === value) continue;
    fail(
      classifyBadRead(key, value, actual),
      `after ${latest}, the value of ${JSON.stringify(key)}: expected ${formatComparison(actual, value)}`,
    );
  }
}

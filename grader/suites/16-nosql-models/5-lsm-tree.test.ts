import { describe, test } from "vitest";
import { assertThat, type Choices, checkProperty, fuzz, largeCount, vary } from "#engine/testkit/index.ts";
import type { Exercise } from "#protocol/16-nosql-models";
import * as work from "#work/16-nosql-models";
import { checkManyKeys } from "./directed/large-store.ts";
import { checkStoreCrashes } from "./directed/store-crashes.ts";
import { makeMarker, StoreHarness } from "./directed/store-harness.ts";
import { checkHistories } from "./directed/store-histories.ts";
import { checkStore, type StoreSetup } from "./model/store.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

const { LsmStore }: Exercise = work;

/** A limit so high that compaction never runs. */
const maxSSTables = 10_000;

function drawSetup(random: Choices, isLarge = false): StoreSetup {
  const memtableSize = isLarge ? random.pick([1, 2, 2, 40]) : random.between(1, 4);
  return {
    Store: LsmStore,
    config: { memtableSize, maxSSTables },
    description: `memtableSize = ${memtableSize}`,
    maxWritesPerValue: 2,
    keyCount: isLarge ? 110 : memtableSize + random.between(1, 6),
  };
}

describe("Step 1: The memtable and SSTables", () => {
  test("the memtable is flushed only when it is full", () => {
    const n1 = new StoreHarness(LsmStore, { memtableSize: 4, maxSSTables });
    for (let i = 0; i < 80; i++) n1.put(vary(`k${i}`), makeMarker(i));
    const writeCount = n1.written.filter((write) => write.includes("«")).length;
    assertThat(
      writeCount <= 100,
      anomalies.writeAmplification,
      `80 keys were written with memtableSize = 4. The store made ${writeCount} disk ` +
        "writes containing values; expected at most 100, for 80 WAL appends and 20 SSTables",
    );
  });

  test("a Get returns the latest write, and a tombstone hides older values", () => {
    checkHistories(LsmStore, { memtableSize: 2, maxSSTables }, false);
    checkStore(drawSetup, "replies", 18);
  });
});

describe("Step 2: Crash recovery", () => {
  test("each value is written twice, and survives a restart", () => checkStore(drawSetup, "layout", 20));

  test("an acknowledged write survives a crash at any point", () => {
    checkHistories(LsmStore, { memtableSize: 3, maxSSTables }, true);
    checkProperty((random) => checkStoreCrashes(random, drawSetup(random)), { runs: 4 });
    checkStore(drawSetup, "crashes", 30);
  });

  test("a Get returns the latest write despite random crashes", async () => {
    await fuzz(scenarios.sstables, work, { minCompleted: 6 });
  });

  test("a store with hundreds of SSTables recovers them in order", () =>
    checkStore(drawSetup, "layout", 3, { isLarge: true }));

  test("a store may have any number of SSTables, of any size", () => {
    checkManyKeys(LsmStore, { memtableSize: 1, maxSSTables }, largeCount);
    // This leaves one full SSTable, and a memtable that is almost full.
    checkManyKeys(LsmStore, { memtableSize: largeCount, maxSSTables }, 2 * largeCount - 1);
  });
});

describe("Costs and conventions", () => {
  test("recovery reads no SSTables", () => checkStore(drawSetup, "layout", 6, { gradesMinorRules: true }));
});

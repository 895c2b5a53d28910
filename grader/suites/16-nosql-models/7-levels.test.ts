import { describe, test } from "vitest";
import {
  assertEqual,
  assertThat,
  type Choices,
  checkProperty,
  fail,
  fuzz,
  largeCount,
  vary,
} from "#engine/testkit/index.ts";
import type { Exercise } from "#protocol/16-nosql-models";
import * as work from "#work/16-nosql-models";
import { checkManyKeys } from "./directed/large-store.ts";
import { fillStore, makeKey, withSizeRatio } from "./directed/levels.ts";
import { checkStoreCrashes } from "./directed/store-crashes.ts";
import { countMatches, listMarkers, makeMarker, StoreHarness } from "./directed/store-harness.ts";
import { checkDeepHistories, checkHistories } from "./directed/store-histories.ts";
import { checkStore, type StoreSetup } from "./model/store.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

const exercise: Exercise = work;

const sizeRatio = 2;

const config = { memtableSize: 4, maxSSTables: 1_000 };

function drawSetup(random: Choices, isLarge = false): StoreSetup {
  const memtableSize = isLarge ? 2 : random.between(1, 3);
  // A small ratio builds more than ten levels from few keys.
  const ratio = isLarge ? 1.2 : random.pick([2, 2, 3]);
  return {
    Store: withSizeRatio(exercise, ratio),
    config: { memtableSize, maxSSTables: Infinity },
    description: `memtableSize = ${memtableSize} and sizeRatio = ${ratio}`,
    maxSSTableSize: memtableSize,
    keyCount: isLarge ? 100 : memtableSize * random.pick([2, 4, 4, 7]) + 1,
  };
}

describe("Step 1: Levels", () => {
  test("the leveled store recovers its memtable", () =>
    checkHistories(withSizeRatio(exercise, sizeRatio), { ...config, memtableSize: 100 }, true));
});

describe("Step 2: Merging into a level", () => {
  test("the leveled store handles writes, deletes and restarts, with small SSTables", () => {
    checkHistories(withSizeRatio(exercise, sizeRatio), { ...config, memtableSize: 2 }, false);
    checkDeepHistories(withSizeRatio(exercise, sizeRatio), { ...config, memtableSize: 2 });
    checkStore(drawSetup, "layout", 18);
  });

  test("a store with more than ten levels handles writes, deletes and restarts", () =>
    checkStore(drawSetup, "layout", 2, { isLarge: true }));

  test("the memtable and the SSTables may be any size", () =>
    checkManyKeys(
      withSizeRatio(exercise, sizeRatio),
      { ...config, memtableSize: largeCount },
      2 * largeCount - 1,
    ));
});

/** Level 7 can hold 512 entries, and a key appears at most once per level, so 500 keys never go deeper. */
const maxLevels = 7;

const configText = "with memtableSize = 4 and sizeRatio = 2";

/** Counts overlapping SSTables on the disk, since Bloom filters could hide them from a count of reads. */
function expectDisjointLevels(n1: StoreHarness): void {
  const sstables = [...n1.node.bufferedDisk.records.values()].map((record) =>
    listMarkers(record).map((marker) => makeKey(Number(marker.slice(1, -1)), 500)),
  );
  for (const [key] of sstables) {
    if (key === undefined) continue;
    const covering = sstables.filter((keys) => keys.some((k) => k <= key) && keys.some((k) => k >= key));
    assertThat(
      covering.length <= maxLevels,
      anomalies.overlappingSSTables.of(vary(key)),
      `500 keys were written ${configText}, and ${covering.length} SSTables have key ranges ` +
        `that cover ${vary(key)}; expected at most ${maxLevels}, one per level`,
    );
  }
}

function expectSizeRatioRespected(work: Exercise): void {
  const { n1 } = fillStore(withSizeRatio(work, 16), config, 200, 200, vary("k"));
  const max = Math.max(...Array.from({ length: 200 }, (_, i) => n1.get(vary(`k${i}x`)).readCount));
  assertThat(
    max <= 2,
    anomalies.tooManyReads,
    `200 keys fit in two levels with memtableSize = 4 and sizeRatio = 16, but a Get read ${max} SSTables`,
  );
}

describe("Step 3: Choosing what moves down", () => {
  // Every memtable spans all earlier keys, so a flush rewrites all of level 1. What it leaves alone must be deeper.
  test("level 1 doesn't outgrow its capacity", () => {
    const n1 = new StoreHarness(withSizeRatio(exercise, 8), config);
    let keyCount = 0;
    for (let flush = 0; flush < 24; flush++) {
      n1.written.length = 0;
      for (const key of [
        `a${999 - flush}`,
        `m${(flush * 7) % 24}`,
        `n${(flush * 11) % 24}`,
        `z${100 + flush}`,
      ])
        n1.put(vary(key), makeMarker(keyCount++));
      if (keyCount > 32 && new Set(listMarkers(n1.written)).size < keyCount) return;
    }
    fail(
      anomalies.oversizedLevel,
      "with memtableSize = 4 and sizeRatio = 8, level 1 holds at most 32 entries, " +
        `but every flush from there up to ${keyCount} keys rewrote the whole store. ` +
        "Expected some SSTables to have moved to level 2, and to be left alone there",
    );
  });

  test("a Get reads at most one SSTable per level", () => {
    const { n1 } = fillStore(withSizeRatio(exercise, sizeRatio), config, 500, 500, vary("k"));
    for (const context of [
      `500 keys were written ${configText}`,
      "500 keys were written, and the store restarted",
    ]) {
      for (let i = 0; i < 500; i += 5) {
        const key = vary(makeKey(i, 500));
        const { value, readCount } = n1.get(key);
        assertEqual(value, makeMarker(i), anomalies.lostWrite.of(key), `${context}. The value of ${key}`);
        for (const [name, count] of [
          [key, readCount],
          [`${key}x`, n1.get(`${key}x`).readCount],
        ] as const)
          assertThat(
            count <= maxLevels,
            anomalies.tooManyReads,
            `${context}. A Get of ${name} read ${count} SSTables; expected at most ${maxLevels}, one per level`,
          );
      }
      n1.crashAndRestart();
    }
    expectDisjointLevels(n1);
    expectSizeRatioRespected(exercise);
  });

  test("no single Put rewrites more than a few SSTables", () => {
    const { counts } = fillStore(withSizeRatio(exercise, sizeRatio), config, 500, 500, vary("k"));
    assertEqual(
      counts.slice(0, 3),
      [1, 1, 1],
      anomalies.writeAmplification,
      `three keys were written to an empty store ${configText}. The number of entries written to disk for each, including the WAL`,
    );
    const max = Math.max(...counts);
    assertThat(
      max <= 100,
      anomalies.writeStall,
      `500 keys were written ${configText}, ` +
        `and Put number ${counts.indexOf(max) + 1} alone wrote ${max} entries to disk; expected at most 100`,
    );
  });

  test("write amplification is bounded", () => {
    const { counts } = fillStore(withSizeRatio(exercise, sizeRatio), config, 100, 1_000, vary("k"));
    const average = counts.reduce((a, b) => a + b, 0) / counts.length;
    assertThat(
      average <= 15,
      anomalies.writeAmplification,
      `100 keys were written ten times each ${configText}. ` +
        `The average Put wrote ${average.toFixed(1)} entries to disk; expected at most 15`,
    );
  });

  test("most deleted keys are purged from the disk", () => {
    const n1 = new StoreHarness(withSizeRatio(exercise, sizeRatio), config);
    for (let i = 0; i < 500; i += 10)
      for (const value of [makeMarker(i), null])
        for (let j = i; j < i + 10; j++) n1.put(vary(`ghost ${j}.`), value);
    const left = countMatches([n1.disk], /ghost \d+\./g).size;
    assertThat(
      left <= 100,
      anomalies.spaceAmplification,
      `500 keys were written and deleted, ten at a time, ${configText}, but ${left} of them still appear on disk; expected at most 100`,
    );
  });

  test("a crash during leveled compaction loses nothing", () => {
    checkHistories(withSizeRatio(exercise, sizeRatio), { ...config, memtableSize: 3 }, true);
    checkProperty((random) => checkStoreCrashes(random, drawSetup(random)), { runs: 10 });
    checkStore(drawSetup, "crashes", 15);
  });

  test("a Get returns the latest write despite leveled compactions and random crashes", async () => {
    await fuzz(scenarios.leveled, work, { minCompleted: 7 });
  });
});

describe("Costs and conventions", () => {
  test("recovery reads no SSTables", () => checkStore(drawSetup, "layout", 6, { gradesMinorRules: true }));
});

import { describe, test } from "vitest";
import {
  assertEqual,
  assertInputsUnchanged,
  assertThat,
  type Choices,
  checkProperty,
  createMany,
  drawKeys,
  fuzz,
  largeCount,
  vary,
} from "#engine/testkit/index.ts";
import type { Anomaly } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Entry, Exercise, SSTable } from "#protocol/16-nosql-models";
import * as work from "#work/16-nosql-models";
import { checkStoreCrashes } from "./directed/store-crashes.ts";
import {
  countMatches,
  makeMarker,
  type StoreClass,
  StoreHarness,
  valuePattern,
} from "./directed/store-harness.ts";
import { checkHistories } from "./directed/store-histories.ts";
import { checkStore, type StoreSetup } from "./model/store.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

const { LsmStore, compact }: Exercise = work;

/** Returns the anomaly that it is if a compaction's output differs from the expected one. */
function classifyOutput(output: SSTable, newest: SSTable, expected: SSTable): Anomaly {
  if (!Array.isArray(output)) return anomalies.malformedResult;
  const serialize = (entries: SSTable) => new Set(entries.map((entry) => JSON.stringify(entry)));
  const actual = serialize(output);
  const allowed = serialize(newest);
  const required = serialize(expected);
  const isCorrect =
    [...actual].every((entry) => allowed.has(entry)) && [...required].every((entry) => actual.has(entry));
  if (!isCorrect) return anomalies.wrongCompaction;
  return output.length > expected.length ? anomalies.spaceAmplification : anomalies.malformedResult;
}

function drawSSTables(random: Choices, keys: readonly string[]): SSTable[] {
  const drawSSTable = (age: number) =>
    keys
      .filter(() => random.chance(0.5))
      .map((key): Entry => [key, random.pick([`v${age}`, `v${age}`, null, ""])]);
  return random.list(1, 12, drawSSTable, "logarithmic");
}

function drawSetup(random: Choices, isLarge = false): StoreSetup {
  const memtableSize = random.between(1, 3);
  const maxSSTables = random.pick(isLarge ? [5, 12] : [1, 2, 2, 3, 3, 4, 5]);
  return {
    Store: LsmStore,
    config: { memtableSize, maxSSTables },
    description: `memtableSize = ${memtableSize} and maxSSTables = ${maxSSTables}`,
    keyCount: isLarge ? 150 : memtableSize + random.pick([1, 3, 6, 12]),
  };
}

describe("Step 1: When a tombstone can go", () => {
  test("compaction keeps only the newest entry for each key", () =>
    checkProperty(
      (random) => {
        const keys = drawKeys(random, random.size(1, 120), { allowUnusual: true }).sort();
        const sstables = drawSSTables(random, keys);
        const hasOlder = random.chance(0.5);
        const entries = sstables.flat();
        const newest = keys.flatMap((key) => entries.filter((entry) => entry[0] === key).slice(0, 1));
        const expected = hasOlder ? newest : newest.filter((entry) => entry[1] !== null);
        const context = `the SSTables ${formatValue(sstables, 300)}, newest first, were compacted with hasOlder = ${hasOlder}`;
        const output = compact(structuredClone(sstables), hasOlder);
        assertEqual(output, expected, classifyOutput(output, newest, expected), `${context}. The output`);
      },
      { runs: 100 },
    ));

  test("compaction accepts any number of SSTables, of any size", () => {
    const entries = createMany((i): Entry => [vary(`k${10_000 + i}`), `v${i}`]);
    const check = (sstables: SSTable[], inputs: string) => {
      const output = compact(structuredClone(sstables), false);
      assertEqual(output, entries, classifyOutput(output, entries, entries), `the compaction of ${inputs}`);
    };
    check([entries], `one SSTable with ${largeCount} entries`);
    check(
      entries.map((entry) => [entry]),
      `${largeCount} SSTables with one entry each`,
    );
  });
});

const large = { memtableSize: 4, maxSSTables: 8 };

const putCount = 1_000;

function fillStore(Store: StoreClass, putsPerRestart = Infinity): StoreHarness {
  const n1 = new StoreHarness(Store, large);
  for (let i = 0; i < putCount; i++) {
    n1.put(vary(`k${(i * 7) % putCount}`), makeMarker(i));
    if ((i + 1) % putsPerRestart !== 0) continue;
    // No writes are lost in this crash, so recovery gives the store no reason to rewrite anything.
    n1.crashAndRestart("all");
  }
  return n1;
}

function expectLowWriteAmplification(n1: StoreHarness, text: string): void {
  const counts = countMatches(n1.written, valuePattern);
  const average = [...counts.values()].reduce((a, b) => a + b, 0) / putCount;
  assertThat(
    average <= 10,
    anomalies.writeAmplification,
    `1,000 keys were written with memtableSize = 4 and maxSSTables = 8${text}. ` +
      `Each value went to disk ${average.toFixed(1)} times on average; expected at most 10`,
  );
}

function expectPurged(n1: StoreHarness, text: string): void {
  const ghost = vary("ghost");
  n1.put(ghost, "«1»");
  n1.put("k1", "v1");
  n1.put(ghost, null);
  for (const key of ["k2", "k3", "k4"]) n1.put(key, "v1");
  assertThat(
    !n1.disk.includes("«1»") && !n1.disk.includes("ghost"),
    anomalies.spaceAmplification.of(ghost),
    `${text}. The key ${ghost} was written and deleted, and four other keys followed, ` +
      `but ${n1.disk.includes("«1»") ? "its old value" : "its tombstone"} is still on disk`,
  );
  for (const key of ["k1", "k2", "k3", "k4"])
    assertEqual(
      n1.get(key).value,
      "v1",
      anomalies.lostWrite.of(key),
      `${text}. After ${ghost} was deleted and k1 to k4 were written, the value of ${key}`,
    );
}

describe("Step 2: Size-tiered compaction", () => {
  test("compaction limits the number of SSTables", () => checkStore(drawSetup, "layout", 40));

  test("large SSTables keep their tombstones and their order", () =>
    checkStore(drawSetup, "layout", 2, { isLarge: true }));

  // With a limit of one SSTable, every flush is a major compaction, which must leave no garbage.
  test("a major compaction leaves no trace of a deleted key", () => {
    const config = { memtableSize: 2, maxSSTables: 1 };
    const text = "the store has maxSSTables = 1 and memtableSize = 2";
    expectPurged(new StoreHarness(LsmStore, config), text);

    const emptied = new StoreHarness(LsmStore, config);
    for (const value of ["v1", null]) for (const key of ["k1", "k2"]) emptied.put(key, value);
    expectPurged(emptied, `${text}, and its only SSTable was empty after k1 and k2 were deleted`);

    const large = new StoreHarness(LsmStore, config);
    for (let i = 0; i < 30; i++) large.put(`m${i}`, "v1");
    expectPurged(large, `${text}, and its only SSTable held 30 keys`);
  });

  test("write amplification is bounded", () => {
    expectLowWriteAmplification(fillStore(LsmStore), "");
    expectLowWriteAmplification(fillStore(LsmStore, 40), ", restarting after every 40 keys");
  });
});

describe("Step 3: Bloom filters", () => {
  test("a Get skips SSTables that can't contain the key", () => {
    const n1 = fillStore(LsmStore);
    for (const text of ["", ", and the store restarted"]) {
      let presentReads = 0;
      let absentReads = 0;
      for (let i = 0; i < 200; i++) {
        const { value, readCount } = n1.get(vary(`k${i * 5}`));
        assertThat(
          value?.startsWith("«") ?? false,
          anomalies.lostWrite.of(vary(`k${i * 5}`)),
          `1,000 keys were written${text}, but a Get of ${vary(`k${i * 5}`)} returned ${formatValue(value ?? null)}`,
        );
        presentReads += readCount;
        absentReads += n1.get(vary(`k${i * 5}x`)).readCount;
      }
      const context = `1,000 keys were written with maxSSTables = 8${text}`;
      assertThat(
        absentReads <= 48,
        anomalies.readAmplification,
        `${context}. Looking up 200 absent keys took ${absentReads} disk reads; expected at most 48`,
      );
      assertThat(
        presentReads <= 248,
        anomalies.readAmplification,
        `${context}. Looking up 200 existing keys took ${presentReads} disk reads; expected at most 248`,
      );
      n1.crashAndRestart();
    }
  });

  test("a crash during compaction loses nothing", () => {
    checkHistories(LsmStore, { memtableSize: 3, maxSSTables: 3 }, true);
    checkProperty((random) => checkStoreCrashes(random, drawSetup(random)), { runs: 25 });
    checkStore(drawSetup, "crashes", 20);
  });

  test("a Get returns the latest write despite compactions and random crashes", async () => {
    await fuzz(scenarios.compaction, work, { minCompleted: 7 });
  });
});

describe("Costs and conventions", () => {
  test("recovery reads no SSTables", () => checkStore(drawSetup, "layout", 6, { gradesMinorRules: true }));

  test("compact doesn't modify its inputs", () =>
    checkProperty(
      (random) => {
        const sstables = drawSSTables(random, drawKeys(random, random.size(1, 20)).sort());
        assertInputsUnchanged("compact", compact, sstables, random.chance(0.5));
      },
      { runs: 40 },
    ));
});

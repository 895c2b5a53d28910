import { test } from "vitest";
import type { Exercise } from "#protocol/16-nosql-models";
import * as work from "#work/16-nosql-models";
import { assertEqual, assertThat, fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import { filled, keyAt, leveled } from "./unit/levels.ts";
import {
  deletedStaysDeleted,
  findsWhatIsStored,
  startsWithoutSegments,
  survivesCrashes,
} from "./unit/store.ts";
import { mark, StoreHarness, timesIn } from "./unit/store-harness.ts";

const exercise: Exercise = work;

test("a store with levels answers as a store without levels (invariant 9)", () => {
  const Store = leveled(exercise, 2);
  findsWhatIsStored(Store);
  deletedStaysDeleted(Store);
  startsWithoutSegments(Store);
});

const growth = 2;

const config = { memtableSize: 4, mostSegments: 1_000 };

// When the tombstone goes down, the old value is in the next level, or far below.
test("a deleted key has no value while its tombstone moves down (invariant 9)", () => {
  for (const others of [20, 60]) {
    const n1 = new StoreHarness(leveled(exercise, growth), config);
    n1.put("phone", "555");
    for (let i = 0; i < others; i++) n1.put(`${i % 2 === 0 ? "a" : "z"}${i}`, "x");
    n1.put("phone", null);
    for (let i = 1; i <= 60; i++) {
      n1.put(`${i % 2 === 0 ? "b" : "y"}${i}`, "x");
      assertEqual(
        n1.get("phone").value,
        null,
        `phone = 555 was put, then ${others} other keys, and then phone was deleted. ${i} other keys followed. The value of phone (invariant 9)`,
      );
    }
  }
});

/** A level has each key once, and level 7 may have 512 pairs. So with 500 keys, no pair goes down any further. */
const mostLevels = 7;

const text = "with memtableSize = 4 and growth = 2";

function growsAsConfigured(work: Exercise): void {
  const { n1 } = filled(leveled(work, 16), config, 200, 200);
  const most = Math.max(...Array.from({ length: 200 }, (_, i) => n1.get(`k${i}x`).readCount));
  assertThat(
    most <= 2,
    `200 keys were put, with memtableSize = 4 and growth = 16. They fit into two levels, but a Get read ${most} segments (invariant 12)`,
  );
}

test("a Get reads at most one segment of each level (invariant 12)", () => {
  const { n1 } = filled(leveled(exercise, growth), config, 500, 500);
  for (const told of [`500 keys were put, ${text}`, "500 keys were put, and the machine started again"]) {
    for (let i = 0; i < 500; i += 5) {
      const key = keyAt(i, 500);
      const { value, readCount } = n1.get(key);
      assertEqual(value, mark(i), `${told}. The value of ${key} (invariant 9)`);
      for (const [name, count] of [
        [key, readCount],
        [`${key}x`, n1.get(`${key}x`).readCount],
      ] as const)
        assertThat(
          count <= mostLevels,
          `${told}. There are at most ${mostLevels} levels, but a Get of ${name} read ${count} segments. It may read one of each level (invariant 12)`,
        );
    }
    n1.crashAndRestart();
  }
  growsAsConfigured(exercise);
});

test("a Put makes the store write only a few segments (invariant 12)", () => {
  const { counts } = filled(leveled(exercise, growth), config, 500, 500);
  assertEqual(
    counts.slice(0, 3),
    [1, 1, 1],
    `The store is new, ${text}. Three keys were put. How many pairs the store wrote for each, to its log and elsewhere (invariant 10)`,
  );
  const most = Math.max(...counts);
  assertThat(
    most <= 100,
    `500 keys were put, ${text}. For put number ${counts.indexOf(most) + 1}, the store wrote ${most} pairs. At most 100 pairs are allowed (invariant 12)`,
  );
});

test("the store writes each value only a few times (invariant 10)", () => {
  const { counts } = filled(leveled(exercise, growth), config, 100, 1_000);
  const average = counts.reduce((a, b) => a + b, 0) / counts.length;
  assertThat(
    average <= 15,
    `100 keys were put, ten times each, ${text}. For each put, the store wrote ${average.toFixed(1)} pairs on average. At most 15 pairs are allowed (invariant 10)`,
  );
});

test("little is left of deleted keys (invariant 10)", () => {
  const n1 = new StoreHarness(leveled(exercise, growth), config);
  for (let i = 0; i < 500; i += 10)
    for (const value of [mark(i), null]) for (let j = i; j < i + 10; j++) n1.put(`ghost ${j}.`, value);
  const left = timesIn([n1.disk], /ghost \d+\./g).size;
  assertThat(
    left <= 100,
    `500 keys were put and deleted, ${text}. The disk still names ${left} of these keys. At most 100 are allowed (invariant 10)`,
  );
});

test("a crash loses nothing while segments move down (invariant 9)", () =>
  survivesCrashes(leveled(exercise, 2), 1, [
    ["a", "1"],
    ["d", "1"],
    ["b", "1"],
    ["e", "1"],
    ["c", "1"],
    ["f", "1"],
    ["a", "2"],
    ["e", null],
    ["b", "2"],
    ["g", "1"],
    ["d", "2"],
    ["h", "1"],
  ]));

test("a Get returns what was stored last, while segments move down (invariant 9)", async () => {
  await fuzz(scenarios.leveled, work, { minCompleted: 35 });
});

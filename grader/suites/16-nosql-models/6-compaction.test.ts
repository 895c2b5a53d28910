import { test } from "vitest";
import { formatValue } from "#lib/trace";
import type { Exercise, Segment } from "#protocol/16-nosql-models";
import * as work from "#work/16-nosql-models";
import { assertEqual, assertThat, fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import { deletedStaysDeleted, survivesCrashes } from "./unit/store.ts";
import { mark, type StoreClass, StoreHarness, timesIn, valuePattern } from "./unit/store-harness.ts";

const exercise: Exercise = work;

const { Store } = exercise;

test("a merge keeps only the newest pair of each key (invariants 9 and 10)", () => {
  const { mergeSegments } = exercise;
  const segments: readonly Segment[] = [
    [
      ["", "new"],
      ["k10", null],
      ["k9", "new"],
    ],
    [
      ["K", "old"],
      ["k1", "old"],
      ["k10", "old"],
    ],
    [
      ["", "oldest"],
      ["__proto__", "oldest"],
      ["k1", null],
      ["k2", null],
    ],
  ];
  const before = JSON.stringify(segments);
  const all: Segment = [
    ["", "new"],
    ["K", "old"],
    ["__proto__", "oldest"],
    ["k1", "old"],
    ["k10", null],
    ["k2", null],
    ["k9", "new"],
  ];
  const text = `Three segments are merged, with the newest first: ${formatValue(segments, 300)}`;
  assertEqual(
    mergeSegments(segments, true),
    all,
    `${text}. There are older segments. The new segment (invariant 9)`,
  );
  assertEqual(
    mergeSegments(segments, false),
    all.filter(([, value]) => value !== null),
    `${text}. There is no older segment. The new segment (invariant 10)`,
  );
  assertThat(
    JSON.stringify(segments) === before,
    `${text}. mergeSegments has changed a segment, but a segment never changes`,
  );
  assertEqual(
    mergeSegments([[["note", ""]]], false),
    [["note", ""]],
    'The value of note is "", which is no tombstone. There is no older segment. The new segment (invariant 9)',
  );
});

test("a deleted key has no value after a merge (invariant 9)", () => deletedStaysDeleted(Store, 2));

function expectForgotten(n1: StoreHarness, text: string): void {
  const puts: readonly (readonly [string, string | null])[] = [
    ["ghost", "«1»"],
    ["a", "x"],
    ["ghost", null],
    ["b", "x"],
    ["c", "x"],
    ["d", "x"],
  ];
  for (const [key, value] of puts) n1.put(key, value);
  assertThat(
    !n1.disk.includes("«1»") && !n1.disk.includes("ghost"),
    `${text}. ghost was put and deleted, and since then four other keys were put. The disk still has ${n1.disk.includes("«1»") ? "the old value" : "the tombstone"} (invariant 10)`,
  );
  for (const key of ["a", "b", "c", "d"])
    assertEqual(
      n1.get(key).value,
      "x",
      `${text}. Four other keys were put. The value of ${key} (invariant 9)`,
    );
}

// With one segment at most, everything is merged each time, so nothing old may be left.
test("when all segments are merged, nothing is left of a deleted key (invariant 10)", () => {
  const config = { memtableSize: 2, mostSegments: 1 };
  const text = "mostSegments is 1, and memtableSize is 2";
  expectForgotten(new StoreHarness(Store, config), text);

  const emptied = new StoreHarness(Store, config);
  for (const value of ["x", null]) for (const key of ["a", "b"]) emptied.put(key, value);
  expectForgotten(emptied, `${text}. a and b were put and deleted, so that the only segment was empty`);

  const large = new StoreHarness(Store, config);
  for (let i = 0; i < 30; i++) large.put(`k${i}`, "x");
  expectForgotten(large, `${text}. 30 keys were put, so that the only segment was large`);
});

// Each segment has one value of every key, so the values tell how many segments there are.
test("the store keeps few old values (invariant 10)", () => {
  const config = { memtableSize: 10, mostSegments: 3 };
  const n1 = new StoreHarness(Store, config);
  for (let i = 0; i < 400; i++) {
    n1.put(`k${i % 10}`, mark(i));
    const most = 10 * config.mostSegments + config.memtableSize;
    const kept = timesIn([n1.disk], valuePattern).size;
    assertThat(
      kept <= most,
      `Ten keys were put again and again, ${i + 1} times in all. The disk now has ${kept} values of these keys. Three segments and the log can have at most ${most} (invariant 10)`,
    );
  }
  for (let i = 390; i < 400; i++)
    assertEqual(
      n1.get(`k${i % 10}`).value,
      mark(i),
      `Ten keys were put 40 times each. The value of k${i % 10} (invariant 9)`,
    );
});

const large = { memtableSize: 4, mostSegments: 8 };

const putCount = 1_000;

function filled(Store: StoreClass, putsInOneLife = Infinity): StoreHarness {
  const n1 = new StoreHarness(Store, large);
  for (let i = 0; i < putCount; i++) {
    n1.put(`k${(i * 7) % putCount}`, mark(i));
    if ((i + 1) % putsInOneLife !== 0) continue;
    // The disk loses nothing, so the store has no reason to write a value again.
    n1.crashAndRestart("all");
  }
  return n1;
}

function expectFewWrites(n1: StoreHarness, text: string): void {
  const times = timesIn(n1.written, valuePattern);
  const average = [...times.values()].reduce((a, b) => a + b, 0) / putCount;
  assertThat(
    average <= 10,
    `1,000 keys were put, with memtableSize = 4 and mostSegments = 8${text}. The store wrote each value ${average.toFixed(1)} times on average. At most 10 times are allowed (invariant 10)`,
  );
}

test("the store writes each value only a few times (invariant 10)", () => {
  expectFewWrites(filled(Store), "");
  expectFewWrites(filled(Store, 40), ", and the machine started again after every 40 keys");
});

test("a Get reads only segments that may have the key (invariant 11)", () => {
  const n1 = filled(Store);
  for (const text of ["", ", and the machine has started again since then"]) {
    let [foundCount, lostCount] = [0, 0];
    for (let i = 0; i < 200; i++) {
      const { value, readCount } = n1.get(`k${i * 5}`);
      assertThat(
        value?.startsWith("«") ?? false,
        `1,000 keys were put${text}. k${i * 5} was not found (invariant 9)`,
      );
      foundCount += readCount;
      lostCount += n1.get(`x${i}`).readCount;
    }
    const told = `1,000 keys were put, with mostSegments = 8${text}`;
    assertThat(
      lostCount <= 48,
      `${told}. For 200 keys that aren't there, the store read its disk ${lostCount} times. At most 48 times are allowed (invariant 11)`,
    );
    assertThat(
      foundCount <= 248,
      `${told}. For 200 keys that are there, the store read its disk ${foundCount} times. At most 248 times are allowed (invariant 11)`,
    );
    n1.crashAndRestart();
  }
});

test("a crash during a merge loses nothing (invariant 9)", () =>
  survivesCrashes(Store, 1, [
    ["a", "1"],
    ["b", "1"],
    ["a", "2"],
    ["c", "1"],
    ["b", null],
    ["d", "1"],
  ]));

test("a Get returns what was stored last, even while segments are merged (invariant 9)", async () => {
  await fuzz(scenarios.merged, work, { minCompleted: 35 });
});

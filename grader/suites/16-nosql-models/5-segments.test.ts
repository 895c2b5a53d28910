import { test } from "vitest";
import type { Exercise } from "#protocol/16-nosql-models";
import * as work from "#work/16-nosql-models";
import { assertThat, fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import {
  deletedStaysDeleted,
  findsWhatIsStored,
  manySegments,
  startsWithoutSegments,
  survivesCrashes,
} from "./unit/store.ts";
import { mark, StoreHarness, timesIn, valuePattern } from "./unit/store-harness.ts";

const { Store }: Exercise = work;

test("a Get returns what was stored last (invariant 9)", () => findsWhatIsStored(Store));

test("a deleted key has no value, wherever its old value is (invariant 9)", () => deletedStaysDeleted(Store));

test("a value is written to the log and to one segment (invariant 10)", () => {
  const n1 = new StoreHarness(Store, manySegments);
  for (let i = 0; i < 80; i++) n1.put(`k${i}`, mark(i));
  const times = timesIn(n1.written, valuePattern);
  const most = [...times].reduce((a, b) => (b[1] > a[1] ? b : a), ["", 0]);
  const text = "80 keys were put, with memtableSize = 4, and nothing had to be merged";
  assertThat(
    most[1] <= 2,
    `${text}. The store wrote the value ${most[0]} ${most[1]} times, but it should write each value twice, to the log and to one segment (invariant 10)`,
  );
  const writeCount = n1.written.filter((it) => it.includes("«")).length;
  assertThat(
    writeCount <= 100,
    `${text}. The store wrote values ${writeCount} times. It should append 80 times to the log, and write 20 segments (invariant 10)`,
  );
});

test("a store that starts reads no segment (invariant 11)", () => startsWithoutSegments(Store));

test("a stored value survives a crash at any moment (invariant 9)", () => {
  survivesCrashes(Store, 1_000, [
    ["a", "1"],
    ["b", "1"],
    ["a", "2"],
    ["b", null],
  ]);
  survivesCrashes(Store, 1_000, [
    ["a", "1"],
    ["a", "2"],
  ]);
});

test("a Get returns what was stored last, in spite of crashes (invariant 9)", async () => {
  await fuzz(scenarios.segments, work, { minCompleted: 30 });
});

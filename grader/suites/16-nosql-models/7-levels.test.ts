import { test } from "vitest";
import type { Exercise } from "#protocol/16-nosql-models";
import * as work from "#work/16-nosql-models";
import { fuzz } from "../../testkit/index.ts";
import { leveled } from "./cluster/levels.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/7-levels.ts";
import * as store from "./unit/store.ts";

const exercise: Exercise = work;

test("a store with levels answers as a store without levels (invariant 9)", () => {
  const Store = leveled(exercise, 2);
  store.findsWhatIsStored(Store);
  store.deletedStaysDeleted(Store);
  store.startsWithoutSegments(Store);
});

test("a deleted key has no value while its tombstone moves down (invariant 9)", () =>
  rules.deletedStaysDeleted(exercise));

test("a Get reads at most one segment of each level (invariant 12)", () =>
  rules.readsOneOfEachLevel(exercise));

test("a Put makes the store write only a few segments (invariant 12)", () =>
  rules.writesLittleAtOnce(exercise));

test("the store writes each value only a few times (invariant 10)", () => rules.writesFewTimes(exercise));

test("little is left of deleted keys (invariant 10)", () => rules.forgetsTheDeleted(exercise));

test("a crash loses nothing while segments move down (invariant 9)", () =>
  store.survivesCrashes(leveled(exercise, 2), 1, [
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

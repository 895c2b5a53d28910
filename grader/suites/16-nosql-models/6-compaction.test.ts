import { test } from "vitest";
import type { Exercise } from "#protocol/16-nosql-models";
import * as work from "#work/16-nosql-models";
import { fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/6-compaction.ts";
import * as store from "./unit/store.ts";

const exercise: Exercise = work;
const { Store } = exercise;

test("a merge keeps only the newest pair of each key (invariants 9 and 10)", () =>
  rules.mergesSegments(exercise));

test("a deleted key has no value after a merge (invariant 9)", () => store.deletedStaysDeleted(Store, 2));

test("when all segments are merged, nothing is left of a deleted key (invariant 10)", () =>
  rules.forgetsTheDeleted(Store));

test("the store keeps few old values (invariant 10)", () => rules.keepsFewOldValues(Store));

test("the store writes each value only a few times (invariant 10)", () => rules.writesFewTimes(Store));

test("a Get reads only segments that may have the key (invariant 11)", () => rules.readsFewSegments(Store));

test("a crash during a merge loses nothing (invariant 9)", () =>
  store.survivesCrashes(Store, 1, [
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

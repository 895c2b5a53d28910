import { test } from "vitest";
import type { Exercise } from "#protocol/16-nosql-models";
import * as work from "#work/16-nosql-models";
import { fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/store.ts";

const { Store }: Exercise = work;

test("a Get returns what was stored last (invariant 9)", () => rules.findsWhatIsStored(Store));

test("a deleted key has no value, wherever its old value is (invariant 9)", () =>
  rules.deletedStaysDeleted(Store));

test("a value is written to the log and to one segment (invariant 10)", () => rules.writesTwice(Store));

test("a store that starts reads no segment (invariant 11)", () => rules.startsWithoutSegments(Store));

test("a stored value survives a crash at any moment (invariant 9)", () => {
  rules.survivesCrashes(Store, 1_000, [
    ["a", "1"],
    ["b", "1"],
    ["a", "2"],
    ["b", null],
  ]);
  rules.survivesCrashes(Store, 1_000, [
    ["a", "1"],
    ["a", "2"],
  ]);
});

test("a Get returns what was stored last, in spite of crashes (invariant 9)", async () => {
  await fuzz(scenarios.segments, work, { minCompleted: 30 });
});

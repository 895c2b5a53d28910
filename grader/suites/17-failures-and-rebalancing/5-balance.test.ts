import { test } from "vitest";
import type { Exercise } from "#protocol/17-failures-and-rebalancing";
import * as work from "#work/17-failures-and-rebalancing";
import * as rules from "./unit/5-placement.ts";
import * as moving from "./unit/5-rebalancing.ts";

const exercise: Exercise = work;

test("copies are spread evenly over different nodes (invariant 9)", () => rules.placesEvenly(exercise));

test("a lost copy is replaced, and a superfluous copy is removed (invariants 9 and 10)", () => {
  rules.repairs(exercise);
  rules.usesWhatIsThere(exercise);
});

test("after a join or a death, few copies move (invariants 9 and 10)", () => {
  rules.movesLittle(exercise);
  rules.welcomesBack(exercise);
});

test("the shard with the fewest copies comes first (invariant 7)", () =>
  moving.repairsTheRarestFirst(exercise));

test("as many copies begin at once as `streams` allows", () => moving.usesAllStreams(exercise));

test("no shard loses a copy that it needs, while nodes join and die (invariants 7 to 9)", () =>
  moving.keepsCopies(exercise));

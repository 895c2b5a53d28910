import { test } from "vitest";
import type { Exercise } from "#protocol/06-cross-shard-queries";
import * as work from "#work/06-cross-shard-queries";
import * as rules from "./unit/1-route.ts";

const exercise: Exercise = work;

test("a query for one shard key goes to one shard (invariant 1)", () => rules.asksOneShard(exercise));

test("a query for other columns goes to all shards (invariant 1)", () =>
  rules.asksAllForOtherColumns(exercise));

test("a query for a range of shard keys goes to the right shards (invariant 1)", () =>
  rules.asksAllForRanges(exercise));

test("a query for a list of shard keys goes to their shards (invariant 1)", () =>
  rules.asksForEachOfAList(exercise));

test("a query with several conditions goes to no shard in vain (invariant 1)", () =>
  rules.needsAllConditions(exercise));

test("no shard with a row of the answer is left out (invariant 1)", () => rules.leavesNoneOut(exercise));

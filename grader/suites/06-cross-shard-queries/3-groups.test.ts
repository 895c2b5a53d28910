import { test } from "vitest";
import type { Exercise } from "#protocol/06-cross-shard-queries";
import * as work from "#work/06-cross-shard-queries";
import * as rules from "./unit/3-groups.ts";

const exercise: Exercise = work;

test("counts, sums and extremes are those of all rows (invariant 2)", () => rules.addsUp(exercise));

test("an average counts each row once (invariant 2)", () => rules.averagesRows(exercise));

test("different values and medians are those of all rows (invariant 2)", () => rules.usesTheValues(exercise));

test("an answer about no rows is right, too (invariant 2)", () => rules.countsNothing(exercise));

test("the first groups are the first of all (invariant 2)", () => rules.findsTheBestSeller(exercise));

test("a shard sends a row for each group at most (invariant 3)", () => rules.sendsARowForAGroup(exercise));

test("if a group is on one shard, the shard does all the work (invariant 3)", () =>
  rules.cutsWholeGroups(exercise));

test("any query on groups has the answer of a single table (invariant 2)", () =>
  rules.answersAnyQueryOnGroups(exercise));

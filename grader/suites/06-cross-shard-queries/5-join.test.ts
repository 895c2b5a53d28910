import { test } from "vitest";
import type { Exercise } from "#protocol/06-cross-shard-queries";
import * as work from "#work/06-cross-shard-queries";
import { runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/5-join.ts";

const exercise: Exercise = work;

test("rows with equal keys are joined, each pair once (invariant 9)", () => rules.joinsEqualKeys(exercise));

test("a join looks at each row about once", () => rules.looksAtEachRowOnce(exercise));

test("after the moves, each pair of rows meets on one shard (invariant 9)", () =>
  rules.plansFindEachPair(exercise));

test("a join moves as few rows as it can (invariant 10)", () => rules.movesFewRows(exercise));

test("four shards join two tables by your plan (invariant 9)", () => {
  runScenario(scenarios.join, work, { minCompleted: 4 });
});

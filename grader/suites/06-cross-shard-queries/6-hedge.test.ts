import { test } from "vitest";
import type { Exercise } from "#protocol/06-cross-shard-queries";
import * as work from "#work/06-cross-shard-queries";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/6-hedger.ts";

const exercise: Exercise = work;

test("the first answer of a copy is the answer of its shard (invariant 11)", () =>
  rules.takesTheFirstAnswer(exercise));

test("a second copy is asked if the first one is late, and not before (invariant 11)", () =>
  rules.waitsUntilACopyIsLate(exercise));

test("ten Fetches pay for one Select more (invariant 12)", () => {
  rules.keepsTheLimit(exercise);
  rules.paysForEachSelect(exercise);
});

test("each Rows belongs to one Fetch (invariant 11)", () => rules.tellsFetchesApart(exercise));

test("a Fetch that comes again begins again (invariant 11)", () => rules.beginsAgain(exercise));

test("a busy copy doesn't hold up a query (invariant 11)", () => {
  runScenario(scenarios.slowCopy, work, { minCompleted: 3 });
});

test("shards answer within the limit, whatever goes wrong (invariants 11 and 12)", async () => {
  await fuzz(scenarios.hedge, work, { minCompleted: 10 });
});

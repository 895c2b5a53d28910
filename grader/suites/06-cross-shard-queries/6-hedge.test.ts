import { test } from "vitest";
import type { Exercise, HedgerMessage } from "#protocol/06-cross-shard-queries";
import * as work from "#work/06-cross-shard-queries";
import { checkNode, fuzz, runScenario } from "../../testkit/index.ts";
import { type HedgerFeatures, HedgerModel } from "./model/hedger.ts";
import { scenarios } from "./scenarios.ts";

const exercise: Exercise = work;

function checkHedger(features: HedgerFeatures, runs: number, steps: number): void {
  checkNode<HedgerMessage>((random, node) => new HedgerModel(exercise, random, node, features), {
    runs,
    steps,
  });
}

test("a slow Fetch is hedged after the delay, and the first reply wins (invariants 11 and 12)", () =>
  checkHedger({ maxFastCount: 12 }, 6, 20));

test("unused budget accumulates (invariants 11 and 12)", () =>
  checkHedger({ maxFastCount: 12, savings: true }, 1, 10));

test("hedging tolerates lost and duplicated replies, and clock jumps (invariants 11 and 12)", () =>
  checkHedger({ maxFastCount: 12, faults: true }, 12, 25));

test("a retried Fetch starts over with its new replica order (invariants 11 and 12)", () =>
  checkHedger({ maxFastCount: 6, faults: true, retries: true }, 20, 15));

test("a straggler doesn't hold up a query (invariant 11)", () => {
  runScenario(scenarios.slowReplica, work, { minCompleted: 3 });
});

test("hedging stays correct and within budget under random faults (invariants 11 and 12)", async () => {
  await fuzz(scenarios.hedge, work, { minCompleted: 10 });
});

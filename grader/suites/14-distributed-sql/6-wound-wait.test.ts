import { test } from "vitest";
import type { Exercise } from "#protocol/14-distributed-sql";
import * as work from "#work/14-distributed-sql";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as cost from "./unit/6-cost.ts";
import * as locks from "./unit/locks.ts";

const exercise: Exercise = work;

test("an older transaction wounds a younger one, and a younger one waits (invariant 8)", () => {
  locks.letsTheOlderFirst(exercise);
  locks.keepsItsAge(exercise.Gateway);
  locks.abortsTheYoungerAtOnce(exercise.Gateway);
});

test("a large transaction isn't starved by a stream of small ones (invariant 8)", () => {
  for (const seed of [1, 2, 3, 4, 5]) runScenario(scenarios.starved, work, { seed, minCompleted: 2 });
});

test("commitCost counts messages, log entries and message delays", () => cost.predicts(exercise));

test("a fault-free commit stays within that cost (invariant 9)", () => cost.costsNoMore(exercise));

test("the bank conserves money under contention and random faults (invariants 1 to 3 and 7)", async () => {
  await fuzz(scenarios.hot, work, { minCompleted: 12 });
});

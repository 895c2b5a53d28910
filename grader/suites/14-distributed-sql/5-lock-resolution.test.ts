import { test } from "vitest";
import type { Exercise } from "#protocol/14-distributed-sql";
import * as work from "#work/14-distributed-sql";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/locks.ts";

const exercise: Exercise = work;

test("an older transaction's lock expires after the TTL, and no sooner", () =>
  rules.countsPatience(exercise));

test("an expired lock is resolved at its primary (invariant 3)", () =>
  rules.asksThePrimary(exercise.Gateway));

test("a secondary is rolled forward or back to match its primary (invariants 3 and 7)", () => {
  rules.rollsForward(exercise.Gateway);
  rules.rollsBack(exercise.Gateway);
});

test("if a gateway dies after the commit point, the next reader rolls the transaction forward (invariants 1 and 7)", () => {
  runScenario(scenarios.deadAfterCommit, work);
});

test("if a gateway dies before the commit point, the next reader rolls the transaction back (invariants 1 and 7)", () => {
  runScenario(scenarios.deadBeforeCommit, work);
});

test("the bank conserves money under random faults (invariants 1 to 3 and 7)", async () => {
  await fuzz(scenarios.bank, work, { minCompleted: 12 });
});

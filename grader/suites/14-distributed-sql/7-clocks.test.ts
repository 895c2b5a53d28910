import { test } from "vitest";
import type { Exercise } from "#protocol/14-distributed-sql";
import * as work from "#work/14-distributed-sql";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/7-clocks.ts";

const exercise: Exercise = work;

test("an acknowledged commit is visible at every gateway (invariant 10)", () => {
  rules.findsWhatIsCommitted(exercise);
  rules.findsWhatIsLocked(exercise);
});

test("snapshots stay stable under clock skew (invariants 2 and 5)", () => {
  rules.keepsSnapshots(exercise);
  rules.keepsWhatWasRead(exercise);
});

test("concurrent and retransmitted timestamp requests are answered in time (invariant 7)", () =>
  rules.answersSoon(exercise));

test("timestamps are unique (invariant 2)", () => rules.givesEachOnce(exercise));

test("Bob sees Ann's transfer after her phone call (invariant 10)", () => {
  runScenario(scenarios.phone, work, { minCompleted: 2 });
  rules.findsItAfterManyQuestions(exercise);
});

test("the bank conserves money under clock skew and random faults (invariants 1 to 3, 7 and 10)", async () => {
  await fuzz(scenarios.clocks, work, { minCompleted: 8 });
});

import { test } from "vitest";
import type { Exercise } from "#protocol/17-failures-and-rebalancing";
import * as work from "#work/17-failures-and-rebalancing";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/3-probing.ts";

const exercise: Exercise = work;
const { Member } = exercise;

test("a member asks one other member in each period, and every member once in a round (invariants 2 and 3)", () =>
  rules.asksOneAPeriod(Member));

test("helpers ask a member that hasn't answered (invariant 1)", () => rules.asksHelpers(Member));

test("in a small cluster, a member asks fewer helpers or none", () => rules.copesWithFew(Member));

test("a member that hasn't answered for a whole period is silent", () => rules.callsSilent(Member));

test("an answer counts even if a helper passes it on (invariant 1)", () =>
  rules.countsHelpersAnswers(Member));

test("a helper asks the target and passes the answer on to the asker (invariant 1)", () =>
  rules.helps(Member));

test("an answer for another member doesn't close a helper's own question (invariant 1)", () =>
  rules.keepsOwnQuestionApart(Member));

test("a late answer doesn't count for a later question (invariant 1)", () => {
  rules.ignoresLateAnswers(Member);
  rules.numbersItsQuestions(Member);
});

test("a broken link makes no member silent (invariant 1)", () => {
  runScenario(scenarios.oneLink, exercise, { minCompleted: 50 });
});

test("a member sends two messages a period, no matter how many members there are (invariant 2)", () => {
  runScenario(scenarios.calm, exercise, { minCompleted: 100 });
});

test("after the faults, only dead members are called silent (invariants 1 and 3)", async () => {
  await fuzz(scenarios.asking, exercise, { minCompleted: 40 });
});

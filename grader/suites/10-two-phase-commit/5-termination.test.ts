import { test } from "vitest";
import type { Exercise } from "#protocol/10-two-phase-commit";
import * as work from "#work/10-two-phase-commit";
import { runScenario } from "../../testkit/index.ts";
import { explorations, scenarios } from "./scenarios.ts";
import { exploreAll } from "./unit/4-recovery.ts";
import * as rules from "./unit/5-termination.ts";

const { Participant }: Exercise = work;

test("a participant in doubt asks the other participants as well", () => rules.asksOthers(Participant));

test("a participant that knows the outcome tells it when another one asks", () =>
  rules.tellsOutcome(Participant));

test("a participant in doubt doesn't answer", () => rules.keepsSilent(Participant));

test("a participant that hasn't voted may refuse, and then always votes no", () =>
  rules.refusesForGood(Participant));

test("a participant that has voted no and told another one always votes no", () =>
  rules.refusesAfterNo(Participant));

test("a participant believes the outcome from another participant, too", () =>
  rules.believesOthers(Participant));

test("a participant that has voted yes and hears nothing waits", () => rules.waitsAlone(Participant));

test("if one participant knows the outcome, the others need no coordinator", () => {
  runScenario(scenarios.oneKnows, work, { minCompleted: 3 });
});

test("if one participant hasn't voted, the others need no coordinator", () => {
  runScenario(scenarios.oneHasNotVoted, work, { minCompleted: 2 });
});

test("if all have voted yes and the coordinator is down, all wait until it is back", () => {
  runScenario(scenarios.blockedBefore, work);
  runScenario(scenarios.blockedAfter, work);
});

test("two participants that ask each other: a single outcome in every state with one crash", () => {
  exploreAll(explorations.asking, work);
});

test("three participants that ask each other, one of which refuses: a single outcome", () => {
  exploreAll(explorations.refusing, work, ["abort"]);
});

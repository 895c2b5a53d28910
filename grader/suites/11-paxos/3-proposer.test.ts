import { test } from "vitest";
import type { Exercise } from "#protocol/11-paxos";
import * as work from "#work/11-paxos";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/3-proposer.ts";

const { Proposer }: Exercise = work;

test("any majority is enough for a decision (invariant 8)", () => rules.decides(Proposer));

test("fewer acceptors than a majority are never enough (invariants 1 and 2)", () =>
  rules.fewerAreNotEnough(Proposer));

test("a proposer finishes what another one has begun (invariant 1)", () =>
  rules.finishesWhatOthersBegan(Proposer));

test("a ballot proposes one value (invariant 3)", () => {
  rules.staysWithItsValue(Proposer);
  rules.ignoresOtherWishes(Proposer);
});

test("an answer counts only for its own ballot (invariants 1 and 2)", () => {
  rules.countsOneBallot(Proposer);
  rules.countsPromisesOfOneBallot(Proposer);
});

test("a ballot is used in one life only (invariant 3)", () => rules.usesABallotOnce(Proposer));

test("one refusal is enough to get past a newer ballot", () => rules.goesPastWhatStandsInTheWay(Proposer));

test("after each refusal, a proposer draws a new wait (invariant 8)", () =>
  rules.waitsAnewEachTime(Proposer));

test("a proposer never gives up, and keeps what is chosen (invariants 1 and 8)", () =>
  rules.neverGivesUp(Proposer));

test("without faults, two proposers learn of one value (invariants 1 and 8)", () => {
  runScenario(scenarios.calm, work, { minCompleted: 2 });
});

test("one value is chosen, whatever goes wrong (invariants 1 to 6 and 8)", async () => {
  await fuzz(scenarios.synod, work, { minCompleted: 2 });
});

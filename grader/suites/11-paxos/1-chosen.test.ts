import { test } from "vitest";
import type { Exercise } from "#protocol/11-paxos";
import * as work from "#work/11-paxos";
import * as rules from "./unit/1-ballots.ts";

const exercise: Exercise = work;

test("a ballot is newer by its round, and then by its proposer", () => rules.comparesBallots(exercise));

test("a value is chosen when a majority has accepted it (invariant 2)", () => {
  rules.findsWhatIsChosen(exercise);
  rules.listsAllThatIsChosen(exercise);
});

test("only acceptances in the same ballot count together (invariant 2)", () =>
  rules.countsOneBallot(exercise));

test("a proposer takes the value of the newest proposal that it hears of (invariant 1)", () => {
  rules.takesTheNewest(exercise);
  rules.leavesPromisesAlone(exercise);
});

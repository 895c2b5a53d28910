import { test } from "vitest";
import type { Exercise } from "#protocol/07-cap";
import * as work from "#work/07-cap";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as endings from "./unit/2-answered-once.ts";
import * as copies from "./unit/2-copies.ts";
import * as majority from "./unit/2-majority.ts";

const { RefusingRegister }: Exercise = work;

test("a node keeps the newest copy that it was sent (invariant 1)", () =>
  copies.keepsTheNewer(RefusingRegister));

test("a node confirms only what is safe on its disk (invariant 1)", () =>
  copies.confirmsWhatIsSafe(RefusingRegister));

test("any majority is enough for a read and a write (invariant 4)", () =>
  majority.servesWithAMajority(RefusingRegister));

test("fewer nodes than a majority are never enough (invariant 1)", () =>
  majority.fewerAreNotEnough(RefusingRegister));

test("a confirmation counts only for its own version (invariant 1)", () =>
  majority.countsItsOwnVersion(RefusingRegister));

test("a read gives the newest copy of a majority (invariant 1)", () =>
  majority.readsTheNewest(RefusingRegister));

test("a read finishes the write that it has seen (invariant 1)", () =>
  majority.finishesWhatItSaw(RefusingRegister));

test("a read answers only with what a majority has stored (invariant 1)", () =>
  majority.answersWhatWasStored(RefusingRegister));

test("a write is newer than all writes before it (invariant 1)", () =>
  majority.newVersions(RefusingRegister));

test("no two writes have the same version, not even after a crash (invariant 1)", () =>
  majority.usesAVersionOnce(RefusingRegister));

test("an answer to an earlier question doesn't count (invariant 1)", () =>
  endings.oldAnswersDoNotCount(RefusingRegister));

test("a node that hasn't answered is asked again (invariant 4)", () => {
  endings.asksAgain(RefusingRegister);
  endings.countsEarlyAnswers(RefusingRegister);
});

test("many requests are open at a time, and none disturbs another (invariants 2 and 4)", () => {
  endings.keepsRequestsApart(RefusingRegister);
  endings.asksAgainWhenBusy(RefusingRegister);
});

test("a write that was refused never happens (invariant 3)", () =>
  endings.refusesOnlyWhatNeverHappens(RefusingRegister));

test("a request is answered by its deadline, whatever the clock shows (invariant 2)", () =>
  endings.answersInTime(RefusingRegister));

test("a request is answered once, and then it is over (invariant 2)", () =>
  endings.answersOnce(RefusingRegister));

test("when no group has a majority, every request is refused (invariant 4)", () => {
  runScenario(scenarios.islands, work, { minCompleted: 10 });
});

test("while the cut moves, the majority is served (invariants 1 and 4)", () => {
  runScenario(scenarios.movingCut, work, { minCompleted: 20 });
});

test("the nodes look like one machine, whatever goes wrong (invariants 1 to 4)", async () => {
  await fuzz(scenarios.refuses, work, { minCompleted: 12 });
});

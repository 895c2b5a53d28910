import { test } from "vitest";
import type { Exercise } from "#protocol/11-paxos";
import * as work from "#work/11-paxos";
import * as rules from "./unit/4-leader.ts";

const { Leader }: Exercise = work;

test("one Prepare is enough for all commands (invariant 8)", () => rules.preparesOnce(Leader));

test("a command doesn't wait for the commands before it", () => rules.doesNotWait(Leader));

test("a node that doesn't lead says so, and proposes nothing (invariant 1)", () =>
  rules.refusesWhenNotLeading(Leader));

test("a leader proposes only as a ballot that enough acceptors have promised (invariant 1)", () =>
  rules.needsPromises(Leader));

test("a new leader finishes what earlier ones have begun, and fills the gaps (invariants 1 and 8)", () => {
  rules.takesOver(Leader);
  rules.findsTheLastSlot(Leader);
});

test("a leader asks again until enough acceptors have answered (invariant 8)", () => {
  rules.asksAgain(Leader);
  rules.asksAgainWhenBusy(Leader);
});

test("a leader that is refused stops, until it is told to lead again (invariant 8)", () => {
  rules.stopsWhenRefused(Leader);
  rules.heedsAnEarlyRefusal(Leader);
});

test("a late answer to an older ballot changes nothing (invariant 8)", () => {
  rules.heedsItsOwnBallot(Leader);
  rules.countsAcceptancesOfOneBallot(Leader);
});

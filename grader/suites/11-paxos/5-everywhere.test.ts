import { test } from "vitest";
import type { Exercise } from "#protocol/11-paxos";
import * as work from "#work/11-paxos";
import { fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/5-log.ts";

const { Leader }: Exercise = work;

test("commands are applied in the order of their slots, each once (invariant 7)", () =>
  rules.appliesInOrder(Leader));

test("what is chosen is applied, and told to the other leaders (invariants 2 and 8)", () =>
  rules.tellsTheOthers(Leader));

test("a leader asks for what it has missed (invariant 8)", () => {
  rules.asksForWhatItMissed(Leader);
  rules.asksWhenBusy(Leader);
});

test("a new leader takes over from the first slot that it doesn't know (invariant 1)", () =>
  rules.takesOverFromTheFirstGap(Leader));

test("a leader that is asked tells what it knows (invariant 8)", () => rules.answersWhatItKnows(Leader));

test("after a crash, everything is applied again (invariant 7)", () => rules.beginsAgainAfterACrash(Leader));

test("all leaders apply the same log, whatever goes wrong (invariants 1 to 8)", async () => {
  await fuzz(scenarios.log, work, { minCompleted: 8 });
});

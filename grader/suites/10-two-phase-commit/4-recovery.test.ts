import { test } from "vitest";
import type { Exercise } from "#protocol/10-two-phase-commit";
import * as work from "#work/10-two-phase-commit";
import { fuzz } from "../../testkit/index.ts";
import { explorations, scenarios } from "./scenarios.ts";
import * as rules from "./unit/4-recovery.ts";

const { Coordinator, Participant }: Exercise = work;

test("a participant in doubt asks until it hears the outcome, even after a crash", () =>
  rules.asksUntilTold(Participant));

test("a participant that isn't in doubt doesn't ask", () => rules.asksOnlyInDoubt(Participant));

test("a participant asks each coordinator about its own transactions", () =>
  rules.asksTheRightOne(Participant));

test("until the last Ack, the coordinator answers Commit", () => {
  rules.answersCommit(Coordinator);
  rules.answersEach(Coordinator);
});

test("if the coordinator doesn't remember a transaction, it answers Abort", () =>
  rules.presumesAbort(Coordinator));

test("while votes are missing, the coordinator answers nothing that may turn out wrong", () =>
  rules.waitsWithAnswer(Coordinator));

test("if the coordinator crashes while it decides, all participants hear the same outcome afterwards", () =>
  rules.saysOneThing(Coordinator));

test("a participant keeps its promises in every state with one crash", () => {
  rules.exploreAll(explorations.lookedAt, work);
});

test("a coordinator keeps its promises in every state with one crash", () => {
  rules.exploreAll(explorations.decided, work);
});

test("three participants and one crash at any moment: a single outcome", () => {
  rules.exploreAll(explorations.threeTogether, work);
});

test("two participants and two crashes at any moment: a single outcome", () => {
  rules.exploreAll(explorations.twoCrashes, work);
});

test("when the faults are over, every transaction ends", async () => {
  await fuzz(scenarios.recovery, work, { minCompleted: 4 });
});

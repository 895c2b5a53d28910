import { test } from "vitest";
import type { Exercise } from "#protocol/09-consistency-models";
import * as work from "#work/09-consistency-models";
import { fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/3-replica.ts";

const { Replica }: Exercise = work;

test("a replica answers its own users at once (invariant 10)", () => rules.answersAtOnce(Replica));

test("of two posts with one key, every replica shows the same (invariant 9)", () => rules.laterWins(Replica));

test("a post is newer than what its author saw (invariant 8)", () => rules.newerThanSeen(Replica));

test("an answer is shown after what it answers, in whatever order they come (invariant 8)", () =>
  rules.holdsAnswersBack(Replica));

test("a post names what its author saw (invariant 8)", () => rules.namesWhatItAnswers(Replica));

test("a replica tells the others only what it shows (invariant 9)", () =>
  rules.tellsOnlyWhatIsShown(Replica));

test("what was shown survives a crash, wherever it falls (invariants 8 and 9)", () =>
  rules.keepsWhatWasShown(Replica));

test("replicas that agree send no posts, and others what they lack (invariant 9)", () =>
  rules.sendsWhatIsMissing(Replica));

test("a replica that was away for long catches up (invariant 9)", () => rules.catchesUp(Replica));

test("in a conversation, no answer is seen without its question, whatever goes wrong (invariants 8 to 10)", async () => {
  await fuzz(scenarios.conversation, work, { minCompleted: 50 });
});

test("with two busy keys, all replicas come to agree, whatever goes wrong (invariants 8 to 10)", async () => {
  await fuzz(scenarios.twoKeys, work, { minCompleted: 25 });
});

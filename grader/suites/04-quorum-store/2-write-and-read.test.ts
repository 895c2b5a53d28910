import { test } from "vitest";
import type { Exercise } from "#protocol/04-quorum-store";
import * as work from "#work/04-quorum-store";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { lossStories, scenarios } from "./scenarios.ts";
import * as open from "./unit/2-concurrent-requests.ts";
import * as coordinator from "./unit/2-coordinator.ts";
import * as outcome from "./unit/2-outcomes.ts";
import * as replica from "./unit/2-replica.ts";
import * as ending from "./unit/answered-once.ts";

const { Replica }: Exercise = work;

test("every Fetch is answered with the row that the replica has", () => replica.answersFetch(Replica));

test("a replica keeps the newer row, whichever comes first (invariant 6)", () =>
  replica.keepsTheNewer(Replica));

test("what a replica has confirmed survives a crash at any moment (invariant 2)", () =>
  replica.confirmsWhatIsSafe(Replica));

test("if the coordinator counts its own copy, that copy survives a crash (invariants 2 and 3)", () =>
  replica.ownCopyIsSafe(Replica));

test("W replicas are enough for a write, and R for a read, whichever they are", () =>
  coordinator.enoughIsEnough(Replica));

test("fewer than W or R different replicas are not enough (invariant 1)", () =>
  coordinator.countsReplicas(Replica));

test("W is for writes, and R for reads", () => coordinator.usesBothSizes(Replica));

test("a read returns the newest of R answers (invariants 4 and 5)", () =>
  coordinator.givesTheNewest(Replica));

test("a write's version is newer than what R replicas have (invariant 5)", () =>
  coordinator.newVersions(Replica));

test("no two writes get the same version (invariant 5)", () => coordinator.neverTwice(Replica));

test("an operation is answered after timeoutMs at the latest (invariant 8)", () => outcome.patience(Replica));

test("a silent replica is asked again, and the write stays the same (invariants 5 and 8)", () =>
  outcome.asksAgain(Replica));

test("a write that reached fewer than W replicas is unknown (invariant 7)", () =>
  outcome.missedIsUnknown(Replica));

test("a write that reached fewer than W replicas isn't undone (invariant 7)", () =>
  outcome.nothingIsTakenBack(Replica));

test("a write that was reported as failed never happens (invariant 7)", () =>
  outcome.failedIsFailed(Replica));

test("after timeoutMs, the coordinator sends nothing more for an operation (invariant 8)", () =>
  ending.timeIsOver(Replica));

test("a request is answered exactly once, whatever arrives later (invariant 8)", () =>
  ending.answeredOnce(Replica));

test("an answer to an older Fetch doesn't count (invariant 4)", () => outcome.oldAnswers(Replica));

test("a write counts only confirmations of its own version (invariants 1 and 3)", () =>
  outcome.otherConfirmations(Replica));

test("no two questions have the same op (invariant 4)", () => open.freshNames(Replica));

test("operations that are open at the same time are kept apart", () => open.apart(Replica));

test("if two writes of one key are open at the same time, each stores its own row (invariants 3 and 5)", () =>
  open.eachItsOwnRow(Replica));

test("an operation doesn't wait for others (invariant 8)", () => open.eachInTime(Replica));

test("without faults, every operation succeeds", () => {
  runScenario(scenarios.calm, work, { minCompleted: 16 });
});

test("an acknowledged write survives the loss of any W - 1 disks (invariant 3)", () => {
  for (const story of lossStories) runScenario(story, work, { minCompleted: 4 });
});

test("reads see every acknowledged write, whatever goes wrong (invariants 1 to 8)", async () => {
  await fuzz(scenarios.quorum, work, { minCompleted: 13 });
});

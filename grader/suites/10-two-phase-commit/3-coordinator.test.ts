import { test } from "vitest";
import type { Exercise } from "#protocol/10-two-phase-commit";
import * as work from "#work/10-two-phase-commit";
import * as rules from "./unit/3-coordinator.ts";
import * as memory from "./unit/3-memory.ts";

const { Coordinator }: Exercise = work;

test("each participant gets its own work, and one transaction has one id", () => rules.prepares(Coordinator));

test("a transaction commits when every participant has voted yes, and not before", () => {
  rules.waitsForAll(Coordinator);
  rules.waitsForStrangers(Coordinator);
});

test("a no aborts the transaction, and it stays aborted", () => rules.abortsOnNo(Coordinator));

test("a missing vote counts as a no", () => {
  rules.abortsOnSilence(Coordinator);
  rules.waitsForEach(Coordinator);
});

test("once any node or client has heard of a commit, it survives a crash", () =>
  rules.savesBeforeSaying(Coordinator));

test("no two transactions get the same id, even after a crash", () => rules.namesOnce(Coordinator));

test("a vote counts for the transaction that it names", () => rules.countsByTransaction(Coordinator));

test("a vote for a transaction that is over doesn't count", () => rules.ignoresLateVotes(Coordinator));

test("Commit goes to each participant until it has acknowledged", () => {
  memory.sendsAgain(Coordinator);
  memory.sendsEachAgain(Coordinator);
});

test("a commit stays a commit", () => memory.staysDecided(Coordinator));

test("a commit is forgotten when all have acknowledged it", () => memory.forgets(Coordinator));

test("a commit takes one sync, and an abort none", () => memory.countsSyncs(Coordinator));

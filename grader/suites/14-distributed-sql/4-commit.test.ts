import { test } from "vitest";
import type { Exercise } from "#protocol/14-distributed-sql";
import * as work from "#work/14-distributed-sql";
import { runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/4-commit.ts";
import * as tries from "./unit/4-retries.ts";
import * as locks from "./unit/locks.ts";

const { Gateway }: Exercise = work;

test("statements run in order, and a transaction reads its own writes (invariants 1 and 2)", () =>
  rules.movesMoney(Gateway));

test("every key is locked before the commit timestamp is chosen (invariant 2)", () => {
  rules.stampsAfterTheLocks(Gateway);
  locks.locksAllThatItReads(Gateway);
});

test("the client is acknowledged after the primary commits, and before the secondaries do (invariants 3 and 4)", () =>
  rules.commitsThePrimaryFirst(Gateway));

test("a stale reply from the oracle is ignored (invariant 2)", () => rules.tellsTimestampsApart(Gateway));

test("a conflict or an abort makes the transaction retry on a fresh snapshot (invariant 7)", () => {
  rules.beginsAgain(Gateway);
  rules.beginsAgainIfAborted(Gateway);
  tries.keepsSinceInEachTry(Gateway);
  tries.forgetsTheLastTry(Gateway);
});

test("duplicate and stale replies from shards don't advance a phase (invariants 2 and 4)", () =>
  rules.ignoresLateReplies(Gateway));

test("lost requests are retransmitted (invariant 7)", () => rules.asksAgain(Gateway));

test("a single-key transaction ends when its primary commits (invariant 9)", () =>
  rules.endsWithItsOnlyRow(Gateway));

test("concurrent transactions at one gateway don't interfere (invariant 1)", () =>
  rules.keepsTransactionsApart(Gateway));

test("the chapter's SQL runs exactly as printed", () => {
  runScenario(scenarios.asPrinted, work, { minCompleted: 4 });
});

test("a series of transfers and audits conserves money (invariants 1 and 2)", () => {
  runScenario(scenarios.turns, work, { minCompleted: 24 });
});

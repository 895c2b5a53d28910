import { test } from "vitest";
import type { Exercise } from "#protocol/12-raft";
import * as work from "#work/12-raft";
import { fuzz, modelCheck, runScenario } from "../../testkit/index.ts";
import { explorations, scenarios } from "./scenarios.ts";
import * as safe from "./unit/3-disk.ts";
import * as restart from "./unit/3-restart.ts";

const { Raft }: Exercise = work;

// Rules.

test("a server remembers its vote after a crash (Figure 2, persistent state)", () => safe.keepsVotes(Raft));

test("a server that hasn't voted yet may still vote after a crash (Figure 2, persistent state)", () =>
  restart.hasAVoteToGive(Raft));

test("a server never returns to an earlier term, even after a crash (Figure 2, persistent state)", () =>
  safe.keepsTerms(Raft));

test("a candidate remembers after a crash that it has voted for itself (Figure 2, persistent state)", () =>
  safe.keepsItsOwnVote(Raft));

test("a server that restarts is a follower, whatever it was before (§5.2)", () =>
  restart.startsAgainAsFollower(Raft));

test("after a crash, a server applies nothing until a leader says what is committed (Figure 2, volatile state)", () =>
  restart.waitsForTheCommitIndex(Raft));

test("the entries that a server has confirmed survive a crash (Figure 2, persistent state)", () =>
  safe.keepsEntries(Raft));

test("entries that a leader has replaced don't come back after a crash (§5.3)", () =>
  safe.keepsReplacements(Raft));

test("a leader counts its own copy only when a crash can't take it back (thesis §10.2.1)", () =>
  safe.countsItselfWhenSafe(Raft));

test("after a crash, the application hears of every committed entry again, from the first one on (Figure 2, volatile state)", () =>
  restart.appliesAgain(Raft));

test("a handler that changes neither the term nor the vote nor the log leaves the disk alone (Figure 2, persistent state)", () =>
  restart.writesOnlyChanges(Raft));

// Stories.

test("a committed command survives a crash of all servers", () => {
  runScenario(scenarios.persistence1, work);
  runScenario(scenarios.persistence2, work);
  runScenario(scenarios.persistence3, work);
});

test("with two candidates and one crash, no reachable state has two leaders in one term", () =>
  modelCheck(explorations.twoCandidates, work));

test("with one command and one crash, the command has a single index in every reachable state", () =>
  modelCheck(explorations.oneTerm, work));

test("every later leader has the committed entries (Figure 8)", () => {
  runScenario(scenarios.figure8, work);
});

test("committed entries stay, even if one leader after another crashes", async () => {
  await fuzz(scenarios.figure8Unreliable, work, { minCompleted: 3 });
});

test("on an unreliable network with crashes, clients see a single state machine", async () => {
  for (const seed of [1, 2, 3, 4, 5]) runScenario(scenarios.churn, work, { seed });
  await fuzz(scenarios.unreliableChurn, work, { minCompleted: 4 });
});

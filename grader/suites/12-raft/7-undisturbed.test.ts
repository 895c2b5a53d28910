import { test } from "vitest";
import type { Exercise } from "#protocol/12-raft";
import * as work from "#work/12-raft";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { undisturbedScenarios } from "./cluster/pre-vote-scenarios.ts";
import * as heard from "./unit/7-leader-stickiness.ts";
import * as promises from "./unit/7-pre-vote.ts";
import * as quorums from "./unit/7-quorum.ts";

const { Raft }: Exercise = work;

// Rules.

test("a server sends PreVote before it starts an election, and keeps its term meanwhile (thesis §9.6)", () =>
  promises.asksFirst(Raft));

test("a server starts an election only if a majority would vote for it (thesis §9.6)", () =>
  promises.standsWithAQuorum(Raft));

test("a server counts one yes for each member (thesis §9.6)", () => promises.countsPromisesOnce(Raft));

test("a server sends PreVote before each election (thesis §9.6)", () => promises.asksEachTime(Raft));

test("a yes counts only for the term that was asked about (thesis §9.6)", () => {
  promises.countsThisQuestion(Raft);
  heard.leadsThoughItHasAsked(Raft);
});

test("a server that hears a leader again starts no election (thesis §9.6)", () => {
  promises.hearsALeaderMeanwhile(Raft);
  heard.hearsALateYes(Raft);
});

test("a server that gets a no of a later term becomes a follower in that term (§5.1)", () =>
  promises.learnsFromANo(Raft));

test("a server that answers PreVote changes nothing in itself (thesis §9.6)", () =>
  promises.changesNothing(Raft));

test("a server says no to PreVote if the term is old or the log is out of date (thesis §9.6)", () =>
  promises.refusesToPromise(Raft));

test("a server that leads, or hears a leader, says no to PreVote (thesis §9.6)", () => {
  heard.needsNoOther(Raft);
  heard.forgetsAnOldLeader(Raft);
  heard.hearsWhomItRefuses(Raft);
});

test("a server that leads, or hears a leader, ignores RequestVote (thesis §4.2.3)", () => {
  heard.hearsNoVoteRequest(Raft);
});

test("a server that gets an InstallSnapshot hears a leader (thesis §4.2.3)", () =>
  heard.hearsASnapshot(Raft));

test("a leader that gets answers from a majority leads on (thesis §6.2)", () => {
  quorums.leadsWithAQuorum(Raft);
  quorums.countsRefusals(Raft);
  quorums.countsSnapshots(Raft);
});

test("a leader that gets no answers from a majority steps down (thesis §6.2)", () => {
  quorums.stepsDownAlone(Raft);
  quorums.stepsDownEachTime(Raft);
  quorums.removedDoesNotCountItself(Raft);
});

test("a leader that has stepped down behaves like any follower (thesis §6.2)", () => {
  quorums.followsAfterThat(Raft);
  quorums.saysNothingMore(Raft);
  promises.winsWithALateVote(Raft);
});

test("a server does nothing of all this if preVote is false", () => heard.nothingUnlessWanted(Raft));

// Stories.

test("a server that comes back doesn't disturb the leader (invariant 10)", () => {
  runScenario(undisturbedScenarios.cameBack, work);
});

test("a leader that can't hear the answers makes room for another leader (invariant 10)", () => {
  runScenario(undisturbedScenarios.deafLeader, work);
  runScenario(undisturbedScenarios.cutOffLeader, work);
});

test("while one server and a majority hear each other, commands get committed (invariant 10)", () => {
  runScenario(undisturbedScenarios.chain, work);
  runScenario(undisturbedScenarios.oneWay, work);
  runScenario(undisturbedScenarios.hub, work);
});

test("with preVote, the servers keep all promises under the nemesis", async () => {
  await fuzz(undisturbedScenarios.undisturbed, work, { minCompleted: 4 });
});

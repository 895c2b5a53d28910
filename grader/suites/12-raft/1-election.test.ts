import { test } from "vitest";
import type { Exercise } from "#protocol/12-raft";
import * as work from "#work/12-raft";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as elections from "./unit/1-elections.ts";
import { drawsTimeouts, keepsItsTimer } from "./unit/1-timeouts.ts";
import * as votes from "./unit/1-votes.ts";

const { Raft, isQuorum, isUpToDate }: Exercise = work;

// Rules.

test("a quorum is more than half of the members, each counted once (§5.2)", () =>
  elections.knowsAQuorum(isQuorum));

test("the log with the later last term is more up to date, and between equal terms the longer log (§5.4.1)", () =>
  elections.knowsUpToDate(isUpToDate));

test("a server starts as a follower (§5.2)", () => elections.startsAsFollower(Raft));

test("a server that hears no leader becomes a candidate, and asks every other member for its vote (§5.2)", () =>
  elections.standsAlone(Raft));

test("a server draws a new random election timeout each time (§5.2)", () => drawsTimeouts(Raft));

test("a server that hears its leader doesn't start an election (§5.2)", () =>
  elections.waitsForALeader(Raft));

test("a candidate that doesn't win tries again in the next term (§5.2)", () => elections.standsAgain(Raft));

test("a candidate needs a majority of the votes to become the leader (§5.2)", () =>
  elections.winsWithAMajority(Raft));

test("a new leader tells its application first, and then every other member (§5.2)", () =>
  elections.tellsItsApplicationFirst(Raft));

test("a leader sends AppendEntries to every other member once each heartbeatMs (§5.2)", () =>
  elections.keepsSpeaking(Raft));

test("a server that is the only member elects itself (§5.2)", () => elections.leadsItself(Raft));

test("a server votes for only one candidate in each term (§5.2)", () => votes.votesOnce(Raft));

test("a server gives the same answer to a repeated request (§5.1)", () => votes.saysYesAgain(Raft));

test("a server refuses a candidate of an earlier term, and names its own term (§5.1)", () =>
  votes.refusesOldTerms(Raft));

test("a server also votes for a candidate that isn't on its list of members (thesis §4.1)", () =>
  votes.knowsNoStrangers(Raft));

test("a server sets its election timer anew after a yes, but not after a no (§5.2)", () =>
  votes.putsOffForItsVote(Raft));

test("a server that hears of a later term becomes a follower in that term (§5.1)", () => {
  votes.followsLaterTerms(Raft);
  keepsItsTimer(Raft);
});

test("a server keeps its vote until the term is over (§5.2)", () => votes.keepsItsVote(Raft));

test("a candidate follows the leader of its own term, but not the leader of an earlier term (§5.2)", () =>
  votes.candidateFollows(Raft));

test("a server refuses the leader of an earlier term, and doesn't wait for it (§5.1)", () =>
  votes.refusesOldLeaders(Raft));

test("a candidate counts the vote of each member once (§5.2)", () => votes.countsEachOnce(Raft));

test("a candidate counts a vote only in the election for which it was asked (§5.1)", () =>
  votes.countsThisElection(Raft));

test("a server that knows of no members starts no election (thesis §4.4)", () =>
  elections.staysOutside(Raft));

// Stories.

test("a leader that all other servers hear stays the leader (§5.2)", () => {
  runScenario(scenarios.initialElection, work);
  runScenario(scenarios.reElection, work);
});

test("a majority elects a leader, even if it can't reach the other servers (§5.2)", () => {
  runScenario(scenarios.manyElections, work);
});

test("on an unreliable network, no term has two leaders, and in the end one server leads", async () => {
  await fuzz(scenarios.elections, work, { minCompleted: 1 });
});

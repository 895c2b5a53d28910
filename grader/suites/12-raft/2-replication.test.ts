import { test } from "vitest";
import type { Exercise } from "#protocol/12-raft";
import * as work from "#work/12-raft";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as closeTogether from "./unit/2-close-together.ts";
import * as commit from "./unit/2-commit.ts";
import * as follower from "./unit/2-follower.ts";
import * as leader from "./unit/2-leader.ts";
import * as votes from "./unit/2-votes.ts";

const { majorityIndex, Raft }: Exercise = work;

// Rules.

test("majorityIndex finds the largest index that more than half have reached (§5.3)", () =>
  commit.countsMajorities(majorityIndex));

test("a leader appends a command, and sends it to every other member without waiting for a heartbeat (§5.3)", () => {
  leader.sendsAtOnce(Raft);
  closeTogether.sendsAtOnceInALaterTerm(Raft);
});

test("a new leader first assumes that the other logs end where its own log ends (Figure 2, nextIndex)", () =>
  leader.supposesTheBest(Raft));

test("a leader sends the entries that follow prevLogIndex in its log (Figure 2, AppendEntries RPC)", () =>
  leader.fitsTogether(Raft));

test("a follower refuses entries if it lacks the entry before them (§5.3)", () =>
  follower.refusesWithoutPrevious(Raft));

test("a follower that refuses entries still follows the leader (§5.2)", () =>
  follower.heedsWhomItRefuses(Raft));

test("a follower's hints lead the leader back to where the logs are equal (§5.3)", () =>
  follower.leadsTheLeaderBack(Raft));

test("a follower appends the entries that it lacks (Figure 2, AppendEntries RPC, 4)", () =>
  follower.takesWhatFollows(Raft));

test("a follower confirms its log only as far as the message has shown it to be equal (Figure 2, AppendEntries RPC)", () => {
  follower.saysWhatIsTheLeaders(Raft);
  closeTogether.confirmsToTheSender(Raft);
});

test("a follower removes a conflicting entry, and all entries after it (Figure 2, AppendEntries RPC, 3)", () =>
  follower.removesWhatConflicts(Raft));

test("a late or repeated AppendEntries removes nothing (§5.3, §5.5)", () => follower.keepsWhatDoesNot(Raft));

test("an AppendEntries of an earlier term changes nothing (§5.1)", () => follower.refusesAnOldLeader(Raft));

test("a follower commits what the leader has committed, as far as their logs are known to be equal (Figure 2, AppendEntries RPC, 5)", () =>
  follower.commitsWhatIsTheLeaders(Raft));

test("a committed entry stays committed (Figure 2, commitIndex)", () => follower.neverTakesBack(Raft));

test("a server applies the committed entries in the order of the log, and each one once (§5.3)", () =>
  follower.appliesInOrder(Raft));

test("a leader reacts to a refusal at once, and sends earlier entries (§5.3)", () =>
  leader.goesBackAtOnce(Raft));

test("a leader sends lost entries again with the next heartbeat (§5.3)", () =>
  leader.bringsWhatWasLost(Raft));

test("a leader never gives up on a follower that doesn't answer (§5.3)", () => leader.triesForEver(Raft));

test("a leader makes the logs of Figure 7 equal to its own (§5.3)", () => leader.mendsLogs(Raft));

test("a leader commits an entry as soon as a majority of the members has it (§5.3)", () =>
  commit.commitsByMajority(Raft));

test("a leader that is the only member commits its entries at once (§5.3)", () =>
  commit.isAMajorityAlone(Raft));

test("a leader's next AppendEntries tells the other members what is committed (§5.3)", () =>
  commit.tellsWhatIsCommitted(Raft));

test("a leader counts copies only for entries of its own term (§5.4.2)", () =>
  commit.commitsItsOwnTerm(Raft));

test("an answer counts only for the entries that it confirms (Figure 2, matchIndex)", () =>
  commit.countsWhatTheReplySays(Raft));

test("a leader counts each member once, and no other server (§5.3)", () => commit.countsAServerOnce(Raft));

test("a late or repeated answer changes nothing (§5.5)", () => {
  commit.ignoresLateReplies(Raft);
  leader.goesBackOnce(Raft);
});

test("an answer of an earlier term changes nothing (§5.1)", () => commit.ignoresOldTerms(Raft));

test("a new leader forgets what it noted in an earlier term (Figure 2, matchIndex)", () =>
  commit.beginsAnew(Raft));

test("a server that doesn't lead appends no command (§5.1)", () => leader.refuses(Raft));

test("a candidate that hears the leader of its term follows it (§5.2)", () => leader.followsTheWinner(Raft));

test("a server votes only for a candidate whose log is at least as up to date as its own (§5.4.1)", () => {
  leader.votesByLog(Raft);
  votes.votesAfterARefusal(Raft);
});

test("a candidate names the last entry of its log (§5.4.1)", () => leader.standsWithItsLog(Raft));

test("a server that refuses a candidate for its log still moves to the later term, and leaves its election timer alone (§5.1, §5.2)", () =>
  votes.standsAgainstShorterLogs(Raft));

// Stories.

test("all servers apply the commands in the same order (§5.3)", () => {
  runScenario(scenarios.basicAgreement, work);
  runScenario(scenarios.concurrentStarts, work);
});

test("a command costs few messages, and few bytes", () => {
  runScenario(scenarios.rpcBudget, work);
});

test("a majority commits commands without the other servers, and a minority commits none (§5.3)", () => {
  runScenario(scenarios.followerFailure, work);
  runScenario(scenarios.leaderFailure, work);
  runScenario(scenarios.noAgreement, work);
  runScenario(scenarios.pausedLeader, work);
});

test("a server that comes back gets the entries that it missed, and loses those that were never committed (§5.3)", () => {
  runScenario(scenarios.followerCatchesUp, work);
  runScenario(scenarios.rejoin, work);
  runScenario(scenarios.backUp, work);
});

test("on an unreliable network, clients see a single state machine", async () => {
  await fuzz(scenarios.replication, work, { minCompleted: 4 });
});

test("on an unreliable network, five servers agree on every entry", async () => {
  await fuzz(scenarios.unreliableAgreement, work, { minCompleted: 4 });
});

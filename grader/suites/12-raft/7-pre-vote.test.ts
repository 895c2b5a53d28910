import { describe, test } from "vitest";
import { fuzz, largeCount, runScenario } from "#engine/testkit/index.ts";
import * as work from "#work/12-raft";
import * as basics from "./directed/basics.ts";
import { checkClusterSizes, leaderSweep } from "./directed/leader.ts";
import {
  changeRoles,
  checkServerRun,
  collectVotes,
  hearFromSimilarIds,
  hearFromSome,
  hearOnlyStaleReplies,
} from "./directed/server.ts";
import { checkBasicRuns, checkCrashes, checkEvents } from "./directed/sweep.ts";
import { voterCrashSweep, voterSweep } from "./directed/voter.ts";
import { checkServer } from "./model/server.ts";
import { fiveMembers, threeMembers } from "./model/setup.ts";
import { preVoteScenarios } from "./scenarios/pre-vote-scenarios.ts";

const preVoteWithThree = { through: "preVote", config: { members: threeMembers } } as const;

describe("Step 1: PreVote", () => {
  test("hearing from a leader cancels a round of PreVote, however late the grants arrive (thesis §9.6)", () =>
    checkServerRun(work, preVoteWithThree, 16, ({ actions, rivals, state, random }) => {
      const rival = rivals.lead();
      actions.timeOut();
      actions.pause();
      if (rival) rivals.sendLog(rival);
      state.node.advance(random.pick([20, state.config.electionMinMs + 1]));
      for (const id of state.members) actions.exchange(id);
    }));

  test("contact with a leader expires even if the server learns of a higher term (thesis §4.2.3)", () =>
    checkServerRun(work, preVoteWithThree, 16, ({ rivals, state }) => {
      const rival = rivals.lead();
      if (!rival) return;
      state.node.deliver(state.setup.getId("n3"), {
        type: "PreVoteReply",
        term: rival.term + 1,
        voteGranted: false,
      });
      state.node.advance(state.config.electionMinMs + 12);
      rivals.askForVote("PreVote", 2);
    }));

  test("an isolated server keeps asking for pre-votes, however many rounds it loses (thesis §9.6)", () =>
    checkServerRun(work, preVoteWithThree, 1, ({ state }) =>
      state.node.runOutage(largeCount * state.config.electionMaxMs),
    ));
});

describe("Step 2: CheckQuorum", () => {
  test("a pre-vote is never a vote, and a vote outlasts PreVote, CheckQuorum and crashes (thesis §9.6)", () => {
    checkEvents(work, voterSweep, { through: "preVote" });
    checkEvents(work, leaderSweep, { through: "preVote", isNewOnly: true });
    checkClusterSizes(work, "preVote");
    checkCrashes(work, voterCrashSweep, { through: "preVote", isNewOnly: true });
  });

  test("a leader that has stepped down keeps its vote, and can win again like any follower (thesis §6.2)", () =>
    checkServerRun(work, preVoteWithThree, 24, ({ actions, contract, rivals, state, random }) => {
      const { node, config } = state;
      actions.becomeLeader();
      actions.commitCommand();
      if (random.chance(0.4)) {
        node.runOutage(2 * config.electionMaxMs + 20);
        rivals.askForVote("RequestVote", 0);
      } else rivals.lead();
      // Timers left over from its term may still fire while it is a candidate.
      node.advance(config.electionMinMs + config.electionMaxMs - random.between(10, 30));
      for (const id of state.members) if (contract.candidate.preVote) actions.exchange(id);
      node.advance(40);
      node.runHealthy(20);
    }));

  test("a leader steps down unless a majority of its configuration keeps replying in its term (thesis §6.2)", () => {
    checkServerRun(work, preVoteWithThree, 30, hearFromSome);
    checkServerRun(work, { through: "preVote", config: { members: fiveMembers } }, 25, hearFromSome);
    checkServerRun(work, preVoteWithThree, 1, hearOnlyStaleReplies);
    checkBasicRuns(work, "preVote", [
      basics.leaveWithoutQuorum,
      basics.keepBareQuorum,
      basics.keepQuorumByRejections,
    ]);
    checkServerRun(
      work,
      { through: "preVote", config: { members: fiveMembers }, hasConfusableIds: true },
      2,
      hearFromSimilarIds,
    );
  });
});

describe("The whole part", () => {
  test("every election is preceded by its own round of PreVote, which a majority must grant (thesis §9.6)", () => {
    checkServer(work, { through: "preVote", role: "candidate", withoutCrashes: true }, 30);
    checkServerRun(work, { through: "preVote", config: { members: fiveMembers } }, 25, collectVotes);
    checkBasicRuns(work, "preVote", [basics.hearOnlyDeposedLeader]);
  });

  test("in every role, a server handles PreVote, its replies and higher terms (thesis §9.6)", () =>
    checkServerRun(work, { through: "preVote" }, 90, changeRoles));

  test("a follower grants pre-votes and handles RequestVote only while it has no live leader (thesis §4.2.3, §9.6)", () =>
    checkServer(work, { through: "preVote", role: "follower" }, 30));

  test("a leader ignores candidates, and stays in office for as long as a majority replies (thesis §6.2)", () =>
    checkServer(work, { through: "preVote", role: "leader" }, 30));

  test("PreVote, leader stickiness and CheckQuorum are disabled when preVote is false", () => {
    checkServer(work, { through: "preVote", config: { preVote: false } }, 10);
    checkServerRun(
      work,
      { through: "preVote", config: { members: threeMembers, preVote: false } },
      4,
      ({ actions, state }) => {
        actions.becomeLeader();
        state.node.runOutage(4 * state.config.electionMaxMs);
      },
    );
  });

  test("a server that rejoins after a partition doesn't disrupt the leader", () => {
    runScenario(preVoteScenarios.cameBack, work);
  });

  test("a leader that can't receive replies makes way for a new one", () => {
    runScenario(preVoteScenarios.deafLeader, work);
    runScenario(preVoteScenarios.cutOffLeader, work);
  });

  test("commands are committed as long as some server can exchange messages with a majority", () => {
    runScenario(preVoteScenarios.chain, work);
    runScenario(preVoteScenarios.oneWay, work);
    runScenario(preVoteScenarios.hub, work);
  });

  test("with preVote enabled, every invariant holds under random faults", async () => {
    await fuzz(preVoteScenarios.undisturbed, work, { runs: 120 });
  });
});

import { describe, test } from "vitest";
import { assertEqual, checkDirectedRuns, checkProperty, fuzz, runScenario } from "#engine/testkit/index.ts";
import { formatValue } from "#lib/trace";
import * as work from "#work/12-raft";
import * as basics from "./directed/basics.ts";
import { checkCommitIndexKept } from "./directed/commit-index.ts";
import { followerPairSweep, followerSweep } from "./directed/follower.ts";
import { checkLateReplies, repeatObsoleteReplies } from "./directed/late-replies.ts";
import {
  checkClusterSizes,
  establishedLeaderSweep,
  leaderPairSweep,
  newLeaderSweep,
  reelectedLeaderSweep,
} from "./directed/leader.ts";
import { checkRaftLoad } from "./directed/load.ts";
import { checkReplicationLife } from "./directed/long-life.ts";
import {
  followLongLog,
  inheritLongLog,
  leadReturningFollower,
  leadThroughLongOutage,
  repairLongDivergence,
} from "./directed/long-logs.ts";
import {
  changeRoles,
  checkServerRun,
  followLeaders,
  leadAfterOverwrite,
  overwriteEntries,
} from "./directed/server.ts";
import { checkBasicRuns, checkEventPairs, checkEvents } from "./directed/sweep.ts";
import { voterSweep } from "./directed/voter.ts";
import { checkServer } from "./model/server.ts";
import { fiveMembers, threeMembers } from "./model/setup.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

function checkMajorityIndex(indexes: readonly number[]): void {
  const reached = indexes.filter(
    (index) => indexes.filter((other) => other >= index).length > indexes.length / 2,
  );
  const actual = work.majorityIndex([...indexes]);
  const expected = Math.max(...reached);
  assertEqual(
    actual,
    expected,
    actual > expected ? anomalies.prematureCommit : anomalies.staleCommitIndex,
    `majorityIndex(${formatValue(indexes)})`,
  );
}

const proposalRuns = [basics.proposeWhenIdle, basics.proposeFirstEntry, basics.proposeTwice];
const lateReplyRuns = [basics.repeatOldReplies, basics.rejectInStaleTerm];

describe("Step 1: Append entries", () => {
  test("a follower stores and acknowledges the entries that arrive in order (§5.3)", () =>
    checkBasicRuns(work, "replication", [
      basics.appendInOrder,
      basics.keepAppending,
      basics.appendInStaleTerm,
    ]));
});

describe("Step 2: The consistency check", () => {
  test("a follower accepts entries only where its log matches the leader's (§5.3)", () =>
    checkBasicRuns(work, "replication", [
      basics.replaceLeader,
      basics.backUpToMatch,
      basics.replaceLaterTerm,
    ]));

  test("a follower starts no election while its leader is looking for a match (§5.2)", () =>
    checkBasicRuns(work, "replication", [basics.keepMismatching]));
});

describe("Step 3: Delayed messages", () => {
  test("a follower keeps what it has acknowledged, in whatever order requests arrive (§5.3)", () =>
    checkBasicRuns(work, "replication", [basics.reorderRequests, basics.overlapRequests]));
});

describe("Step 4: The election restriction", () => {
  test("a server votes only for a candidate whose log is at least as up-to-date as its own (§5.4.1)", () =>
    checkBasicRuns(work, "replication", [
      basics.askWithOutdatedLogs,
      basics.askWithAdequateLogs,
      basics.keepAskingWithEmptyLog,
    ]));
});

describe("Step 5: Apply what is committed", () => {
  test("a follower with a diverged log keeps, replaces and applies the right entries for every kind of request (§5.3)", () => {
    checkBasicRuns(work, "replication", [basics.commitInOrder]);
    checkEvents(work, followerSweep, { through: "replication" });
    checkEventPairs(work, followerPairSweep, { through: "replication" });
  });

  test("a follower checks, appends, overwrites and applies the entries that its leaders send (§5.3)", () => {
    checkServerRun(work, { through: "replication", config: { members: fiveMembers } }, 25, followLeaders);
    checkBasicRuns(work, "replication", [followLongLog]);
  });

  test("a server's commit index never decreases, and it passes that index on when it leads (§5.3)", () =>
    checkCommitIndexKept(work));
});

describe("Step 6: Propose", () => {
  test("a leader appends each command, and any other server refuses it (§5.3)", () =>
    checkBasicRuns(work, "replication", [basics.proposeInEachRole]));

  test("a leader sends each new entry, and again if it is lost (§5.3)", () =>
    checkBasicRuns(work, "replication", proposalRuns));
});

describe("Step 7: Repair the followers' logs", () => {
  test("a new leader brings every follower's log up to date (§5.3)", () =>
    checkBasicRuns(work, "replication", [
      basics.repairFollowers,
      basics.acknowledgeInStaleTerm,
      basics.acknowledgeLate,
      basics.rejectAfterDeposal,
    ]));

  test("no late reply keeps a leader from repairing a log (§5.3)", () =>
    checkBasicRuns(work, "replication", lateReplyRuns));
});

describe("Step 8: Commit on a majority", () => {
  test("majorityIndex returns the highest index that a majority has reached (§5.3)", () => {
    // These have even and odd lengths, repeats, and numbers that sort differently as strings.
    const lists = [
      [5, 3],
      [3, 5, 4],
      [3, 5, 3],
      [4, 6, 3, 5],
      [9, 10, 8],
      [2, 10, 1],
      [2, 0, 0, 3, 0],
    ];
    checkDirectedRuns(lists.map((indexes) => () => checkMajorityIndex(indexes)));
    checkProperty((random) => {
      const max = random.pick([3, 12, 1_000_000]);
      checkMajorityIndex(random.list(1, 9, () => random.size(0, max)));
    });
  });

  test("in a cluster of any size, a leader commits a command once a majority has it (§5.3)", () => {
    checkBasicRuns(work, "replication", [basics.commitFirstCommand]);
    checkClusterSizes(work, "replication");
    checkEvents(work, establishedLeaderSweep, { through: "replication" });
  });
});

describe("Step 9: Entries from earlier terms", () => {
  test("a leader that has inherited uncommitted entries commits them only when no later leader can lack them (§5.4.2)", () =>
    checkEvents(work, newLeaderSweep, { through: "replication" }));
});

describe("Step 10: Lead a second time", () => {
  test("from the moment of its election, a leader commits only what a majority has acknowledged in its term (§5.4.2)", () =>
    checkEvents(work, reelectedLeaderSweep, { through: "replication" }));
});

describe("The whole part", () => {
  test("a leader repairs its followers' logs, and commits what a majority has stored in its term (§5.3, §5.4.2)", () =>
    checkServer(work, { through: "replication", role: "leader" }, 40));

  test("a late reply counts only for what it acknowledges, whatever the leader has done since (§5.3)", () => {
    checkLateReplies(work, "replication");
    checkEventPairs(work, leaderPairSweep, { through: "replication" });
  });

  test("a deposed leader's uncommitted entries are overwritten, and it starts afresh when reelected (§5.3)", () => {
    checkServerRun(work, { through: "replication" }, 50, (model) => overwriteEntries(model, "entries"));
    checkServerRun(work, { through: "replication", config: { members: fiveMembers } }, 8, leadAfterOverwrite);
  });

  test("a follower matches its leader's log, applies what is committed, and votes only for up-to-date logs (§5.3, §5.4.1)", () =>
    checkServer(work, { through: "replication", role: "follower" }, 40));

  test("a server that changes roles often keeps its terms apart (§5.1)", () => {
    checkEvents(work, voterSweep, { through: "replication" });
    checkServerRun(work, { through: "replication" }, 100, changeRoles);
    checkServer(work, { through: "replication" }, 30);
  });

  test("a log may be any length, and a follower may be unreachable for any time (§5.3)", () => {
    const options = { through: "replication", config: { members: threeMembers } } as const;
    checkServerRun(work, options, 1, inheritLongLog);
    checkServerRun(work, options, 1, (model) => {
      model.actions.becomeLeader();
      leadThroughLongOutage(model);
    });
    checkServerRun(work, options, 1, leadReturningFollower);
  });

  test("all servers apply the commands in the same order (§5.3)", () => {
    runScenario(scenarios.basicAgreement, work);
    runScenario(scenarios.concurrentStarts, work);
  });

  test("a majority can commit commands, and a minority can't (§5.3)", () => {
    runScenario(scenarios.followerFailure, work);
    runScenario(scenarios.leaderFailure, work);
    runScenario(scenarios.noAgreement, work);
    runScenario(scenarios.pausedLeader, work);
  });

  test("a reconnected server catches up and discards its uncommitted entries (§5.3)", () => {
    runScenario(scenarios.followerCatchesUp, work);
    runScenario(scenarios.rejoin, work);
    runScenario(scenarios.backUp, work);
  });

  test("on an unreliable network, client histories are linearizable", async () => {
    await fuzz(scenarios.replication, work, { minCompleted: 4, runs: 120 });
  });

  test("on an unreliable network, five servers agree on every entry", async () => {
    await fuzz(scenarios.unreliableAgreement, work, { minCompleted: 4, runs: 120 });
  });

  test("under load, the logs agree, and only what a majority has is committed", () =>
    checkRaftLoad(work, { isDurable: false }));

  test("it keeps serving, and serves again after a long outage", () =>
    checkReplicationLife(work, { lags: true }));
});

describe("Costs and conventions", () => {
  test("a leader sends promptly and only what is missing, and a follower's replies are precise (§5.3)", () => {
    const runs = [...proposalRuns, ...lateReplyRuns, basics.proposeAfterReelection, repairLongDivergence];
    checkBasicRuns(work, "replication", runs, { gradesFlowControl: true });
    const options = { through: "replication", gradesMinorRules: true } as const;
    checkServer(work, { ...options, role: "leader" }, 30);
    checkServer(work, { ...options, role: "follower" }, 15);
    checkServerRun(work, options, 15, (model) => overwriteEntries(model, "entries"));
    checkServerRun(work, { ...options, config: { members: threeMembers } }, 1, repeatObsoleteReplies);
  });

  test("replicating a command stays within the message and byte budgets", () => {
    runScenario(scenarios.rpcBudget, work);
  });
});

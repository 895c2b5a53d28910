import { test } from "vitest";
import { assertEqual, checkProperty, fuzz, runScenario } from "#engine/testkit/index.ts";
import { formatValue } from "#lib/trace";
import * as work from "#work/12-raft";
import { threeServers } from "./cluster/config.ts";
import { inheritLongLog, leadThroughLongOutage } from "./model/large-situations.ts";
import { checkLateReplies, repeatObsoleteReplies } from "./model/late-replies.ts";
import { checkScript, checkServer } from "./model/server.ts";
import { fiveMembers } from "./model/setup.ts";
import {
  changeRoles,
  commitOverStaleEntry,
  followLeaders,
  leadAfterOverwrite,
  overwriteEntries,
} from "./model/situations.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios.ts";

// # Stage 1: Majorities

test("majorityIndex returns the highest index that a majority has reached (§5.3)", () =>
  checkProperty((random) => {
    const max = random.pick([3, 12, 1_000_000]);
    const indexes = random.list(1, 9, () => random.size(0, max));
    const reached = indexes.filter(
      (index) => indexes.filter((other) => other >= index).length > indexes.length / 2,
    );
    const [actual, expected] = [work.majorityIndex([...indexes]), Math.max(...reached)];
    assertEqual(
      actual,
      expected,
      actual > expected ? anomalies.prematureCommit : anomalies.staleCommitIndex,
      `majorityIndex(${formatValue(indexes)})`,
    );
  }));

// # Stage 4: Changing leaders

test("a delayed request with a newer leaderCommit doesn't lower the commit index (Figure 2, commitIndex)", () =>
  checkScript(
    work,
    { through: "replication", config: { members: threeServers } },
    4,
    ({ actions, rivals, state }) => {
      const rival = rivals.takeOver();
      if (!rival) return;
      for (let i = 0; i < 2; i++) rivals.extendLog(rival, 1);
      rivals.sendLog(rival);
      actions.pause();
      rivals.extendLog(rival, 1);
      state.node.deliver(rival.leader.id, rivals.createAppend(rival, 0, 1));
      actions.pause();
      // A follower's commit index shows only once it leads, and it can't win without the new entries.
      state.node.deliver(rival.leader.id, { ...rivals.createAppend(rival, 0), leaderCommit: 0 });
      actions.becomeLeader();
    },
  ));

test("a deposed leader's uncommitted entries are overwritten, and it starts afresh when reelected (§5.3)", () => {
  checkScript(work, { through: "replication" }, 50, (model) => overwriteEntries(model, "entries"));
  checkScript(work, { through: "replication", config: { members: fiveMembers } }, 8, leadAfterOverwrite);
});

test("a follower matches its leader's log, applies what is committed, and votes only for up-to-date logs (§5.3, §5.4.1)", () => {
  const options = { through: "replication", config: { members: fiveMembers } } as const;
  for (const sharedCount of [0, 2])
    checkScript(work, options, 2, (model) => commitOverStaleEntry(model, sharedCount));
  checkServer(work, { through: "replication", role: "follower" }, 40);
});

// # Stage 3: The leader

test("a leader repairs its followers' logs, and commits what a majority has stored in its term (§5.3, §5.4.2)", () =>
  checkServer(work, { through: "replication", role: "leader" }, 40));

// # Stage 4: Changing leaders

test("a server that changes roles often keeps its terms apart (§5.1)", () => {
  checkScript(work, { through: "replication" }, 100, changeRoles);
  checkServer(work, { through: "replication" }, 30);
});

test("a follower's entry is overwritten even by one from an earlier term (Figure 8)", () =>
  checkScript(
    work,
    { through: "replication", config: { members: threeServers } },
    10,
    ({ actions, rivals, state }) => {
      const first = rivals.takeOver();
      if (!first) return;
      rivals.extendLog(first, 0);
      state.node.runHealthy(3 * state.config.electionMaxMs, () => state.mayBeLeading);
      actions.propose(2);
      actions.pause();
      let rival = rivals.takeOver();
      for (let tries = 0; tries < 5 && rival?.leader !== first.leader; tries++) rival = rivals.takeOver();
      if (rival) rivals.sendLog(rival);
    },
  ));

// # Stage 3: The leader

test("a late reply counts only for what it acknowledges, whatever the leader has done since (§5.3)", () =>
  checkLateReplies(work, "replication"));

// # Stage 4: Changing leaders

test("a log may be any length, and a follower may be unreachable for any time (§5.3)", () => {
  const options = { through: "replication", config: { members: threeServers } } as const;
  checkScript(work, options, 1, inheritLongLog);
  checkScript(work, options, 1, (model) => {
    model.actions.becomeLeader();
    leadThroughLongOutage(model);
  });
});

// # Stage 2: The follower

test("a follower checks, appends, overwrites and applies the entries that its leaders send (§5.3)", () =>
  checkScript(work, { through: "replication", config: { members: fiveMembers } }, 25, followLeaders));

// # Stage 5: In a cluster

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
  await fuzz(scenarios.replication, work, { minCompleted: 4 });
});

test("on an unreliable network, five servers agree on every entry", async () => {
  await fuzz(scenarios.unreliableAgreement, work, { minCompleted: 4 });
});

// # Costs and conventions

test("a leader sends promptly and only what is missing, and a follower's replies are precise (§5.3)", () => {
  const options = { through: "replication", gradesMinorRules: true } as const;
  checkServer(work, { ...options, role: "leader" }, 30);
  checkServer(work, { ...options, role: "follower" }, 15);
  checkScript(work, options, 15, (model) => overwriteEntries(model, "entries"));
  checkScript(work, { ...options, config: { members: threeServers } }, 1, repeatObsoleteReplies);
});

test("replicating a command stays within the message and byte budgets", () => {
  runScenario(scenarios.rpcBudget, work);
});

import { describe, test } from "vitest";
import { checkSteadyStream, fuzz, modelCheck, runScenario } from "#engine/testkit/index.ts";
import type { RaftMessage } from "#protocol/12-raft";
import * as work from "#work/12-raft";
import { repeatEntries, repeatHeartbeat } from "./directed/basics.ts";
import { followerCrashSweep } from "./directed/follower.ts";
import { checkClusterSizes, leaderCrashSweep, leaderSweep } from "./directed/leader.ts";
import { checkRaftLoad } from "./directed/load.ts";
import { checkReplicationLife } from "./directed/long-life.ts";
import { followLongLog, inheritLongLog } from "./directed/long-logs.ts";
import { changeRoles, checkServerRun } from "./directed/server.ts";
import { checkBasicRuns, checkCrashes, checkEvents } from "./directed/sweep.ts";
import {
  appendAfterVoteSweep,
  durableTermSweep,
  durableVoteSweep,
  voterCrashSweep,
} from "./directed/voter.ts";
import { checkServer } from "./model/server.ts";
import { threeMembers } from "./model/setup.ts";
import { anomalies } from "./rules.ts";
import { config } from "./scenarios/config.ts";
import { explorations, scenarios } from "./scenarios/index.ts";

describe("Step 1: Persist the vote", () => {
  test("a server that has voted or campaigned doesn't vote again after a crash (Figure 2, persistent state)", () =>
    checkCrashes(work, durableVoteSweep, { through: "persistence" }));
});

describe("Step 2: Persist the term", () => {
  test("a server doesn't return to an earlier term after a crash, and stays within the disk budget (Figure 2, persistent state)", () => {
    checkEvents(work, durableTermSweep, { through: "persistence" });
    checkCrashes(work, durableTermSweep, { through: "persistence" });
    checkBasicRuns(work, "persistence", [repeatHeartbeat], { checksDiskUse: true });
  });
});

describe("Step 3: Persist the follower's log", () => {
  test("a follower's acknowledged entries and its vote survive any crash, within the disk budget (Figure 2, persistent state)", () => {
    checkCrashes(work, followerCrashSweep, { through: "persistence" });
    checkCrashes(work, appendAfterVoteSweep, { through: "persistence" });
    checkBasicRuns(work, "persistence", [followLongLog]);
    checkBasicRuns(work, "persistence", [repeatEntries], { checksDiskUse: true });
  });
});

describe("Step 4: A power failure", () => {
  test("committed entries survive a leader's crash at any point of any handler (Figure 2, persistent state)", () => {
    checkCrashes(work, leaderCrashSweep, { through: "persistence" });
    checkEvents(work, leaderSweep, { through: "persistence" });
    checkClusterSizes(work, "persistence");
  });
});

describe("The whole part", () => {
  test("in every role, the term and the vote survive a crash at any point of any handler (Figure 2, persistent state)", () => {
    checkEvents(work, voterCrashSweep, { through: "persistence" });
    checkCrashes(work, voterCrashSweep, { through: "persistence" });
  });

  test("in every role, a server persists its term and its vote before it reveals them (Figure 2, persistent state)", () =>
    checkServerRun(work, { through: "persistence" }, 60, changeRoles));

  test("a follower's term, vote and acknowledged entries survive any crash (Figure 2, persistent state)", () => {
    checkServer(work, { through: "persistence", role: "follower" }, 30);
    checkSteadyStream<RaftMessage>({
      self: "n1",
      from: "n2",
      createNode: () => new work.Raft({ ...config, members: ["n1", "n2"] }),
      createRequest: (i) => ({
        type: "AppendEntries",
        term: 1,
        prevLogIndex: i,
        prevLogTerm: Math.min(i, 1),
        entries: [{ type: "Command", term: 1, command: i }],
        leaderCommit: 0,
      }),
      anomaly: anomalies.missingReply.of("n1", "n2"),
    });
  });

  test("a candidate or leader restarts as a follower, and has committed only durable entries (thesis §10.2.1)", () =>
    checkServer(work, { through: "persistence" }, 30));

  test("a server recovers a log of any length (Figure 2, persistent state)", () =>
    checkServerRun(work, { through: "persistence", config: { members: threeMembers } }, 1, inheritLongLog));

  test("committed commands survive a crash of the whole cluster", () => {
    runScenario(scenarios.persistence1, work);
    runScenario(scenarios.persistence2, work);
    runScenario(scenarios.persistence3, work);
  });

  test("every later leader has the committed entries (Figure 8)", () => {
    runScenario(scenarios.figure8, work);
  });

  test("committed entries survive a rapid succession of leaders", async () => {
    await fuzz(scenarios.figure8Unreliable, work, { runs: 120 });
  });

  test("with crashes and an unreliable network, client histories are linearizable", async () => {
    await fuzz(scenarios.churn, work, { runs: 5 });
    await fuzz(scenarios.unreliableChurn, work, { runs: 120 });
  });

  test("with two candidates and one crash, the model checker finds no two leaders in one term", () =>
    modelCheck(explorations.twoCandidates, work));

  test("with one command and one crash, the model checker never finds it applied at two indexes", () =>
    modelCheck(explorations.oneTerm, work));

  test("under load, every entry is durable before it is acknowledged or committed", () =>
    checkRaftLoad(work));

  test("it keeps serving, and serves again after a long outage", () =>
    checkReplicationLife(work, { crashes: true }));
});

describe("Costs and conventions", () => {
  test("a handler that changes no persistent state doesn't touch the disk (Figure 2, persistent state)", () =>
    checkServer(work, { through: "persistence", withoutCrashes: true, checksDiskUse: true }, 20));
});

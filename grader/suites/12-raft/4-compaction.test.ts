import { describe, test } from "vitest";
import { fuzz, runScenario } from "#engine/testkit/index.ts";
import * as work from "#work/12-raft";
import * as basics from "./directed/basics.ts";
import {
  compactedLogSweep,
  compactSweep,
  coverNewEntries,
  followerCrashSweep,
  followerPairSweep,
  followerSweep,
  installSweep,
  recoveredSnapshotSweep,
  snapshotContentSweep,
} from "./directed/follower.ts";
import { checkLateReplies } from "./directed/late-replies.ts";
import { leaderCrashSweep, leaderPairSweep, leaderSweep } from "./directed/leader.ts";
import { checkReplicationLife } from "./directed/long-life.ts";
import { leadThroughLongOutage } from "./directed/long-logs.ts";
import {
  applyAfterRestart,
  changeRoles,
  checkServerRun,
  compactPastFollower,
  leaveBehind,
  overwriteEntries,
} from "./directed/server.ts";
import { checkBasicRuns, checkCrashes, checkEventPairs, checkEvents } from "./directed/sweep.ts";
import { newSnapshotSweep, obsoleteSnapshotSweep, voterCrashSweep, voterSweep } from "./directed/voter.ts";
import { checkServer } from "./model/server.ts";
import { threeMembers } from "./model/setup.ts";
import { scenarios } from "./scenarios/index.ts";

describe("Step 1: Take a snapshot", () => {
  test("a server discards exactly the applied entries that its application's snapshot covers (§7)", () =>
    checkEvents(work, compactSweep, { through: "compaction" }));
});

describe("Step 2: Requests for compacted entries", () => {
  test("a follower that has compacted its log still handles every kind of AppendEntries (§7)", () =>
    checkEvents(work, compactedLogSweep, { through: "compaction" }));
});

describe("Step 3: InstallSnapshot", () => {
  test("a follower that is behind installs its leader's snapshot, and carries on from there (Figure 13)", () => {
    checkEvents(work, installSweep, { through: "compaction" });
    checkEvents(work, newSnapshotSweep, { through: "compaction" });
    checkBasicRuns(work, "compaction", [basics.keepInstalling]);
  });
});

describe("Step 4: Obsolete snapshots", () => {
  test("a follower's log, vote and application stay consistent wherever a snapshot ends (Figure 13)", () => {
    checkEvents(work, followerSweep, { through: "compaction", isNewOnly: true });
    checkEvents(work, obsoleteSnapshotSweep, { through: "compaction" });
    checkBasicRuns(work, "compaction", [basics.repeatSnapshot, coverNewEntries]);
  });

  test("the application misses nothing when snapshots and entries arrive in the same millisecond (Figure 13)", () =>
    checkEventPairs(work, followerPairSweep, { through: "compaction", isNewOnly: true }));
});

describe("Step 5: Send the snapshot", () => {
  test("a leader sends its snapshot intact, and a reply counts only for what it acknowledges (§7)", () => {
    checkBasicRuns(work, "compaction", [basics.leadPastStraggler]);
    checkEvents(work, snapshotContentSweep, { through: "compaction" });
    checkEvents(work, leaderSweep, { through: "compaction", isNewOnly: true });
    checkEventPairs(work, leaderPairSweep, { through: "compaction", isNewOnly: true });
  });

  test("in every role, a server keeps its term and its vote when it compacts, or gets a snapshot or its reply (§7)", () =>
    checkEvents(work, voterSweep, { through: "compaction", isNewOnly: true }));

  test("a leader retransmits its snapshot to a follower that has fallen behind, and then resumes with entries (§7)", () => {
    checkServerRun(work, { through: "compaction", config: { members: threeMembers } }, 10, (model) => {
      leaveBehind(model);
      model.actions.catchUp();
    });
    checkBasicRuns(work, "compaction", [basics.rejectAtSnapshotEnd]);
  });

  test("a late reply counts only for what it acknowledges, even if the leader has compacted since (§7)", () =>
    checkLateReplies(work, "compaction"));

  test("a leader retransmits its snapshot for as long as it takes (§7)", () =>
    checkServerRun(work, { through: "compaction", config: { members: threeMembers } }, 1, (model) => {
      compactPastFollower(model);
      leadThroughLongOutage(model);
    }));
});

describe("Step 6: Restart from a snapshot", () => {
  test("the snapshot, the log and the vote survive a crash at any point of Compact or InstallSnapshot (§7)", () => {
    checkCrashes(work, followerCrashSweep, { through: "compaction", isNewOnly: true });
    checkCrashes(work, voterCrashSweep, { through: "compaction", isNewOnly: true });
    checkCrashes(work, leaderCrashSweep, { through: "compaction", isNewOnly: true });
    checkEvents(work, recoveredSnapshotSweep, { through: "compaction" });
  });

  test("a restarted server restores its snapshot before it applies anything (§7)", () => {
    const options = { through: "compaction", config: { members: threeMembers } } as const;
    for (const snapshotData of [null, 0])
      checkServerRun(work, { ...options, snapshotData }, 2, applyAfterRestart);
    checkServerRun(work, options, 12, applyAfterRestart);
    checkBasicRuns(work, "compaction", [basics.leadFromRecoveredSnapshot]);
  });
});

describe("The whole part", () => {
  test("a follower compacts its log, and installs only snapshots that move it forward (Figure 13)", () =>
    checkServer(work, { through: "compaction", role: "follower", withoutCrashes: true }, 20));

  test("a leader sends its snapshot to the followers that need it (§7)", () =>
    checkServer(work, { through: "compaction", role: "leader", withoutCrashes: true }, 25));

  test("a snapshot that conflicts with the log replaces all of it, even if the server crashes (Figure 13)", () =>
    checkServerRun(work, { through: "compaction" }, 20, (model) => overwriteEntries(model, "snapshot")));

  test("InstallSnapshot and its reply affect the term, the vote and the role as AppendEntries does (§5.1)", () => {
    checkServerRun(work, { through: "compaction" }, 100, changeRoles);
    checkServerRun(work, { through: "compaction" }, 20, ({ actions }) => actions.loseElection());
  });

  test("a crash during compaction or InstallSnapshot neither loses nor repeats an entry (§7)", () =>
    checkServer(work, { through: "compaction", role: "follower" }, 40));

  test("a server that changes roles and crashes keeps its snapshot and its log consistent (§7)", () =>
    checkServer(work, { through: "compaction" }, 25));

  test("a cluster keeps working after compaction, even across crashes (§7)", () => {
    runScenario(scenarios.snapshotBasic, work);
    runScenario(scenarios.allCrash, work);
  });

  test("a server that has fallen far behind catches up from a snapshot (§7)", () => {
    runScenario(scenarios.snapshotInstall, work);
    runScenario(scenarios.snapshotInstallCrash, work);
  });

  test("a server catches up from a snapshot despite message loss (§7)", () => {
    runScenario(scenarios.snapshotInstallLoss, work);
    runScenario(scenarios.snapshotInstallCrashLoss, work);
  });

  test("with snapshots and crashes, no state machine skips or repeats a command", async () => {
    await fuzz(scenarios.snapshots, work, { runs: 120 });
  });

  test("it keeps serving, and serves again after a long outage", () =>
    checkReplicationLife(work, { compacts: true }));
});

describe("Costs and conventions", () => {
  test("a snapshot is sent, stored and restored only when it is needed (§7)", () => {
    checkBasicRuns(work, "compaction", [basics.rejectAtSnapshotEnd], { gradesFlowControl: true });
    const options = { through: "compaction", withoutCrashes: true, gradesMinorRules: true } as const;
    checkServer(work, { ...options, role: "follower", checksDiskUse: true }, 20);
    checkServer(work, { ...options, role: "leader" }, 15);
    checkServerRun(work, { ...options, config: { members: threeMembers } }, 10, (model) => {
      leaveBehind(model);
      model.actions.catchUp();
    });
  });
});

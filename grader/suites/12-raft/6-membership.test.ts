import { describe, test } from "vitest";
import {
  assertEqual,
  checkProperty,
  drawJson,
  drawNodeIds,
  fuzz,
  runScenario,
  vary,
} from "#engine/testkit/index.ts";
import { app } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Entry } from "#protocol/12-raft";
import * as work from "#work/12-raft";
import * as basics from "./directed/basics.ts";
import { checkNewConfigurations, checkOverwrittenConfigurations } from "./directed/configurations.ts";
import {
  followerCrashSweep,
  followerPairSweep,
  followerSweep,
  recoveredSnapshotSweep,
  snapshotContentSweep,
} from "./directed/follower.ts";
import { checkLateReplies } from "./directed/late-replies.ts";
import {
  checkClusterSizes,
  earlyChangeSweep,
  leaderCrashSweep,
  leaderPairSweep,
  leaderSweep,
  singleChangeSweep,
} from "./directed/leader.ts";
import { inheritLongLog } from "./directed/long-logs.ts";
import {
  addMemberBack,
  checkServerRun,
  compactPastFollower,
  leaveBehind,
  overwriteEntries,
  removeLeader,
} from "./directed/server.ts";
import { checkBasicRuns, checkCrashes, checkEventPairs, checkEvents } from "./directed/sweep.ts";
import { voterCrashSweep, voterSweep } from "./directed/voter.ts";
import { sortMembers } from "./model/logs.ts";
import { checkServer } from "./model/server.ts";
import { fiveMembers, self, threeMembers } from "./model/setup.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

describe("Step 1: The latest configuration", () => {
  test("latestMembers returns the last configuration in the log (thesis §4.1)", () => {
    checkProperty(
      (random) => {
        const before = drawNodeIds(random, random.between(0, 3));
        let expected = before;
        const drawEntry = (term: number): Entry => {
          if (!random.chance(0.25))
            return random.chance(0.2)
              ? { type: "NoOp", term }
              : { type: "Command", term, command: drawJson(random) };
          expected = drawNodeIds(random, random.between(1, 4));
          return { type: "Configuration", term, members: expected };
        };
        const entries = random.list(0, 60, (i) => drawEntry(1 + (i >> 2)), "logarithmic");
        assertEqual(
          sortMembers(work.latestMembers(before, entries)),
          sortMembers(expected),
          anomalies.wrongConfiguration,
          `latestMembers(${formatValue(before)}, ${formatValue(entries)})`,
        );
      },
      { runs: 100 },
    );
    const members = [vary("n1"), vary("n2")];
    const commands = new Array<Entry>(20_000).fill({ type: "Command", term: 1, command: 0 });
    assertEqual(
      sortMembers(work.latestMembers([], [{ type: "Configuration", term: 1, members }, ...commands])),
      sortMembers(members),
      anomalies.wrongConfiguration,
      "latestMembers for a configuration followed by 20,000 commands",
    );
  });
});

describe("Step 2: Switch configurations", () => {
  test("a server's configuration follows its log through every append, truncation and snapshot (thesis §4.1)", () => {
    checkEvents(work, followerSweep, { through: "membership" });
    checkBasicRuns(work, "membership", [basics.serveAsNonMember]);
  });
});

describe("Step 3: Remember the configuration", () => {
  test("a server passes on the right configuration with its snapshot, however it got that snapshot (§7)", () => {
    checkEvents(work, snapshotContentSweep, { through: "membership" });
    checkEvents(work, recoveredSnapshotSweep, { through: "membership" });
  });

  test("a new configuration applies however it arrives, and survives compaction and crashes (thesis §4.1)", () => {
    checkNewConfigurations(work);
    checkCrashes(work, followerCrashSweep, { through: "membership" });
  });
});

describe("Step 4: One server at a time", () => {
  test("an established leader adds or removes one other server at a time (thesis §4.1)", () => {
    checkEvents(work, singleChangeSweep, { through: "membership" });
    checkBasicRuns(work, "membership", [basics.changeWithoutLeading, basics.addEmptyServer]);
    checkBasicRuns(work, "membership", [basics.removeOnlyMember], { members: [self] });
    checkClusterSizes(work, "membership");
  });

  test("a member that is added back gets no credit for what it acknowledged in an earlier term (thesis §4.1)", () => {
    checkServerRun(work, { through: "membership", config: { members: fiveMembers } }, 8, addMemberBack);
    checkLateReplies(work, "membership");
  });

  test("a change that was overwritten doesn't hold up the next one (thesis §4.1)", () =>
    checkBasicRuns(work, "membership", [basics.repeatLostChange]));
});

describe("Step 5: The single-server change bug", () => {
  test("a new leader makes no change that could compete with one from an earlier term (thesis §4.1)", () =>
    checkEvents(work, earlyChangeSweep, { through: "membership" }));
});

describe("Step 6: Remove the leader", () => {
  test("from the moment of its election, a leader allows one change at a time and counts only its members (thesis §4.1)", () => {
    checkEvents(work, leaderSweep, { through: "membership", isNewOnly: true });
    checkEventPairs(work, leaderPairSweep, { through: "membership", isNewOnly: true });
  });

  test("a server keeps its vote when its configuration changes, or when it steps down after removing itself (thesis §4.2.2)", () =>
    checkEvents(work, voterSweep, { through: "membership", isNewOnly: true }));

  test("a leader that was once removed, and has been added back, stays in office (thesis §4.2.2)", () =>
    checkServerRun(
      work,
      { through: "membership", config: { members: threeMembers } },
      8,
      ({ actions, rivals, state }) => {
        const rival = rivals.takeOver();
        if (!rival) return;
        rivals.extendLog(rival, 1);
        for (let i = 0; i < 2; i++) rivals.changeMembers(rival, "n1");
        state.node.deliver(rival.leader.id, { ...rivals.createAppend(rival, 0), leaderCommit: 0 });
        actions.becomeLeader();
        for (let i = 0; i < 2; i++) actions.commitCommand();
      },
    ));

  test("a leader that removes itself carries on, without counting itself, until the change commits (thesis §4.2.2)", () => {
    checkServerRun(work, { through: "membership" }, 50, removeLeader);
    // The change can commit only once the departing leader has sent its snapshot.
    checkServerRun(work, { through: "membership", config: { members: threeMembers } }, 2, (model) => {
      compactPastFollower(model);
      model.state.node.deliver(app, { type: "RemoveServer", server: self });
      model.actions.pause();
      model.actions.catchUp();
    });
    checkBasicRuns(work, "membership", [basics.leaveAfterCompaction]);
  });
});

describe("The whole part", () => {
  test("a snapshot records the configuration as of its last entry (§7)", () => {
    checkServerRun(work, { through: "membership", config: { members: threeMembers } }, 30, (model) => {
      const { actions, random, state } = model;
      if (random.chance(0.5)) {
        // The next snapshot has to inherit this configuration from the one before it.
        actions.becomeLeader();
        actions.commitCommand();
        actions.changeMembers(state.setup.getId("n4"));
        actions.commitCommand();
        actions.compact();
      }
      leaveBehind(model);
      actions.catchUp();
    });
    // The uncommitted change is the first entry after the snapshot, and must still block a second one.
    checkServerRun(
      work,
      { through: "membership", config: { members: threeMembers } },
      4,
      ({ actions, state }) => {
        actions.becomeLeader();
        actions.commitCommand();
        const { node, applied, setup } = state;
        if (applied === 0) return;
        node.deliver(app, { type: "Compact", lastIncludedIndex: applied, data: setup.getState(applied) });
        for (const type of ["AddServer", "RemoveServer"] as const) {
          actions.pause();
          node.deliver(app, { type, server: setup.getId("n4") });
        }
      },
    );
  });

  test("a leader changes one member at a time, counts only the latest configuration, and can remove itself (thesis §4.1, §4.2.2)", () =>
    checkServer(work, { through: "membership", role: "leader", withoutCrashes: true }, 50));

  test("the configuration and the vote survive a crash at any point of any handler (thesis §4.1)", () => {
    checkCrashes(work, leaderCrashSweep, { through: "membership", isNewOnly: true });
    checkCrashes(work, voterCrashSweep, { through: "membership", isNewOnly: true });
  });

  test("a configuration that is overwritten by entries or by a snapshot no longer applies (thesis §4.1)", () => {
    checkOverwrittenConfigurations(work);
    checkServerRun(work, { through: "membership", withoutCrashes: true }, 30, (model) =>
      overwriteEntries(model, "entries"),
    );
    checkServerRun(work, { through: "membership", config: { members: threeMembers } }, 30, (model) =>
      overwriteEntries(model, "snapshot"),
    );
  });

  test("a follower takes its configuration from its log and its snapshot, even after a crash (thesis §4.1)", () =>
    checkServer(work, { through: "membership", role: "follower" }, 40));

  test("a server that changes roles and crashes campaigns and leads with the right configuration (thesis §4.1)", () =>
    checkServer(work, { through: "membership" }, 40));

  test("a configuration stays in effect however many entries follow it (thesis §4.1)", () => {
    checkServerRun(work, { through: "membership", config: { members: threeMembers } }, 1, inheritLongLog);
  });

  test("a cluster grows from one server to five, and shrinks again (thesis §4.1)", () => {
    runScenario(scenarios.grow, work);
    runScenario(scenarios.shrink, work);
  });

  test("a cluster keeps working after its leader removes itself (thesis §4.2.2)", () => {
    runScenario(scenarios.leaderRemoved, work);
    runScenario(scenarios.lastCopy, work);
  });

  test("competing membership changes from different terms are never both committed", () => {
    runScenario(scenarios.twoChanges, work);
  });

  test("client histories are linearizable across membership changes", async () => {
    await fuzz(scenarios.membership, work, { runs: 120 });
  });

  test("a server keeps to the rules for batches while the members change", () => {
    const through = "membershipInBatches";
    checkEvents(work, followerPairSweep, { through });
    checkEvents(work, leaderSweep, { through });
    checkServer(work, { through, role: "leader", withoutCrashes: true }, 40);
    checkServer(work, { through }, 20);
  });

  test("a cluster that starts with three servers changes its members safely under random faults", async () => {
    await fuzz(scenarios.changingThree, work, { runs: 120 });
  });

  test("a cluster that starts with five servers changes its members safely under random faults", async () => {
    await fuzz(scenarios.changingFive, work, { runs: 120 });
  });

  test("a cluster that starts with seven servers changes its members safely under random faults", async () => {
    await fuzz(scenarios.changingSeven, work, { runs: 120 });
  });
});

describe("Costs and conventions", () => {
  test("a server sends only to members, greets a new one right away, and refuses a change without effect (thesis §4.1)", () => {
    const options = { through: "membership", withoutCrashes: true, gradesMinorRules: true } as const;
    checkServer(work, { ...options, role: "leader" }, 25);
    checkServerRun(work, { ...options, config: { members: fiveMembers } }, 6, addMemberBack);
    // Everything is committed, so the only reason to refuse these changes is that they have no effect.
    checkServerRun(
      work,
      { ...options, config: { members: threeMembers } },
      1,
      ({ actions, peers, state }) => {
        state.node.runHealthy(3 * state.config.electionMaxMs, () => state.mayBeLeading);
        actions.commitCommand();
        for (const server of peers) {
          state.node.deliver(app, {
            type: state.members.includes(server) ? "AddServer" : "RemoveServer",
            server,
          });
          actions.pause();
        }
      },
    );
  });
});

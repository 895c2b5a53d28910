import { test } from "vitest";
import type { Exercise } from "#protocol/12-raft";
import * as work from "#work/12-raft";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as compact from "./unit/4-compact.ts";
import * as crash from "./unit/4-crashes.ts";
import * as install from "./unit/4-install.ts";
import * as leader from "./unit/4-leader.ts";

const { Raft }: Exercise = work;

// Rules.

test("a server deletes the entries that its snapshot covers, and no others (§7)", () =>
  compact.dropsTheHead(Raft));

test("a server ignores a snapshot that goes beyond the applied entries (§7)", () =>
  compact.keepsWhatIsNotApplied(Raft));

test("an older snapshot doesn't replace a newer one (§7)", () => compact.keepsTheLatest(Raft));

test("a follower takes the entries that come right after its snapshot (§5.3, §7)", () =>
  compact.followsOnSnapshot(Raft));

test("a follower skips the entries that its snapshot covers (§7)", () => compact.beginsBeforeSnapshot(Raft));

test("in an election, the snapshot's last entry counts as the last entry of an empty log (§5.4.1, §7)", () =>
  compact.comparesWithSnapshot(Raft));

test("after a restart, the application gets the snapshot first, and then the entries after it (§7)", () =>
  compact.restoresFirst(Raft));

test("a crash while a server takes a snapshot loses nothing, and repeats nothing (§7)", () =>
  crash.crashesInCompact(Raft));

test("a member that needs a deleted entry gets the snapshot (§7)", () => leader.sendsSnapshot(Raft));

test("a leader sends the last index, the last term, the members and the data of its snapshot (§7)", () =>
  leader.saysWhatItReplaces(Raft));

test("after a snapshot, the leader goes on with ordinary entries (§7)", () => leader.goesOnWithEntries(Raft));

test("a leader sends no snapshot to a member if its log still has all that the member lacks (§7)", () =>
  leader.sendsEntriesIfItCan(Raft));

test("a leader repeats a snapshot until the member answers, and then stops (§7)", () =>
  leader.sendsUntilAnswered(Raft));

test("a leader whose log is empty after a snapshot can still commit commands (§7)", () =>
  leader.commitsAfterCompact(Raft));

test("a leader that gets an InstallSnapshotReply of a later term becomes a follower (§5.1)", () =>
  leader.laterTermInReply(Raft));

test("a snapshot that ends after the log replaces the whole log (Figure 13)", () =>
  install.replacesShorter(Raft));

test("a server deletes its whole log if the snapshot's last entry has another term there (Figure 13)", () =>
  install.replacesConflicting(Raft));

test("a server that has the snapshot's last entry keeps the entries after it (Figure 13)", () =>
  install.keepsWhatAgrees(Raft));

test("a server confirms the entries up to the end of the snapshot, and no later ones (Figure 13)", () =>
  install.answersForTheSnapshot(Raft));

test("a snapshot that ends at or before the commit index changes nothing (§7)", () =>
  install.ignoresOldNews(Raft));

test("an application never returns to an older state (§7)", () => install.restoresOnce(Raft));

test("a server refuses a snapshot from the leader of an earlier term (Figure 13)", () =>
  install.refusesOldTerm(Raft));

test("an InstallSnapshot sets the election timer anew, as a heartbeat does (§5.2)", () =>
  install.isSignOfLife(Raft));

test("a server that gets a snapshot follows its sender, and remembers the term after a crash (§5.1, §5.2)", () =>
  install.followsWhoSends(Raft));

test("a server applies the entries after an installed snapshot when they are committed (§5.3, §7)", () =>
  install.goesOnBehind(Raft));

test("a new leader can send on a snapshot that it has installed itself (§7)", () => leader.passesItOn(Raft));

test("a crash while a server installs a snapshot loses nothing, and repeats nothing (§7)", () =>
  crash.crashesInInstall(Raft));

// Stories.

test("the servers can do without their deleted entries, even after a crash (§7)", () => {
  runScenario(scenarios.snapshotBasic, work);
  runScenario(scenarios.allCrash, work);
});

test("a server that was away for long gets the snapshot (§7)", () => {
  runScenario(scenarios.snapshotInstall, work);
  runScenario(scenarios.snapshotInstallCrash, work);
});

test("a snapshot arrives even if messages are lost (§7)", () => {
  runScenario(scenarios.snapshotInstallLoss, work);
  runScenario(scenarios.snapshotInstallCrashLoss, work);
});

test("with snapshots and crashes, each state machine misses no command and applies none twice", async () => {
  await fuzz(scenarios.snapshots, work, { minCompleted: 5 });
});

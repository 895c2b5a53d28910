/*
 * A follower whose log has diverged from its new leader's:
 *
 *   index   1  2  3  4  5  6  7  8  9
 *   n1      a  a  a  a  a  a             applied through entry 2
 *   n3      a  a  a  a  b  b  b  b  b    all committed
 *
 * Entry 4 is a NoOp. From 12.6 on, entry 3, n1's entry 6, and n3's entries 7 and 8 are configurations.
 */

import type { RivalTerm } from "../model/peers.ts";
import { outsiders, type RaftScene } from "./scene.ts";
import type { RaftStep, RaftSweep } from "./sweep.ts";

function diverge(scene: RaftScene, reachesServer = true): void {
  const first = scene.elect(["n2"]);
  scene.extend(first, 2);
  scene.reconfigure(first, outsiders[0]);
  first.log.push({ type: "NoOp", term: first.term });
  scene.extend(first, 0);
  scene.extend(first, 1, true);
  scene.reconfigure(first, outsiders[1], true);
  if (reachesServer) scene.sendEntries(first, 0, 6, 2);
  scene.pause();
  const second = scene.elect(["n3"]);
  scene.extend(second, 2);
  scene.reconfigure(second, "n4");
  scene.reconfigure(second, outsiders[1]);
  scene.extend(second, 1);
}

function follow(scene: RaftScene): void {
  diverge(scene);
  scene.sendEntries(scene.rival, 2, 2);
}

const divergence = "had applied 2 of its 6 entries, of which the last 2 conflicted with the new leader's";

const following: RaftStep = { text: divergence, run: follow };

const unaware: RaftStep = { text: `${divergence}, and hadn't heard from that leader`, run: diverge };

const empty: RaftStep = { text: "had an empty log", run: (scene) => diverge(scene, false) };

const compacted: RaftStep = {
  text: `${divergence}, and had compacted its log through entry 2`,
  needs: "compaction",
  run(scene) {
    follow(scene);
    scene.pause();
    scene.compact(2);
  },
};

const installed: RaftStep = {
  text: "had only a snapshot through entry 7",
  needs: "compaction",
  run(scene) {
    diverge(scene, false);
    scene.sendSnapshot(scene.rival, 7);
  },
};

/** As in Figure 8, the entries that replace the server's are from an earlier term than those. */
const outrun: RaftStep = {
  text: "had 6 uncommitted entries, and the new leader's log began with 4 from an earlier term than those",
  run(scene) {
    scene.extend(scene.elect(["n2"]), 4, true);
    scene.extend(scene.elect(["n3"]), 6, true);
    scene.sendEntries(scene.rival, 0);
    scene.pause();
    scene.extend(scene.elect(["n2"]), 5);
  },
};

function getOldLeader({ state }: RaftScene): RivalTerm {
  return state.cluster.rivalTerms.at(-2) as RivalTerm;
}

function sendEntries(first: number, last: number, leaderCommit = 9): RaftStep {
  return {
    text: `got entries ${first} to ${last} with leaderCommit ${leaderCommit}`,
    run: (scene) => scene.sendEntries(scene.rival, first - 1, last, leaderCommit),
  };
}

function sendHeartbeat(prevLogIndex: number): RaftStep {
  return {
    text: `got a heartbeat with prevLogIndex ${prevLogIndex} and leaderCommit 9`,
    run: (scene) => scene.sendEntries(scene.rival, prevLogIndex, prevLogIndex),
  };
}

function sendSnapshot(lastIndex: number): RaftStep {
  return {
    text: `got a snapshot through entry ${lastIndex}`,
    needs: "compaction",
    run: (scene) => scene.sendSnapshot(scene.rival, lastIndex),
  };
}

function compact(lastIndex: number): RaftStep {
  return {
    text: `got Compact through entry ${lastIndex}`,
    needs: "compaction",
    run: (scene) => scene.compact(lastIndex),
  };
}

const compactApplied: RaftStep = {
  text: "got Compact for all that it had applied",
  needs: "compaction",
  run: (scene) => scene.compact(),
};

const oldEntries: RaftStep = {
  text: "got the previous leader's whole log",
  run: (scene) => scene.sendEntries(getOldLeader(scene), 0),
};

const oldSnapshot: RaftStep = {
  text: "got the previous leader's snapshot, if it had one",
  needs: "compaction",
  run(scene) {
    const rival = getOldLeader(scene);
    if (rival.commitIndex > 0) scene.sendSnapshot(rival, rival.commitIndex);
  },
};

const snapshotWithoutMembers: RaftStep = {
  text: "got a snapshot through entry 2 with an empty list of members",
  needs: "membership",
  run: ({ node, model, rival }) => node.deliver(rival.leader.id, model.rivals.createSnapshot(rival, 2, [])),
};

function probeState(scene: RaftScene): void {
  // This reveals a commit index that is too high, before the entries are committed anyway.
  scene.run.step("it got a heartbeat with leaderCommit 0");
  scene.sendEntries(scene.findLeader(), 0, 0, 0);
  scene.pause();
  scene.askForVotes();
  scene.pollMinority();
  scene.catchUp();
}

/** Every kind of request, from every position relative to the follower's snapshot, commit index, conflict and end. */
export const followerSweep: RaftSweep = {
  starts: [following, unaware, empty, outrun, compacted, installed],
  events: [
    ...[0, 4, 5, 6, 8].map(sendHeartbeat),
    sendEntries(1, 2),
    sendEntries(1, 9),
    sendEntries(2, 3, 1),
    sendEntries(3, 5),
    sendEntries(5, 9, 4),
    sendEntries(7, 9),
    oldEntries,
    ...[1, 2, 3, 4, 5, 6, 7, 9].map(sendSnapshot),
    oldSnapshot,
    snapshotWithoutMembers,
    ...[1, 2, 4].map(compact),
  ],
  probe: probeState,
};

const catchUp = (scene: RaftScene) => scene.catchUp();

/** Compaction alone. No request starts inside the snapshot. */
export const compactSweep: RaftSweep = {
  starts: [following],
  events: [...[1, 2, 4].map(compact), ...[[2], [3, 7], [8, 4]].map((indexes) => compactAfter(...indexes))],
  probe: catchUp,
};

/** Every kind of AppendEntries, after compaction. */
export const compactedLogSweep: RaftSweep = {
  starts: [compacted],
  events: followerSweep.events.filter(({ needs }) => needs === undefined),
  probe: catchUp,
};

/** Snapshots that end beyond the follower's commit index: on a matching entry, on a conflicting one, and past its log. */
export const installSweep: RaftSweep = {
  starts: [following, unaware, empty, compacted],
  events: [...[3, 5, 6, 7].map(sendSnapshot), oldSnapshot],
  probe: catchUp,
};

/** Requests that arrive back to back. The leader's next request shows whether the application has missed anything. */
export const followerPairSweep: RaftSweep = {
  starts: [following, empty],
  events: [
    ...[0, 4, 6].map(sendHeartbeat),
    sendEntries(2, 3, 1),
    sendEntries(3, 5),
    sendEntries(5, 9, 4),
    oldEntries,
    ...[3, 5, 7, 9].map(sendSnapshot),
    compactApplied,
  ],
  probe: catchUp,
};

/** The requests that make a follower write. After a second crash, it must still have what it stored after the first. */
export const followerCrashSweep: RaftSweep = {
  starts: [following, unaware, empty, compacted],
  events: [
    sendHeartbeat(6),
    sendEntries(1, 4),
    ...[5, 6, 7].map((last) => sendEntries(5, last, 4)),
    ...[3, 5, 6, 8].map(sendSnapshot),
    compact(2),
  ],
  probe(scene) {
    probeState(scene);
    scene.crash();
    scene.catchUp();
  },
};

function compactAfter(...lastIndexes: number[]): RaftStep {
  return {
    text: `applied 9 entries, and got Compact through entry ${lastIndexes.join(" and then ")}`,
    run(scene) {
      scene.sendEntries(scene.rival, 0);
      scene.pause();
      for (const index of lastIndexes) scene.compact(index);
    },
  };
}

/** The ways to get a snapshot, whose term, configuration and data show only once the server leads and passes it on. */
export const snapshotContentSweep: RaftSweep = {
  starts: [following, compacted, installed],
  events: [
    ...[[2], [7], [9], [3, 4], [8, 9], [8, 4]].map((indexes) => compactAfter(...indexes)),
    ...[1, 3, 5, 8].map(sendSnapshot),
    compact(1),
  ],
  probe(scene) {
    scene.catchUp();
    scene.lead();
  },
};

/** The same, with a restart before the server leads. */
export const recoveredSnapshotSweep: RaftSweep = {
  ...snapshotContentSweep,
  starts: [compacted],
  probe(scene) {
    scene.crash();
    scene.pollMinority();
    snapshotContentSweep.probe(scene);
  },
};

/** A server that batches hasn't synced the entries yet, although they are committed and it needs no snapshot of them. */
export function coverNewEntries(scene: RaftScene): void {
  scene.run.step("n1 got two committed entries, and a snapshot of them in the same millisecond");
  scene.sendEntries(scene.elect(), 0);
  scene.pause();
  scene.extend(scene.rival, 2);
  scene.sendEntries(scene.rival, 0);
  scene.sendSnapshot(scene.rival, 2);
}

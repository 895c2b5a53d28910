/*
 * A leader with acknowledgments from n2, n3 and n4 on their way. It must not commit on too few of them, on the wrong
 * ones or for an earlier term, nor start a membership change too soon.
 */

import { checkDirectedRuns } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import type { Exercise, RaftMessage } from "#protocol/12-raft";
import { lagMs, type RaftFeature, self, sixMembers } from "../model/setup.ts";
import { outsiders, RaftScene, straggler } from "./scene.ts";
import type { RaftStep, RaftSweep } from "./sweep.ts";

const followers = ["n2", "n3", "n4"];

/** Has the server win with two committed entries, and with whatever `addMore` has the previous leader append. */
function inherit(scene: RaftScene, addMore = () => {}): void {
  const rival = scene.elect(["n2"]);
  scene.extend(rival, 2);
  addMore();
  scene.sendEntries(rival, 0);
  scene.pause();
  scene.win();
}

function establish(scene: RaftScene): void {
  inherit(scene);
  scene.commitCommand();
}

/** Has the leader's entries reach only n2, and be overwritten. The server then wins again. */
function leadAgain(scene: RaftScene, removesWitness: boolean): void {
  establish(scene);
  for (let i = 0; i < 6; i++) scene.propose();
  scene.pause();
  scene.replicateTo("n2");
  const lastAck = scene.held.get("n2");
  if (lastAck) scene.held.set("stale", lastAck);
  const rival = scene.elect(["n3"]);
  scene.extend(rival, 1);
  if (removesWitness) scene.reconfigure(rival, "n2");
  scene.catchUp();
  scene.win();
}

function start(text: string, prepare: (scene: RaftScene) => void, needs?: RaftFeature): RaftStep {
  const run = (scene: RaftScene) => {
    prepare(scene);
    scene.pause();
    for (const id of followers) scene.holdAck(id);
  };
  return { text, run, ...(needs && { needs }) };
}

function startChange(type: "AddServer" | "RemoveServer", server: NodeId): RaftStep {
  const prepare = (scene: RaftScene) => {
    establish(scene);
    scene.changeMembers(type, server);
  };
  return start(`was the leader, and had just accepted ${type} ${server}`, prepare, "membership");
}

const elected = start(
  "had just been elected, with 2 committed and 2 uncommitted entries from the previous term",
  (scene) => inherit(scene, () => scene.extend(scene.rival, 2, true)),
);

const established = start("was the leader, with one uncommitted entry of its own", (scene) => {
  establish(scene);
  scene.propose();
});

const compacted = start(
  `was the leader, had sent ${straggler} its snapshot, and had one uncommitted entry`,
  (scene) => {
    establish(scene);
    scene.compact();
    scene.pause();
    scene.holdAck(straggler);
    scene.propose();
  },
  "compaction",
);

const electedWithCommittedLog = start(
  "had just been elected, with its whole log committed",
  inherit,
  "membership",
);

const adding = startChange("AddServer", outsiders[0]);
const removing = startChange("RemoveServer", "n2");

const reelected = start(
  "was the leader again, after another had overwritten the entries that n2 acknowledged in its earlier term",
  (scene) => {
    leadAgain(scene, false);
    scene.propose();
  },
);

const electedWithSnapshot = start(
  "had just been elected, with its whole log committed and compacted",
  (scene) => {
    inherit(scene);
    scene.compact();
  },
  "compaction",
);

const electedDuringChange = start(
  "had just been elected, with an uncommitted configuration from the previous term",
  (scene) => inherit(scene, () => scene.reconfigure(scene.rival, outsiders[0], true)),
  "membership",
);

const addingBack = start(
  "was the leader again, and had just added back n2, whose acknowledged entries had been overwritten",
  (scene) => {
    leadAgain(scene, true);
    scene.commitCommand();
    scene.replicateTo(straggler);
    scene.changeMembers("AddServer", "n2");
  },
  "membership",
);

const starts: RaftStep[] = [
  elected,
  established,
  reelected,
  compacted,
  electedWithSnapshot,
  electedWithCommittedLog,
  electedDuringChange,
  addingBack,
  adding,
  removing,
  startChange("RemoveServer", self),
];

function acknowledge(...ids: NodeId[]): RaftStep {
  return { text: `got a reply from ${ids.join(", then ")}`, run: (scene) => scene.release(...ids) };
}

function change(type: "AddServer" | "RemoveServer", server: NodeId): RaftStep {
  return {
    text: `got ${type} ${server}`,
    needs: "membership",
    run: (scene) => scene.changeMembers(type, server),
  };
}

/** Has each sender send a reply, given the leader's term and last index. */
function reply(
  scene: RaftScene,
  senders: readonly NodeId[],
  create: (term: number, lastIndex: number) => RaftMessage,
): void {
  const message = create(scene.state.sentTerm, scene.state.log.entries.length);
  for (const from of senders) scene.node.deliver(from, message);
}

export const ack = (term: number, matchIndex: number): RaftMessage => ({
  type: "AppendEntriesReply",
  term,
  success: true,
  matchIndex,
  hintIndex: 0,
});

export const rejection = (term: number, hintIndex: number): RaftMessage => ({
  type: "AppendEntriesReply",
  term,
  success: false,
  matchIndex: 0,
  hintIndex,
});

const propose: RaftStep = { text: "got Propose", run: (scene) => scene.propose() };

const compact: RaftStep = {
  text: "got Compact for all that it had applied",
  needs: "compaction",
  run: (scene) => scene.compact(),
};

const snapshotReply: RaftStep = { ...acknowledge(straggler), needs: "compaction" };

const deposal: RaftStep = {
  text: "got two rejections from a later term",
  run: (scene) => reply(scene, [straggler, straggler], (term) => rejection(term + 1, 0)),
};

const changes = [
  change("AddServer", outsiders[1]),
  change("RemoveServer", "n4"),
  change("RemoveServer", self),
];

/** Delivers the acknowledgments one at a time. In between, the leader gets a command and is asked for a change. */
function probe(scene: RaftScene): void {
  scene.run.step(
    "n3, n2 and n4 acknowledged its earlier requests, one at a time, while more requests arrived",
  );
  scene.propose();
  for (const id of ["n3", "n2", "n4"]) {
    scene.release(id);
    scene.pause();
    if (!scene.has.membership) continue;
    scene.changeMembers("RemoveServer", straggler);
    scene.pause();
  }
  if (scene.state.isLeading) scene.replicateTo(straggler, "n3");
  scene.pause();
}

export const leaderSweep: RaftSweep = {
  starts,
  events: [
    propose,
    acknowledge("n3", "n3", "n3"),
    acknowledge(...followers),
    deposal,
    {
      text: "got rejections",
      run: (scene) => reply(scene, [straggler, straggler], (term) => rejection(term, 0)),
    },
    {
      text: "got acknowledgments from servers outside its configuration",
      run(scene) {
        // From 12.6 on, the starts that remove a member cover this with real replies.
        if (!scene.has.membership) reply(scene, outsiders, ack);
      },
    },
    compact,
    snapshotReply,
    {
      text: "got Compact for its whole log",
      needs: "compaction",
      run: (scene) => scene.compact(scene.state.log.entries.length),
    },
    ...changes,
    change("AddServer", "n3"),
    {
      text: "heard from nobody until CheckQuorum deposed it, and then got late rejections",
      needs: "preVote",
      run(scene) {
        scene.node.runOutage(2 * scene.state.config.electionMaxMs + 3 * lagMs);
        reply(scene, [straggler], (term) => rejection(term, 0));
        reply(scene, ["n3", straggler], (term) => rejection(term + 1, 0));
      },
    },
  ],
  probe,
};

/** A leader whose uncommitted entries are all its own. */
export const establishedLeaderSweep: RaftSweep = {
  starts: [established],
  events: leaderSweep.events,
  probe(scene) {
    probe(scene);
    scene.awaitReports();
  },
};

/** A leader in its first term, with entries that it has inherited. */
export const newLeaderSweep: RaftSweep = { ...establishedLeaderSweep, starts: [elected] };

/** A leader in its second term. */
export const reelectedLeaderSweep: RaftSweep = {
  ...establishedLeaderSweep,
  starts: [reelected],
  events: [
    ...leaderSweep.events,
    { text: "got a duplicate of that acknowledgment", run: (scene) => scene.release("stale") },
  ],
};

/** Requests to add or remove another server, once the leader has committed an entry of its own. */
export const singleChangeSweep: RaftSweep = {
  starts: [established, compacted, adding, removing, addingBack],
  events: [...changes.slice(0, 2), change("AddServer", "n3"), compact],
  probe,
};

/** Such requests, before it has. */
export const earlyChangeSweep: RaftSweep = {
  starts: [electedWithCommittedLog, elected, reelected, electedWithSnapshot, electedDuringChange],
  events: changes.slice(0, 2),
  probe,
};

export const leaderPairSweep: RaftSweep = {
  starts: [elected, established, compacted],
  events: [propose, acknowledge("n2", "n3"), deposal, compact, snapshotReply, ...changes.slice(0, 2)],
  probe,
};

/** The entries that a leader has committed must be on its disk, so they are still there to apply when the server leads again. */
export const leaderCrashSweep: RaftSweep = {
  starts: [established],
  events: [propose, acknowledge("n2", "n3"), compact, ...changes],
  probe(scene) {
    scene.askForVotes();
    scene.pollMinority();
    scene.catchUp();
  },
};

/** Has the leader add a server and remove it again. */
function resize(scene: RaftScene): void {
  const server = scene.state.setup.peerIds.at(-1) as NodeId;
  for (const type of ["AddServer", "RemoveServer"] as const) {
    scene.run.step(`it got ${type} ${server}`);
    scene.changeMembers(type, server);
    scene.commitCommand();
  }
}

/** In clusters of one to six, gives the server one vote too few, and later its acknowledgments one at a time. */
export function checkClusterSizes(work: Exercise, through: RaftFeature): void {
  checkDirectedRuns(
    sixMembers.map((_, i) => (run) => {
      const members = sixMembers.slice(0, i + 1);
      const scene = new RaftScene(work, through, run, { members });
      run.step(`n1 started in a cluster of ${members.length}`);
      scene.pollMinority();
      scene.win();
      if (!scene.has.replication) return;
      run.step("it won an election, got Propose, and heard from one member at a time");
      scene.commitCommand();
      scene.awaitReports();
      if (scene.has.membership) resize(scene);
      if (!scene.has.persistence) return;
      scene.crash();
      scene.win();
      scene.commitCommand();
    }),
  );
}

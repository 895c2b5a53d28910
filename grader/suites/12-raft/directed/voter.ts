/* Everything that can happen to a server that has voted or campaigned, followed by requests for votes that it must deny. */

import type { NodeId } from "#lib/sim";
import type { RaftMessage } from "#protocol/12-raft";
import { getLastEntry } from "../model/logs.ts";
import type { RivalTerm } from "../model/peers.ts";
import { lagMs, type RaftFeature, self } from "../model/setup.ts";
import { outsiders, type RaftScene, straggler } from "./scene.ts";
import type { RaftStep, RaftSweep } from "./sweep.ts";

/** Has the server follow a leader, store its entries, and then lose contact with it. */
function follow(scene: RaftScene): void {
  const rival = scene.elect(["n2"]);
  if (scene.has.replication) scene.extend(rival, 2);
  scene.sendEntries(rival, 0);
  scene.pause();
  loseContact(scene);
}

function loseContact({ node, state: { config } }: RaftScene): void {
  if (config.preVote) node.advance(config.electionMinMs + 2 * lagMs);
}

/** Has the server enter a term without voting, and without an entry from that term, which would rule out every candidate. */
function abstain(scene: RaftScene): void {
  follow(scene);
  scene.sendEntries(scene.elect(["n2"]), 0, 0);
  scene.pause();
  loseContact(scene);
}

/** Has the server vote for n3, which has inherited entries that the server lacks. */
function vote(scene: RaftScene): void {
  follow(scene);
  if (scene.has.replication) scene.extend(scene.rival, 1);
  scene.askForVote("n3", scene.elect(["n3"]).term);
}

/** Has a peer answer the server's latest RequestVote, unless that is no longer in flight. */
function deliverVote({ node }: RaftScene, id: NodeId): void {
  const { inFlight } = node.network;
  const request = inFlight.findLast(({ to, message }) => to === id && message.type === "RequestVote");
  const count = inFlight.length;
  if (request) node.transmit(request);
  for (const reply of inFlight.splice(count)) node.transmit(reply);
}

function lead(scene: RaftScene): void {
  follow(scene);
  scene.win();
}

const voter: RaftStep = { text: "had voted for n3", run: vote };

const candidate: RaftStep = {
  text: "was a candidate with n2's vote, and had had n4's in its previous election",
  run(scene) {
    follow(scene);
    for (const id of ["n4", "n2"]) {
      scene.campaign();
      deliverVote(scene, id);
      scene.pause();
    }
  },
};

const starts: RaftStep[] = [
  { text: "was a follower that hadn't voted", run: abstain },
  voter,
  candidate,
  { text: "was the leader", run: lead },
  {
    text: "had stepped down after removing itself",
    needs: "membership",
    run(scene) {
      lead(scene);
      scene.commitCommand();
      scene.changeMembers("RemoveServer", self);
      scene.pause();
      scene.replicateTo("n2", "n3", "n4");
    },
  },
  {
    text: "had voted for n3, and then started a round of PreVote",
    needs: "preVote",
    run(scene) {
      vote(scene);
      scene.model.actions.timeOut();
    },
  },
  {
    text: "had led its term, and stepped down because no majority replied",
    needs: "preVote",
    run(scene) {
      lead(scene);
      scene.node.runOutage(2 * scene.state.config.electionMaxMs + 3 * lagMs);
    },
  },
];

/** Returns a step in which each of the senders sends a message, whose term is `offset` above the server's. */
function send(
  text: string,
  senders: readonly NodeId[],
  offset: number,
  create: (term: number) => RaftMessage,
  needs: RaftFeature = "election",
): RaftStep {
  const run = ({ node, state }: RaftScene) => {
    const term = state.sentTerm + offset;
    for (const from of senders) node.deliver(from, create(term));
  };
  return { text, needs, run };
}

const grant = (term: number): RaftMessage => ({ type: "RequestVoteReply", term, voteGranted: true });
const denial = (term: number): RaftMessage => ({ type: "RequestVoteReply", term, voteGranted: false });
const preVoteGrant = (term: number): RaftMessage => ({ type: "PreVoteReply", term, voteGranted: true });
const rejection = (term: number): RaftMessage => ({
  type: "AppendEntriesReply",
  term,
  success: false,
  matchIndex: 0,
  hintIndex: 0,
});

const others = ["n2", "n3", "n4"];

const heartbeat: RaftStep = {
  text: "got a heartbeat",
  run: (scene) => scene.sendEntries(scene.findLeader(), 0, 0),
};

const newerDenial = send("got a denied vote from a later term", ["n4"], 1, denial);

const newerCandidate: RaftStep = {
  text: "got RequestVote from n4 for the next term",
  run: (scene) => scene.askForVote("n4", scene.state.sentTerm + 1),
};

const timeout: RaftStep = { text: "waited for an election timeout", run: (scene) => void scene.campaign() };

const newerRejection = send("got a rejection from a later term", ["n4"], 1, rejection);

const currentCandidate: RaftStep = {
  text: `got RequestVote from ${straggler} for its current term`,
  run: (scene) => scene.askForVote(straggler, scene.state.sentTerm),
};

/**
 * Has the leader commit new entries, and returns the last index to send. That is an inherited entry if the server lacks
 * one, because an entry from its own term would make it deny every candidate, even if it had forgotten its vote.
 */
function extendPastServer(scene: RaftScene, rival: RivalTerm, count: number): number {
  const { length } = rival.log;
  scene.extend(rival, count);
  return scene.model.rivals.findMatchIndex(rival) < length ? length : rival.log.length;
}

const newEntry: RaftStep = {
  text: "got a new entry",
  needs: "replication",
  run(scene) {
    const rival = scene.findLeader();
    scene.sendEntries(rival, 0, extendPastServer(scene, rival, 1));
  },
};

const mismatch: RaftStep = {
  text: "got AppendEntries that failed the consistency check",
  needs: "replication",
  run(scene) {
    const rival = scene.findLeader();
    scene.extend(rival, 2);
    scene.sendEntries(rival, rival.log.length);
  },
};

const emptyCandidate = send(
  "got RequestVote from a later term with an empty log",
  ["n4"],
  1,
  (term) => ({ type: "RequestVote", term, lastLogIndex: 0, lastLogTerm: 0 }),
  "replication",
);

const obsoleteSnapshot: RaftStep = {
  text: "got a snapshot that was obsolete",
  needs: "compaction",
  run(scene) {
    const rival = scene.findLeader();
    scene.extend(rival, 0);
    scene.sendSnapshot(rival, 1);
  },
};

const newSnapshot: RaftStep = {
  text: "got a snapshot that was ahead of its log",
  needs: "compaction",
  run(scene) {
    const rival = scene.findLeader();
    scene.sendSnapshot(rival, extendPastServer(scene, rival, 2));
  },
};

/** The events that may change the term or the vote, or write to the disk for another reason. */
const writingEvents: RaftStep[] = [
  heartbeat,
  newerDenial,
  newerCandidate,
  timeout,
  newerRejection,
  currentCandidate,
  newEntry,
  mismatch,
  emptyCandidate,
  obsoleteSnapshot,
  newSnapshot,
  { text: "compacted all that it had applied", needs: "compaction", run: (scene) => scene.compact() },
  send(
    "got InstallSnapshotReply from a later term",
    ["n4"],
    1,
    (term) => ({ type: "InstallSnapshotReply", term, matchIndex: 0 }),
    "compaction",
  ),
  {
    text: "got a new configuration",
    needs: "membership",
    run(scene) {
      const rival = scene.findLeader();
      scene.extend(rival, 1);
      scene.reconfigure(rival, outsiders[0]);
      scene.sendEntries(rival, 0);
    },
  },
  send(
    "got a denied pre-vote from a later term",
    ["n4"],
    1,
    (term) => ({ type: "PreVoteReply", term, voteGranted: false }),
    "preVote",
  ),
];

const worthlessVotes: RaftStep[] = [
  send("got votes from non-members", outsiders, 0, grant),
  send("got votes from the previous term", others, -1, grant),
  send("got a denied vote from n3", ["n3"], 0, denial),
  { text: "got n2's answer to its RequestVote again", run: (scene) => deliverVote(scene, "n2") },
  send("got pre-votes for its current term", others, 0, preVoteGrant, "preVote"),
  {
    text: "got a majority of pre-votes, if it had asked for them",
    needs: "preVote",
    run({ node, model }) {
      const term = model.contract.candidate.preVote?.term;
      if (term !== undefined) for (const id of others) node.deliver(id, preVoteGrant(term));
    },
  },
];

const staleRequests: RaftStep[] = [
  send("got a heartbeat from the previous term", ["n2"], -1, (term) => ({
    type: "AppendEntries",
    term,
    prevLogIndex: 0,
    prevLogTerm: 0,
    entries: [],
    leaderCommit: 0,
  })),
  {
    text: "got PreVote from n4",
    needs: "preVote",
    run: ({ node, state }) =>
      node.deliver("n4", { type: "PreVote", term: state.sentTerm + 1, ...getLastEntry(state.log.entries) }),
  },
];

/** Sends a majority of votes for the server's last election, if that is over. */
function sendLateVotes(scene: RaftScene): void {
  const { state, node, model } = scene;
  const term = [...state.votes].findLast(([, choice]) => choice === self)?.[0];
  if (term === undefined) return;
  const isRunning = model.contract.candidate.election?.term === term && state.minTerm === term;
  if (isRunning && state.contact?.term !== term && state.ownTerm?.term !== term) return;
  scene.run.step(`late votes for its election in term ${term} arrived`);
  for (const id of others) node.deliver(id, grant(term));
  scene.pause();
}

function probe(scene: RaftScene): void {
  // A server that wrongly believes that it leads would append the command, or send a heartbeat.
  if (scene.has.replication) {
    scene.run.step("it got Propose");
    scene.propose();
  }
  scene.node.advance(scene.state.config.heartbeatMs + lagMs);
  sendLateVotes(scene);
  scene.askForVotes();
}

export const voterSweep: RaftSweep = {
  starts,
  events: [...writingEvents, ...worthlessVotes, ...staleRequests],
  probe,
};

export const voterCrashSweep: RaftSweep = { starts, events: writingEvents, probe };

export const newSnapshotSweep: RaftSweep = { starts, events: [newSnapshot], probe };

export const obsoleteSnapshotSweep: RaftSweep = { starts, events: [obsoleteSnapshot], probe };

/** The votes of a server whose log is empty, for another candidate or for itself. It enters no term without voting. */
export const durableVoteSweep: RaftSweep = {
  starts: [
    { text: "had just started", run() {} },
    { text: "had voted for n3", run: (scene) => scene.askForVote("n3", 1) },
  ],
  events: [newerCandidate, timeout],
  probe(scene) {
    sendLateVotes(scene);
    // A crash between two writes could have given the new candidate the previous term's vote.
    if (scene.state.sentTerm > 0) {
      scene.run.step("n4 asked for its vote in the last term that it had sent");
      scene.askForVote("n4", scene.state.sentTerm);
      scene.pause();
    }
    scene.askForVotes();
  },
};

/** Saving a follower's log must not erase its vote. */
export const appendAfterVoteSweep: RaftSweep = { starts: [voter], events: [newEntry], probe };

const hearFromNewLeader = (scene: RaftScene) => scene.sendEntries(scene.elect(), 0, 0);

/** The ways to enter a term without voting, for a server that has acknowledged no entries. */
export const durableTermSweep: RaftSweep = {
  starts: [
    ...durableVoteSweep.starts,
    {
      text: "was the leader, with one entry that nobody else had",
      run(scene) {
        scene.win();
        scene.propose();
      },
    },
  ],
  events: [
    { text: "got a heartbeat", run: hearFromNewLeader },
    {
      text: "got a heartbeat, and then RequestVote for the same term",
      run(scene) {
        hearFromNewLeader(scene);
        scene.askForVote("n4", scene.rival.term);
      },
    },
    newerDenial,
    newerRejection,
    {
      text: "got AppendEntries from a new leader that failed the consistency check",
      run(scene) {
        scene.elect();
        mismatch.run(scene);
      },
    },
    emptyCandidate,
  ],
  probe: (scene) => scene.askForVotes(),
};

export const voterPairSweep: RaftSweep = {
  starts: [voter, candidate],
  events: [
    heartbeat,
    newerDenial,
    newerCandidate,
    {
      text: `got RequestVote from ${straggler} for the latest term`,
      run: (scene) => scene.askForVote(straggler, scene.state.maxTerm),
    },
    { text: "got n4's answer to its RequestVote", run: (scene) => deliverVote(scene, "n4") },
  ],
  probe(scene) {
    scene.pause();
    probe(scene);
  },
};

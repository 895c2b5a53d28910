/*
 * Pairs each type of reply that a leader waits for with each thing that it can do in the meantime. A leader that reads
 * a reply against its present state, instead of its contents, commits too early or leaves the follower behind.
 */
import { app, type NodeId } from "#lib/sim";
import type { Exercise } from "#protocol/12-raft";
import type { RaftServerModel } from "../model/server.ts";
import { fiveMembers, lagMs, threeMembers } from "../model/setup.ts";
import { checkServerRun } from "./server.ts";

type Step = (model: RaftServerModel) => void;

/** Returns the member whose reply is late. */
const getStraggler = ({ setup }: RaftServerModel["state"]) => setup.getId("n2");

/** Lets the server exchange a few rounds of messages with every member but the straggler. */
function runWithoutStraggler({ actions, state }: RaftServerModel): void {
  for (let round = 0; round < 3; round++) {
    actions.pause();
    for (const id of state.members) if (id !== getStraggler(state)) actions.exchange(id);
  }
  actions.pause();
}

const append: Step = ({ actions }) => {
  actions.propose(1);
  actions.pause();
};

const commit: Step = (model) => {
  append(model);
  runWithoutStraggler(model);
};

const compact: Step = (model) => {
  commit(model);
  const { node, applied, setup } = model.state;
  if (applied > 0)
    node.deliver(app, { type: "Compact", lastIncludedIndex: applied, data: setup.getState(applied) });
  model.actions.pause();
};

/** Deposes the server and has it win again, with the same log. */
const reelect: Step = (model) => {
  const { actions, state } = model;
  const peer = state.cluster.getPeer(state.setup.getId("n3"));
  peer.term = Math.max(peer.term, state.maxTerm + 1);
  state.node.deliver(peer.id, { type: "RequestVoteReply", term: peer.term, voteGranted: false });
  actions.timeOut();
  runWithoutStraggler(model);
};

/** Has another leader overwrite the server's uncommitted entries if it can, and then has the server lead again. */
const overwrite: Step = (model) => {
  const { actions, rivals, state } = model;
  const rival = rivals.takeOverExcept(getStraggler(state));
  if (!rival) return;
  rivals.commitNoOps(rival, 1);
  rivals.sendLog(rival);
  actions.timeOut();
  runWithoutStraggler(model);
  for (let i = 0; i < 3; i++) append(model);
  actions.exchange(state.setup.getId("n3"));
};

function changeMembers(model: RaftServerModel, type: "AddServer" | "RemoveServer", server: NodeId): void {
  model.state.node.deliver(app, { type, server });
  runWithoutStraggler(model);
}

const remove: Step = (model) => changeMembers(model, "RemoveServer", getStraggler(model.state));
const addBack: Step = (model) => changeMembers(model, "AddServer", getStraggler(model.state));

/** The steps after which the straggler's next reply is an acknowledgment, a rejection or a snapshot's reply. */
const ack = [append, append, append];
const rejection = [commit, reelect];
const snapshotReply = [compact];

/** The cases that each part adds, as the steps before the reply and the steps while it is in flight. */
const cases = {
  replication: { replies: [ack, rejection], delays: [[append], [commit], [reelect, append], [overwrite]] },
  compaction: {
    replies: [ack, rejection, snapshotReply],
    delays: [[append], [compact], [compact, compact, append], [reelect, compact]],
  },
  membership: {
    replies: [ack, snapshotReply],
    delays: [
      [commit, remove, append],
      [commit, remove, addBack, append],
    ],
  },
};

export function checkLateReplies(work: Exercise, through: keyof typeof cases): void {
  const { replies, delays } = cases[through];
  for (const members of through === "replication" ? [threeMembers, fiveMembers] : [threeMembers])
    for (const before of replies)
      for (const during of delays)
        checkServerRun(work, { through, config: { members } }, 1, (model) =>
          delayReply(model, before, during),
        );
}

/** Delivers a rejection, and then an acknowledgment, again after the straggler has acknowledged later entries. */
export function repeatObsoleteReplies(model: RaftServerModel): void {
  for (const before of [rejection, ack]) delayReply(model, before, []);
}

function delayReply(model: RaftServerModel, before: readonly Step[], during: readonly Step[]): void {
  const { actions, state } = model;
  const { node, config } = state;
  const { inFlight } = node.network;
  node.runHealthy(3 * config.electionMaxMs, () => state.mayBeLeading);
  actions.commitCommand();
  for (const step of before) step(model);
  node.advance(config.heartbeatMs + lagMs);
  const request = inFlight.splice(0).findLast(({ to }) => to === getStraggler(state));
  if (request) node.transmit(request);
  const replies = inFlight.splice(0);
  for (const step of during) step(model);
  // The reply arrives late, and again after the straggler has caught up.
  for (let i = 0; i < 2; i++) {
    inFlight.length = 0;
    for (const reply of replies) node.transmit(reply);
    actions.pause();
    actions.commitCommand();
  }
}

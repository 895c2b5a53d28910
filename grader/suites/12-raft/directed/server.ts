/*
 * Directed runs to states that random events reach too rarely. Each one only steers the server. The model's rules judge it, so any
 * step may come to nothing, as when an election fails.
 */
import {
  type Choices,
  checkNode,
  drawCrashPosition,
  type NodeDriver,
  type PlannedCrash,
} from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import type { Exercise, RaftMessage } from "#protocol/12-raft";
import { RaftServerModel } from "../model/server.ts";
import { lagMs, type RaftModelOptions, self } from "../model/setup.ts";

/** Puts the server in a role, disturbs it, and then probes what has become of its term, vote, timer and log. */
export function changeRoles(model: RaftServerModel): void {
  const { random, actions, state } = model;
  random.list(1, 4, () => {
    enterRole(model);
    if (random.chance(0.4)) state.node.advance(state.config.electionMinMs - 3 * lagMs);
    random.list(1, 2, () => {
      if (model.canCrash && random.chance(0.15)) model.state.node.plannedCrash = drawCrash(random);
      disturb(model);
      if (random.chance(0.7)) actions.pause();
    });
    probe(model);
  });
}

function enterRole({ random, actions, rivals, state }: RaftServerModel): void {
  const role = random.pick(["follower", "voter", "candidate", "candidate", "leader", "leader"]);
  if (role === "follower" || random.chance(0.3)) rivals.lead();
  if (role === "voter") rivals.askForVote("RequestVote", 1);
  if (role === "candidate" && !state.mayBeLeading) actions.campaign(random.chance(0.5));
  if (role === "leader") actions.becomeLeader();
  if (role === "leader" && state.setup.has.replication && random.chance(0.3)) actions.commitCommand();
  actions.pause();
}

function disturb(model: RaftServerModel): void {
  const { random, actions, rivals, state } = model;
  const { has } = state.setup;
  if (has.replication && state.mayBeLeading && random.chance(0.4)) actions.propose(2);
  const rival = state.cluster.rivalTerms.at(-1);
  const kind = random.pick(["candidate", "new leader", "old leader", "reply", "exchange"]);
  if (kind === "candidate")
    rivals.askForVote(state.config.preVote && random.chance(0.5) ? "PreVote" : "RequestVote");
  else if (kind === "reply") sendNewerReply(model);
  else if (kind === "exchange") random.list(1, 3, () => actions.exchange());
  else if (kind === "new leader" || !rival) actions.takeOver();
  else if (has.compaction && random.chance(0.4)) rivals.sendSnapshot(rival);
  else rivals.sendEntries(rival);
}

/** Has a peer that has moved on to a higher term reject some earlier request. */
function sendNewerReply({ random, state }: RaftServerModel): void {
  const peer = random.pick(state.cluster.peers);
  const term = Math.max(peer.term, state.maxTerm + 1);
  peer.term = term;
  const replies: RaftMessage[] = [
    { type: "RequestVoteReply", term, voteGranted: false },
    { type: "AppendEntriesReply", term, success: false, matchIndex: 0, hintIndex: 0 },
  ];
  if (state.setup.has.compaction) replies.push({ type: "InstallSnapshotReply", term, matchIndex: 0 });
  if (state.config.preVote) replies.push({ type: "PreVoteReply", term, voteGranted: false });
  state.node.deliver(peer.id, random.pick(replies));
}

function probe({ random, actions, rivals, state, canCrash }: RaftServerModel): void {
  const { node, config } = state;
  const probes = [
    () => canCrash && node.crash(),
    () => rivals.askForVote("RequestVote", random.pick([0, 0, -1])),
    () => config.preVote && node.advance(config.electionMinMs + 1),
    () => config.preVote && rivals.askForVote("PreVote", 1),
    () => node.runHealthy(2 * lagMs),
    () => state.mayBeLeading || actions.timeOut(),
  ];
  for (const run of probes) {
    if (!random.chance(0.5)) continue;
    run();
    actions.pause();
  }
}

/** Draws a crash partway through the next handler that writes to the disk, which keeps some or all of its unsynced writes. */
function drawCrash(random: Choices): PlannedCrash {
  const survivingWrites = random.pick([0, -1, 2 ** random.between(1, 6) - 1, random.int(256)]);
  return { minWrites: 1, position: drawCrashPosition(random), survivingWrites };
}

/** Has a series of leaders send the server entries. No vote ever reaches it, so it needs none of a leader's code. */
export function followLeaders({ random, actions, rivals }: RaftServerModel): void {
  random.list(2, 4, () => {
    const rival = rivals.takeOver(0);
    if (!rival) return;
    random.list(1, 4, () => {
      if (random.chance(0.7)) rivals.extendLog(rival);
      if (random.chance(0.5)) rivals.sendLog(rival);
      else rivals.sendEntries(rival);
      actions.pause();
    });
  });
}

/** Has the server append entries that reach at most one follower, lose them to a new leader, and then lead again. */
export function overwriteEntries(model: RaftServerModel, through: "entries" | "snapshot"): void {
  const { random, actions, rivals, state } = model;
  const { node, setup, cluster } = state;
  node.runHealthy(3 * state.config.electionMaxMs, () => state.mayBeLeading);
  if (setup.has.membership || random.chance(0.4)) actions.commitCommand();
  const witness = random.pick(setup.peerIds);
  random.list(2, 6, () => actions.propose(1));
  actions.pause();
  if (state.members.length > 3) actions.exchange(witness);
  if (setup.has.membership) actions.changeMembers();
  actions.pause();
  if (random.chance(0.4)) actions.propose(1);
  node.network.inFlight.length = 0;
  const rival = rivals.takeOver();
  if (!rival) return;
  rivals.extendLog(rival, 1);
  if (setup.has.membership && random.chance(0.5)) rivals.changeMembers(rival, witness);
  if (model.canCrash && random.chance(0.6)) node.plannedCrash = drawCrash(random);
  if (through === "snapshot") rivals.sendSnapshot(rival);
  else rivals.sendLog(rival);
  actions.pause();
  node.plannedCrash = undefined;
  if (model.canCrash && random.chance(0.2)) node.crash();
  actions.pollMinority();
  if (cluster.activeRival) rivals.sendLog(rival);
  actions.becomeLeader();
  if (setup.has.membership) actions.changeMembers(witness);
  actions.commitCommand();
}

/** Has a leader replicate many entries to only one member. Returns that member. */
function replicateToOneMember({ random, actions, state }: RaftServerModel): string {
  actions.commitCommand();
  const witness = random.pick(state.members.filter((id) => id !== self));
  random.list(8, 16, () => actions.propose(1));
  for (let round = 0; round < 2; round++) {
    actions.pause();
    actions.exchange(witness);
  }
  state.node.network.inFlight.length = 0;
  return witness;
}

/** Has one of five members acknowledge entries that are then overwritten. Once reelected, the server hears from only one other. */
export function leadAfterOverwrite(model: RaftServerModel): void {
  const { actions, rivals, state } = model;
  actions.becomeLeader();
  const witness = replicateToOneMember(model);
  const rival = rivals.takeOver();
  if (!rival) return;
  rivals.commitNoOps(rival, 1);
  rivals.sendLog(rival);
  actions.becomeLeader();
  actions.propose(1);
  for (let round = 0; round < 3; round++) {
    actions.pause();
    actions.exchange(state.members.find((id) => id !== self && id !== witness));
  }
}

/** Has one member acknowledge entries that are then overwritten. The next leader removes it, and the server adds it back. */
export function addMemberBack(model: RaftServerModel): void {
  const { actions, rivals, state } = model;
  actions.becomeLeader();
  // A leader that inherits its own removal must step down, which is a later step's rule.
  if (!state.members.includes(self)) return;
  const witness = replicateToOneMember(model);
  const rival = rivals.takeOver();
  if (!rival) return;
  rivals.commitNoOps(rival, 1);
  rivals.changeMembers(rival, witness);
  rivals.sendLog(rival);
  actions.becomeLeader();
  actions.commitCommand();
  actions.changeMembers(witness);
  actions.commitCommand();
}

/** Has the server remove itself, while other things happen before the change commits. */
export function removeLeader(model: RaftServerModel): void {
  const { random, actions, state } = model;
  actions.becomeLeader();
  actions.commitCommand();
  random.list(0, 3, () => {
    actions.propose(1);
    random.list(0, 3, () => actions.exchange());
  });
  if (random.chance(0.5)) actions.compact();
  if (random.chance(0.3)) state.node.network.inFlight.length = 0;
  if (random.chance(0.5)) actions.propose(1);
  actions.changeMembers(self);
  if (random.chance(0.3)) {
    // The change commits, but a command after it reaches nobody.
    actions.pause();
    const { inFlight } = state.node.network;
    const count = inFlight.length;
    actions.propose(1);
    actions.pause();
    inFlight.splice(count);
    for (const id of state.members) actions.exchange(id);
    state.node.runOutage(2 * state.config.heartbeatMs);
  }
  const steps = [
    () => actions.propose(1),
    () => actions.exchange(),
    () => actions.exchange(),
    () => actions.compact(),
    () => state.node.advance(state.config.heartbeatMs),
  ];
  random.list(0, 6, () => {
    random.pick(steps)();
    actions.pause();
  });
  if (random.chance(0.3)) sendNewerReply(model);
  else actions.catchUp();
  actions.pause();
  actions.timeOut();
  random.list(0, 4, () => actions.exchange());
}

/** Has the server lead, commit and compact its log while one member hears nothing. Returns that member. */
export function leaveBehind({ random, actions, state }: RaftServerModel): NodeId {
  const { node, setup } = state;
  actions.becomeLeader();
  actions.commitCommand();
  const straggler = random.pick(setup.peerIds.slice(0, Math.max(1, setup.peerIds.length - 2)));
  random.list(1, 3, () => {
    if (setup.has.membership && random.chance(0.5)) actions.changeMembers(setup.peerIds.at(-1));
    actions.propose(2);
    for (let round = 0; round < 2; round++) {
      actions.pause();
      for (const id of state.members) if (id !== straggler) actions.exchange(id);
    }
    actions.pause();
    if (setup.has.membership && random.chance(0.2)) actions.changeMembers();
    actions.compact();
  });
  actions.pause();
  node.network.inFlight.length = 0;
  node.advance(state.config.heartbeatMs + lagMs);
  return straggler;
}

/** Duplicates a member's old replies many times while a new entry is on its way to that member. */
export function floodWithOldReplies(model: RaftServerModel): void {
  const { actions, state } = model;
  const straggler = leaveBehind(model);
  actions.catchUp();
  actions.propose(1);
  actions.pause();
  const term = state.sentTerm;
  const replies = state.node.network.delivered
    .filter(({ from }) => from === straggler)
    .map(({ message }) => message);
  // This is how a follower answers a request from one of the server's earlier terms.
  replies.push({ type: "AppendEntriesReply", term, success: false, matchIndex: 0, hintIndex: 0 });
  for (const reply of replies.slice(-6)) {
    actions.pause();
    for (let i = 0; i < 10; i++) state.node.deliver(straggler, reply);
  }
}

/** Lets only some members answer the leader, each with the same reply over and over, for several election timeouts. */
export function hearFromSome(model: RaftServerModel): void {
  const { random, actions, state } = model;
  const { node, config, setup } = state;
  const straggler = leaveBehind(model);
  if (random.chance(0.3)) actions.changeMembers(self);
  actions.pause();
  const others = random.shuffle(setup.peerIds.filter((id) => id !== straggler && state.members.includes(id)));
  const count = Math.floor(state.members.length / 2) - random.pick([0, 0, 0, 1]);
  const term = state.sentTerm;
  const rejection = { type: "AppendEntriesReply", success: false, matchIndex: 0, hintIndex: 0 } as const;
  // Only the first of these counts toward a quorum.
  const substitutes: RaftMessage[] = [
    { ...rejection, term },
    { ...rejection, term: term - 1 },
    { type: "InstallSnapshotReply", term: term - 1, matchIndex: 0 },
    { type: "PreVote", term: term + 1, lastLogIndex: 0, lastLogTerm: 0 },
  ];
  const substitute = random.chance(0.6) ? random.pick(substitutes) : undefined;
  const replies = [straggler, ...others].slice(0, count).map((from) => {
    actions.exchange(from);
    const real = actions.lastInput?.from === from ? actions.lastInput.message : undefined;
    return { from, message: substitute ?? real ?? { ...rejection, term } };
  });
  for (let round = 0; round < 5; round++) {
    for (const { from, message } of replies) node.deliver(from, message);
    node.runOutage(Math.floor(0.7 * config.electionMaxMs));
  }
}

/** Lets a bare majority of five answer the leader. With confusable IDs, n20 answers first, and then n2. */
export function hearFromSimilarIds({ actions, state }: RaftServerModel): void {
  const { node, config, setup } = state;
  actions.becomeLeader();
  actions.pause();
  const term = state.sentTerm;
  const reply = { type: "AppendEntriesReply", term, success: false, matchIndex: 0, hintIndex: 0 } as const;
  for (let round = 0; round < 5; round++) {
    for (const id of ["n4", "n3"]) node.deliver(setup.getId(id), reply);
    node.runOutage(Math.floor(0.7 * config.electionMaxMs));
  }
}

/** Sends the leader nothing but replies from an earlier term, for several election timeouts. */
export function hearOnlyStaleReplies({ actions, state }: RaftServerModel): void {
  const { node, config } = state;
  node.runHealthy(3 * config.electionMaxMs, () => state.mayBeLeading);
  actions.commitCommand();
  const stale = { term: state.sentTerm - 1, matchIndex: 0 };
  for (let round = 0; round < 5; round++) {
    for (const from of state.members.filter((id) => id !== self)) {
      node.deliver(from, { type: "AppendEntriesReply", ...stale, success: false, hintIndex: 0 });
      node.deliver(from, { type: "InstallSnapshotReply", ...stale });
    }
    node.runOutage(Math.floor(0.7 * config.electionMaxMs));
  }
}

/** Lets the server time out, and delivers the members' answers one at a time. They may span several rounds of PreVote. */
export function collectVotes({ random, actions, state }: RaftServerModel): void {
  actions.timeOut();
  for (const id of random.shuffle(state.members)) {
    actions.pause();
    if (state.config.preVote && random.chance(0.2)) {
      state.node.runOutage(2 * state.config.electionMaxMs);
      actions.timeOut();
    }
    actions.exchange(id);
  }
}

/** Has the server store a snapshot, get an obsolete one and crash. It has a command to apply as soon as it restarts. */
export function applyAfterRestart({ actions, rivals, state }: RaftServerModel): void {
  const rival = rivals.takeOver();
  if (!rival) return;
  for (const command of ["before", "after"]) {
    rival.log.push({ type: "Command", term: rival.term, command });
    rivals.replicate(rival, 1);
    rivals.sendLog(rival);
    actions.pause();
    rivals.extendLog(rival, 1);
    state.node.deliver(rival.leader.id, rivals.createSnapshot(rival, rival.commitIndex));
    actions.pause();
    state.node.deliver(app, { type: "Compact", lastIncludedIndex: 1, data: state.setup.getState(1) });
    actions.pause();
    state.node.crash();
  }
}

/** Has the leader of three commit an entry with one follower, and compact all that it has applied. The other then needs the snapshot. */
export function compactPastFollower({ actions, state }: RaftServerModel): void {
  const { node, setup } = state;
  actions.becomeLeader();
  actions.commitCommand();
  actions.propose(1);
  for (let round = 0; round < 2; round++) {
    node.advance(state.config.heartbeatMs + lagMs);
    actions.exchange(state.members.find((id) => id !== self));
  }
  actions.pause();
  const { applied } = state;
  if (applied > 0)
    node.deliver(app, { type: "Compact", lastIncludedIndex: applied, data: setup.getState(applied) });
  actions.pause();
  node.network.inFlight.length = 0;
}

/** Runs a script against one server, with all of the model's rules in force. */
export function checkServerRun(
  work: Exercise,
  options: RaftModelOptions,
  runs: number,
  script: (model: RaftServerModel) => void,
): void {
  const createModel = (random: Choices, node: NodeDriver<RaftMessage>) => {
    const model = new RaftServerModel(work, options, random, node);
    model.finish = () => {
      script(model);
      model.actions.pause();
      model.actions.pause();
    };
    return model;
  };
  checkNode(createModel, { runs, steps: 0 });
}

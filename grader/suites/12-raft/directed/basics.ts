/* Short runs for single steps of 12.2 to 12.7. None needs the code of a later step, such as that which commits entries. */

import { assertThat, waitFor } from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import type { RaftMessage } from "#protocol/12-raft";
import { getEndIndex, getLastEntry } from "../model/logs.ts";
import { self } from "../model/setup.ts";
import { anomalies } from "../rules.ts";
import { repeatPastTimeout } from "./elections.ts";
import { ack, rejection } from "./leader.ts";
import { outsiders, type RaftScene, straggler } from "./scene.ts";

/** Has a leader send the server entries that reach nobody else, and so aren't committed. */
function follow(scene: RaftScene, count: number): void {
  scene.extend(scene.elect(["n2"]), count, true);
  scene.sendEntries(scene.rival, 0);
  scene.pause();
}

/** Has the latest leader send a range of its log, without revealing that anything is committed. */
function sendRange(scene: RaftScene, prevLogIndex: number, lastIndex: number): void {
  const content =
    lastIndex > prevLogIndex
      ? `entries ${prevLogIndex + 1} to ${lastIndex}`
      : `a heartbeat with prevLogIndex ${prevLogIndex}`;
  scene.run.step(`it got ${content}`);
  scene.sendEntries(scene.rival, prevLogIndex, lastIndex, 0);
  scene.pause();
}

/** Gives the server 4 entries, and elects a leader with 6, of which only the first 2 are the same. */
function diverge(scene: RaftScene): void {
  scene.run.step("n1 had 4 entries, of which the last 2 conflicted with the new leader's");
  scene.extend(scene.elect(["n2"]), 2);
  scene.extend(scene.rival, 2, true);
  scene.sendEntries(scene.rival, 0, 4, 0);
  scene.pause();
  scene.extend(scene.elect(["n3"]), 4);
}

function inherit(scene: RaftScene, count = 3): void {
  scene.run.step(`n1 won an election with ${count} committed entries that ${straggler} lacked`);
  scene.extend(scene.elect(["n2"]), count);
  scene.sendEntries(scene.rival, 0);
  scene.pause();
  scene.win();
}

export function appendInOrder(scene: RaftScene): void {
  scene.run.step("n1 got entries 1 and 2, then entry 3, and then a heartbeat");
  follow(scene, 2);
  scene.extend(scene.rival, 1, true);
  for (const prevLogIndex of [2, 3]) {
    scene.sendEntries(scene.rival, prevLogIndex);
    scene.pause();
  }
}

export function keepAppending(scene: RaftScene): void {
  scene.run.step("n1 got one entry after another, for longer than an election timeout");
  const rival = scene.elect();
  repeatPastTimeout(scene.model, () => {
    scene.extend(rival, 1, true);
    scene.sendEntries(rival, rival.log.length - 1);
  });
}

export function appendInStaleTerm(scene: RaftScene): void {
  scene.run.step("n1 heard from a new leader, and then got an entry from the previous one");
  const deposed = scene.elect(["n2"]);
  scene.extend(deposed, 1, true);
  scene.sendEntries(scene.elect(["n3"]), 0);
  scene.pause();
  scene.sendEntries(deposed, 0);
}

export function replaceLeader(scene: RaftScene): void {
  scene.run.step("n1 had 2 entries that the next leader lacked");
  follow(scene, 2);
  scene.extend(scene.elect(["n3"]), 4, true);
  for (const prevLogIndex of [3, 2, 0]) {
    scene.run.step(`that leader sent a request with prevLogIndex ${prevLogIndex}`);
    scene.sendEntries(scene.rival, prevLogIndex);
    scene.pause();
  }
}

export function backUpToMatch(scene: RaftScene): void {
  diverge(scene);
  for (const index of [5, 4, 3]) sendRange(scene, index, index);
  sendRange(scene, 2, 6);
}

export function replaceLaterTerm(scene: RaftScene): void {
  scene.run.step("n1 had 2 entries, and the new leader had 2 from an earlier term than those");
  scene.extend(scene.elect(["n3"]), 2, true);
  follow(scene, 2);
  scene.elect(["n3"]);
  for (const prevLogIndex of [2, 0]) sendRange(scene, prevLogIndex, 2);
}

export function keepMismatching(scene: RaftScene): void {
  diverge(scene);
  scene.run.step("that leader's requests failed the consistency check for longer than an election timeout");
  for (const index of [6, 4])
    repeatPastTimeout(scene.model, () => scene.sendEntries(scene.rival, index, index, 0));
}

export function reorderRequests(scene: RaftScene): void {
  scene.run.step("n1 got entries 1 to 3, and then the leader's earlier requests");
  follow(scene, 3);
  for (const lastIndex of [1, 0]) {
    scene.sendEntries(scene.rival, 0, lastIndex);
    scene.pause();
  }
}

export function overlapRequests(scene: RaftScene): void {
  diverge(scene);
  sendRange(scene, 2, 2);
  sendRange(scene, 0, 3);
  sendRange(scene, 1, 5);
  sendRange(scene, 1, 5);
  sendRange(scene, 2, 4);
}

export function askWithOutdatedLogs(scene: RaftScene): void {
  scene.run.step("n1 had 2 entries");
  follow(scene, 2);
  scene.askForVotes();
}

/** The first request is for the term in which the server has just denied two. */
export function askWithAdequateLogs(scene: RaftScene): void {
  askWithOutdatedLogs(scene);
  scene.run.step("so did others, with an equal log, a longer one, and a shorter one from a later term");
  const { sentTerm, log } = scene.state;
  const own = getLastEntry(log.entries);
  const lastEntries = [own, { ...own, lastLogIndex: 3 }, { lastLogIndex: 1, lastLogTerm: sentTerm }];
  for (const [i, last] of lastEntries.entries()) {
    scene.node.deliver("n3", { type: "RequestVote", term: sentTerm + i, ...last });
    scene.pause();
  }
}

/** The server must campaign in the meantime, which also shows how it describes its own log. */
export function keepAskingWithEmptyLog(scene: RaftScene): void {
  scene.run.step("n1 had 2 entries, and a candidate with none asked for its vote in one term after another");
  follow(scene, 2);
  repeatPastTimeout(scene.model, () => {
    const term = scene.state.maxTerm + 1;
    scene.node.deliver(straggler, { type: "RequestVote", term, lastLogIndex: 0, lastLogTerm: 0 });
  });
}

export function commitInOrder(scene: RaftScene): void {
  scene.run.step("n1 got entries 1 and 2 with leaderCommit 2");
  scene.extend(scene.elect(["n2"]), 2);
  scene.sendEntries(scene.rival, 0);
}

export function proposeInEachRole(scene: RaftScene): void {
  scene.run.step("n1 got Propose as a follower, as a candidate and as the leader");
  for (const enterRole of [() => follow(scene, 2), () => scene.campaign(), () => scene.win()]) {
    enterRole();
    scene.propose();
    scene.pause();
  }
  scene.node.advance(scene.state.config.heartbeatMs);
}

export function proposeTwice(scene: RaftScene): void {
  inherit(scene);
  scene.run.step("it got the same command twice");
  for (let i = 0; i < 2; i++) {
    scene.node.deliver(app, { type: "Propose", command: 0 });
    scene.awaitHeartbeat();
  }
}

/** A leader may hold an entry until a reply arrives, and the stub handles replies only while the log is empty. */
export function proposeWhenIdle(scene: RaftScene): void {
  scene.run.step("n1 won an election with an empty log");
  scene.win();
  if (scene.state.log.entries.length === 0) scene.replicateTo("n2", straggler);
  scene.run.step("it got Propose, and its requests were lost");
  scene.propose();
  scene.awaitReports();
  const { inFlight } = scene.node.network;
  inFlight.length = 0;
  scene.awaitHeartbeat();
  const reachesEntry = inFlight.some(
    ({ message }) => message.type === "AppendEntries" && getEndIndex(message) > 0,
  );
  // Otherwise, only the replies to its heartbeats can still prompt a retransmission.
  if (!reachesEntry) scene.model.actions.catchUp();
}

/** A leader may hold the entry until its next heartbeat, but n2 has already shown that it needs no backing up. */
export function proposeFirstEntry(scene: RaftScene): void {
  scene.run.step("n1 won an election with an empty log, n2 answered its heartbeat, and it got Propose");
  scene.win();
  if (!scene.state.isLeading || scene.state.log.entries.length > 0) return;
  scene.replicateTo("n2");
  scene.propose();
  scene.awaitHeartbeat();
  const isSent = () =>
    scene.node.network.inFlight.some(
      ({ to, message }) => to === "n2" && message.type === "AppendEntries" && message.entries.length > 0,
    );
  assertThat(
    waitFor(scene.node, { until: isSent, paceMs: scene.state.config.heartbeatMs }),
    anomalies.stalledReplication.of(self, "n2"),
    `${self} appended entry 1. Expected it to send n2 that entry, but its requests to n2 had no entries`,
  );
}

/** A leader that batches its requests is deposed while a batch is still open. */
export function proposeAfterReelection(scene: RaftScene): void {
  inherit(scene);
  scene.run.step("it got Propose, and in the same millisecond a rejection from a later term");
  scene.propose();
  scene.node.deliver("n3", rejection(scene.state.sentTerm + 1, 0));
  scene.awaitReports();
  scene.run.step("it won again, brought n2 up to date, and got Propose");
  scene.win();
  scene.replicateTo("n2");
  scene.propose();
}

export function commitFirstCommand(scene: RaftScene): void {
  scene.run.step("n1 won an election in a cluster of 5, and got Propose");
  scene.win();
  scene.propose();
  scene.pause();
  scene.run.step("n2 and n3 acknowledged the entry, which made a majority");
  scene.replicateTo("n2", "n3");
}

export function repairFollowers(scene: RaftScene): void {
  inherit(scene);
  scene.model.actions.catchUp();
}

export function acknowledgeInStaleTerm(scene: RaftScene): void {
  scene.run.step(`n1 led a term, and sent only ${straggler} 3 entries, which the next leader replaced`);
  scene.win();
  for (let i = 0; i < 3; i++) scene.propose();
  scene.pause();
  scene.holdAck(straggler);
  inherit(scene, 4);
  scene.run.step(`it got ${straggler}'s acknowledgment from its earlier term`);
  scene.release(straggler);
  scene.pause();
  scene.model.actions.catchUp();
}

/** Only the straggler ever replies, so the new entry can't be committed. */
export function acknowledgeLate(scene: RaftScene): void {
  const { node, state } = scene;
  inherit(scene);
  scene.holdAck(straggler);
  scene.run.step(
    `while ${straggler}'s acknowledgment was on its way, it got Propose, and its requests were lost`,
  );
  scene.propose();
  scene.pause();
  node.network.inFlight.length = 0;
  scene.release(straggler);
  scene.pause();
  scene.replicateTo(straggler, straggler);
  const expected = state.log.entries.length;
  const actual = state.cluster.getPeer(straggler).log.length;
  assertThat(
    actual === expected || !scene.model.contract.leader?.isActive,
    anomalies.stalledReplication.of(self, straggler),
    `${straggler} keeps answering ${self}'s requests. Expected it to have the log through entry ${expected} by now, ` +
      `but it has ${actual} entries`,
  );
}

export function rejectAfterDeposal(scene: RaftScene): void {
  inherit(scene);
  scene.run.step("it got two rejections from a later term");
  const reply = rejection(scene.state.sentTerm + 1, 0);
  for (const from of ["n3", straggler]) scene.node.deliver(from, reply);
}

export function rejectInStaleTerm(scene: RaftScene): void {
  inherit(scene);
  scene.run.step("it was deposed, won again, and got a rejection from the term in between");
  scene.sendEntries(scene.elect(["n3"]), 3);
  scene.pause();
  scene.win();
  scene.node.deliver("n3", rejection(scene.rival.term, 0));
  scene.awaitHeartbeat();
}

export function repeatOldReplies(scene: RaftScene): void {
  inherit(scene);
  scene.run.step(`${straggler} caught up, and then acknowledged one more entry`);
  scene.replicateTo(straggler);
  scene.propose();
  scene.pause();
  scene.replicateTo(straggler);
  scene.run.step("older replies arrived: an acknowledgment of entry 3, and then a rejection");
  const term = scene.state.sentTerm;
  for (const reply of [ack(term, 3), rejection(term, 0)]) {
    scene.node.deliver(straggler, reply);
    scene.awaitHeartbeat();
  }
}

function sendLogTwice(scene: RaftScene, count: number): void {
  scene.extend(scene.elect(), count, true);
  for (let i = 0; i < 2; i++) {
    scene.sendEntries(scene.rival, 0);
    scene.awaitHeartbeat();
  }
}

export function repeatHeartbeat(scene: RaftScene): void {
  scene.run.step("n1 got two heartbeats in the same term");
  sendLogTwice(scene, 0);
}

export function repeatEntries(scene: RaftScene): void {
  scene.run.step("n1 got entries 1 and 2, and later the same request again");
  sendLogTwice(scene, 2);
}

export function leadPastStraggler(scene: RaftScene): void {
  inherit(scene);
  scene.run.step(`it compacted its log through entry 3, and then ${straggler} rejected its request`);
  scene.compact(3);
  scene.pause();
  scene.replicateTo(straggler);
}

export function rejectAtSnapshotEnd(scene: RaftScene): void {
  inherit(scene);
  scene.run.step("it compacted its log through entry 2, and got a rejection with hintIndex 2");
  scene.compact(2);
  scene.pause();
  scene.node.deliver(straggler, rejection(scene.state.sentTerm, 2));
  scene.awaitHeartbeat();
}

function sendNewSnapshot(scene: RaftScene): void {
  const rival = scene.findLeader();
  scene.extend(rival, 2);
  scene.sendSnapshot(rival, rival.commitIndex);
  scene.pause();
}

/** A follower's commit index shows only once it leads. */
export function keepInstalling(scene: RaftScene): void {
  scene.run.step("n1 got one snapshot after another, for longer than an election timeout");
  scene.elect();
  repeatPastTimeout(scene.model, () => sendNewSnapshot(scene));
  scene.run.step("it won an election");
  scene.win();
}

export function repeatSnapshot(scene: RaftScene): void {
  scene.run.step("n1 got the same snapshot over and over, for longer than an election timeout");
  scene.extend(scene.elect(), 2);
  repeatPastTimeout(scene.model, () => scene.sendSnapshot(scene.rival, 2));
}

export function leadFromRecoveredSnapshot(scene: RaftScene): void {
  scene.run.step("n1 installed a snapshot");
  scene.elect();
  sendNewSnapshot(scene);
  scene.crash();
  scene.lead();
}

export function serveAsNonMember(scene: RaftScene): void {
  const { node, state } = scene;
  scene.run.step("n1 got a configuration that omitted it");
  scene.extend(scene.elect(), 1);
  scene.reconfigure(scene.rival, self);
  scene.sendEntries(scene.rival, 0);
  scene.pause();
  scene.catchUp();
  scene.run.step("another non-member asked for its vote");
  node.deliver(outsiders[0], {
    type: "RequestVote",
    term: state.maxTerm + 1,
    ...getLastEntry(state.log.entries),
  });
}

export function changeWithoutLeading(scene: RaftScene): void {
  scene.run.step("n1 got AddServer as a follower and as a candidate");
  for (const enterRole of [() => follow(scene, 2), () => scene.campaign()]) {
    enterRole();
    scene.changeMembers("AddServer", outsiders[0]);
    scene.pause();
  }
}

export function addEmptyServer(scene: RaftScene): void {
  inherit(scene);
  scene.run.step(`it committed a command, and got AddServer ${outsiders[0]}`);
  scene.commitCommand();
  scene.changeMembers("AddServer", outsiders[0]);
  scene.pause();
  scene.model.actions.catchUp();
}

export function repeatLostChange(scene: RaftScene): void {
  inherit(scene);
  for (let i = 0; i < 2; i++) {
    scene.run.step(`as the leader, it committed a command, and got AddServer ${outsiders[0]}`);
    scene.win();
    scene.commitCommand();
    scene.changeMembers("AddServer", outsiders[0]);
    scene.pause();
    scene.elect();
    scene.catchUp();
  }
}

export function removeOnlyMember(scene: RaftScene): void {
  scene.run.step("n1 led a cluster of one, committed a command, and got RemoveServer n1");
  scene.win();
  scene.commitCommand();
  scene.changeMembers("RemoveServer", self);
}

/** The straggler's only possible heartbeat is the snapshot, and the change stays uncommitted. */
export function leaveAfterCompaction(scene: RaftScene): void {
  inherit(scene);
  scene.run.step("it committed a command, compacted its log, and got RemoveServer n1");
  scene.commitCommand();
  scene.awaitReports();
  scene.compact();
  scene.pause();
  scene.changeMembers("RemoveServer", self);
  for (let i = 0; i < 2; i++) scene.awaitHeartbeat();
}

/** Sends the leader the same reply from each of `senders`, and nothing else, for several election timeouts. */
function hearOnly({ node, state }: RaftScene, senders: readonly NodeId[], reply: RaftMessage): void {
  for (let round = 0; round < 5; round++) {
    for (const from of senders) node.deliver(from, reply);
    node.runOutage(Math.floor(0.7 * state.config.electionMaxMs));
  }
}

/** Two replies make a majority only for a leader that still counts itself. */
export function leaveWithoutQuorum(scene: RaftScene): void {
  const { state } = scene;
  inherit(scene);
  scene.run.step("it got RemoveServer n1, and then heard from only 2 of the 4 remaining members");
  scene.commitCommand();
  const reply = ack(state.sentTerm, state.cluster.getPeer("n3").log.length);
  scene.changeMembers("RemoveServer", self);
  hearOnly(scene, ["n3", "n2"], reply);
}

export function keepBareQuorum(scene: RaftScene): void {
  const { state } = scene;
  inherit(scene);
  scene.run.step("it committed a command, and then heard only from n4 and n3");
  scene.commitCommand();
  hearOnly(scene, ["n4", "n3"], ack(state.sentTerm, state.cluster.getPeer("n3").log.length));
}

export function keepQuorumByRejections(scene: RaftScene): void {
  inherit(scene);
  scene.run.step(`it got nothing but rejections in its own term, from n2 and ${straggler}`);
  hearOnly(scene, ["n2", straggler], rejection(scene.state.sentTerm, 0));
}

export function hearOnlyDeposedLeader(scene: RaftScene): void {
  inherit(scene);
  scene.run.step("it got no replies, only heartbeats from the previous leader");
  const { rival } = scene;
  for (let i = 0; i < 3; i++)
    repeatPastTimeout(scene.model, () => scene.sendEntries(rival, rival.log.length));
}

/** Nobody acknowledges anything, so it doesn't matter yet what sends the next batch. */
export function buildBacklog(scene: RaftScene): void {
  const count = scene.state.config.maxEntries + 2;
  inherit(scene, count);
  scene.run.step(`it got ${count} commands, and a rejection from ${straggler}`);
  for (let i = 0; i < count; i++) scene.propose();
  scene.awaitHeartbeat();
  scene.node.deliver(straggler, rejection(scene.state.sentTerm, 0));
  scene.awaitHeartbeat();
}

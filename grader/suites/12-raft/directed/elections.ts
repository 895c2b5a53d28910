/*
 * Short directed runs for 12.1, each about one rule of one role. The model's rules judge them. None takes the server into
 * a later role for long enough that a bug there could show, so that fixing one bug makes one more test pass.
 */

import { varyNumber } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import type { Exercise, RaftMessage } from "#protocol/12-raft";
import type { RaftServerModel } from "../model/server.ts";
import { fiveMembers, lagMs, self } from "../model/setup.ts";
import { checkServerRun } from "./server.ts";

/** Timeouts that are long enough for no timer to fire unless a situation waits for it. */
export const slowTiming = { electionMinMs: 400, electionMaxMs: 1000, heartbeatMs: 120 };

const requestVote = (term: number): RaftMessage => ({
  type: "RequestVote",
  term,
  lastLogIndex: 0,
  lastLogTerm: 0,
});
const voteReply = (term: number, voteGranted: boolean): RaftMessage => ({
  type: "RequestVoteReply",
  term,
  voteGranted,
});
const heartbeat = (term: number): RaftMessage => ({
  type: "AppendEntries",
  term,
  prevLogIndex: 0,
  prevLogTerm: 0,
  entries: [],
  leaderCommit: 0,
});

function deliver({ actions, state }: RaftServerModel, from: NodeId, message: RaftMessage): void {
  state.node.deliver(from, message);
  actions.pause();
}

/** Returns the other four members of a cluster of five, in random order. */
function drawPeers({ random, state }: RaftServerModel) {
  return random.shuffle(state.members.filter((id) => id !== self)) as [NodeId, NodeId, NodeId, NodeId];
}

/** Lets the server start an election, and returns its term. */
function startElection({ actions, state }: RaftServerModel): number {
  actions.timeOut();
  actions.pause();
  return state.sentTerm;
}

/** Repeats an action at intervals below the shortest election timeout, until the longest one has passed. */
export function repeatPastTimeout({ state: { node, config } }: RaftServerModel, action: () => void): void {
  const untilMs = node.nowMs + config.electionMaxMs + 2 * lagMs;
  while (node.nowMs <= untilMs) {
    action();
    node.advance(config.electionMinMs - 10 * lagMs);
  }
}

/**
 * Repeats a request shortly before the server's next timer is due, for as long as that postpones the timer. No timer
 * fires, so the server needs none of a candidate's code, yet one that keeps postponing misses its deadline.
 */
function repeatBeforeTimer(model: RaftServerModel, from: NodeId, request: RaftMessage): void {
  const { node, config } = model.state;
  const getSlackMs = () => node.harness.nextTimerMs - node.nowMs - 6 * lagMs;
  while (getSlackMs() > 0) {
    node.advance(Math.min(getSlackMs(), config.electionMaxMs));
    deliver(model, from, request);
  }
}

/** Sends heartbeats from the leaders of three terms, of which the last to arrive is stale. */
export function changeLeaders(model: RaftServerModel): void {
  const [first, second, third] = drawPeers(model);
  deliver(model, first, heartbeat(1));
  deliver(model, third, heartbeat(10));
  deliver(model, second, heartbeat(9));
  repeatBeforeTimer(model, second, heartbeat(9));
}

/** Has two candidates compete in each of two terms. */
export function competeForVote(model: RaftServerModel): void {
  const [first, second] = drawPeers(model);
  for (const id of [first, second]) deliver(model, id, requestVote(9));
  for (const id of [second, first]) deliver(model, id, requestVote(10));
}

/** Has a candidate of an old term ask a server that hasn't voted in its current one, and then one of the current term. */
export function askInStaleTerm(model: RaftServerModel): void {
  const [leader, candidate, next] = drawPeers(model);
  deliver(model, leader, heartbeat(3));
  deliver(model, candidate, requestVote(2));
  deliver(model, next, requestVote(3));
}

/** Has a server outside the configuration ask for a vote. */
export function askAsOutsider(model: RaftServerModel): void {
  deliver(model, model.peers.at(-1) as NodeId, requestVote(1));
}

/** Has a candidate keep asking for a vote that went to another. */
export function repeatDeniedRequest(model: RaftServerModel): void {
  const [winner, loser] = drawPeers(model);
  deliver(model, winner, requestVote(1));
  repeatBeforeTimer(model, loser, requestVote(1));
}

/** Has a rival ask a candidate for its vote, in the same term and then in the next. */
export function askCandidate(model: RaftServerModel): void {
  const [rival] = drawPeers(model);
  const term = startElection(model);
  for (const asked of [term, term + 1]) deliver(model, rival, requestVote(asked));
}

/** Has the loser's request arrive after the winner's first heartbeat. */
export function askAfterHeartbeat(model: RaftServerModel): void {
  const [winner, loser] = drawPeers(model);
  deliver(model, winner, requestVote(1));
  deliver(model, winner, heartbeat(1));
  deliver(model, loser, requestVote(1));
}

/** Delivers the requests of two candidates twice each. */
export function duplicateRequests(model: RaftServerModel): void {
  const [first, second] = drawPeers(model);
  for (const id of [first, first, second, second]) deliver(model, id, requestVote(1));
}

/** Keeps the server from timing out, first with a series of elections and then with heartbeats. */
export function postponeElection(model: RaftServerModel): void {
  const [peer] = drawPeers(model);
  let term = 0;
  repeatPastTimeout(model, () => deliver(model, peer, requestVote(++term)));
  repeatPastTimeout(model, () => deliver(model, peer, heartbeat(term)));
}

/** Keeps sending requests that the server must reject, and which therefore must not keep it from timing out. */
export function repeatRejectedRequests(model: RaftServerModel): void {
  const [first, second] = drawPeers(model);
  deliver(model, first, requestVote(2));
  for (const request of [requestVote(2), heartbeat(1)])
    repeatPastTimeout(model, () => deliver(model, second, request));
}

/** Asks for a vote after two election timeouts. The reply's term reveals any election that sent no messages. */
export function askAfterSilence(model: RaftServerModel): void {
  model.state.node.advance(2 * (model.state.config.electionMaxMs + lagMs));
  deliver(model, model.random.pick(model.peers), requestVote(1));
}

/** Leaves a candidate one vote short in its second election, and sends it every kind of reply that doesn't count. */
export function sendWorthlessVotes(model: RaftServerModel): void {
  const [early, late, granter, denier] = drawPeers(model);
  const oldTerm = startElection(model);
  deliver(model, early, voteReply(oldTerm, true));
  const term = startElection(model);
  const outsiders = model.peers.filter((id) => !model.state.members.includes(id));
  for (const id of [granter, granter, ...outsiders]) deliver(model, id, voteReply(term, true));
  deliver(model, denier, voteReply(term, false));
  deliver(model, late, voteReply(oldTerm, true));
}

/** Has a candidate learn of higher terms from two replies, and then lose its next election. */
export function defeatCandidate(model: RaftServerModel): void {
  const [first, second] = drawPeers(model);
  const term = startElection(model);
  deliver(model, first, voteReply(term + 2, false));
  // The server is a follower by now, and must still adopt the term.
  deliver(model, second, voteReply(term + 4, false));
  model.actions.loseElection();
}

/** Shows a candidate a higher term shortly before it may time out, in a reply, which must not reset its timer. */
export function deposeCandidateLate(model: RaftServerModel): void {
  const [voter] = drawPeers(model);
  const term = startElection(model);
  model.state.node.advance(model.state.config.electionMinMs - 4 * lagMs);
  deliver(model, voter, voteReply(term + 1, false));
  model.actions.timeOut();
}

/** Elects the server, and keeps the network healthy for `ms`. */
export function leadFor({ actions, state }: RaftServerModel, ms: number): void {
  actions.becomeLeader();
  state.node.runHealthy(ms);
}

/** Sets a leader's clock forward and then back, neither of which may interrupt its heartbeats. */
export function leadThroughClockJumps({ actions, state: { node, config } }: RaftServerModel): void {
  actions.becomeLeader();
  for (const jumpMs of [60_000, -60_000]) {
    node.jumpClock(jumpMs);
    node.runHealthy(3 * config.heartbeatMs);
  }
}

/** Deposes a leader with a candidate's request, or with a reply, which gives it no other reason to start its timer. */
export function deposeLeader(model: RaftServerModel, through: "request" | "reply"): void {
  const [peer] = drawPeers(model);
  leadFor(model, lagMs);
  const term = model.state.sentTerm + 1;
  const reply: RaftMessage = {
    type: "AppendEntriesReply",
    term,
    success: false,
    matchIndex: 0,
    hintIndex: 0,
  };
  deliver(model, peer, through === "reply" ? reply : requestVote(term));
  model.actions.timeOut();
}

export function checkElectionRun(
  work: Exercise,
  script: (model: RaftServerModel) => void,
  { members = fiveMembers, runs = 3 } = {},
): void {
  // The scripts have few inputs, so with a fixed configuration, a recording of a correct server would pass them.
  const electionMaxMs = slowTiming.electionMaxMs + varyNumber(0, 1, 200);
  const config = { members, ...slowTiming, electionMaxMs };
  checkServerRun(work, { through: "election", config }, runs, script);
}

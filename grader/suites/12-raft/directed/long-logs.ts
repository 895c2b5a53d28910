/* Directed runs with over a thousand entries or retries. They are expensive, so a test runs each one only once. */

import { createMany, largeCount, vary } from "#engine/testkit/index.ts";
import { app } from "#lib/sim";
import type { RaftServerModel } from "../model/server.ts";
import { type RaftScene, straggler } from "./scene.ts";

/** Has a peer lead and append many commands, after a change of membership if there are any. */
function leadWithLongLog({ rivals, state }: RaftServerModel) {
  const rival = rivals.takeOver();
  if (!rival) return undefined;
  rivals.commitNoOps(rival, 1);
  const { term } = rival;
  if (state.setup.has.membership) rivals.changeMembers(rival, state.setup.getId("n4"));
  rival.log.push(...createMany((i) => ({ type: "Command", term, command: vary(`c${i}`) }) as const));
  rivals.replicate(rival, 1);
  return rival;
}

/** Has a follower store and apply a long log at once, and recover it if it can crash. It needs none of a leader's code. */
export function followLongLog(scene: RaftScene): void {
  scene.run.step(`n1 got ${largeCount} committed entries in one request`);
  scene.extend(scene.elect(), largeCount);
  scene.sendEntries(scene.rival, 0);
  scene.awaitReports();
  if (!scene.has.persistence) return;
  scene.crash();
  scene.catchUp();
}

/** Has the server store and apply a long log at once, recover it if it can crash, and then lead. */
export function inheritLongLog(model: RaftServerModel): void {
  const { actions, rivals, state } = model;
  const rival = leadWithLongLog(model);
  if (!rival) return;
  rivals.sendLog(rival);
  actions.pause();
  if (model.canCrash) state.node.crash();
  if (state.setup.has.membership) actions.pollMinority();
  actions.becomeLeader();
  actions.commitCommand();
}

/** Has a follower reject one request after another, each time with a hint that backs up by a single entry. */
export function repairLongDivergence(scene: RaftScene): void {
  const { node, state } = scene;
  const entryCount = 40;
  scene.run.step(
    `n1 won an election with ${entryCount} entries, and ${straggler} rejected them one at a time`,
  );
  scene.extend(scene.elect(), entryCount);
  scene.sendEntries(scene.rival, 0);
  scene.awaitReports();
  scene.win();
  for (let round = 0; round < entryCount && state.isLeading; round++) {
    const request = node.network.inFlight.splice(0).findLast(({ to }) => to === straggler)?.message;
    if (request?.type !== "AppendEntries" || request.prevLogIndex === 0) return;
    const { term, prevLogIndex } = request;
    const hintIndex = prevLogIndex - 1;
    node.deliver(straggler, { type: "AppendEntriesReply", term, success: false, matchIndex: 0, hintIndex });
    scene.awaitReports();
  }
}

/** Has the server lead while nobody replies, with a command that has yet to reach any follower. */
export function leadThroughLongOutage({ actions, state }: RaftServerModel): void {
  actions.propose(1);
  state.node.runOutage(largeCount * state.config.heartbeatMs);
  actions.catchUp();
}

/** Has one follower miss many heartbeats and then answer every one, so that a leader that has backed off must speed up again. */
export function leadReturningFollower({ actions, state, peers }: RaftServerModel): void {
  const { node, config } = state;
  const { inFlight } = node.network;
  actions.becomeLeader();
  actions.catchUp();
  node.noteFault(`can't reach ${peers[0]} for a while`);
  const endMs = node.nowMs + 40 * config.heartbeatMs;
  // This runs before each delivery.
  node.runHealthy(endMs - node.nowMs, () => {
    inFlight.splice(0, inFlight.length, ...inFlight.filter(({ to }) => to !== peers[0]));
    return node.nowMs >= endMs;
  });
  node.runHealthy(300 * config.heartbeatMs);
}

/** Has the server accept many commands while nobody replies, and then send them in batches. */
export function replicateBacklog({ actions, state }: RaftServerModel): void {
  const { node } = state;
  actions.becomeLeader();
  actions.commitCommand();
  for (let i = 0; i < largeCount; i++) {
    node.deliver(app, { type: "Propose", command: vary(`c${i}`) });
    // All of this takes less than an election timeout, after which the leader could step down.
    if (i % 200 === 0) actions.pause();
    node.network.inFlight.length = 0;
  }
  actions.pause();
  actions.catchUp();
}

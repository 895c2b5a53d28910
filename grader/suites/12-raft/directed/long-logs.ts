/* Directed runs with over a thousand entries or retries. They are expensive, so a test runs each one only once. */

import { createMany, largeCount, vary } from "#engine/testkit/index.ts";
import { app } from "#lib/sim";
import type { RaftServerModel } from "../model/server.ts";
import type { RaftScene } from "./scene.ts";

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

/** Has the server lead while nobody replies, with a command that has yet to reach any follower. */
export function leadThroughLongOutage({ actions, state }: RaftServerModel): void {
  actions.propose(1);
  state.node.runOutage(largeCount * state.config.heartbeatMs);
  actions.catchUp();
}

/** Has the server accept many commands while nobody replies, and then send them in batches. */
export function replicateBacklog({ actions, state }: RaftServerModel): void {
  const { node } = state;
  actions.becomeLeader();
  actions.commitCommand();
  for (let i = 0; i < largeCount; i++) {
    node.deliver(app, { type: "Propose", command: vary(`c${i}`) });
    if (i % 20 === 0) actions.pause();
    node.network.inFlight.length = 0;
  }
  actions.pause();
  actions.catchUp();
}

/*
 * Enumerates the ways in which a server's configuration can change, and then checks which one it is using.
 *
 * Every case ends with four members. Two votes are too few for that configuration, but they are enough for one with
 * a member fewer, and so are two votes and a stranger's for one with a member more.
 */

import { checkCrashSweep } from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import type { Exercise, RaftMessage } from "#protocol/12-raft";
import type { RivalTerm } from "../model/peers.ts";
import { RaftServerModel } from "../model/server.ts";
import { fiveMembers, fourMembers, threeMembers } from "../model/setup.ts";
import { checkServerRun } from "./server.ts";

type Delivery = (model: RaftServerModel, rival: RivalTerm) => void;

const sendEntries: Delivery = ({ rivals }, rival) => rivals.sendLog(rival);

const sendSnapshot: Delivery = ({ rivals, state }, rival) =>
  state.node.deliver(rival.leader.id, rivals.createSnapshot(rival, rival.commitIndex));

const sendUncommitted: Delivery = ({ rivals, state }, rival) =>
  state.node.deliver(rival.leader.id, { ...rivals.createAppend(rival, 0), leaderCommit: 0 });

const sendEarlySnapshot: Delivery = ({ rivals, state }, rival) =>
  state.node.deliver(rival.leader.id, rivals.createSnapshot(rival, 1));

const compact: Delivery = ({ state: { node, applied, setup } }) => {
  if (applied > 0)
    node.deliver(app, { type: "Compact", lastIncludedIndex: applied, data: setup.getState(applied) });
};

const crash: Delivery = ({ state }) => state.node.crash();

function deliverThenPoll(model: RaftServerModel, rival: RivalTerm, deliveries: readonly Delivery[]): void {
  for (const deliver of deliveries) {
    deliver(model, rival);
    model.actions.pause();
  }
  // A server that has crashed before saving its term needs the first election to catch up.
  for (let i = 0; i < 2; i++) model.actions.pollMinority();
}

/** Crashes the server at each point of a delivery from the leader that `prepare` elects. */
function checkDeliveryCrashes(
  work: Exercise,
  members: readonly NodeId[],
  prepare: (model: RaftServerModel) => RivalTerm | undefined,
  deliver: Delivery,
): void {
  let rival: RivalTerm | undefined;
  checkCrashSweep<RaftMessage, RaftServerModel>(
    (random, node) => new RaftServerModel(work, { through: "membership", config: { members } }, random, node),
    {
      setUp(model) {
        rival = prepare(model);
      },
      run: (model) => rival && deliver(model, rival),
      finish: (model) => rival && deliverThenPoll(model, rival, [({ actions }) => actions.pause()]),
    },
  );
}

function changeMembers({ rivals, state }: RaftServerModel): RivalTerm | undefined {
  const rival = rivals.takeOver(0);
  if (!rival) return undefined;
  rivals.commitNoOps(rival, 1);
  rivals.changeMembers(rival, state.setup.getId("n4"));
  return rival;
}

type MemberChange = Extract<RaftMessage, { type: "AddServer" | "RemoveServer" }>;

function requestChange({ node, setup }: RaftServerModel["state"], { type, server }: MemberChange): void {
  node.deliver(app, { type, server: setup.getId(server) });
}

/** Has the server append `ownCount` commands and a change, and then elects a leader that has none of them. */
function loseChange(
  { actions, rivals, state }: RaftServerModel,
  change: MemberChange,
  ownCount: number,
  rivalCount: number,
): RivalTerm | undefined {
  state.node.runHealthy(3 * state.config.electionMaxMs, () => state.mayBeLeading);
  actions.commitCommand();
  for (let i = 0; i < ownCount; i++) actions.propose(1);
  requestChange(state, change);
  actions.pause();
  state.node.network.inFlight.length = 0;
  const rival = rivals.takeOver();
  if (rival) rivals.commitNoOps(rival, rivalCount);
  return rival;
}

/** Has another leader add or remove n4, and tell the server in each possible way. */
export function checkNewConfigurations(work: Exercise): void {
  const routes = [
    [sendUncommitted],
    [sendSnapshot],
    [sendEntries, compact],
    [sendUncommitted, sendEarlySnapshot],
  ];
  for (const members of [threeMembers, fiveMembers])
    for (const deliveries of routes.flatMap((route) => [route, [...route, crash]]))
      checkServerRun(work, { through: "membership", config: { members } }, 1, (model) => {
        const rival = changeMembers(model);
        if (rival) deliverThenPoll(model, rival, deliveries);
      });
  for (const members of [threeMembers, fiveMembers])
    checkDeliveryCrashes(work, members, changeMembers, sendUncommitted);
}

/** Has the server append a change that reaches nobody, and lose it to a log that ends before, at or after it. */
export function checkOverwrittenConfigurations(work: Exercise): void {
  const routes = [[sendEntries], [sendSnapshot], [sendEntries, crash], [sendSnapshot, crash]];
  const shapes = [
    { ownCount: 2, rivalCount: 1 },
    { ownCount: 0, rivalCount: 1 },
    { ownCount: 0, rivalCount: 3 },
  ];
  const changes = [
    { type: "AddServer", server: "n5" },
    { type: "RemoveServer", server: "n4" },
  ] as const;
  const cases = shapes.flatMap((shape) => routes.map((deliveries) => ({ ...shape, deliveries })));
  for (const change of changes)
    for (const { ownCount, rivalCount, deliveries } of cases)
      checkServerRun(work, { through: "membership", config: { members: fourMembers } }, 1, (model) => {
        const { actions, state } = model;
        const rival = loseChange(model, change, ownCount, rivalCount);
        if (!rival) return;
        deliverThenPoll(model, rival, deliveries);
        if (deliveries.length > 1) return;
        // The lost change mustn't hold up the next one.
        actions.becomeLeader();
        actions.commitCommand();
        requestChange(state, change);
      });
  for (const change of changes)
    checkDeliveryCrashes(work, fourMembers, (model) => loseChange(model, change, 2, 1), sendSnapshot);
}

import { faultKinds, scenario } from "#lib/nemesis";
import type { NodeId } from "#lib/sim";
import type { Exercise } from "#protocol/12-raft";
import { servers } from "./config.ts";
import { drawWorkload, RaftCluster } from "./raft-cluster.ts";
import { type Stage, type Story, told } from "./script-driver.ts";

const plan = (count: number) => ({ members: servers(count), isDurable: true, config: { preVote: true } });

const stays = "a leader that gets answers from a majority stays the leader of its term (invariant 10)";
const notices = "a leader that gets no answers from a majority steps down (invariant 10)";

/** Fails if the leader loses its term within this time. */
function* leadsOn(stage: Stage, leader: NodeId, ms: number, what: string): Story {
  const term = stage.mirror(leader).leads;
  const untilMs = stage.sim.now + ms;
  const isOver = () => {
    const { leads, term: known } = stage.mirror(leader);
    const now =
      leads === undefined
        ? `it no longer leads, because it has heard of term ${known}`
        : `it leads term ${leads}`;
    stage.claim(leads === term, stays, `${leader} led term ${term}, and ${what}. But now ${now}.`);
    return stage.sim.now >= untilMs;
  };
  yield [`${leader} leads for another ${ms} ms`, isOver];
}

/** After a second, the server should have stepped down, so that it refuses commands. */
function* knowsIt(stage: Stage, id: NodeId, what: string): Story {
  const untilMs = stage.sim.now + 1_000;
  yield ["1000 ms pass", () => stage.sim.now >= untilMs];
  const { refusals } = stage.store(id);
  stage.ask(id);
  yield* stage.pass(50);
  stage.claim(
    stage.store(id).refusals > refusals,
    notices,
    `${id} led, and ${what} for 1,000 ms, and electionMaxMs = 300. By now it should have stepped down, but it still accepts a command.`,
  );
}

/** All messages are lost, except on these links. */
function onlyLinks(stage: Stage, links: readonly (readonly [NodeId, NodeId])[]): void {
  const open = new Set(links.flatMap(([a, b]) => [`${a} ${b}`, `${b} ${a}`]));
  stage.loses = (from, to) => !open.has(`${from} ${to}`);
}

export const undisturbedScenarios = {
  /** Each follower is cut off for two seconds, and comes back. */
  cameBack: told("came-back", plan(3), function* (stage): Story {
    const leader = yield* stage.elected();
    yield* stage.agreed(leader, stage.cluster.ids);
    for (const away of stage.but(leader)) {
      stage.isolate(away);
      const rest = stage.but(away);
      yield* leadsOn(stage, leader, 2_000, `only ${away} was cut off`);
      yield* stage.agreed(leader, rest, 2);
      stage.mend();
      yield* leadsOn(stage, leader, 1_000, `${away}, which was cut off for 2,000 ms, is back`);
      yield* stage.agreed(leader, stage.cluster.ids);
    }
  }),
  /** The other servers hear the leader, but it doesn't hear them. */
  deafLeader: told("deaf-leader", plan(3), function* (stage): Story {
    const leader = yield* stage.elected();
    yield* stage.agreed(leader, stage.cluster.ids);
    stage.loses = (_from, to) => to === leader;
    const others = stage.but(leader);
    const second = yield* stage.elected(others);
    yield* stage.agreed(second, others, 2);
    yield* leadsOn(stage, second, 2_000, `${leader} can send messages, but gets none`);
    yield* knowsIt(stage, leader, "no message arrived at it");
    stage.loses = undefined;
    yield* leadsOn(stage, second, 1_000, `${leader} hears the others again`);
    yield* stage.agreed(second, stage.cluster.ids);
  }),
  /** The leader and one follower are cut off from the other three. */
  cutOffLeader: told("cut-off-leader", plan(5), function* (stage): Story {
    const leader = yield* stage.elected();
    const [companion = ""] = stage.but(leader);
    stage.isolate(leader, companion);
    const others = stage.but(leader, companion);
    const second = yield* stage.elected(others);
    yield* knowsIt(stage, leader, `only ${companion} answered`);
    yield* stage.agreed(second, others, 2);
    stage.mend();
    yield* leadsOn(stage, second, 1_000, `${leader} and ${companion} are back`);
    yield* stage.agreed(second, stage.cluster.ids);
  }),
  /** As at Cloudflare in 2020: the leader and one follower can't reach each other, and the third server reaches both. */
  chain: told("chain", plan(3), function* (stage): Story {
    const leader = yield* stage.elected();
    const [far = "", between = ""] = stage.but(leader);
    stage.cut(leader, far);
    for (let round = 0; round < 4; round++) {
      yield* leadsOn(stage, leader, 700, `only ${leader} and ${far} could not reach each other`);
      yield* stage.agreed(leader, [leader, between]);
    }
    stage.mend();
    yield* stage.agreed(leader, stage.cluster.ids);
  }),
  /** Links that work in one direction: two servers don't hear the leader, but it hears them. */
  oneWay: told("one-way", plan(5), function* (stage): Story {
    const leader = yield* stage.elected();
    const [a = "", b = "", ...rest] = stage.but(leader);
    stage.loses = (from, to) => from === leader && (to === a || to === b);
    for (let round = 0; round < 4; round++) {
      yield* leadsOn(stage, leader, 700, `only ${a} and ${b} could not hear it`);
      yield* stage.agreed(leader, [leader, ...rest]);
    }
    stage.loses = undefined;
    yield* stage.agreed(leader, stage.cluster.ids);
  }),
  /** Every server reaches only the hub, which doesn't lead yet. */
  hub: told("hub", plan(5), function* (stage): Story {
    const leader = yield* stage.elected();
    yield* stage.agreed(leader, stage.cluster.ids);
    const [hub = "", ...rest] = stage.but(leader);
    onlyLinks(
      stage,
      [leader, ...rest].map((id) => [hub, id]),
    );
    yield [
      `${hub} leads, because it is the only server that reaches a majority`,
      () => stage.leader() === hub,
    ];
    yield* stage.agreed(hub, stage.cluster.ids, 2);
    yield* leadsOn(stage, hub, 1_500, "it reaches all other servers, which reach only it");
    yield* stage.agreed(hub, stage.cluster.ids, 2);
  }),
  undisturbed: scenario<Exercise>({
    name: "12/undisturbed",
    faults: faultKinds,
    faultsMs: 2_000,
    healMs: 10_000,
    build: (setting) =>
      new RaftCluster(setting, {
        members: servers(4),
        joining: servers(2, 5),
        fewest: 3,
        workload: drawWorkload(setting, { snapshots: true, changes: true }),
        config: { maxEntries: 4, preVote: true },
        faultsMs: 2_000,
        isDurable: true,
      }).cluster(),
  }),
};

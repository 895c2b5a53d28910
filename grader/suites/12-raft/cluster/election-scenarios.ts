import type { NodeId } from "#lib/sim";
import { numbered, servers } from "./config.ts";
import { type Stage, type Story, told } from "./script-driver.ts";

const stays = "a leader that all other servers hear stays the leader (invariant 10)";
const oneSide = "a server needs the votes of a majority to become the leader (invariant 1)";

/** Fails if the leader loses its term within this time. It is checked after every event, so that the story ends at the right place. */
function* staysLeader(stage: Stage, leader: NodeId, ms: number): Story {
  const term = stage.mirror(leader).leads;
  const untilMs = stage.sim.now + ms;
  const isOver = () => {
    const { leads } = stage.mirror(leader);
    const now = leads === undefined ? "it no longer leads" : `it leads term ${leads}`;
    const text = `${leader} led term ${term}, and all other servers could hear it. But now ${now}.`;
    stage.claim(leads === term, stays, text);
    return stage.sim.now >= untilMs;
  };
  yield [`${leader} leads for another ${ms} ms`, isOver];
}

/** All links are cut. Fails if a server becomes the leader within this time. */
function* nobodyElected(stage: Stage, ms: number): Story {
  const { ids } = stage.cluster;
  for (const id of ids) for (const other of stage.but(id)) stage.cut(id, other);
  const before = ids.map((id) => stage.mirror(id).leads);
  const fromMs = stage.sim.now;
  const isOver = () => {
    for (const [i, id] of ids.entries()) {
      const { leads } = stage.mirror(id);
      const text = `${id} became the leader of term ${leads}. But all links have been cut since ${fromMs} ms, so it has only its own vote, and 1 of ${ids.length} is no majority.`;
      stage.claim(leads === undefined || leads === before[i], oneSide, text);
    }
    return stage.sim.now >= fromMs + ms;
  };
  yield [`no server becomes the leader for ${ms} ms`, isOver];
}

export const electionStories = {
  initialElection: told(
    "initial-election",
    { members: numbered(3), isDurable: false },
    function* (stage): Story {
      const leader = yield* stage.elected();
      yield* staysLeader(stage, leader, 2_000);
    },
    5_000,
  ),
  reElection: told("re-election", { members: servers(3), isDurable: false }, function* (stage): Story {
    const first = yield* stage.elected();
    stage.isolate(first);
    const second = yield* stage.elected(stage.but(first));
    stage.mend();
    const third = yield* stage.elected();
    yield* staysLeader(stage, third, 1_000);
    yield* nobodyElected(stage, 1_500);
    stage.mend();
    yield* stage.elected();
    stage.isolate(second);
    yield* stage.elected(stage.but(second));
  }),
  manyElections: told(
    "many-elections",
    { members: servers(7), isDurable: false },
    function* (stage): Story {
      for (let round = 0; round < 8; round++) {
        const leader = yield* stage.elected();
        const others = stage.but(leader);
        // Three servers are cut off. In every second round, the leader is one of them.
        const away = [round % 2 === 0 ? leader : "", ...others]
          .filter((id) => id !== "")
          .slice(round % 3, (round % 3) + 3);
        stage.isolate(...away);
        for (const id of away) for (const other of away) if (id < other) stage.cut(id, other);
        yield* stage.elected(stage.but(...away));
        stage.mend();
      }
      yield* stage.elected();
    },
    60_000,
  ),
};

import { canonical, type NodeId } from "#lib/sim";
import { config, servers } from "./config.ts";
import { type Stage, type Story, told } from "./script-driver.ts";

const three = { members: servers(3), isDurable: false };
const five = { members: servers(5), isDurable: false };
const budget = "a command costs few messages, and few bytes";
const majority = "a committed entry is in the logs of a majority (invariant 4)";

/** Counts the messages between servers from now on. */
function counter(stage: Stage): { appends: number; entries: number; bytes: number } {
  const counts = { appends: 0, entries: 0, bytes: 0 };
  const before = stage.loses;
  stage.loses = (from, to, message) => {
    counts.bytes += canonical(message as never).length;
    const entries = message.type === "AppendEntries" ? message.entries : undefined;
    counts.appends += entries ? 1 : 0;
    counts.entries += entries?.length ?? 0;
    return before?.(from, to, message) ?? false;
  };
  return counts;
}

/** The most heartbeats that a member may get in this time: five in each heartbeatMs (see RaftConfig). */
const heartbeatsIn = (ms: number) => 5 * (Math.ceil(ms / config.heartbeatMs) + 1);

/** Proposes a command to a server that doesn't lead, and waits until it refuses. */
function* refuses(stage: Stage, id: NodeId): Story {
  const { refusals } = stage.store(id);
  stage.ask(id);
  yield [`${id}, which doesn't lead, has refused a command`, () => stage.store(id).refusals > refusals];
}

export const replicationStories = {
  basicAgreement: told("basic-agreement", three, function* (stage): Story {
    const leader = yield* stage.elected();
    for (let i = 0; i < 3; i++) {
      yield* stage.agreed(leader, stage.cluster.ids);
      stage.read(leader);
    }
    yield* refuses(stage, stage.but(leader)[0] as NodeId);
    yield* stage.agreed(leader, stage.cluster.ids, 2);
  }),
  rpcBudget: told("rpc-budget", three, function* (stage): Story {
    const leader = yield* stage.elected();
    yield* stage.agreed(leader, stage.cluster.ids);
    const counts = counter(stage);
    for (const { text, atOnce } of [
      { text: "10 commands, one after another", atOnce: 1 },
      { text: "10 commands at once", atOnce: 10 },
    ]) {
      const [fromMs, before] = [stage.sim.now, { ...counts }];
      for (let asked = 0; asked < 10; asked += atOnce) yield* stage.agreed(leader, stage.cluster.ids, atOnce);
      const seen = `${text}, for 2 followers, in ${stage.sim.now - fromMs} ms, on a network without faults`;
      const appends = counts.appends - before.appends;
      const most = 2 * (3 * 10 + heartbeatsIn(stage.sim.now - fromMs));
      const allowed = "three for each command and follower, and five for each heartbeatMs and follower";
      stage.claim(
        appends <= most,
        budget,
        `The leader got ${seen}. It sent ${appends} AppendEntries, and at most ${most} are allowed: ${allowed}.`,
      );
      const entries = counts.entries - before.entries;
      // A follower that hasn't answered yet may get all entries again with each command.
      stage.claim(
        atOnce > 1 || entries <= 40,
        budget,
        `The leader got ${seen}. It sent ${entries} copies of entries, but 20 are enough, and at most 40 are allowed.`,
      );
    }
    const [fromMs, before] = [stage.sim.now, { ...counts }];
    const long = `put x ${"v".repeat(2_000)}`;
    stage.store(leader).wishes.push(long);
    yield* stage.applied([long], stage.cluster.ids);
    const bytes = counts.bytes - before.bytes;
    const mostBytes = 2 * (2 * 2_200 + 300 * (3 + heartbeatsIn(stage.sim.now - fromMs)));
    stage.claim(
      bytes <= mostBytes,
      budget,
      `The leader got a command of 2,006 bytes, and sent its 2 followers ${bytes} bytes. Each follower needs the command once, and may get it twice.`,
    );
    yield* stage.pass(100);
    const beforeIdle = counts.appends;
    yield* stage.pass(1_000);
    const idle = counts.appends - beforeIdle;
    const mostIdle = 2 * heartbeatsIn(1_000);
    stage.claim(
      idle <= mostIdle,
      budget,
      `The leader got no commands for a second, but it sent its 2 followers ${idle} AppendEntries. At most ${mostIdle} are allowed: five for each heartbeatMs and follower.`,
    );
  }),
  followerFailure: told("follower-failure", three, function* (stage): Story {
    const leader = yield* stage.elected();
    yield* stage.agreed(leader, stage.cluster.ids);
    const [a = "", b = ""] = stage.but(leader);
    stage.isolate(a);
    yield* stage.agreed(leader, [leader, b], 2);
    stage.isolate(b);
    yield* nothingApplied(stage, leader);
    stage.mend();
    yield* agreedByAnyone(stage);
  }),
  leaderFailure: told("leader-failure", three, function* (stage): Story {
    const first = yield* stage.elected();
    yield* stage.agreed(first, stage.cluster.ids);
    stage.isolate(first);
    const second = yield* stage.elected(stage.but(first));
    yield* stage.agreed(second, stage.but(first), 2);
    stage.mend();
    yield* agreedByAnyone(stage);
  }),
  followerCatchesUp: told("a-reconnected-follower", three, function* (stage): Story {
    const leader = yield* stage.elected();
    const [away = ""] = stage.but(leader);
    yield* stage.agreed(leader, stage.cluster.ids);
    stage.isolate(away);
    const missed = stage.ask(leader, 6);
    yield* stage.applied(missed, stage.but(away));
    yield* stage.pass(500);
    stage.mend();
    yield* stage.applied(missed, [away]);
    yield* agreedByAnyone(stage);
  }),
  noAgreement: told("no-agreement", five, function* (stage): Story {
    const leader = yield* stage.elected();
    yield* stage.agreed(leader, stage.cluster.ids);
    const [a = "", b = "", c = ""] = stage.but(leader);
    stage.isolate(a, b, c);
    for (const id of [a, b, c]) for (const other of [a, b, c]) if (id < other) stage.cut(id, other);
    yield* nothingApplied(stage, leader);
    stage.mend();
    yield* agreedByAnyone(stage);
  }),
  concurrentStarts: told("concurrent-starts", three, function* (stage): Story {
    const leader = yield* stage.elected();
    const commands = stage.ask(leader, 12);
    // The other servers refuse their commands at the same time, which must not disturb the leader.
    for (const id of stage.but(leader)) stage.ask(id, 2);
    yield* stage.applied(commands, stage.cluster.ids);
  }),
  rejoin: told("rejoin", three, function* (stage): Story {
    const first = yield* stage.elected();
    yield* stage.agreed(first, stage.cluster.ids);
    stage.isolate(first);
    // No other server gets these.
    const lost = stage.ask(first, 3);
    yield* stage.logged(lost[2] as string, [first]);
    const second = yield* stage.elected(stage.but(first));
    yield* stage.agreed(second, stage.but(first));
    stage.isolate(second);
    stage.ask(second, 2);
    yield* stage.pass(50);
    stage.mend();
    stage.isolate(second);
    const third = yield* stage.elected(stage.but(second));
    yield* stage.agreed(third, stage.but(second), 2);
    stage.mend();
    yield* agreedByAnyone(stage);
  }),
  backUp: told("back-up", five, function* (stage): Story {
    const first = yield* stage.elected();
    yield* stage.agreed(first, stage.cluster.ids);
    const [a = "", ...others] = stage.but(first);
    stage.isolate(first, a);
    const wrong = stage.ask(first, 15);
    yield* stage.logged(wrong.at(-1) as string, [first, a]);
    const second = yield* stage.elected(others);
    yield* stage.agreed(second, others, 15);
    const [b = "", c = ""] = others.filter((id) => id !== second);
    stage.isolate(b);
    stage.mend();
    stage.isolate(second, c);
    stage.isolate(first, a, b);
    const more = stage.ask(second, 15);
    yield* stage.logged(more.at(-1) as string, [second, c]);
    const third = yield* stage.elected([first, a, b]);
    yield* stage.agreed(third, [first, a, b], 15);
    stage.mend();
    yield* agreedByAnyone(stage);
  }),
  pausedLeader: told("paused-leader", three, function* (stage): Story {
    const first = yield* stage.elected();
    yield* stage.agreed(first, stage.cluster.ids);
    stage.sim.pause(first);
    stage.ask(first);
    const second = yield* stage.elected(stage.but(first));
    yield* stage.agreed(second, stage.but(first), 2);
    stage.sim.resume(first);
    yield* agreedByAnyone(stage);
  }),
};

const wait = "if a client's server can reach a majority, the client gets an answer within 2 s (invariant 10)";

/** Each round cuts off two other servers. A client of the remaining three should soon get an answer. */
export const repartition = told(
  "repartition",
  { members: servers(5), isDurable: true },
  function* (stage): Story {
    yield* agreedByAnyone(stage);
    for (let round = 0; round < 12; round++) {
      const away = [round % 5, (round * 2 + 1) % 5].map((n) => stage.cluster.ids[n] as NodeId);
      const fromMs = stage.sim.now;
      stage.mend();
      stage.isolate(...away);
      const leader = yield* stage.elected(stage.but(...away));
      yield* stage.agreed(leader, [leader]);
      const tookMs = stage.sim.now - fromMs;
      const text = `${away.join(" and ")} were cut off. The other three servers needed ${tookMs} ms until their leader ${leader} answered a command.`;
      stage.claim(tookMs <= 2_000, wait, text);
    }
    stage.mend();
    yield* agreedByAnyone(stage);
  },
);

/** No server reaches a majority. Fails if one applies something within a second. */
function* nothingApplied(stage: Stage, leader: NodeId): Story {
  const before = stage.cluster.watch.lastCommitted;
  stage.ask(leader, 2);
  const untilMs = stage.sim.now + 1_000;
  const isOver = () => {
    const now = stage.cluster.watch.lastCommitted;
    const text = `No server could reach a majority, not even the leader ${leader}. But entry ${now} was applied.`;
    stage.claim(now === before, majority, text);
    return stage.sim.now >= untilMs;
  };
  yield ["no server applies anything for 1000 ms", isOver];
}

/** Waits for a leader, and then until all members have applied its commands. One of these is a read. */
export function* agreedByAnyone(stage: Stage): Story {
  const all = [...stage.cluster.members];
  yield* stage.agreed(yield* stage.elected(all), all);
  stage.read(yield* stage.elected(all));
  yield* stage.agreed(yield* stage.elected(all), all);
}

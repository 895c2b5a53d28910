import type { QuestionTemplate } from "#engine/course/question.ts";
import type { AnyNode, NodeId } from "#lib/sim";
import type { Exercise, StoreMessage } from "#protocol/08-clocks";
import { formatList } from "#quiz/choices.ts";
import { QuestionRun } from "#quiz/question-run.ts";
import { byHlc, byWallClock, LwwReplica, type RegisterMessage } from "../scenarios/lww-register.ts";

/** Asks which siblings remain after two clients use two replicas that lose some of their gossip. */
export const siblings: QuestionTemplate<Exercise> = {
  name: "08.3/siblings",
  make(work, draw) {
    const { random } = draw;
    const server = (peer: NodeId) => () => new work.Store({ peers: [peer], gossipMs: 500 }) as AnyNode;
    const play = new QuestionRun<StoreMessage>(draw, {
      nodes: { n1: server("n2"), n2: server("n1") },
      clients: ["c1", "c2"],
      show: ["value", "values"],
      hide: ["timer", "PutReply", "Get"],
    });
    let request = 0;
    const lastRead = (client: NodeId) =>
      play
        .received(client)
        .map(({ message }) => message)
        .findLast((message) => message.type === "GetReply");
    const get = (client: NodeId, serverId: NodeId) => {
      play.send(client, { type: "Get", requestId: ++request, key: "x" }, serverId);
      play.advance(40);
    };
    const reads: string[] = [];
    const put = (client: NodeId, serverId: NodeId, value: string) => {
      const { context = {}, values = [] } = lastRead(client) ?? {};
      reads.push(
        `When ${client} put ${value}, it had ${values.length > 0 ? `last read ${formatList(values.toSorted())}` : "read no value"}.`,
      );
      play.send(client, { type: "Put", requestId: ++request, key: "x", value, context }, serverId);
      play.advance(40);
    };
    const pickRoute = () => [random.pick(["c1", "c2"]), random.pick(["n1", "n2"])] as const;
    for (const value of "abc") {
      const isLost = random.chance(0.5);
      play.shouldDrop = (_from, _to, { type }) => isLost && type === "Gossip";
      put(...pickRoute(), value);
      if (random.chance(0.8)) get(...pickRoute());
    }
    play.stop();
    play.shouldDrop = undefined;
    const [client, serverId] = pickRoute();
    if (!lastRead(client)?.values.length) return undefined;
    put(client, serverId, "d");
    play.advance(800);
    get(client, serverId);
    const left = formatList(lastRead(client)?.values.toSorted() ?? []);
    return {
      setting:
        "n1 and n2 replicate the key x. With each Put, " +
        "a client sends the context from its latest GetReply, or an empty context if it hasn't read yet.",
      run: play.run,
      question: `Now ${client} puts d at ${serverId}, and the replicas gossip until they converge. Which values remain?`,
      answer: left,
      distractors: ["d", "c, d", "b, c, d", "a, b, c, d"],
      next: [...play.next(4), `A final Get returns ${left}.`],
      explanation: `A write supersedes only what its client has read, whichever replica accepts it. ${reads.slice(1).join(" ")}`,
    };
  },
};

/** Asks which write wins under last write wins when one clock is ahead. */
export const lastWriter: QuestionTemplate<Exercise> = {
  name: "08.2/last-writer",
  codePart: "08.4",
  make(work, draw) {
    const { random } = draw;
    const isHybrid = random.chance(0.75);
    const server = (peer: NodeId) => () =>
      new LwwReplica(peer, isHybrid ? byHlc(work.createHlc(1_000)) : byWallClock) as AnyNode;
    const play = new QuestionRun<RegisterMessage>(draw, {
      nodes: { n1: server("n2"), n2: server("n1") },
      clients: ["c1", "c2"],
      trustsClocks: true,
      show: ["value"],
      hide: ["timer", "Written"],
    });
    const aheadMs = random.pick([20, 200, 300, 400]);
    play.sim.clock("n1").jump(0, aheadMs);
    play.sim.note("n1", `n1's clock is ${aheadMs} ms ahead`);
    const read = (serverId: NodeId) => {
      play.send("c2", { type: "Read" }, serverId);
      play.advance(50);
      return play
        .received("c2")
        .map(({ message }) => message)
        .findLast((message) => message.type === "Value");
    };
    let observed: ReturnType<typeof read>;
    let tsMs = 0;
    const readsAfter = random.pick(["a", "b", "b", "b"]);
    for (const value of "ab") {
      const isLost = random.chance(0.4);
      play.shouldDrop = (_from, _to, { type }) => isLost && type === "Gossip";
      play.send("c1", { type: "Write", value, known: null }, "n1");
      play.runUntil(() =>
        play.delivered.some(({ message }) => message.type === "Write" && message.value === value),
      );
      tsMs = play.sim.now + aheadMs;
      play.advance(35);
      if (value === readsAfter) observed = read(random.pick(["n1", "n2", "n2"]));
    }
    play.stop();
    play.shouldDrop = undefined;
    const nowMs = play.sim.now + 15;
    play.send("c2", { type: "Write", value: "c", known: observed?.ts ?? null }, "n2");
    play.advance(50);
    const answer = read("n1")?.value ?? "no value";
    const clocks = isHybrid
      ? "Each replica has a hybrid logical clock with a maximum offset of one second. " +
        "It observes timestamps from clients, but not from Gossip messages. " +
        "With a Write, c2 sends the timestamp of the value that it read."
      : "Each replica takes timestamps from its wall clock.";
    return {
      setting: `Conflicts are resolved by last write wins. ${clocks} n2's clock is accurate.`,
      run: play.run,
      question: `At ${nowMs} ms, n2 accepts c2's write of c and replicates it to n1. What does c2 then read at n1?`,
      answer,
      distractors: ["a", "b", "c"],
      next: play.next(),
      explanation:
        isHybrid && observed?.value === "b"
          ? "c2 has read b and passes its timestamp to n2, so the HLC gives c a larger one regardless of n2's wall clock."
          : isHybrid && observed?.value === "a" && answer === "b"
            ? `c2 has read only a, so n2's HLC hasn't observed b. n1 timestamped b at ${tsMs}, ` +
              "which is ahead of both a and n2's wall clock, so the later write loses."
            : `${isHybrid ? "c2 hasn't read b, so n2's HLC hasn't observed it. " : ""}n1 ` +
              `timestamped b at ${tsMs}, and n2's wall clock reads ${nowMs}, so the later write ` +
              `${answer === "c" ? "wins, but only because the skew is small enough" : "loses"}.`,
    };
  },
};

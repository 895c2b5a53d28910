import type { QuestionTemplate } from "#engine/course/question.ts";
import type { AnyNode } from "#lib/sim";
import type { Exercise, TransactionMessage, Vector } from "#protocol/08-clocks";
import { QuestionRun } from "#quiz/question-run.ts";
import { formatEvents, generateEvents } from "./events.ts";
import { lastWriter, siblings } from "./runs.ts";

/** Asks whether the clock condition determines the order of two Lamport timestamps. */
const lamport: QuestionTemplate<Exercise> = {
  name: "08.1/lamport",
  make(work, { random }) {
    const events = generateEvents<readonly [number, Vector]>(random, (id) => {
      const times = work.createLamportClock();
      const vectors = work.createVectorClock(id);
      return {
        local: () => [times.local(), vectors.local()],
        send: () => [times.send(), vectors.send()],
        receive: ([time, vector]) => [times.receive(time), vectors.receive(vector)],
      };
    });
    const [one, other] = random
      .shuffle(events)
      .slice(0, 2)
      .sort((a, b) => (a.name < b.name ? -1 : 1));
    if (!one || !other || one.node === other.node || other.sentAt === one.name) return undefined;
    const isCertain = work.compareVectors(one.time[1], other.time[1]) === "before";
    const certain = `${one.name}, always`;
    const uncertain = "it depends on how busy the nodes were";
    return {
      setting:
        "Each node has a Lamport clock, and these events occur in the order shown. A node may have " +
        "any number of other local events before or between them, but there are no other messages.",
      run: formatEvents(events),
      question: `Which event has the smaller timestamp, ${one.name} or ${other.name}?`,
      answer: isCertain ? certain : uncertain,
      distractors: [certain, `${other.name}, always`, uncertain],
      next: [],
      explanation: isCertain
        ? "The first happens before the second, and the timestamp increases at every step of the chain between them."
        : "The events are concurrent, so the clock condition says nothing about them. Either node's counter could be far ahead.",
    };
  },
};

/** Asks for the causal relation between two events. */
const relation: QuestionTemplate<Exercise> = {
  name: "08.2/relation",
  make(work, { random }) {
    const events = generateEvents<Vector>(random, (id) => work.createVectorClock(id));
    const [one, other] = random
      .shuffle(events)
      .slice(0, 2)
      .sort((a, b) => (a.name < b.name ? -1 : 1));
    if (!one || !other || one.node === other.node || other.sentAt === one.name) return undefined;
    const found = work.compareVectors(one.time, other.time);
    const before = `${one.name} happens before ${other.name}.`;
    const after = `${other.name} happens before ${one.name}.`;
    const neither = "They are concurrent.";
    const formatVector = (vector: Vector) =>
      Object.entries(vector)
        .map(([node, count]) => `${node}: ${count}`)
        .sort()
        .join(", ");
    return {
      setting: "These events occur in the order shown:",
      run: formatEvents(events),
      question: `What do the vector clocks say about ${one.name} and ${other.name}?`,
      answer: found === "before" ? before : found === "after" ? after : neither,
      distractors: [before, after, neither],
      next: [one, other].map(({ name, time }) => `${name} has { ${formatVector(time)} }`),
      explanation:
        found === "concurrent"
          ? "No chain of messages connects them in either direction. Which came first in real time is irrelevant."
          : "A chain of local steps and messages leads from one to the other.",
    };
  },
};

/** Asks for the next timestamp of a hybrid logical clock. */
const hybrid: QuestionTemplate<Exercise> = {
  name: "08.2/hybrid",
  codePart: "08.4",
  make(work, { random }) {
    const clock = work.createHlc(100);
    const formatTs = (ts: string | null) => {
      if (ts === null) return "none: the message is rejected";
      const { physicalMs: wallMs, logical } = work.decodeHlc(ts);
      return `${wallMs}.${logical}`;
    };
    let wallMs = random.between(100, 200);
    const run: string[] = [];
    let last: string | null = null;
    let wall = "";
    const count = random.between(3, 5);
    for (let i = 0; i < count; i++) {
      wallMs += random.pick([-20, 0, 0, 1, 10]);
      const remote = { physicalMs: wallMs + random.pick([-30, 0, 5, 40, 90, 150]), logical: random.int(4) };
      const isReceive = random.chance(0.5);
      last = isReceive ? clock.receive(wallMs, work.encodeHlc(remote)) : clock.now(wallMs);
      wall = `${wallMs}.0`;
      const event = isReceive ? `receives ${remote.physicalMs}.${remote.logical}` : "local event";
      const result = i === count - 1 ? "" : `  → ${formatTs(last)}`;
      run.push(`clock ${wallMs}`.padEnd(11) + event + result);
    }
    const [physicalMs = 0, logical = 0] = formatTs(last).split(".").map(Number);
    // As bare numbers, 166.0 and 166.1 would be discarded as too close to be separate choices.
    const formatChoice = (choice: string) => (/^\d/.test(choice) ? `the timestamp ${choice}` : choice);
    return {
      setting:
        "A node has a hybrid logical clock with a maximum offset of 100 ms. " +
        "The notation 120.2 means a physical time of 120 ms and a logical counter of 2. " +
        "Each line shows the wall clock, an event and its timestamp.",
      run,
      question: "Which timestamp does the last event get?",
      answer: formatChoice(formatTs(last)),
      distractors: (Number.isNaN(physicalMs)
        ? [wall, `${wallMs + 1}.0`]
        : [wall, `${physicalMs}.${logical + 1}`, `${physicalMs + 1}.0`, "none: the message is rejected"]
      ).map(formatChoice),
      next: [],
      explanation:
        last === null
          ? "The message is more than 100 ms ahead of the node's wall clock."
          : "The physical time is the maximum of the wall clock, the previous timestamp and the message, " +
            "if any. If only the wall clock reaches that maximum, the counter resets to 0. " +
            "Otherwise it is one more than the highest counter with that physical time.",
    };
  },
};

/** Asks how long commit wait takes. */
const wait: QuestionTemplate<Exercise> = {
  name: "08.2/wait",
  needsCourse: true,
  codePart: "08.5",
  make(work, draw) {
    const { random } = draw;
    const uncertaintyMs = random.between(2, 60);
    // With two transactions, two mistakes would cancel out: waiting for only ε, and waiting for each in turn.
    const count = random.pick([1, 3, 4]);
    const isSameKey = random.chance(0.5);
    const play = new QuestionRun<TransactionMessage>(draw, {
      nodes: { s1: () => new work.TransactionServer() as AnyNode },
      clients: ["c"],
      uncertaintyMs,
      trustsClocks: true,
      show: ["timestamp"],
      hide: ["timer"],
    });
    play.advance(200);
    for (let i = 0; i < count; i++)
      play.send("c", { type: "Transact", txn: `t${i}`, writes: { [isSameKey ? "x" : `x${i}`]: "1" } }, "s1");
    play.advance(15);
    const startMs = play.sim.now;
    play.stop();
    let endMs = 0;
    play.runUntil(() => {
      const isOver = play.delivered.filter(({ to }) => to === "c").length === count;
      if (isOver) endMs = play.sim.now;
      return isOver;
    }, 2_000);
    const waited = endMs - startMs - 10;
    const rounds = Math.round(waited / (2 * uncertaintyMs));
    const formatChoice = (multiple: number) => `about ${multiple * uncertaintyMs} ms`;
    if (draw.future > 0 && rounds === 0) return undefined;
    const writes = isSameKey ? "all writing x" : "writing different keys";
    const arrival =
      count === 1 ? "One transaction arrives" : `${count} transactions arrive at once, ${writes}`;
    return {
      setting:
        `A server uses commit wait, and its clock's uncertainty is ε = ${uncertaintyMs} ms. ${arrival}.` +
        (count > 1 && isSameKey ? " Each holds its locks until it is acknowledged." : ""),
      run: [],
      question: `How long does the server wait before it sends the ${count === 1 ? "reply" : "last reply"}?`,
      answer: formatChoice(2 * rounds),
      distractors: [0, 1, 2, count, 2 * count].map(formatChoice),
      next: play.next(2 * count + 1),
      explanation:
        count > 1 && isSameKey
          ? "Each transaction holds the lock on x throughout its commit wait of 2ε, so the waits run back to back."
          : "The server takes the latest possible time as the timestamp, " +
            "and waits until the earliest possible time has passed it. " +
            `The two are 2 × ${uncertaintyMs} ms apart, because the clock may be off in either ` +
            `direction.${count > 1 ? " The transactions share no keys, so their waits overlap." : ""}`,
    };
  },
};

export const templates: readonly QuestionTemplate<Exercise>[] = [
  siblings,
  lastWriter,
  lamport,
  relation,
  hybrid,
  wait,
];

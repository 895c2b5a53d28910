import type { QuestionTemplate } from "#engine/course/question.ts";
import type { AnyNode, NodeId } from "#lib/sim";
import {
  type Exercise,
  type Operation,
  type ServerMessage,
  type ShardMessage,
  shardOf,
} from "#protocol/13-replicated-kv";
import { QuestionRun } from "#quiz/question-run.ts";

type Message = ServerMessage | ShardMessage;

const get: Operation = { op: "get", key: "x" };
const put = (value: number): Operation => ({ op: "put", key: "x", value });
const digits = [1, 2, 3, 4, 5, 6, 7, 8, 9];

function request(run: QuestionRun<Message>, client: NodeId, server: NodeId, operation: Operation): void {
  run.send(client, { type: "Request", client, seq: 1, operation }, server);
}

function getResult(run: QuestionRun<Message>, client: NodeId): string | undefined {
  const last = run.received(client).at(-1)?.message;
  return last?.type === "Reply" ? String(last.result ?? "nothing") : undefined;
}

/** Acts as each group's log. Returns a function that advances time and commits every proposal. */
function simulateLogs(
  run: QuestionRun<Message>,
  groups: readonly (readonly NodeId[])[],
): (ms: number) => void {
  let seenCount = 0;
  let index = 0;
  for (const group of groups)
    for (const id of group) run.send(id, { type: "LeaderChanged", term: 1, leader: group[0]! });
  return (ms) => {
    for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += 5, run.advance(5)) {
      for (const { from, message } of run.delivered.slice(seenCount)) {
        if (message.type !== "Propose") continue;
        const apply = { type: "Apply", index: ++index, entry: message.entry } as Message;
        for (const id of groups.find((group) => group.includes(from)) ?? []) run.send(id, apply);
      }
      seenCount = run.delivered.length;
    }
  };
}

/** A client that got no reply retries at the next leader. */
export const retry: QuestionTemplate<Exercise> = {
  name: "13.3/retry",
  make(work, draw) {
    const { random } = draw;
    const server = () => new work.Server({ reads: "log", leaseMs: 0, driftPerMille: 0 }) as AnyNode;
    const run = new QuestionRun<Message>(draw, {
      nodes: { n1: server, n2: server },
      clients: ["c1", "c2", "c3", "c4"],
      show: ["op", "expected", "value", "result"],
      hide: ["timer", "app"],
    });
    const advance = simulateLogs(run, [["n1", "n2"]]);
    const ask = (client: NodeId, to: NodeId, operation: Operation) => {
      request(run, client, to, operation);
      advance(60);
    };
    const [a = 0, b = 0, c = 0] = random.shuffle(digits);
    const retried = random.pick<Operation>([
      put(b),
      ...[a, c].map((expected) => ({ op: "cas" as const, key: "x", expected, value: b })),
    ]);
    const hasArrived = random.chance(0.6);
    run.shouldDrop = (from, to) => (hasArrived ? to : from) === "c1";
    ask("c2", "n1", put(a));
    ask("c1", "n1", retried);
    // After this put, the replies reveal whether c1's request is executed twice.
    ask("c3", "n1", put(retried.op === "cas" && retried.expected === a && random.chance(0.5) ? a : c));
    run.sim.crash("n1");
    run.stop();
    run.shouldDrop = undefined;
    run.send("n2", { type: "LeaderChanged", term: 2, leader: "n2" });
    ask("c1", "n2", retried);
    ask("c4", "n2", get);
    const result = getResult(run, "c1");
    const value = getResult(run, "c4");
    if (!result || !value) return undefined;
    const formatAnswer = (reply: unknown, x: unknown) =>
      `${retried.op === "cas" ? `c1 gets ${reply} and ` : ""}c4 reads ${x}`;
    return {
      setting: "n1 is the leader, and n2 applies the same log. All requests are for the key x.",
      run: run.run,
      question: "n2 becomes the leader, and c1 retries its request there. Then c4 reads x. What happens?",
      answer: formatAnswer(result, value),
      distractors: [
        formatAnswer(true, b),
        ...[value, c, a]
          .filter((x) => Number(x) !== b)
          .flatMap((x) => [formatAnswer(false, x), formatAnswer(true, x)]),
      ],
      next: run.next(),
      explanation: hasArrived
        ? "c1's request was committed, and only the reply was lost. " +
          "n2's store therefore has c1's session, so it returns the original result and changes nothing."
        : "c1's request never reached the log, so the retry isn't a duplicate. n2 executes it now, after c3's put.",
    };
  },
};

/** Two gets race with the log's responses. */
export const reads: QuestionTemplate<Exercise> = {
  name: "13.4/reads",
  make(work, draw) {
    const { random } = draw;
    const run = new QuestionRun<Message>(draw, {
      nodes: { n1: () => new work.Server({ reads: "index", leaseMs: 0, driftPerMille: 50 }) as AnyNode },
      clients: ["c1", "c2", "writer"],
      show: ["index", "read", "op", "value", "leader", "result"],
      hide: ["timer", "writer"],
    });
    const values = random.shuffle(digits).map((digit) => 10 * digit);
    const apply = (index: number) => {
      const operation = put(values[index]!);
      run.send("n1", {
        type: "Apply",
        index,
        entry: { type: "Command", client: "writer", seq: index, operation },
      });
      run.advance(30);
    };
    run.send("n1", { type: "LeaderChanged", term: 2, leader: "n1" });
    apply(1);
    const clients = random.shuffle(["c1", "c2"]);
    for (const client of clients) {
      request(run, client, "n1", get);
      run.advance(20);
    }
    const readIds = run
      .received("n1")
      .flatMap(({ message }) => (message.type === "ReadIndex" ? [message.read] : []));
    if (readIds.length !== 2) return undefined;
    const indexes = random.pick([[2], [3], [2, 2], [2, 3], [3, 3]]);
    for (const [i, index] of indexes.entries())
      run.send("n1", { type: "ReadState", read: readIds[i]!, index, leaseMs: 0 });
    run.advance(10);
    run.stop();
    apply(2);
    apply(3);
    const position = random.chance(0.65) ? 1 : 0;
    const client = clients[position]!;
    return {
      setting:
        "n1 is a new leader that serves reads with ReadIndex, as early as it safely can. " +
        "“n1's app” is its log. All requests are for the key x.",
      run: run.run,
      question:
        `The log next delivers entry 2, which puts ${values[2]}, and a little later entry 3, ` +
        `which puts ${values[3]}. After that it sends nothing. What does ${client} get from n1?`,
      answer: getResult(run, client) ?? "no reply",
      distractors: ["no reply", ...values.slice(1, 4).map(String)],
      next: run.next(),
      explanation:
        position < indexes.length
          ? `The read index for ${client}'s get is ${indexes[position]}, so n1 replies as soon as it has applied that entry.`
          : `The only confirmed ReadIndex was sent before ${client}'s get arrived. ` +
            "n1 may have been deposed in between, so it must not reply.",
    };
  },
};

/** A Handover has a `result` deep in its sessions, which would only confuse the reader. */
const withoutState = (line: string) => line.replace("Handover result = null", "Handover");

/** Two puts race with the migration of their shard, and one of its messages is lost. */
export const moves: QuestionTemplate<Exercise> = {
  name: "13.6/moves",
  make(work, draw) {
    const { random } = draw;
    const move = { shard: shardOf("x"), version: 2, from: "A", to: "B" };
    const server = (group: string, initialShards: number[]) => () =>
      new work.ShardServer({ group, groups: { A: ["a1"], B: ["b1"] }, initialShards }) as AnyNode;
    const run = new QuestionRun<Message>(draw, {
      nodes: { a1: server("A", [move.shard]), b1: server("B", []) },
      clients: ["c1", "c2", "c3", "d"],
      show: ["operation", "result"],
      hide: ["timer", "app", { receiver: "c1" }, { receiver: "c2" }],
    });
    const advance = simulateLogs(run, [["a1"], ["b1"]]);
    const [one = 0, two = 0] = random.shuffle(digits);
    const isEarly = random.chance(0.65);
    const doesRetry = random.chance(0.4);
    const second = random.pick(["a1", "b1", "b1"]);
    const lost = random.pick(["Handover", "HandoverOk", "HandoverOk"]);
    const sendMove = () => run.send("d", { type: "Move", move }, "a1");
    const race = [() => request(run, "c1", "a1", put(one)), sendMove];
    run.shouldDrop = (_from, _to, { type }) => type === lost;
    for (const step of isEarly ? race : race.toReversed()) {
      step();
      advance(5);
    }
    advance(60);
    request(run, "c2", second, put(two));
    advance(40);
    run.stop();
    run.shouldDrop = undefined;
    sendMove();
    advance(120);
    if (doesRetry) request(run, "c1", "b1", put(one));
    advance(60);
    request(run, "c3", "b1", get);
    advance(60);
    const answer = getResult(run, "c3");
    if (!answer) return undefined;
    return {
      setting:
        "The directory, d, is moving x's shard from a1 to b1, and x is initially absent. " +
        "Each log appends entries in order of arrival. The replies to c1 and c2 aren't shown.",
      run: run.run.map(withoutState),
      question:
        "d retransmits Move, and the move completes. " +
        `${doesRetry ? "c1 retries its request at b1, but c2 doesn't retry" : "Neither client retries"}. ` +
        "What does c3 then read at b1?",
      answer,
      distractors: [String(one), String(two), "nothing"],
      next: run.next().map(withoutState),
      explanation: [
        isEarly
          ? "c1's put preceded the Freeze, so it migrates with the shard."
          : "c1's put followed the Freeze, and got WrongGroup.",
        getResult(run, "c2")
          ? "b1 was already serving the shard when c2's put arrived, so it executed the put. The duplicate Install changes nothing."
          : `c2 got WrongGroup, because ${second} wasn't serving the shard at the time.`,
        ...(doesRetry
          ? [
              isEarly
                ? "c1's session migrated too, so its retry is recognized as a duplicate."
                : "WrongGroup isn't recorded in a session, so b1 executes c1's retry.",
            ]
          : []),
      ].join(" "),
    };
  },
};

import type { AnyNode } from "#lib/sim";
import type { ClientMessage, Exercise, FrontMessage, Observed, ServerMessage } from "#protocol/01-first-node";
import type { QuestionTemplate } from "../../course/question.ts";
import { permutations } from "../../practice/quiz/choices.ts";
import { QuestionRun } from "../../practice/quiz/question-run.ts";

/** What some clients saw. Could one machine have answered so? */
const oneMachine: QuestionTemplate<Exercise> = {
  name: "01.1/one-machine",
  make(work, { random }) {
    const count = random.between(3, 4);
    let value = 0;
    const history = Array.from({ length: count }, (_, i): Observed => {
      const beganMs = 10 * i + random.int(10);
      const amount = random.chance(0.5) ? random.between(1, 3) : 0;
      value += amount;
      // Now and then an answer is one that a client could have got a little earlier.
      const answer = random.chance(0.25) ? value - random.between(1, 2) : value;
      const endedMs = beganMs + random.between(5, 35);
      return {
        name: "abcd"[i] as string,
        client: `c${i + 1}`,
        does: amount > 0 ? "add" : "read",
        amount,
        beganMs,
        endedMs,
        answer,
      };
    });
    const additions = history.filter(({ does }) => does === "add").length;
    const overlaps = history.some((it, i) =>
      history.slice(i + 1).some((other) => other.beganMs < (it.endedMs ?? 0)),
    );
    if (
      additions === 0 ||
      additions === count ||
      !overlaps ||
      history.some(({ answer }) => (answer ?? 0) < 0)
    )
      return undefined;
    const all = permutations(history.map(({ name }) => name));
    const order = all.find((it) => work.explains(history, it));
    const atOnce = history.map((it) => ({ ...it, beganMs: 0, endedMs: 1 }));
    return {
      setting:
        "A counter starts at 0. These are the operations of its clients, and when each began and ended.",
      run: history.map(({ name, client, does, amount, beganMs, endedMs, answer }) => {
        const bar = `${" ".repeat(beganMs)}├${"─".repeat((endedMs ?? 0) - beganMs - 1)}┤`;
        return (
          `${name}  ${client} ${does === "add" ? `adds ${amount}, gets ${answer}` : `reads ${answer}`}`.padEnd(
            22,
          ) + bar
        );
      }),
      question: "Could a single machine have given all these answers, if it did one operation after another?",
      answer: order ? "yes" : "no",
      distractors: ["yes", "no"],
      next: [
        order ? `Yes, in the order ${order.join(", ")}.` : "No order fits both the answers and the times.",
      ],
      explanation: all.some((it) => work.explains(atOnce, it))
        ? "Operations that overlap in time may have happened in either order. The others may not."
        : "The times don't matter here, because a counter that starts at 0 can't give these answers in any order.",
    };
  },
};

const added =
  "This request is new, so s1 adds the amount to its latest value. Neither a lost reply nor a crash undoes what s1 has counted.";
const copied =
  "A copy of a request gets the answer that the request got at first, and changes nothing. A crash doesn't change that.";
const countedAgain =
  "For this server, a copy is one more request. What it has answered before is safe on its disk.";

function addSeats(request: number, amount: number): ServerMessage {
  return { type: "Add", request, oldest: request, counter: "seats", amount };
}

/** Requests, repeated requests, and crashes. */
function repeats(part: "01.2" | "01.4"): QuestionTemplate<Exercise> {
  return {
    name: `${part}/repeats`,
    make(work, draw) {
      const { random } = draw;
      const isOnce = part === "01.4";
      const play = new QuestionRun<ServerMessage>(draw, {
        nodes: { s1: () => new (isOnce ? work.OnceServer : work.Server)() as AnyNode },
        clients: ["c1", "c2"],
        show: ["request", "amount", "value"],
        hide: /timer/,
      });
      const counts = { c1: 0, c2: 0 };
      const last = new Map<"c1" | "c2", ServerMessage>();
      const ask = (client: "c1" | "c2", isAgain: boolean) => {
        const known = last.get(client);
        const message = isAgain && known ? known : addSeats(counts[client], random.between(1, 9));
        if (message !== known) counts[client]++;
        last.set(client, message);
        play.send(client, message, "s1");
      };
      for (let i = random.between(1, 3); i >= 0; i--) {
        const isLost = random.chance(0.35);
        play.shouldDrop = (from) => isLost && from === "s1";
        ask(random.pick(["c1", "c2"]), random.chance(0.35));
        play.advance(30);
        if (!random.chance(0.3)) continue;
        play.sim.crash("s1");
        play.advance(10);
        play.sim.restart("s1");
        play.advance(5);
      }
      play.shouldDrop = undefined;
      const client = random.pick([...last.keys()]);
      const isAgain = random.chance(0.7);
      const before = play.received(client).length;
      play.stop();
      ask(client, isAgain);
      if (!play.runUntil(() => play.received(client).length > before, 200)) return undefined;
      const reply = play.received(client).at(-1)?.message;
      const asked = last.get(client);
      if (reply?.type !== "Counted" || asked?.type !== "Add") return undefined;
      // If the run has shown this very repeat and its reply, a reader could copy the answer.
      const copies = play.delivered.filter(
        ({ from, message }) => from === client && message.type === "Add" && message.request === asked.request,
      );
      if (isOnce && copies.length > 2) return undefined;
      const amounts = play.delivered.flatMap(({ message }) =>
        message.type === "Add" ? [message.amount] : [],
      );
      const all = amounts.reduce((sum, amount) => sum + amount, 0);
      return {
        setting: `s1 counts seats, starting at 0. ${isOnce ? "It recognizes a request that it has done before." : "It doesn't look at request numbers."}`,
        run: play.run,
        question: isAgain
          ? `${client} sends its request ${asked.request} again, with amount = ${asked.amount}. Which value does s1 answer?`
          : `Now ${client} sends request ${asked.request}, with amount = ${asked.amount}. Which value does s1 answer?`,
        answer: String(reply.value),
        distractors: [reply.value + asked.amount, reply.value - asked.amount, all, asked.amount]
          .filter((it) => it > 0)
          .map(String),
        next: play.next(2),
        explanation: !isAgain ? added : isOnce ? copied : countedAgain,
      };
    },
  };
}

/** A client, a deadline, and a bad network. */
const deadline: QuestionTemplate<Exercise> = {
  name: "01.3/deadline",
  make(work, draw) {
    const { random } = draw;
    const play = new QuestionRun<ClientMessage>(draw, {
      nodes: {
        c1: () => new work.Client({ server: "s1", baseMs: 40, capMs: 200 }) as AnyNode,
        s1: () => new work.OnceServer() as AnyNode,
      },
      show: ["request", "amount", "value", "outcome"],
      hide: /timer/,
      trustsClocks: true,
    });
    const withinMs = random.pick([300, 500, 800]);
    const amount = random.chance(0.3) ? -5 : 5;
    const trouble = random.pick([
      "requests",
      "replies",
      "first request",
      "first reply",
      "server",
      "none",
    ] as const);
    let count = 0;
    play.advance(10);
    play.stop();
    play.shouldDrop = (from, _to, { type }) => {
      const isReply = from === "s1";
      if (type === "Call" || type === "Done" || trouble === "none" || trouble === "server") return false;
      if (trouble.endsWith("requests") || trouble.endsWith("replies"))
        return isReply === (trouble === "replies");
      return isReply === (trouble === "first reply") && count++ === 0;
    };
    if (trouble === "server") play.sim.crash("s1");
    play.send("c1", {
      type: "Call",
      call: "a",
      operation: { type: "Add", counter: "seats", amount },
      withinMs,
    });
    play.advance(withinMs + 100);
    const done = play.received("c1")[0]?.message;
    if (done?.type !== "Done") return undefined;
    const said = {
      ok: "ok: it happened",
      fail: "fail: it didn't happen, and never will",
      info: "info: it may have happened, or not",
    };
    const what = {
      requests: "The network loses every request of c1.",
      replies: "The network loses every reply of s1.",
      "first request": "The network loses the first request of c1, and no other message.",
      "first reply": "The network loses the first reply of s1, and no other message.",
      server: "s1 is down, and stays down.",
      none: "Nothing goes wrong.",
    }[trouble];
    return {
      setting: `A program asks its client c1 to add ${amount} to a counter on s1 within ${withinMs} ms. The counter is 0, and may not fall below 0. ${what}`,
      run: [],
      question: "What is the program told?",
      answer: said[done.outcome],
      distractors: Object.values(said),
      next: play.next(6),
      explanation:
        done.outcome === "info"
          ? "c1 hears nothing, whether the request got lost or the reply. So c1 can't know what has happened."
          : done.outcome === "ok"
            ? "c1 repeats its request until an answer comes, and s1 does the request only once."
            : "s1 refuses to take the counter below 0. c1 repeats its request until an answer comes, so c1 hears of that in time.",
    };
  },
};

/** A node that passes a question on. */
const chain: QuestionTemplate<Exercise> = {
  name: "01.5/chain",
  make(work, draw) {
    const { random } = draw;
    const play = new QuestionRun<FrontMessage>(draw, {
      nodes: { f: () => new work.Front({ backend: "b", marginMs: 30 }) as AnyNode },
      clients: ["c1", "b"],
      show: ["withinMs", "outcome", "value"],
      hide: /timer/,
      trustsClocks: true,
    });
    const withinMs = random.pick([100, 200, 300, 400]);
    const workMs = random.pick([20, 80, 120, 280, 500]); // No answer may arrive just at the deadline.
    const end = random.pick(["ok", "fail"] as const);
    play.advance(10);
    play.send("c1", { type: "Ask", client: "c1", request: 0, counter: "seats", amount: 1, withinMs }, "f");
    if (!play.runUntil(() => play.received("b").length > 0, 100)) return undefined;
    play.stop();
    play.advance(workMs - 5); // b speaks at its next look, 5 ms later.
    const isTold = play.received("c1").length > 0;
    play.send(
      "b",
      { type: "Answer", client: "c1", request: 0, outcome: end, value: end === "ok" ? 1 : null },
      "f",
    );
    play.advance(1_000);
    const answer = play.received("c1")[0]?.message;
    if (answer?.type !== "Answer") return undefined;
    return {
      setting:
        "c1 asks the front f, which passes the question on to the backend b. A message takes 10 ms. f stops waiting 30 ms early, so that its own answer reaches c1 in time.",
      run: play.run,
      question: `b takes ${workMs} ms, and then answers ${end}. Which answer does c1 get first?`,
      answer: answer.outcome,
      distractors: ["ok", "fail", "info"],
      next: play.next(4),
      explanation:
        isTold || answer.outcome === "info"
          ? "f had no answer when its time was over. So it said that it can't know."
          : "b's answer came in time, and f passed it on.",
    };
  },
};

export const templates: readonly QuestionTemplate<Exercise>[] = [
  oneMachine,
  repeats("01.2"),
  deadline,
  repeats("01.4"),
  chain,
];

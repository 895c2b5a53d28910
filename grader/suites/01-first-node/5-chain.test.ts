import { test } from "vitest";
import { NodeHarness, type NodeId } from "#lib/sim";
import type { Answer, Ask, Exercise, FrontMessage } from "#protocol/01-first-node";
import * as work from "#work/01-first-node";
import { assertEqual, assertThat, fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";

const exercise: Exercise = work;

/** A front alone: marginMs is 50, the backend is b1, the clients are c1 and c2. */
function harness(): NodeHarness<FrontMessage, never> {
  const front = new exercise.Front({ backend: "b1", marginMs: 50 });
  return new NodeHarness<FrontMessage, never>(front, { self: "f1", peers: ["b1", "c1", "c2", "c11"] });
}

function ask(client: NodeId, request: number, withinMs = 500): Ask {
  return { type: "Ask", client, request, counter: "seats", amount: -2, withinMs };
}

function ok(client: NodeId, request: number, value: number): Answer {
  return { type: "Answer", client, request, outcome: "ok", value };
}

/** What the front sent, as text: `Answer ok 7 to c1 (request 3)`. */
function told(sent: readonly { to: NodeId; message: FrontMessage }[]): string {
  if (sent.length === 0) return "nothing";
  const lines = sent.map(({ to, message }) => {
    const { request, client } = message;
    const whose = client === to ? `request ${request}` : `request ${request} of ${client}`;
    if (message.type === "Ask") return `Ask within ${message.withinMs} ms to ${to} (${whose})`;
    return `Answer ${message.outcome}${message.value === null ? "" : ` ${message.value}`} to ${to} (${whose})`;
  });
  return lines.join(", ");
}

test("an Ask is passed on at once, for the client that asked", () => {
  const front = harness();
  const sent = front.receive("c1", ask("c1", 7));
  assertThat(
    sent.length === 1 && sent[0]?.to === "b1",
    `c1 asked f1, which should ask b1 and no other node: it sent ${told(sent)}.`,
  );
  const { withinMs: _, ...rest } = (sent[0] as { message: FrontMessage }).message as Ask;
  assertEqual(
    rest,
    { type: "Ask", client: "c1", request: 7, counter: "seats", amount: -2 },
    "What f1 asked b1, apart from the time",
  );
});

test("a node passes on no more time than it has left (invariant 8)", () => {
  const front = harness();
  front.advance(1000);
  for (const [request, withinMs] of [
    [1, 500],
    [2, 80],
    [3, 51],
  ] as const) {
    const sent = front.receive("c1", ask("c1", request, withinMs));
    const passed = (sent[0]?.message as Ask | undefined)?.withinMs;
    assertThat(
      passed === withinMs - 50,
      `c1 waits ${withinMs} ms, and f1 keeps 50 of them for its own answer, so b1 has ${withinMs - 50} ms: f1 sent ${told(sent)}.`,
    );
  }
});

test("if no time is left, the front answers info and doesn't ask the backend (invariants 4 and 8)", () => {
  for (const withinMs of [50, 20, 0, -5]) {
    const front = harness();
    const sent = front.receive("c1", ask("c1", 1, withinMs));
    assertEqual(
      told(sent),
      "Answer info to c1 (request 1)",
      `What f1 sent for an Ask with ${withinMs} ms, of which it keeps 50`,
    );
  }
});

test("the backend's answer goes to its client, unchanged", () => {
  const front = harness();
  front.receive("c1", ask("c1", 1));
  front.receive("c1", ask("c1", 2));
  front.advance(30);
  const done = front.receive("b1", ok("c1", 1, 40));
  assertEqual(done, [{ to: "c1", message: ok("c1", 1, 40) }], "What f1 sent when b1 answered ok");
  const fail: Answer = { type: "Answer", client: "c1", request: 2, outcome: "fail", value: null };
  const refused = front.receive("b1", fail);
  assertEqual(refused, [{ to: "c1", message: fail }], "What f1 sent when b1 answered fail");
});

test("an answer goes to the client that asked, even if another has the same number (invariant 1)", () => {
  const front = harness();
  front.receive("c1", ask("c1", 1));
  front.receive("c2", ask("c2", 1));
  const second = front.receive("b1", ok("c2", 1, 20));
  assertEqual(
    told(second),
    "Answer ok 20 to c2 (request 1)",
    "What f1 sent when b1 answered request 1 of c2, while c1 waits for its own request 1",
  );
  const first = front.receive("b1", ok("c1", 1, 10));
  assertEqual(
    told(first),
    "Answer ok 10 to c1 (request 1)",
    "What f1 sent when b1 answered request 1 of c1, after that of c2",
  );
  front.receive("c1", ask("c1", 11));
  front.receive("c11", ask("c11", 1));
  for (const [client, request] of [
    ["c11", 1],
    ["c1", 11],
  ] as const) {
    assertEqual(
      told(front.receive("b1", ok(client, request, 0))),
      `Answer ok 0 to ${client} (request ${request})`,
      `What f1 sent when b1 answered request ${request} of ${client}, while request 11 of c1 and request 1 of c11 waited`,
    );
  }
});

test("if the backend is silent, the front answers info in time (invariants 4 and 5)", () => {
  for (const withinMs of [500, 120]) {
    const front = harness();
    front.receive("c1", ask("c1", 1, withinMs));
    const early = front.advance(withinMs - 51).filter(({ to }) => to === "c1");
    assertEqual(
      told(early),
      "nothing",
      `What f1 told c1 in the first ${withinMs - 51} ms, while b1 may still answer in time`,
    );
    const sent = front.advance(1);
    assertThat(
      sent.length > 0,
      `c1 waits ${withinMs} ms. b1 is silent, ${withinMs - 50} ms have passed, and f1 has told c1 nothing: a dead backend has made the front look dead.`,
    );
    assertThat(
      told(sent) === "Answer info to c1 (request 1)",
      `b1 has not answered in ${withinMs - 50} ms, so f1 can't know whether it did what c1 asked. f1 should tell c1 info: it sent ${told(sent)}.`,
    );
  }
});

test("a late answer isn't passed on (invariant 5)", () => {
  const front = harness();
  front.receive("c1", ask("c1", 1));
  front.advance(450);
  front.receive("c1", ask("c1", 2));
  const sent = front.receive("b1", ok("c1", 1, 10));
  assertEqual(told(sent), "nothing", "What f1 sent when b1 answered request 1, of which f1 had told c1 info");
  const second = front.receive("b1", ok("c1", 2, 8));
  assertEqual(
    told(second),
    "Answer ok 8 to c1 (request 2)",
    "What f1 sent when b1 answered request 2, which c1 waits for",
  );
});

test("a request gets one answer (invariant 5)", () => {
  const front = harness();
  front.receive("c1", ask("c1", 1));
  front.advance(10);
  front.receive("c1", ask("c1", 1, 490));
  front.receive("b1", ok("c1", 1, 10));
  const again = front.receive("b1", ok("c1", 1, 10));
  assertEqual(
    told(again),
    "nothing",
    "What f1 sent when b1 answered for the second time a request that c1 had sent twice",
  );
  const later = front.advance(2000);
  assertEqual(told(later), "nothing", "What f1 sent after request 1 was answered");
  front.receive("c1", ask("c1", 2));
  const answers = [
    ...front.receive("c1", ask("c1", 2, 20)),
    ...front.receive("b1", ok("c1", 2, 8)),
    ...front.advance(2000),
  ].filter(({ to }) => to === "c1");
  assertThat(
    answers.length === 1,
    `c1 asked request 2 within 500 ms, and again within 20 ms, of which f1 keeps 50. Then b1 answered. f1 owes c1 one answer: it sent ${told(answers)}.`,
  );
});

test("an old timer does nothing", () => {
  const front = harness();
  front.receive("c1", ask("c1", 1));
  const stale = front.timers.map(({ timer }) => timer);
  front.receive("b1", ok("c1", 1, 10));
  front.receive("c1", ask("c1", 2));
  for (const timer of stale)
    assertEqual(
      told(front.fire(timer)),
      "nothing",
      "What f1 sent when a timer of request 1, which was over, ran out",
    );
  const second = front.receive("b1", ok("c1", 2, 8));
  assertEqual(told(second), "Answer ok 8 to c1 (request 2)", "What f1 sent when b1 answered request 2");
});

test("the front repeats nothing by itself", () => {
  const front = harness();
  front.receive("c1", ask("c1", 1, 3000));
  const waiting = front.advance(2900);
  assertEqual(
    told(waiting),
    "nothing",
    "What f1 sent in 2,900 ms of waiting for b1: a retry is the client's",
  );
  const sent = front.receive("c1", ask("c1", 1, 100));
  assertThat(
    sent.filter(({ to }) => to === "b1").length === 1,
    `c1 asked again, which f1 passes on, once: it sent ${told(sent)}.`,
  );
});

test("a client can ask again after its answer", () => {
  const front = harness();
  front.receive("c1", ask("c1", 1));
  front.advance(450);
  const again = front.receive("c1", ask("c1", 1, 300));
  assertEqual(
    told(again),
    "Ask within 250 ms to b1 (request 1 of c1)",
    "What f1 sent when c1 asked again after an info",
  );
  const sent = front.receive("b1", ok("c1", 1, 10));
  assertEqual(
    told(sent),
    "Answer ok 10 to c1 (request 1)",
    "What f1 sent when b1 answered the second asking",
  );
  assertEqual(
    told(front.receive("c1", ask("c1", 1, 300))),
    "Ask within 250 ms to b1 (request 1 of c1)",
    "What f1 sent when c1 asked again after an ok: b1 knows what it has done, and f1 passes every Ask on",
  );
  front.receive("b1", ok("c1", 1, 10));
  front.receive("c1", ask("c1", 2, 200));
  front.advance(150);
  front.receive("c1", ask("c1", 2, 200));
  assertEqual(
    told(front.advance(150)),
    "Answer info to c1 (request 2)",
    "What f1 sent when b1 was silent again",
  );
});

test("silence for one client doesn't keep another from its answer", () => {
  const front = harness();
  for (let number = 1; number <= 300; number++) front.receive("c1", ask("c1", number));
  front.receive("c2", ask("c2", 1));
  const sent = front.receive("b1", ok("c2", 1, 3));
  assertEqual(
    told(sent),
    "Answer ok 3 to c2 (request 1)",
    "What f1 sent when b1 answered c2, while 300 requests of c1 wait",
  );
  const infos = front.advance(450);
  assertThat(
    infos.length === 300,
    `300 requests of c1 were waiting, and b1 was silent for 450 ms. f1 should answer all 300 with info, but it answered ${infos.length}.`,
  );
});

test("if the backend dies, the front answers in time", () => {
  runScenario(scenarios.hidden, exercise);
});

test("an answer after the deadline reaches no client", () => {
  runScenario(scenarios.late, exercise);
});

test("every Ask gets a true answer in time, whatever happens to the backend", async () => {
  await fuzz(scenarios.chain, exercise);
});

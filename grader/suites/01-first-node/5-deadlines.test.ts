import { describe, test } from "vitest";
import {
  assertEqual,
  assertThat,
  checkNode,
  createMany,
  fail,
  fuzz,
  largeCount,
  maxBatchMs,
  receiveAndSettle,
  vary,
} from "#engine/testkit/index.ts";
import { NodeHarness } from "#lib/sim";
import type { Exercise, ProxyMessage, Request, Response } from "#protocol/01-first-node";
import * as work from "#work/01-first-node";
import { classifyForward, ProxyModel, type ProxyModelOptions } from "./model/proxy.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";
import { classifyOutcome } from "./scenarios/outcomes.ts";

const exercise: Exercise = work;

/** Runs one proxy with a margin of 50 ms, and sends it a request with a timeout of 300 ms. */
function startRequest() {
  const proxy = new exercise.DeadlineProxy({ backend: "b1", marginMs: 50 });
  const f1 = new NodeHarness<ProxyMessage, never>(proxy, { self: "f1", peers: ["b1", "c1"] });
  const request: Request = {
    type: "Request",
    client: "c1",
    requestId: 7,
    counter: vary("seats"),
    amount: -2,
    timeoutMs: 300,
  };
  return { f1, request, sent: receiveAndSettle(f1, "c1", request) };
}

function checkProxy(options: ProxyModelOptions, runs: number, gradesMinorRules = false): void {
  checkNode<ProxyMessage>((random, node) => new ProxyModel(exercise, options, random, node), {
    runs,
    gradesMinorRules,
  });
}

describe("Step 1: Spend a time budget", () => {
  test("a Request is forwarded with its budget, and the response is relayed", () => {
    const { f1, request, sent } = startRequest();
    const expected = { ...request, timeoutMs: 250 };
    const forwarded = sent.find(({ message }) => message.type === "Request")?.message as Request | undefined;
    assertEqual(
      sent,
      [{ to: "b1", message: expected }],
      (forwarded ? classifyForward(forwarded, expected) : anomalies.unsentRequest).of("c1", 7),
      "f1's messages for a Request with a timeout of 300 ms, given a margin of 50 ms",
    );
    const response = { type: "Response", client: "c1", requestId: 7, outcome: "ok", value: 8 } as const;
    const relayed = receiveAndSettle(f1, "b1", response);
    const actual = relayed[0]?.message as Response | undefined;
    assertEqual(
      relayed,
      [{ to: "c1", message: response }],
      (actual ? classifyOutcome(actual, response) : anomalies.missingOutcome).of("c1", 7),
      "f1's messages after b1 responded",
    );
  });
});

describe("Step 2: Give up in time", () => {
  test("the proxy responds unknown when the budget runs out", () => {
    const { f1 } = startRequest();
    const early = f1.advance(249 - f1.nowMs).filter(({ to }) => to === "c1");
    assertEqual(
      early,
      [],
      anomalies.prematureTimeout.of("c1", 7),
      "f1's messages to c1 before the budget of 250 ms ran out",
    );
    const response = f1.advance(1 + maxBatchMs).find(({ to }) => to === "c1")?.message;
    assertThat(
      response?.type === "Response",
      anomalies.missedDeadline.of("c1", 7),
      "b1 hasn't responded within the budget of 250 ms. Expected a Response to c1, got none",
    );
    assertThat(
      response.outcome === "unknown",
      classifyOutcome(response).of("c1", 7),
      `b1 hasn't responded in 250 ms, so f1 can't know whether it executed the request. Expected "unknown", got "${response.outcome}"`,
    );
    assertEqual(response.value, null, anomalies.malformedMessage.of("c1", 7), `the value in f1's "unknown"`);
    for (const timeoutMs of [50, 20]) {
      const { f1: proxy, request } = startRequest();
      const sent = receiveAndSettle(proxy, "c1", { ...request, requestId: 8, timeoutMs });
      const situation = `the margin is 50 ms, so a Request with a timeout of ${timeoutMs} ms has no budget`;
      assertThat(
        sent.every(({ to }) => to !== "b1"),
        anomalies.needlessForward.of("c1", 8),
        `${situation}. Expected f1 not to forward it, but it did`,
      );
      const actual = sent[0]?.message as Response | undefined;
      assertEqual(
        actual?.outcome,
        "unknown",
        (actual ? classifyOutcome(actual) : anomalies.missedDeadline).of("c1", 8),
        `${situation}. The outcome of f1's immediate response`,
      );
    }
  });
});

describe("Step 3: End-to-end request IDs", () => {
  test("concurrent requests each keep their own deadline and response", () =>
    checkProxy({ hasFaults: false }, 40));

  test("deadlines hold despite retries, clock jumps and crashes", () => {
    checkProxy({ hasFaults: true }, 150);
  });

  test("hundreds of pending requests don't interfere with each other", () => {
    checkProxy({ hasFaults: false, maxBurst: 400 }, 2);
  });

  test("any number of requests may be pending", () => {
    const { f1, request } = startRequest();
    const timeoutMs = 2000;
    const ids = createMany((i) => 100 + i);
    for (const requestId of ids) f1.receive("c1", { ...request, requestId, timeoutMs });
    f1.advance(1000);
    const forwarded = new Set(f1.sent.flatMap(({ to, message }) => (to === "b1" ? [message.requestId] : [])));
    for (const requestId of ids.filter((id) => id % 2 === 0 && forwarded.has(id)))
      f1.receive("b1", { type: "Response", client: "c1", requestId, outcome: "ok", value: requestId });
    f1.advance(1000);
    const outcomes = new Map(ids.map((id): [number, string[]] => [id, []]));
    for (const { message } of f1.sent)
      if (message.type === "Response") outcomes.get(message.requestId)?.push(message.outcome);
    for (const [id, actual] of outcomes) {
      const expected = id % 2 === 0 ? "ok" : "unknown";
      if (actual.join() === expected) continue;
      fail(
        (actual.length > 1 ? anomalies.extraOutcome : anomalies.missingOutcome).of("c1", id),
        `f1 received ${largeCount} requests at once, and b1 responded in time to those with even IDs that reached it. ` +
          `For request ${id}, expected one Response with ${expected}, got ${actual.join(" and ") || "none"}`,
      );
    }
  });
});

describe("The whole part", () => {
  test("every Request gets a correct response on time, under random faults", async () => {
    await fuzz(scenarios.chain, exercise);
  });
});

describe("Costs and conventions", () => {
  test("a retry goes to the backend, even if the proxy has already seen the response", () =>
    checkProxy({ hasFaults: true }, 20, true));
});

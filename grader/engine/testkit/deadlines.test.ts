import { expect, test } from "vitest";
import { app, type Context, NodeHarness } from "#lib/sim";
import { defineRules } from "../course/rules.ts";
import { getGraceMs, waitFor } from "./deadlines.ts";
import { checkSteadyStream } from "./large-runs.ts";
import { NodeDriver } from "./node-driver.ts";

const { anomalies } = defineRules({
  liveness: { class: "progress", statement: "it keeps asking", anomalies: { gaveUp: "Gave up" } },
});

const retryMs = 100;

/** Asks its peer again after each delay that `getDelayMs` returns, until that returns nothing. */
class Asker {
  #count = 0;

  constructor(getDelayMs: (count: number) => number | undefined, isPostponed = false) {
    this.getDelayMs = getDelayMs;
    this.isPostponed = isPostponed;
  }

  readonly getDelayMs;
  readonly isPostponed;

  onStart(ctx: Context<string, string>) {
    this.onTimer(ctx);
  }

  onMessage(ctx: Context<string, string>) {
    if (this.isPostponed) ctx.setTimer("retry", retryMs);
  }

  onTimer(ctx: Context<string, string>) {
    ctx.send("n2", "ask");
    const delayMs = this.getDelayMs(this.#count++);
    if (delayMs !== undefined) ctx.setTimer("retry", delayMs);
  }
}

function start(asker: Asker, gradesMinorRules = false) {
  const node = new NodeDriver<string>();
  const sentMs: number[] = [];
  node.gradesMinorRules = gradesMinorRules;
  const onSend = () => {
    const count = sentMs.push(node.nowMs);
    node.expectAtPace(
      retryMs,
      () => sentMs.length > count,
      anomalies.gaveUp,
      () => `no retry ${count}`,
    );
  };
  const model = {
    self: "n1",
    peers: ["n2"],
    timeScaleMs: retryMs,
    events: {},
    createNode: () => asker,
    onSend,
  };
  node.start(model, { seed: 1, clockMs: 0 });
  return { node, sentMs };
}

const backOff = (count: number) => Math.min(retryMs * 2 ** count, 30_000);

test("time passes exactly as asked for a node that keeps its pace", () => {
  const { node } = start(new Asker(() => retryMs), true);
  node.advance(1234);
  node.runHealthy(1000);
  expect(node.nowMs).toBe(2234);
});

test("a run waits for a node that backs off, until it has done what was due", () => {
  const { node, sentMs } = start(new Asker(backOff));
  node.advance(450);
  expect([node.nowMs, sentMs]).toEqual([700, [0, 100, 300, 700]]);
  expect(() => node.runOutage(1_000_000)).not.toThrow();
});

test("a healthy period lasts until a node that backs off has had its rounds", () => {
  const { node, sentMs } = start(new Asker(backOff));
  expect(node.runHealthy(5 * retryMs, () => sentMs.length > 5)).toBe(true);
});

test("a test of conventions reports a missed pace as a convention", () => {
  const { node } = start(new Asker(backOff), true);
  expect(() => node.advance(1000)).toThrow(
    expect.objectContaining({
      message: "Slow pace: no retry 2",
      anomaly: expect.objectContaining({ rule: expect.objectContaining({ class: "convention" }) }),
    }),
  );
});

test.for([0, 1, 7, 500])("a node that gives up after %i retries fails, however short the run", (limit) => {
  const { node } = start(new Asker((count) => (count < limit ? retryMs : undefined)));
  expect(() => node.advance((limit + 2) * retryMs)).toThrow(
    `Gave up: no retry ${limit + 1}. Waiting another 60 seconds`,
  );
});

test("a steady stream fails a node whose retries it postpones, but not one that backs off", () => {
  const run = (asker: Asker) => () => {
    const { node } = start(asker);
    node.runBusy(() => node.deliver(app, "work"));
  };
  expect(run(new Asker(() => retryMs, true))).toThrow(/Gave up.*Other messages kept arriving/);
  expect(run(new Asker(backOff))).not.toThrow();
});

test("waitFor stops at the retry, or else at the end of the grace period", () => {
  const wait = (delayMs?: number) => {
    const harness = new NodeHarness(new Asker(() => delayMs), { self: "n1", peers: ["n2"] });
    return [waitFor(harness, { until: () => harness.sent.length > 1, paceMs: retryMs }), harness.nowMs];
  };
  expect(wait(5000)).toEqual([true, 5000]);
  expect(wait()).toEqual([false, retryMs + getGraceMs(retryMs)]);
});

test("waitFor, with other traffic, tells a retry that it postpones from one that is only late", () => {
  const wait = (asker: Asker) => {
    const harness = new NodeHarness(asker, { self: "n1", peers: ["n2"] });
    const disturb = () => harness.receive(app, "work");
    return waitFor(harness, { until: () => harness.sent.length > 1, paceMs: retryMs, disturb });
  };
  expect(wait(new Asker(() => 5000))).toBe(true);
  expect(wait(new Asker(() => retryMs, true))).toBe(false);
});

test("a steady stream fails a batch whose timer restarts with each request, and no other", () => {
  const check = (restartsTimer: boolean) => () => {
    let isOpen = false;
    const createNode = () => ({
      onMessage(ctx: Context<string, string>) {
        if (restartsTimer || !isOpen) ctx.setTimer("flush", 2);
        isOpen = true;
      },
      onTimer: (ctx: Context<string, string>) => ctx.send("n2", "ack"),
    });
    checkSteadyStream({
      self: "n1",
      from: "n2",
      createNode,
      createRequest: String,
      anomaly: anomalies.gaveUp,
    });
  };
  expect(check(true)).toThrow("must not postpone the end of a batch");
  expect(check(false)).not.toThrow();
});

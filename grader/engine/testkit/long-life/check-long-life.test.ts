import { expect, test } from "vitest";
import { app, type Context, type Node } from "#lib/sim";
import { checkLongLife } from "./check-long-life.ts";

type Message = { type: "Get" | "Fetch" | "Row"; id: number } | { type: "Got"; id: number; isOk: boolean };
type Ctx = Context<Message, number>;

/** Decides whether a proxy forwards a request, and hears how each forwarded one ended. */
interface Policy {
  admits(nowMs: number): boolean;
  onEnd?(isOk: boolean, nowMs: number): void;
}

function createProxy(policy: Policy): Node<Message, number> {
  const pending = new Set<number>();
  const end = (ctx: Ctx, id: number, isOk: boolean) => {
    if (!pending.delete(id)) return;
    policy.onEnd?.(isOk, ctx.now);
    ctx.send(app, { type: "Got", id, isOk });
  };
  return {
    onMessage(ctx, _from, { type, id }) {
      if (type === "Row") return end(ctx, id, true);
      if (!policy.admits(ctx.now)) return ctx.send(app, { type: "Got", id, isOk: false });
      pending.add(id);
      ctx.send("db", { type: "Fetch", id });
      ctx.setTimer(id, 100);
    },
    onTimer: (ctx, id) => end(ctx, id, false),
  };
}

function check(createPolicy: () => Policy): void {
  checkLongLife<Message>(() => ({
    server: "n1",
    nodes: { n1: () => createProxy(createPolicy()) },
    peers: ["db"],
    respond: ({ type, id }) => (type === "Fetch" ? { type: "Row", id } : undefined),
    operations: {
      read: (id) => [{ request: { type: "Get", id }, reply: { type: "Got", id }, ok: { isOk: true } }],
    },
    outages: [{ description: "db was unreachable", drops: () => true }],
    timeoutMs: 200,
  }));
}

function limitSlots(count: number, isFreed: (isOk: boolean) => boolean): Policy {
  let used = 0;
  return {
    admits: () => used < count && ++used > 0,
    onEnd(isOk) {
      if (isFreed(isOk)) used--;
    },
  };
}

/** Opens after five failures in a row, for as long as `getPauseMs` says, given the failures so far. */
function breakCircuit(getPauseMs: (failureCount: number) => number): Policy {
  let failureCount = 0;
  let openUntilMs = 0;
  return {
    admits: (nowMs) => nowMs >= openUntilMs,
    onEnd(isOk, nowMs) {
      failureCount = isOk ? 0 : failureCount + 1;
      if (failureCount >= 5) openUntilMs = nowMs + getPauseMs(failureCount);
    },
  };
}

test.each([
  ["an admission limit of one", () => limitSlots(1, () => true)],
  ["a breaker that closes after a minute", () => breakCircuit(() => 60_000)],
  [
    "a backoff that is capped at five minutes",
    () => breakCircuit((count) => Math.min(1_000 * 2 ** count, 300_000)),
  ],
])("%s passes", (_, createPolicy) => {
  expect(() => check(createPolicy)).not.toThrow();
});

test("slots that failures never free stop the service in the outage", () => {
  expect(() => check(() => limitSlots(100, (isOk) => isOk))).toThrow(
    /^Stopped serving: the last read that succeeded began at [\d,]+ ms, and all [\d,]+ after it failed\. From .* db was unreachable/,
  );
});

test("slots that successes never free stop it without a fault", () => {
  expect(() => check(() => limitSlots(256, (isOk) => !isOk))).toThrow("There were no faults");
});

test("a breaker that never closes fails", () => {
  expect(() => check(() => breakCircuit(() => Number.POSITIVE_INFINITY))).toThrow("Stopped serving");
});

test("a breaker that stays half open fails, although it lets some requests through", () => {
  const stayHalfOpen = (): Policy => {
    let hasFailed = false;
    let nextMs = 0;
    return {
      admits: (nowMs) => nowMs >= nextMs,
      onEnd(isOk, nowMs) {
        hasFailed ||= !isOk;
        if (hasFailed) nextMs = nowMs + 5_000;
      },
    };
  };
  expect(() => check(stayHalfOpen)).toThrow("expected 20 operations in a row to succeed");
});

/** Checks a proxy that asks db1 first, and both stores after a delay, which `adapt` changes as each request ends. */
function checkHedging(
  firstDelayMs: number,
  adapt: (delayMs: number, latencyMs: number | undefined) => number,
): void {
  const createNode = (): Node<Message, [string, number]> => {
    const startTimes = new Map<number, number>();
    let delayMs = firstDelayMs;
    const end = (ctx: Context<Message, [string, number]>, id: number, isOk: boolean) => {
      const startMs = startTimes.get(id);
      if (startMs === undefined) return;
      startTimes.delete(id);
      delayMs = Math.min(100_000, adapt(delayMs, isOk ? ctx.now - startMs : undefined));
      ctx.send(app, { type: "Got", id, isOk });
    };
    return {
      onMessage(ctx, _from, { type, id }) {
        if (type === "Row") return end(ctx, id, true);
        startTimes.set(id, ctx.now);
        ctx.send("db1", { type: "Fetch", id });
        ctx.setTimer(["retry", id], delayMs);
        ctx.setTimer(["timeout", id], 500);
      },
      onTimer(ctx, [kind, id]) {
        if (kind === "timeout") return end(ctx, id, false);
        if (!startTimes.has(id)) return;
        for (const to of ["db1", "db2"]) ctx.send(to, { type: "Fetch", id });
        ctx.setTimer(["retry", id], delayMs);
      },
    };
  };
  checkLongLife<Message>(() => ({
    server: "n1",
    nodes: { n1: createNode },
    peers: ["db1", "db2"],
    respond: ({ type, id }) => (type === "Fetch" ? { type: "Row", id } : undefined),
    operations: {
      read: (id) => [{ request: { type: "Get", id }, reply: { type: "Got", id }, ok: { isOk: true } }],
    },
    outages: [
      { description: "both stores were unreachable", drops: () => true },
      {
        description: "db1 was unreachable",
        drops: (_message, _from, to) => to === "db1",
        isSurvivable: true,
      },
    ],
    losses: [{ operation: "read", message: { type: "Fetch" } }],
    timeoutMs: 600,
  }));
}

test.each([
  [
    "doubles at a timeout, and is reset by a success",
    50,
    (ms: number, latency?: number) => (latency ? 50 : 2 * ms),
  ],
  ["shrinks only slowly", 50, (ms: number, latency?: number) => (latency ? Math.max(50, 0.95 * ms) : 2 * ms)],
  ["is too long from the start", 1000, (ms: number) => ms],
])("a delay that %s passes", (_, firstDelayMs, adapt) => {
  expect(() => checkHedging(firstDelayMs, adapt)).not.toThrow();
});

test("a delay that timeouts lengthen for good fails, although ordinary operations succeed", () => {
  expect(() => checkHedging(50, (ms, latency) => (latency ? ms : ms + 10))).toThrow(
    /^Stopped retrying: a read fails if its first Fetch is lost/,
  );
});

test("a delay that follows a latency that includes it fails while one store stays down", () => {
  expect(() => checkHedging(50, (ms, latency) => (latency ? 2 * latency : ms))).toThrow(
    /^Stopped serving: .* db1 was unreachable, which leaves a quorum/,
  );
});

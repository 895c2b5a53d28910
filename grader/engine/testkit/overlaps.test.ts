import { expect, test } from "vitest";
import { countIteration } from "#lib/exercise";
import { type Context, type Node, NodeHarness, type NodeId } from "#lib/sim";
import { defineRules } from "../course/rules.ts";
import { assertThat } from "./assert.ts";
import { checkCrashSweep } from "./crash-sweep.ts";
import { longWaitMs, skipAhead, waitLong } from "./large-runs.ts";
import { NodeDriver } from "./node-driver.ts";
import type { NodeModel } from "./node-model.ts";

type Message = { readonly type: "Write" | "Read" | "Value"; readonly value?: number };
type Timer = "Sync" | "Heartbeat";
type Ctx = Context<Message, Timer>;
type Design = "syncs at once" | "group commit" | "duplicate" | "query" | "timer";

const { anomalies } = defineRules({
  durability: { class: "safety", statement: "no write is lost", anomalies: { lostWrite: "Lost write" } },
});

/** Stores a number, and tells its client the value in every reply and heartbeat. The last three designs name what is answered early. */
class Register implements Node<Message, Timer> {
  readonly #design: Design;
  #isWaiting = false;

  constructor(design: Design) {
    this.#design = design;
  }

  onStart(ctx: Ctx): void {
    ctx.setTimer("Heartbeat", 30);
  }

  onMessage(ctx: Ctx, _from: NodeId, { type, value }: Message): void {
    if (type === "Read") return this.#report(ctx, "query");
    if (ctx.disk.get("value") === value) return this.#report(ctx, "duplicate");
    ctx.disk.set("value", value as number);
    if (this.#design === "syncs at once") return this.onTimer(ctx, "Sync");
    this.#isWaiting = true;
    ctx.setTimer("Sync", 2);
  }

  onTimer(ctx: Ctx, timer: Timer): void {
    if (timer === "Heartbeat") ctx.setTimer("Heartbeat", 30);
    else {
      ctx.disk.sync();
      this.#isWaiting = false;
    }
    this.#report(ctx, "timer");
  }

  #report(ctx: Ctx, occasion: Design): void {
    if (this.#isWaiting && occasion !== this.#design) return;
    ctx.send("c1", { type: "Value", value: ctx.disk.get<number>("value") ?? 0 });
  }
}

function createModel(design: Design): NodeModel<Message> {
  let maxValue = 0;
  return {
    self: "n1",
    peers: ["c1"],
    timeScaleMs: 30,
    events: {},
    createNode: () => new Register(design),
    onSend(_to, { value = 0 }) {
      assertThat(value >= maxValue, anomalies.lostWrite, `expected ${maxValue}, got ${value}`);
      maxValue = value;
    },
  };
}

/** Returns the number of runs that had a query. */
function sweepRegister(design: Design): number {
  let queryCount = 0;
  checkCrashSweep<Message, NodeModel<Message>>(() => createModel(design), {
    run: (_, node) => node.deliver("c1", { type: "Write", value: 7 }),
    query(_, node) {
      queryCount++;
      node.deliver("c1", { type: "Read" });
    },
    finish: (_, node) => node.deliver("c1", { type: "Read" }),
  });
  return queryCount;
}

test.each([
  ["duplicate", "c1's Write reached n1 twice in the same millisecond"],
  ["query", "more requests reached n1 just after c1's Write"],
  ["timer", "c1's Write reached n1 1 ms before one of its timers was due"],
] as const)("a node that answers a %s before its sync loses the write", (design, step) => {
  expect(() => sweepRegister(design)).toThrow(
    `Lost write: expected 7, got 0. The test's plan, which may have been cut short: ${step}`,
  );
});

test("correct group commit passes the overlaps", () => {
  expect(sweepRegister("group commit")).toBeGreaterThan(0);
});

test("a node that syncs at once gets no overlaps", () => {
  expect(sweepRegister("syncs at once")).toBe(0);
});

test("a long wait doesn't fire every tick of a periodic timer, but fires the last", () => {
  const node = new NodeDriver<Message>();
  const sendTimes: number[] = [];
  const model = { ...createModel("syncs at once"), onSend: () => void sendTimes.push(node.nowMs) };
  node.start(model, { seed: 1, clockMs: 0 });
  waitLong(node);
  expect(sendTimes.length).toBeLessThan(1000);
  expect(sendTimes.at(-1)).toBe(longWaitMs);
});

/** Lets a long wait pass for a node that makes up for every tick that it has missed. */
function waitAtFixedRate(periodMs: number): NodeHarness<Message, Timer> {
  let dueMs = 0;
  const tick = (ctx: Ctx) => {
    dueMs += periodMs;
    ctx.setTimer("Heartbeat", Math.max(0, dueMs - ctx.now));
  };
  const harness = new NodeHarness<Message, Timer>(
    { onStart: tick, onTimer: tick, onMessage() {} },
    { self: "n1", peers: [] },
  );
  waitLong({ harness, advance: (ms) => harness.advance(ms) });
  return harness;
}

test("a long wait ends early for a node that has too many missed ticks to make up for", () => {
  const harness = waitAtFixedRate(30);
  expect(harness.firedTimerCount).toBeLessThan(13_000);
  expect(harness.nowMs).toBeLessThan(longWaitMs);
});

test("a long wait lasts the whole week for a node that makes up for a tick each minute", () => {
  expect(waitAtFixedRate(60_000).nowMs).toBeGreaterThanOrEqual(longWaitMs);
});

/** Starts a node that makes up for missed 1 ms ticks in a loop, and counts its steps as compiled code does. */
function startTimingWheel() {
  let tickedMs = 0;
  const tick = (ctx: Ctx) => {
    for (let count = 1; tickedMs < ctx.now; tickedMs++) countIteration("wheel.ts:1", count++);
    ctx.setTimer("Heartbeat", 10);
  };
  const harness = new NodeHarness<Message, Timer>(
    { onStart: tick, onTimer: tick, onMessage() {} },
    { self: "n1", peers: [] },
  );
  return { harness, advance: (ms: number) => harness.advance(ms) };
}

test.each([waitLong, skipAhead])("$name ends before a loop over missed ticks looks endless", (wait) => {
  const node = startTimingWheel();
  wait(node, longWaitMs);
  expect(node.harness.nowMs).toBeGreaterThan(1_000_000);
});

test("skipping ahead takes exactly as long as asked for a node with an ordinary periodic timer", () => {
  const node = new NodeDriver<Message>();
  node.start(createModel("syncs at once"), { seed: 1, clockMs: 0 });
  skipAhead(node, 3_600_000);
  expect(node.nowMs).toBe(3_600_000);
  expect(node.harness.firedTimerCount).toBeLessThan(20);
});

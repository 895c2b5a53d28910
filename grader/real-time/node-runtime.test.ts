import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import type { AnyNode, Context, Effect, HandlerFailure } from "#lib/sim";
import { createTestFolder } from "#support/test-folder.ts";
import { FileDisk } from "./file-disk.ts";
import { NodeRuntime } from "./node-runtime.ts";

const tempDir = createTestFolder();

/** Creates a runtime for a node with the given handlers, and collects the messages and faults that it produces. */
function createRuntime(
  name: string,
  handlers: Partial<AnyNode>,
  crashesBefore: (effect: Effect) => boolean,
  groupCommit = false,
) {
  const sent: unknown[] = [];
  const faults: HandlerFailure[] = [];
  const runtime = new NodeRuntime({
    self: "c",
    peers: ["p1"],
    loadNode: async () => () => ({ onMessage: () => {}, ...handlers }),
    disk: new FileDisk(join(tempDir, name)),
    send: (_to, message) => sent.push(message),
    crashesBefore,
    groupCommit,
    onCrash: () => {},
    onActivity: () => {},
    onFault: (fault) => faults.push(fault),
  });
  return { runtime, sent, faults };
}

type Ctx = Context<unknown, unknown>;

test("the monotonic clock follows the machine's, and has a new origin after a restart", async () => {
  const report = (ctx: Ctx) => ctx.send("p1", ctx.monotonicNow);
  const { runtime, sent } = createRuntime("monotonic", { onStart: report, onMessage: report }, () => false);
  const clock = vi.spyOn(performance, "now").mockReturnValue(1_000);
  onTestFinished(() => clock.mockRestore());
  await runtime.start();
  clock.mockReturnValue(1_250);
  runtime.receive("p1", null);
  runtime.crash();
  await runtime.start();
  runtime.crash();
  const [first, second, restarted] = sent as [number, number, number];
  expect(second - first).toBe(250);
  expect(restarted).not.toBe(second);
});

test("syncs for every request, and lets the messages before a sync leave first", async () => {
  const order: string[] = [];
  const disk = new FileDisk(join(tempDir, "order"));
  const onMessage = (ctx: Ctx, _from: string, message: unknown) => {
    ctx.send("p1", `before ${message}`);
    ctx.disk.set("a", message as number);
    ctx.disk.sync();
    ctx.send("p1", `after ${message}`);
    ctx.setTimer("batch", 0);
  };
  const runtime = new NodeRuntime({
    self: "c",
    peers: ["p1"],
    loadNode: async () => () => ({ onMessage, onTimer: (ctx) => ctx.send("p1", "timer") }),
    disk,
    // Like a socket, this writes only once the running callback has returned.
    send: (_to, message) => process.nextTick(() => order.push(`${message}, ${disk.syncCount} synced`)),
    yieldsBeforeSync: true,
    onFault: ({ message }) => expect.fail(message),
  });
  await runtime.start();
  runtime.receive("p1", 1);
  runtime.receive("p1", 2);
  await vi.waitFor(() =>
    expect(order).toEqual([
      "before 1, 0 synced",
      "after 1, 1 synced",
      "before 2, 1 synced",
      "after 2, 2 synced",
      "timer, 2 synced",
    ]),
  );
  runtime.crash();
});

test("crashes between two effects, and restarts with only the synced writes", async () => {
  const onMessage = (ctx: Ctx) => {
    ctx.disk.set("a", 1);
    ctx.disk.sync();
    ctx.disk.set("b", 1);
    ctx.send("p1", "first");
    ctx.send("p1", "second");
    ctx.disk.sync();
  };
  const onStart = (ctx: Ctx) => ctx.send("p1", ctx.disk.keys());
  const { runtime, sent } = createRuntime(
    "crash",
    { onMessage, onStart },
    (effect) => effect.effect === "send" && effect.message === "second",
  );
  await runtime.start();
  runtime.receive("p1", null);
  expect(runtime.isUp).toBe(false);
  runtime.receive("p1", null);
  await runtime.start();
  expect(sent).toEqual([[], "first", ["a"]]);
  runtime.crash();
});

test("a timer fires once, and setting an equal timer replaces it", async () => {
  const { promise, notify } = createSignal();
  const onTimer = (ctx: Ctx, timer: unknown) => {
    ctx.send("p1", timer);
    notify();
  };
  const onStart = (ctx: Ctx) => {
    ctx.setTimer({ t: 1 }, 60_000);
    ctx.setTimer({ t: 1 }, 5);
    ctx.setTimer({ t: 2 }, 0);
    ctx.cancelTimer({ t: 2 });
  };
  const { runtime, sent } = createRuntime("timer", { onStart, onTimer }, () => false);
  await runtime.start();
  await promise;
  expect(sent).toEqual([{ t: 1 }]);
  runtime.crash();
});

test("a timer that is due doesn't fire if an earlier event of its batch cancels or resets it", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const onStart = (ctx: Ctx) => {
    for (const timer of ["first", "canceled", "reset", "kept"]) ctx.setTimer(timer, 10);
  };
  const onTimer = (ctx: Ctx, timer: unknown) => {
    ctx.send("p1", timer);
    if (timer !== "first") return;
    ctx.cancelTimer("canceled");
    ctx.setTimer("reset", 10);
  };
  const { runtime, sent } = createRuntime("batch", { onStart, onTimer }, () => false, true);
  const runBatchAfter = (ms: number) => {
    vi.advanceTimersByTime(ms);
    return new Promise((resolve) => setImmediate(resolve));
  };
  await runtime.start();
  await runBatchAfter(0);
  await runBatchAfter(10);
  expect(sent).toEqual(["first", "kept"]);
  await runBatchAfter(10);
  expect(sent).toEqual(["first", "kept", "reset"]);
  runtime.crash();
});

test("reports a fault and crashes the node if a handler throws or uses a forbidden API", async () => {
  const throwing = createRuntime("throws", { onStart: () => JSON.parse("{") }, () => false);
  await throwing.runtime.start();
  expect(throwing.faults[0]?.message).toMatch(/^onStart on c threw SyntaxError/);
  const clock = createRuntime("clock", { onStart: () => void Date.now() }, () => false);
  await clock.runtime.start();
  expect(clock.faults[0]?.message).toMatch(/^c called Date\.now: use ctx\.setTimer/);
  expect(clock.runtime.isUp).toBe(false);
});

test("handles a long chain of messages to self without overflowing the stack", async () => {
  const onMessage = (ctx: Ctx, _from: string, remaining: unknown) => {
    if (typeof remaining === "number" && remaining > 0) ctx.send(ctx.self, remaining - 1);
    else ctx.send("p1", "done");
  };
  const { runtime, sent, faults } = createRuntime("chain", { onMessage }, () => false);
  await runtime.start();
  runtime.receive("p1", 100_000);
  expect(faults).toEqual([]);
  expect(sent).toEqual(["done"]);
  runtime.crash();
});

function createSignal(): { promise: Promise<void>; notify: () => void } {
  let notify = () => {};
  const promise = new Promise<void>((resolve) => {
    notify = resolve;
  });
  return { promise, notify };
}

test("a handler that replays a long log may send more messages than the simulator allows", async () => {
  const entryCount = 100_001;
  const onStart = (ctx: Ctx) => {
    for (let index = 0; index < entryCount; index++) ctx.send("p1", index);
  };
  const { runtime, sent, faults } = createRuntime("replay", { onStart }, () => false);
  await runtime.start();
  runtime.crash();
  expect(faults).toEqual([]);
  expect(sent.length).toBe(entryCount);
});

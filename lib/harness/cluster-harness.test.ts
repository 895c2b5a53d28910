import { describe, expect, test } from "vitest";
import { run, scenario } from "#lib/nemesis";
import { app, type Context, type Invariant, type NodeId, violationOf } from "#lib/sim";
import { ClusterHarness, type ClusterHarnessOptions, formatMoves, type Move, parseMoves } from "./index.ts";

type Message = { type: "Add" | "Go" } | { type: "Total"; total: number };
type Ctx = Context<Message, string>;

class Counter {
  onMessage(ctx: Ctx, from: NodeId): void {
    const total = (ctx.disk.get<number>("total") ?? 0) + 1;
    ctx.disk.set("total", total);
    ctx.disk.sync();
    ctx.send(from, { type: "Total", total });
  }
}

class Client {
  onStart(ctx: Ctx): void {
    ctx.send("s1", { type: "Add" });
    ctx.setTimer("retry", 100);
  }
  onTimer(ctx: Ctx): void {
    this.onStart(ctx);
  }
  onMessage(ctx: Ctx, from: NodeId, message: Message): void {
    if (from === app) return this.onStart(ctx);
    ctx.cancelTimer("retry");
    ctx.send(app, message);
  }
}

const atMostOnce: Invariant = {
  anomaly: violationOf("a request must count once"),
  onEvent: (_, sim) => (sim.disk("s1").records.get("total") === 2 ? "s1 counted twice" : undefined),
};

const start = (options: Partial<ClusterHarnessOptions> = {}) =>
  new ClusterHarness({ nodes: { s1: () => new Counter() }, clients: { c1: () => new Client() }, ...options });
const readTotal = (cluster: ClusterHarness) => cluster.actors[0]?.durable.records.get("total");
const listWaiting = (cluster: ClusterHarness) => formatMoves(cluster.waiting.map(({ move }) => move));

test("nothing happens without a move, and every possible move is listed", () => {
  expect(formatMoves(start().listMoves()).split("+")).toEqual([
    "deliver.c1.s1.Add",
    "duplicate.c1.s1.Add",
    "drop.c1.s1.Add",
    "fire.c1.retry",
    "crash.s1",
    "pause.s1",
    "pause.c1",
    "cut.s1.c1",
  ]);
});

test.each([
  ["a retry", "deliver.c1.s1.Add+drop.s1.c1.Total+fire.c1.retry+deliver.c1.s1.Add"],
  ["a duplicate", "duplicate.c1.s1.Add+deliver.c1.s1.Add"],
  ["the end of the run", "fire.c1.retry"],
])("an invariant catches %s", (_, moves) => {
  const cluster = start({ invariants: [atMostOnce] });
  expect(() => {
    cluster.playAll(moves);
    cluster.finish();
  }).toThrow("s1 counted twice");
  expect(cluster.listMoves()).toEqual([]);
});

test.each([
  [0, undefined, ""],
  [1, undefined, ""],
  [2, 1, ""],
  [3, 1, "+deliver.s1.c1.Total"],
])("a crash after %i effects keeps only what was synced and sent by then", (crashAfter, total, reply) => {
  const cluster = start();
  cluster.deliver("c1", "s1", "Add", { crashAfter });
  expect([readTotal(cluster), listWaiting(cluster)]).toEqual([total, `fire.c1.retry${reply}`]);
  expect(cluster.actors[0]?.isUp).toBe(false);
});

test("time fires timers in order, except those of a paused node, while messages keep waiting", () => {
  const cluster = start();
  cluster.advance(250);
  expect(listWaiting(cluster)).toBe(
    "deliver.c1.s1.Add+deliver.c1.s1.Add.2+deliver.c1.s1.Add.3+fire.c1.retry",
  );
  cluster.playAll("pause.c1+advance.1000+resume.c1");
  expect([cluster.now, cluster.waiting.length]).toEqual([1250, 4]);
});

test("a cut link loses new messages, and holds the waiting ones until it is repaired", () => {
  const cluster = start();
  cluster.playAll("cut.c1.s1+fire.c1.retry");
  expect(() => cluster.deliver("c1", "s1", "Add")).toThrow("the link is cut");
  cluster.playAll("heal.s1.c1+deliver.c1.s1.Add");
  expect(listWaiting(cluster)).toBe("fire.c1.retry+deliver.s1.c1.Total");
});

test("a request can be sent once, and any message can be sent by hand", () => {
  const cluster = start({ requests: { c1: [{ type: "Go" }] } });
  cluster.request("c1", "Go");
  expect(() => cluster.request("c1", "Go")).toThrow("c1 has nothing to start");
  cluster.send(app, "s1", { type: "Add" });
  expect(cluster.sentToApp("s1")).toEqual([{ type: "Total", total: 1 }]);
});

test("finishing restarts, resumes and reconnects every node", () => {
  const cluster = start();
  cluster.playAll("drop.c1.s1.Add+crash.s1+pause.c1+cut.c1.s1");
  cluster.finish();
  expect(cluster.sentToApp("c1")).toEqual([{ type: "Total", total: 1 }]);
});

test.each([
  ["deliver.c1.s1.Put", "only Add is waiting between c1 and s1"],
  ["deliver.c1.s1.Add.2", "only Add is waiting"],
  ["deliver.c2.s1.Add", "there is no c2. The nodes are s1, c1"],
  ["crash.s1+deliver.c1.s1.Add", "Move 2 (Deliver Add from c1 to s1) can't be played: s1 is down."],
  ["fire.c1.retry=0", "c1 can't crash"],
  ["restart.s1", "s1 is running"],
  ["heal.c1.s1", "not cut"],
])("%s is refused with a reason", (moves, reason) => {
  expect(() => start().playAll(moves)).toThrow(reason);
});

test("an exception or an endless series of timers is reported on its move", () => {
  const broken = {
    onMessage: (ctx: Ctx) => ctx.setTimer("again", 0),
    onTimer: (ctx: Ctx) => ctx.setTimer("again", 0),
  };
  expect(() => start({ nodes: { s1: () => broken } }).playAll("deliver.c1.s1.Add+advance.1")).toThrow(
    "without end",
  );
  const throwing = { onMessage: () => JSON.parse("{") };
  expect(() => start({ nodes: { s1: () => throwing } }).playAll("deliver.c1.s1.Add")).toThrow(
    "on s1 threw Syntax",
  );
});

describe("the notation for moves", () => {
  test("any name and message survives, in characters that no shell interprets", () => {
    const moves: Move[] = [
      { kind: "fire", node: "n1's app", type: "a_b.c+é", nth: 2, crashAfter: 0 },
      { kind: "send", from: "c1", to: "n1", message: { type: "Put", value: [null, "😀"] } },
      { kind: "advance", ms: 5 },
    ];
    expect(formatMoves(moves)).toMatch(/^[\w.+=-]+$/);
    expect(parseMoves(formatMoves(moves))).toEqual(moves);
  });

  test.each([
    "jump.n1",
    "deliver.c1.n1",
    "deliver.c1.n1.Put.0",
    "advance.x",
    "drop.a.b.C=1",
    "send.a.b.x",
    "crash.",
  ])("%s is rejected", (text) => expect(() => parseMoves(text)).toThrow(`"${text}" isn't a move`));
});

describe("taking over a scenario's run", () => {
  const counting = scenario<object>({
    name: "00/count",
    faults: ["loss", "crash", "partition", "pause"],
    faultsMs: 2000,
    healMs: 1000,
    build() {
      let replies = 0;
      const client = {
        onStart: (ctx: Ctx) => new Client().onStart(ctx),
        onTimer: (ctx: Ctx) => new Client().onStart(ctx),
        onMessage: () => void replies++,
      };
      return {
        nodes: { s1: () => new Counter() },
        applications: { c1: client },
        eventually: [{ anomaly: violationOf("c1 must get replies"), check: () => replies > 3 || "too few" }],
        completed: () => replies,
      };
    },
  });

  test.each([1, 2, 3, 4, 5, 6])(
    "under seed %i, it starts where the run was, and has no more random faults",
    (seed) => {
      const original: string[] = [];
      const record = (rows: string[]) => ({ add: (...row: unknown[]) => rows.push(JSON.stringify(row)) - 1 });
      run(counting, {}, { seed, recorder: record(original) });
      const rows: string[] = [];
      const options = { replay: `00/count:${seed}`, eventCount: 12, recorder: record(rows) };
      const cluster = ClusterHarness.takeOver(counting, {}, options);
      expect(cluster.events.length).toBeGreaterThanOrEqual(12);
      expect(rows).toEqual(original.slice(0, rows.length));
      const { length } = cluster.events;
      cluster.advance(500);
      expect(cluster.events.slice(length).map(({ kind }) => kind)).toEqual(Array(5).fill("timer"));
      const rowCount = rows.length;
      cluster.finish();
      expect(rows.slice(rowCount).filter((row) => /^\["(crash|lost)"/.test(row))).toEqual([]);
    },
  );
});

test("an endless chain of messages is still a failure after a long wait", () => {
  const doubling = {
    onStart: (ctx: Context<number>) => ctx.send(ctx.self === "n1" ? "n2" : "n1", 0),
    onMessage(ctx: Context<number>, from: string) {
      ctx.send(from, 0);
      ctx.send(from, 0);
    },
  };
  const build = () => ({ nodes: { n1: () => doubling, n2: () => doubling }, completed: () => 0 });
  const echo = scenario<object>({ name: "00/echo", faultsMs: 6000, healMs: 0, build });
  const cluster = ClusterHarness.takeOver(echo, {}, { replay: "00/echo:1", eventCount: 0 });
  cluster.advance(5000);
  expect(() => cluster.finish()).toThrow("endless chain");
});

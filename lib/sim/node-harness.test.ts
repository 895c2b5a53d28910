import { expect, test } from "vitest";
import {
  type Context,
  type Disk,
  MisuseError,
  type Node,
  NodeHarness,
  type NodeId,
  Simulation,
} from "#lib/sim";

type Message = { type: "Add"; by: number } | { type: "Total"; total: number };

class Adder implements Node<Message, "tick"> {
  total = 0;
  onStart(ctx: Context<Message, "tick">): void {
    this.total = ctx.disk.get<number>("total") ?? 0;
    ctx.setTimer("tick", 100);
  }
  onMessage(ctx: Context<Message, "tick">, from: NodeId, message: Message): void {
    if (message.type !== "Add") return;
    this.total += message.by;
    ctx.disk.set("total", this.total);
    ctx.send("n2", { type: "Total", total: this.total });
    ctx.disk.sync();
    ctx.send(from, { type: "Total", total: this.total });
  }
  onTimer(ctx: Context<Message, "tick">): void {
    ctx.send("n2", { type: "Total", total: this.total });
    ctx.setTimer("tick", 100);
  }
}

const options = { self: "n1", peers: ["n2", "c1"] };

test("receive returns the sent messages in the order of the handler's effects", () => {
  const n1 = new NodeHarness<Message, "tick">(new Adder(), options);
  const sent = n1.receive("c1", { type: "Add", by: 2 });
  expect(sent.map(({ to }) => to)).toEqual(["n2", "c1"]);
  expect(n1.effects.map(({ effect }) => effect)).toEqual(["write", "send", "sync", "send"]);
  expect(n1.disk.records.get("total")).toBe(2);
});

test("an unsynced write is visible in bufferedDisk and lost in a crash", () => {
  class Writer implements Node<Message> {
    onMessage(ctx: Context<Message>, _from: NodeId, message: Message): void {
      ctx.disk.log.append(message);
    }
  }
  const n1 = new NodeHarness<Message>(new Writer(), options);
  n1.receive("c1", { type: "Add", by: 2 });
  expect([n1.disk.entries, n1.bufferedDisk.entries]).toEqual([[], [{ type: "Add", by: 2 }]]);
  n1.crash();
  expect(n1.bufferedDisk.entries).toEqual([]);
});

test("advance fires timers when they are due, including timers set along the way", () => {
  const n1 = new NodeHarness<Message, "tick">(new Adder(), options);
  expect(n1.timers).toEqual([{ timer: "tick", atMs: 100 }]);
  expect(n1.advance(350).length).toBe(3);
  expect(n1.nowMs).toBe(350);
});

test("timers of different types are distinct even if they print the same", () => {
  const timers = [1, "1", { a: 1 }, "{a:1,}", null, "null"];
  const onStart = (ctx: Context<Message, unknown>) => {
    for (const timer of timers) ctx.setTimer(timer, 100);
  };
  const n1 = new NodeHarness<Message, unknown>({ onStart, onMessage: () => {} }, options);
  expect(n1.timers.map(({ timer }) => timer)).toEqual(timers);
});

test.each([
  [1, "none", undefined, 0],
  [1, "all", 2, 0],
  [2, "none", undefined, 1],
  [3, "none", 2, 1],
] as const)(
  "after %i effects and a crash that keeps %s, the disk has %s",
  (count, survive, total, sentCount) => {
    const n1 = new NodeHarness<Message, "tick">(new Adder(), options);
    const sent = n1.receiveAndCrash("c1", { type: "Add", by: 2 }, count, survive);
    expect(sent.length).toBe(sentCount);
    expect(n1.disk.records.get("total")).toBe(total);
    n1.restart(new Adder());
    expect(n1.receive("c1", { type: "Add", by: 1 })[0]?.message).toEqual({
      type: "Total",
      total: (total ?? 0) + 1,
    });
  },
);

test("a crash during onTimer keeps the earlier effects and clears all timers", () => {
  const node: Node<Message, "tick"> = {
    onMessage: (ctx: Context<Message, "tick">) => ctx.setTimer("tick", 10),
    onTimer(ctx: Context<Message, "tick">) {
      ctx.disk.set("a", 1);
      ctx.disk.sync();
      ctx.disk.set("b", 2);
      ctx.disk.sync();
    },
  };
  const n1 = new NodeHarness<Message, "tick">(node, options);
  n1.receive("c1", { type: "Add", by: 1 });
  n1.fireAndCrash("tick", 3);
  expect(Object.fromEntries(n1.disk.records)).toEqual({ a: 1 });
  expect(n1.timers).toEqual([]);
});

test.each([
  [0b00, {}],
  [0b01, { a: 1 }],
  [0b10, { b: 2 }],
  [0b11, { a: 1, b: 2 }],
] as const)(
  "a crash with the mask %i leaves %o, both in onMessage and in the first onStart",
  (mask, expected) => {
    const write = (ctx: Context<Message>) => {
      ctx.disk.set("a", 1);
      ctx.disk.set("b", 2);
      ctx.disk.sync();
    };
    const handling = new NodeHarness<Message>({ onMessage: write }, options);
    handling.receiveAndCrash("c1", { type: "Add", by: 1 }, 2, mask);
    expect(Object.fromEntries(handling.disk.records)).toEqual(expected);
    const node: Node<Message> = { onMessage() {}, onStart: write };
    const starting = new NodeHarness<Message>(node, { ...options, startsDown: true });
    expect(() => starting.receive("c1", { type: "Add", by: 1 })).toThrow("call restart first");
    starting.restartAndCrash(node, 2, mask);
    expect(Object.fromEntries(starting.disk.records)).toEqual(expected);
  },
);

test("API misuse throws even if the node catches the error", () => {
  const node: Node<Message> = {
    onMessage(ctx) {
      try {
        ctx.send("n7", { type: "Add", by: 1 });
      } catch {}
    },
  };
  const n1 = new NodeHarness(node, options);
  expect(() => n1.receive("c1", { type: "Add", by: 1 })).toThrow(
    'n1 sent a message to "n7": there is no such node',
  );
  expect(() => n1.crash()).not.toThrow();
  expect(() => n1.receive("c1", { type: "Add", by: 1 })).toThrow(MisuseError);
});

/**
 * Calls `write`, crashes the node while keeping the unsynced writes in `mask`, and returns the durable
 * contents.
 */
function afterCrash(mask: number, write: (disk: Disk) => void) {
  const node: Node<unknown> = { onMessage() {}, onStart: (ctx) => write(ctx.disk) };
  const survivors = () => mask;
  const adversary = {
    decideFate: () => undefined,
    decideCrash: () => undefined,
    decideDownMs: () => 0,
    decideSurvivingWrites: survivors,
  };
  const sim = new Simulation({ seed: 1, nodes: { n1: () => node }, adversary });
  sim.runUntil(1);
  sim.crash("n1");
  const { records, entries, first } = sim.disk("n1");
  return { records: Object.fromEntries(records), entries, first };
}

test("a multi-key write is atomic, while separate writes survive independently", () => {
  const atomic = (disk: Disk) => disk.set({ a: 1, b: 2 });
  expect(afterCrash(0b1, atomic).records).toEqual({ a: 1, b: 2 });
  expect(afterCrash(0b0, atomic).records).toEqual({});
  const separate = (disk: Disk) => {
    disk.set("a", 1);
    disk.set("b", 2);
  };
  expect(afterCrash(0b10, separate).records).toEqual({ b: 2 });
});

test("a crash leaves no gaps in the log: entries after a lost one are lost too", () => {
  const write = (disk: Disk) => {
    for (const entry of ["a", "b", "c"]) disk.log.append(entry);
    disk.set("x", 1);
  };
  expect(afterCrash(0b1101, write)).toEqual({ records: { x: 1 }, entries: ["a"], first: 0 });
});

test("a handler reads its own writes, and dropHead preserves log indexes", () => {
  let seen: unknown;
  const { entries, first } = afterCrash(0, (disk) => {
    for (const entry of ["a", "b", "c", "d"]) disk.log.append(entry);
    disk.log.dropHead(2);
    disk.log.truncate(3);
    disk.set({ gone: 1, kept: 2 });
    disk.set({ gone: undefined, kept: 3 });
    seen = [disk.log.first, disk.log.end, disk.log.get(2), disk.log.get(0), disk.get("gone"), disk.keys()];
    disk.sync();
  });
  expect(seen).toEqual([2, 3, "c", undefined, undefined, ["kept"]]);
  expect([entries, first]).toEqual([["c"], 2]);
});

test("ctx.clock() contains the true time when the clock jumps or drifts", () => {
  const readings: [number, number, number, number][] = [];
  const node: Node<unknown, "tick"> = {
    onStart: (ctx) => ctx.setTimer("tick", 100),
    onMessage() {},
    onTimer(ctx) {
      const { earliest, latest } = ctx.clock();
      readings.push([sim.now, ctx.now, earliest, latest]);
      ctx.setTimer("tick", 100);
    },
  };
  const sim = new Simulation({ seed: 1, nodes: { n1: () => node }, uncertaintyMs: 7 });
  sim.runUntil(100);
  sim.clock("n1").jump(sim.now, -40);
  sim.clock("n1").drift(sim.now, 2);
  sim.runUntil(200);
  expect(readings[0]).toEqual([100, 100, 93, 107]);
  // The timer set at 100 ms was measured before the drift began. The next one runs twice as fast.
  expect(readings[1]).toEqual([200, 260, 200, 320]);
  sim.runUntil(250);
  expect(readings[2]?.[0]).toBe(250);
  for (const [now, , earliest, latest] of readings) expect(earliest <= now && now <= latest).toBe(true);
});

test("the harness controls the node's clock error and uncertainty", () => {
  const seen: unknown[] = [];
  const n1 = new NodeHarness<Message>({ onMessage: (ctx) => seen.push([ctx.now, ctx.clock()]) }, options);
  n1.nowMs = 100;
  n1.uncertaintyMs = 7;
  n1.clockErrorMs = -5;
  n1.receive("c1", { type: "Add", by: 1 });
  expect(seen).toEqual([[95, { earliest: 88, latest: 102 }]]);
});

test("the monotonic clock ignores jumps and corrections, follows drift, and runs during a pause", () => {
  const readings: number[] = [];
  const onTimer = (ctx: Context<unknown, "tick">) => {
    readings.push(ctx.monotonicNow);
    ctx.setTimer("tick", 100);
  };
  const sim = new Simulation({
    seed: 1,
    nodes: { n1: () => ({ onStart: onTimer, onMessage() {}, onTimer }) },
  });
  sim.at(50, () => sim.clock("n1").jump(50, -60_000));
  sim.at(150, () => sim.clock("n1").drift(150, 1.5));
  sim.at(190, () => sim.clock("n1").correct(190));
  sim.at(250, () => sim.pause("n1"));
  sim.at(1_000, () => sim.resume("n1"));
  sim.runUntil(1_000);
  expect(readings.map((ms) => ms - readings[0]!)).toEqual([0, 100, 220, 1_020]);
});

test("the monotonic clock's origin differs per node and per restart, and the harness has the same clock", () => {
  const readings: number[] = [];
  const read = (ctx: Context<Message>) => void readings.push(ctx.monotonicNow);
  const create = () => ({ onStart: read, onMessage: read });
  const sim = new Simulation({ seed: 1, nodes: { n1: create, n2: create } });
  sim.runUntil(0);
  sim.crash("n1");
  sim.restart("n1");
  sim.runUntil(0);
  const [first, , restarted] = readings;
  expect(new Set(readings.splice(0)).size).toBe(3);

  const n1 = new NodeHarness<Message>(create(), { ...options, seed: 1 });
  n1.nowMs = 70;
  n1.clockErrorMs = -50;
  n1.receive("c1", { type: "Add", by: 1 });
  n1.crash();
  n1.restart(create());
  expect(readings).toEqual([first, first! + 70, restarted! + 70]);
});

test("any string is a valid disk key", () => {
  const names = ["__proto__", "constructor", "", "toString"];
  const onStart = ({ disk }: Context<Message, unknown>) => {
    for (const name of names) disk.set({ [name]: name.length });
    disk.set({ [`${names[0]}2`]: 1, [names[0] as string]: 7 });
  };
  const read: unknown[] = [];
  const onMessage = ({ disk }: Context<Message, unknown>) => {
    for (const name of names) read.push(disk.get(name));
  };
  const n1 = new NodeHarness<Message, unknown>({ onStart, onMessage }, options);
  n1.crash("all");
  n1.restart({ onMessage });
  n1.receive("n2", { type: "Ask" } as never);
  expect(read).toEqual([7, 11, 0, 8]);
});

test("disk.set rejects an argument that is neither a key nor an object", () => {
  const onStart = ({ disk }: Context<Message, unknown>) => disk.set(undefined as never);
  expect(() => new NodeHarness<Message, unknown>({ onStart, onMessage() {} }, options)).toThrow(
    "n1 called disk.set(undefined): expected a key and a value, or an object that maps keys to values",
  );
});

test("an endless exchange of messages is stopped by their count", () => {
  const node = new NodeHarness<number>({ onMessage() {} }, { self: "n1", peers: ["n2"] });
  for (let i = 0; i < 500_000; i++) node.receive("n2", 0);
  expect(() => node.receive("n2", 0)).toThrow("n1 received 500,000 messages in one run");
});

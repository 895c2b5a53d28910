import { expect, test } from "vitest";
import { app, type Context, type Node, type NodeId, type SimEvent, Simulation, violationOf } from "#lib/sim";

type Message = { type: "Ping"; n: number } | { type: "Pong"; n: number };

class Server implements Node<Message> {
  onMessage(ctx: Context<Message>, from: NodeId, message: Message): void {
    if (message.type === "Ping") ctx.send(from, { type: "Pong", n: message.n });
  }
}

class Client implements Node<Message> {
  onStart(ctx: Context<Message>): void {
    ctx.send("n1", { type: "Ping", n: 1 });
  }
  onMessage(ctx: Context<Message>, _from: NodeId, message: Message): void {
    if (message.n < 100) ctx.send("n1", { type: "Ping", n: message.n + 1 });
  }
}

function pingPong(seed: number): Simulation {
  return new Simulation({ seed, nodes: { n1: () => new Server(), c1: () => new Client() } });
}

test("identical runs have the same hash", () => {
  const first = pingPong(1);
  const second = pingPong(1);
  first.runUntil(10_000);
  second.runUntil(10_000);
  expect(first.eventCount).toBe(2 + 200);
  expect(first.hash).toBe(second.hash);
});

test("the hash covers disk deletions and is independent of earlier runs", () => {
  const runAndHash = (index: number, written: string) => {
    new Simulation({
      seed: 1,
      nodes: { n1: () => ({ onStart: (ctx) => ctx.disk.set("x", written), onMessage() {} }) },
    }).step();
    const onStart = (ctx: Context<unknown, unknown>) => {
      ctx.disk.log.dropHead(index);
      ctx.disk.delete("x");
    };
    const sim = new Simulation({
      seed: 1,
      throwsOnFailure: false,
      nodes: { n1: () => ({ onStart, onMessage() {} }) },
    });
    sim.step();
    return sim.hash;
  };
  expect(runAndHash(1, "a")).toBe(runAndHash(1, "b"));
  expect(runAndHash(1, "a")).not.toBe(runAndHash(2, "a"));
});

function getFailureMessage(node: Partial<Node<unknown, unknown>>): string | undefined {
  const sim = new Simulation({
    seed: 1,
    throwsOnFailure: false,
    nodes: { n1: () => ({ onMessage() {}, ...node }) },
  });
  sim.runUntil(1000);
  return sim.failure?.message;
}

test("sending to an unknown node fails the run and names the node", () => {
  expect(getFailureMessage({ onStart: (ctx) => ctx.send("n9", {}) })).toBe(
    'n1 sent a message to "n9": there is no such node',
  );
});

test("sending a non-JSON value fails the run with a suggested fix, even if the error is caught", () => {
  const message = getFailureMessage({
    onStart(ctx) {
      try {
        ctx.send("n1", { type: "Store", data: new Map() });
      } catch {}
    },
  });
  expect(message).toBe(
    'n1 sent a Map to n1 in "Store": only JSON values can be stored or sent, so convert it to an array (see "data")',
  );
});

test.each([
  ["undefined", undefined, "undefined"],
  ["NaN", Number.NaN, "NaN"],
  ["a class instance", new (class Box {})(), "a Box"],
  ["a function", () => 1, "a function"],
])("%s in a message fails the run", (_, value, description) => {
  expect(getFailureMessage({ onStart: (ctx) => ctx.send("n1", { type: "T", value }) })).toContain(
    `n1 sent ${description}`,
  );
});

test("nondeterministic globals throw inside a handler and work outside it", () => {
  expect(getFailureMessage({ onStart: () => void Math.random() })).toContain(
    "n1 called Math.random: use ctx.random",
  );
  expect(getFailureMessage({ onStart: () => void Date.now() })).toContain(
    "n1 called Date.now: use ctx.setTimer to wait",
  );
  expect(getFailureMessage({ onStart: () => void new Date() })).toContain(
    "n1 called new Date(): use ctx.now",
  );
  expect(Math.random()).toBeLessThan(1);
  expect(new Date(0).getTime()).toBe(0);
});

test("a handler can call console.log", () => {
  expect(getFailureMessage({ onStart: () => console.log("a line from a handler") })).toBeUndefined();
});

test("an async handler fails the run", () => {
  expect(getFailureMessage({ onStart: (async () => {}) as () => void })).toContain(
    "onStart of n1 returned a promise",
  );
});

test("an exception stops the run and names the handler", () => {
  const message = getFailureMessage({
    onStart() {
      throw new TypeError("nothing there");
    },
  });
  expect(message).toBe("onStart on n1 threw TypeError: nothing there");
});

test("a 0 ms timer that keeps setting itself fails the run instead of hanging", () => {
  const resetTimer = (ctx: Context<unknown, unknown>) => ctx.setTimer("again", 0);
  expect(getFailureMessage({ onStart: resetTimer, onTimer: resetTimer })).toContain(
    "n1 reached 50,000 events at 0 ms without time advancing, most recently the timer again: check",
  );
});

test("events are no livelock if the caller advances the clock between them", () => {
  const sim = new Simulation({ seed: 1, throwsOnFailure: false, nodes: { n1: () => new Server() } });
  for (let ms = 1; ms <= 60_000; ms++) {
    sim.runUntil(ms);
    sim.at(ms, () => {});
    sim.runUntil(ms);
  }
  expect(sim.failure).toBeUndefined();
});

test("a message flood fails the run and names the message types", () => {
  // Each Ball triggers two more, so the traffic grows exponentially.
  const player = (other: NodeId): Node<{ type: string }> => ({
    onStart: (ctx) => ctx.send(other, { type: "Ball" }),
    onMessage(ctx) {
      for (const type of ["Ball", "Ball"]) ctx.send(other, { type });
    },
  });
  const sim = new Simulation({
    seed: 1,
    throwsOnFailure: false,
    nodes: { n1: () => player("n2"), n2: () => player("n1") },
  });
  sim.runUntil(1000);
  expect(sim.failure?.message).toBe(
    "n2 sent 10,000 messages within one second of virtual time, most recently Ball to n1, " +
      "while handling Ball from n1: check for an endless chain of messages or timers",
  );
});

test("setting an equal timer replaces the pending one, regardless of field order", () => {
  const fired: number[] = [];
  const node: Node<unknown, { kind: string; n: number }> = {
    onStart(ctx) {
      ctx.setTimer({ kind: "a", n: 1 }, 10);
      ctx.setTimer({ n: 1, kind: "a" }, 30);
      ctx.setTimer({ kind: "b", n: 1 }, 20);
      ctx.cancelTimer({ n: 1, kind: "b" });
    },
    onMessage() {},
    onTimer: (ctx) => void fired.push(ctx.now),
  };
  new Simulation({ seed: 1, nodes: { n1: () => node } }).runUntil(100);
  expect(fired).toEqual([30]);
});

class Writer implements Node<{ type: "Go" }> {
  onMessage(ctx: Context<{ type: "Go" }>): void {
    ctx.disk.set("a", 1);
    ctx.disk.set("b", 2);
    ctx.disk.sync();
    ctx.send("c1", { type: "Go" });
  }
}

test.each([0, 1, 2, 3, 4])("a crash after %i effects applies exactly those effects", (count) => {
  const received: unknown[] = [];
  const sim = new Simulation({
    seed: 1,
    throwsOnFailure: false,
    nodes: { n1: () => new Writer() },
    applications: {
      c1: {
        onStart: (ctx) => ctx.send("n1", { type: "Go" }),
        onMessage: (_, __, m) => void received.push(m),
      },
    },
    adversary: {
      decideFate: () => undefined,
      decideCrash: (_node, n) => (n === 1 ? count : undefined),
      decideDownMs: () => 0,
      decideSurvivingWrites: () => 0b10,
    },
  });
  sim.runUntil(1000);
  const { records } = sim.disk("n1");
  expect(received.length).toBe(count >= 4 ? 1 : 0);
  // Before the sync, only the write selected by the mask survives, because disks may reorder writes.
  if (count < 2) expect([...records]).toEqual([]);
  if (count === 2) expect([...records]).toEqual([["b", 2]]);
  if (count > 2)
    expect([...records]).toEqual([
      ["a", 1],
      ["b", 2],
    ]);
  expect(sim.isUp("n1")).toBe(false);
});

test("a local application exchanges messages with its node and is notified of a crash", () => {
  const received: string[] = [];
  const node: Node<{ type: string }> = {
    onMessage: (ctx, from, message) => ctx.send(app, { type: `${message.type} from ${from}` }),
  };
  const sim = new Simulation({
    seed: 1,
    throwsOnFailure: false,
    nodes: { n1: () => node },
    applications: {
      n1: {
        onStart: (ctx) => ctx.send("n1", { type: "Hello" }),
        onMessage: (_ctx, from, message) =>
          void received.push(`${(message as { type: string }).type}, says ${from}`),
        onCrash: () => void received.push("crash"),
      },
    },
  });
  sim.runUntil(5);
  sim.crash("n1");
  sim.runUntil(10);
  expect(received).toEqual(["Hello from app, says n1", "crash"]);
});

test("driving the simulation with next and apply produces the same number of events", () => {
  const inside = pingPong(3);
  inside.runUntil(10_000);
  const outside = pingPong(3);
  const nodes: Record<string, Client | Server> = { n1: new Server(), c1: new Client() };
  for (let pending = outside.next(); pending; pending = outside.next()) {
    const sent: { to: NodeId; message: Message }[] = [];
    const ctx = {
      send: (to: NodeId, message: Message) => void sent.push({ to, message }),
    } as Context<Message>;
    const node = nodes[pending.node] as Node<Message>;
    if (pending.kind === "message") node.onMessage(ctx, pending.from as NodeId, pending.message as Message);
    else node.onStart?.(ctx);
    outside.apply(sent.map(({ to, message }) => ({ effect: "send", to, message, fingerprint: 0 })));
  }
  expect(outside.eventCount).toBe(inside.eventCount);
});

test("a blocked link drops messages", () => {
  const sim = pingPong(1);
  sim.runUntil(105);
  const before = sim.eventCount;
  sim.blockLink("n1", "c1");
  sim.runUntil(500);
  expect(sim.eventCount - before).toBeLessThanOrEqual(1);
});

test("a paused node handles its deferred events after it resumes", () => {
  const sim = pingPong(1);
  sim.runUntil(105);
  sim.pause("n1");
  sim.runUntil(1000);
  const paused = sim.eventCount;
  sim.resume("n1");
  sim.runUntil(2000);
  expect(sim.eventCount).toBeGreaterThan(paused + 50);
});

test("interleaved simulations don't affect each other", () => {
  const alone = [1, 2, 3].map((seed) => {
    const sim = pingPong(seed);
    sim.runUntil(10_000);
    return sim.hash;
  });
  const together = [1, 2, 3].map(pingPong);
  while (together.map((sim) => sim.step()).some(Boolean));
  expect(together.map((sim) => sim.hash)).toEqual(alone);
});

test("a violated invariant stops the run and passes its details to the failure", () => {
  const failures = ["three pongs are too many", { text: "three pongs are too many", about: ["Pong"] }].map(
    (violation) => {
      let pongs = 0;
      const onEvent = (event: SimEvent) =>
        (event.message as Message | undefined)?.type === "Pong" && ++pongs === 3 ? violation : undefined;
      const nodes = { n1: () => new Server(), c1: () => new Client() };
      const sim = new Simulation({
        seed: 1,
        throwsOnFailure: false,
        nodes,
        invariants: [{ anomaly: violationOf("few pongs"), onEvent }],
      });
      sim.runUntil(1000);
      return sim.failure;
    },
  );
  const expected = {
    kind: "invariant",
    anomaly: violationOf("few pongs"),
    message: "three pongs are too many",
    ms: 60,
  };
  expect(failures).toEqual([
    expect.objectContaining(expected),
    expect.objectContaining({ ...expected, about: ["Pong"] }),
  ]);
  expect(failures[0]?.about).toBeUndefined();
});

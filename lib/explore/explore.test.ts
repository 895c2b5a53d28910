import { expect, test } from "vitest";
import { agreement, never, precedence, type SafetyProperty } from "#lib/check";
import { NotImplemented, todo } from "#lib/exercise";
import { type ExploreOptions, explore, type PathStep } from "#lib/explore";
import { app, type Context, MisuseError, type Node, type NodeId, violationOf } from "#lib/sim";

type Message = { type: "Add"; by: number } | { type: "Sum"; sum: number } | { type: "Tick" };
type Ctx = Context<Message, string>;
type TestOptions = Omit<ExploreOptions, "nodes">;

/** Checks a single node, n1, that has the given handlers. */
function exploreHandlers(node: Partial<Node<Message, string>>, options: TestOptions = {}) {
  const create = () => ({ onMessage: () => {}, ...node });
  return explore({ nodes: { n1: create }, ...options });
}

/** Checks a system with one node of each given class. */
function exploreClasses(nodes: { [id: NodeId]: new () => Node<Message, string> }, options: TestOptions = {}) {
  const create = Object.entries(nodes).map(([id, Class]) => [id, () => new Class()]);
  return explore({ nodes: Object.fromEntries(create), ...options });
}

const neverReports = (sum: number): SafetyProperty =>
  never<Message>(`no node reports ${sum}`, (action) =>
    action.kind === "notify" && action.message.type === "Sum" && action.message.sum === sum
      ? `${action.node} reported ${sum}.`
      : undefined,
  );

class Adder implements Node<Message, string> {
  sum = 0;
  onMessage(ctx: Ctx, _from: NodeId, message: Message): void {
    if (message.type !== "Add") return;
    this.sum += message.by;
    ctx.send(app, { type: "Sum", sum: this.sum });
  }
}

const requests = { n1: [1, 2, 4].map((by) => ({ type: "Add", by })) };

test("sends each request at most once, in any order", () => {
  const result = exploreClasses({ n1: Adder }, { requests });
  // There is one state per ordered subset of the requests (1 + 3 + 6 + 6), plus the state before n1 starts.
  expect(result).toMatchObject({ stopped: "complete", states: 17, depth: 3, merging: "by state" });
  expect(
    exploreClasses({ n1: Adder }, { requests, invariants: [neverReports(7)] }).violation?.steps.length,
  ).toBe(3);
  expect(exploreClasses({ n1: Adder }, { requests, invariants: [neverReports(8)] }).stopped).toBe("complete");
});

class Sender implements Node<Message, string> {
  onStart(ctx: Ctx): void {
    ctx.send("n1", { type: "Add", by: 1 });
  }
  onMessage(): void {}
}

test("delivers a network message any number of times", () => {
  const result = exploreClasses({ n1: Adder, c1: Sender }, { invariants: [neverReports(3)] });
  expect(result.violation).toMatchObject({
    message: "n1 reported 3.",
    kind: "invariant",
    anomaly: violationOf("no node reports 3"),
  });
  expect(result.violation?.steps.map(({ kind, from }) => `${kind} ${from}`)).toEqual(
    Array(3).fill("message c1"),
  );
});

test("delivers a node's message to itself once, and drops it in a crash", () => {
  class SelfSender extends Adder {
    onStart(ctx: Ctx): void {
      ctx.send("n1", { type: "Add", by: 1 });
      ctx.send("n1", { type: "Add", by: 2 });
    }
  }
  expect(exploreClasses({ n1: SelfSender }, { invariants: [neverReports(2), neverReports(4)] }).stopped).toBe(
    "complete",
  );
  expect(exploreClasses({ n1: SelfSender }, { invariants: [neverReports(3)] }).stopped).toBe("violation");
  const crashing = exploreClasses(
    { n1: SelfSender },
    { invariants: [neverReports(4)], budgets: [{ crashes: 2 }] },
  );
  expect(crashing.stopped).toBe("complete");
});

class Ticker implements Node<Message, string> {
  ticks = 0;
  onStart(ctx: Ctx): void {
    ctx.setTimer("tick", 10);
  }
  onMessage(): void {}
  onTimer(ctx: Ctx): void {
    this.ticks++;
    ctx.setTimer("tick", 10);
  }
}

test("applies budgets globally, per node and per timer kind", () => {
  const states = (budgets: ExploreOptions["budgets"]) => {
    const result = exploreClasses({ n1: Ticker, n2: Ticker }, { budgets: budgets ?? [] });
    expect(result.stopped).toBe("complete");
    return result.states - 2;
  };
  expect(states([{ timers: 3 }])).toBe(10);
  expect(states([{ timers: 3 }, { timers: 1, node: "n1" }])).toBe(7);
  expect(
    states([
      { timers: 1, node: "n1" },
      { timers: 2, kind: "tick", node: "n2" },
    ]),
  ).toBe(6);
  const summary = exploreClasses(
    { n1: Ticker },
    { budgets: [{ crashes: 1 }, { timers: 2, kind: "tick", node: "n1" }] },
  ).summary;
  expect(summary).toBe(
    "Visited every state reachable with 1 crash, 2 timers of kind tick on n1, " +
      "and any loss, delay, duplication or reordering of messages. " +
      "Clocks were frozen, each random choice had one outcome, and state outside the nodes' fields was only spot-checked.",
  );
});

test("stops at maxStates when the state space is unbounded", () => {
  const result = exploreClasses({ n1: Ticker, c1: Sender }, { maxStates: 2000 });
  expect(result).toMatchObject({ stopped: "state budget", states: 2000, merging: "by state" });
  expect(result.summary).toContain("Visited 2000 states");
  expect(result.summary).toContain("n1 alone had");
});

class Writer implements Node<Message, string> {
  onStart(ctx: Ctx): void {
    ctx.send(app, { type: "Sum", sum: ctx.disk.get<number>("a") ?? 0 });
    ctx.send(app, { type: "Sum", sum: 10 + (ctx.disk.get<number>("b") ?? 0) });
  }
  onMessage(ctx: Ctx): void {
    ctx.disk.set("a", 1);
    ctx.disk.set("b", 2);
    ctx.send(app, { type: "Tick" });
    ctx.disk.sync();
  }
}

test("crashes between effects, losing all or any subset of the unsynced writes", () => {
  const options: TestOptions = { requests: { n1: [{ type: "Tick" }] }, budgets: [{ crashes: 1 }] };
  const early: SafetyProperty = never<Message>("nothing", (action) =>
    action.kind === "notify" && action.message.type === "Tick" ? "told" : undefined,
  );
  expect(exploreClasses({ n1: Writer }, { ...options, invariants: [early] }).violation?.steps.length).toBe(1);
  // The disk can hold b without a only if an arbitrary subset of the unsynced writes may survive.
  const torn = {
    name: "b is there only with a",
    check: (view: Parameters<NonNullable<ExploreOptions["stateInvariants"]>[number]["check"]>[0]) =>
      view.disk("n1").records.has("b") && !view.disk("n1").records.has("a") ? "b without a" : undefined,
  };
  expect(exploreClasses({ n1: Writer }, { ...options, stateInvariants: [torn] }).stopped).toBe("complete");
  const any = exploreClasses({ n1: Writer }, { ...options, stateInvariants: [torn], survivors: "any" });
  expect(any.violation).toMatchObject({
    message: "b without a",
    anomaly: violationOf("b is there only with a"),
  });
  expect(any.violation?.steps).toEqual([
    { kind: "request", node: "n1", from: app, message: { type: "Tick" }, crashAfter: 2, survivors: 2 },
  ]);
});

test("clients do not crash", () => {
  const nodes = { n1: () => new Adder() };
  const clients = { c1: () => new Ticker() };
  const isDown = (id: NodeId) => ({
    name: `${id} is up`,
    check: (view: { isUp(id: NodeId): boolean }) => (view.isUp(id) ? undefined : `${id} is down`),
  });
  // An empty prefix starts the search after all nodes have started, so "down" can only mean "crashed".
  const from = { choose: () => undefined };
  const budgets = [{ crashes: 1 }, { timers: 1 }];
  expect(
    explore({ nodes, clients, prefix: from, budgets, stateInvariants: [isDown("n1")] }).violation?.message,
  ).toBe("n1 is down");
  expect(explore({ nodes, clients, prefix: from, budgets, stateInvariants: [isDown("c1")] }).stopped).toBe(
    "complete",
  );
  expect(() => explore({ nodes, clients: nodes })).toThrow('"n1" is both a node and a client');
});

test("reports misuse in a handler as a violation, with its path", () => {
  const onMessage = (ctx: Ctx) => ctx.send("n9", { type: "Tick" });
  const { violation } = exploreHandlers({ onMessage }, { requests });
  expect(violation).toMatchObject({
    kind: "misuse",
    message: 'n1 sent a message to "n9": there is no such node',
  });
  expect(violation?.steps.length).toBe(1);
  const clock = exploreHandlers({ onMessage: () => void Date.now() }, { requests });
  expect(clock.violation?.message).toContain("n1 called Date.now");
});

test("reports an exception in a handler as a violation", () => {
  const onMessage = () => {
    throw new RangeError("what now?");
  };
  const { violation } = exploreHandlers({ onMessage }, { requests });
  expect(violation).toMatchObject({
    kind: "exception",
    message: "onMessage of Add from app on n1 threw RangeError: what now?",
  });
  expect(violation?.error).toBeInstanceOf(RangeError);
});

test("rethrows NotImplemented", () => {
  expect(() => exploreHandlers({ onMessage: () => todo("12.1") }, { requests })).toThrow(NotImplemented);
});

test("starts the search where the prefix ends", () => {
  const nodes = { n1: Adder, c1: Sender };
  const two = (possible: readonly PathStep[], taken: number) =>
    taken < 2 ? possible.find(({ kind }) => kind === "message") : undefined;
  const result = exploreClasses(nodes, { prefix: { choose: two }, invariants: [neverReports(4)] });
  expect(result.violation?.steps.length).toBe(4);
  expect(result.depth).toBe(2);
  const stateless = exploreClasses(nodes, {
    prefix: { choose: two, dropMessages: true },
    invariants: [neverReports(3)],
  });
  expect(stateless).toMatchObject({ stopped: "complete", states: 1 });
  expect(() => exploreClasses(nodes, { prefix: { choose: () => ({ kind: "crash", node: "n1" }) } })).toThrow(
    MisuseError,
  );
});

test("keeps facts in the state, so invariants can refer to the past", () => {
  const invariant = precedence<Message>("1 comes before 2", (action) => {
    if (action.kind !== "request" || action.message.type !== "Add") return undefined;
    const { by } = action.message;
    return { key: `${by} came`, text: `${by} came`, ...(by === 2 && { after: ["1 came"] }) };
  });
  const stateless = { onMessage: () => {} };
  const { violation } = exploreHandlers(stateless, { requests, invariants: [invariant] });
  expect(violation?.message).toBe("2 came, but it was not yet true that 1 came.");
  const last = agreement<Message>("one number", (action) =>
    action.kind === "request" && action.message.type === "Add"
      ? { key: "number", value: action.message.by, text: `${action.message.by} came` }
      : undefined,
  );
  expect(exploreHandlers(stateless, { requests, invariants: [last] }).violation?.steps.length).toBe(2);
});

test("rejects invalid options with an explanation", () => {
  const nodes = { n1: Adder, n2: Adder };
  expect(() => exploreClasses(nodes, { requests: { n3: [1] } })).toThrow(
    'Unknown node "n3" in the model checker\'s options. The nodes are n1, n2',
  );
  expect(() => exploreClasses(nodes, { budgets: [{ crashes: -1 }] })).toThrow(
    "A budget must be a non-negative integer, got -1",
  );
  expect(() => exploreClasses(nodes, { requests, symmetry: { nodes: ["n1", "n2"] } })).toThrow(
    "n1 can't be in symmetry.nodes",
  );
  const many = { n1: Array.from({ length: 32 }, (_, by) => ({ type: "Add", by })) };
  expect(() => exploreClasses(nodes, { requests: many })).toThrow("too many combinations");
});

test("links a node's message to itself to its send in the trace", () => {
  class SelfSender extends Adder {
    onStart(ctx: Ctx): void {
      ctx.send("n1", { type: "Add", by: 1 });
      ctx.send("n1", { type: "Add", by: 2 });
    }
  }
  const { violation } = exploreClasses({ n1: SelfSender }, { invariants: [neverReports(3)] });
  const rows: string[] = [];
  const add = (kind: string, ms: number, actor: string, cause: number, peer?: string) =>
    rows.push(`${kind} ${ms} ${actor} ${cause} ${peer}`) - 1;
  violation?.record({ add });
  expect(rows).toEqual([
    "start 0 n1 -1 undefined",
    "send 0 n1 0 n1",
    "send 0 n1 0 n1",
    "message 10 n1 1 n1",
    "send 10 n1 3 n1's app",
    "message 10 n1's app 4 n1",
    "message 20 n1 2 n1",
    "send 20 n1 6 n1's app",
    "message 20 n1's app 7 n1",
    "violation 20  6 undefined",
  ]);
});

test("reports progress during a long search", () => {
  const seen: number[] = [];
  exploreClasses(
    { n1: Ticker, n2: Ticker },
    { maxStates: 25_000, onProgress: ({ states }) => seen.push(states) },
  );
  expect(seen.length).toBeGreaterThan(0);
});

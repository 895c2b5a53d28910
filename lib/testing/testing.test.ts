import { describe, expect, test } from "vitest";
import { run } from "#lib/nemesis";
import {
  type AppMessage,
  agreement,
  always,
  app,
  ClusterFailure,
  type ClusterSpec,
  type Context,
  defineCluster,
  driveCluster,
  exploreCluster,
  fuzzCluster,
  type Json,
  never,
  precedence,
  type RegisterInput,
  register,
  replicas,
  toScenario,
} from "./index.ts";

type Ctx = Context<unknown, unknown>;

/** A register that isn't replicated, and so is linearizable only in a cluster of one. */
class Store {
  value: Json = null;
  readonly syncs: boolean;

  constructor(syncs = true) {
    this.syncs = syncs;
  }

  onStart(ctx: Ctx): void {
    this.value = ctx.disk.get<Json>("value") ?? null;
  }

  onMessage(ctx: Ctx, _: string, message: AppMessage<RegisterInput>): void {
    if (message.type !== "Request") return;
    if (message.input.type === "write") this.value = message.input.value;
    ctx.disk.set("value", this.value);
    if (this.syncs) ctx.disk.sync();
    ctx.send(app, { type: "Reply", id: message.id, output: this.value });
  }
}

const read = { type: "read" } as const;
const write = { type: "write", value: 1 } as const;
const inputs = { n1: [write, read] };
const correct = defineCluster({
  nodes: replicas(1, () => new Store()),
  workload: ({ random, unique }): RegisterInput =>
    random.chance(0.5) ? read : { type: "write", value: unique },
  model: register,
});
const forgetful = { ...correct, nodes: replicas(1, () => new Store(false)) };

/** Returns two nodes that have this handler. */
function handleWith(
  handle: (ctx: Ctx, from: string, message: { id: number; input: RegisterInput }) => unknown,
) {
  class Handler {
    onMessage(...args: Parameters<typeof handle>) {
      return handle(...args);
    }
  }
  return { nodes: replicas(2, () => new Handler()) };
}

function catchFailure(action: () => unknown): ClusterFailure {
  try {
    action();
  } catch (error) {
    if (error instanceof ClusterFailure) return error;
    throw error;
  }
  throw new Error("Expected a failure");
}

const fuzz =
  (changes: object, options = {}) =>
  () =>
    fuzzCluster({ ...correct, ...changes }, { runs: 150, ...options });
const explore =
  (changes: object, options = {}) =>
  () =>
    exploreCluster({ ...correct, ...changes }, { inputs, ...options });
const drive = (changes: object) => () => {
  const cluster = driveCluster({ ...correct, ...changes });
  cluster.invoke("n1", write);
  cluster.crash("n1");
  cluster.restart("n1");
  cluster.invoke("n1", read);
  cluster.finish();
};

describe.each(Object.entries({ fuzz, drive, explore }))("%s", (_, attempt) => {
  test("checks the model", () => {
    expect(attempt({})).not.toThrow();
    expect(catchFailure(attempt(forgetful)).message).toMatch(/^Stale read[\s\S]*crashes/);
  });

  test("checks states, but not the memory of a node that crashes in a handler", () => {
    const isDurable = always<Store>("the value is durable", ({ nodes, disk }) =>
      nodes.every(({ value }) => value === (disk("n1").records.get("value") ?? null)),
    );
    expect(attempt({ invariants: [isDurable] })).not.toThrow();
    expect(attempt({ ...forgetful, invariants: [isDurable] })).toThrow('"the value is durable" is false');
  });

  test("treats a failed assertion as a violation", () => {
    const isEmpty = always<Store>("nothing is written", ({ nodes }) => {
      expect(nodes[0]?.value ?? null).toBeNull();
      return true;
    });
    expect(catchFailure(attempt({ invariants: [isEmpty] })).message).toContain("to be null");
  });

  test("checks actions", () => {
    const readOnly = never("nothing is stored", ({ kind }) =>
      kind === "persist" ? "n1 stored it." : undefined,
    );
    expect(attempt({ invariants: [readOnly] })).toThrow("n1 stored it.");
  });

  test("allows a second answer only if it repeats the first", () => {
    const answerTwice = (second: object) => ({
      model: undefined,
      invariants: [always("x", () => true)],
      ...handleWith((ctx, _, { id }) => {
        ctx.send(app, { type: "Reply", id, output: 1 });
        ctx.send(app, { ...second, id });
      }),
    });
    expect(attempt(answerTwice({ type: "Reply", output: 1 }))).not.toThrow();
    expect(attempt(answerTwice({ type: "Reply", output: 2 }))).toThrow(/replied 2 .* replied 1/);
    expect(attempt(answerTwice({ type: "Refusal" }))).toThrow(/refused .* replied 1/);
  });

  const withStep = (step: unknown) => ({ model: { name: "list", initial: [], step } });
  const shared = new Store();
  test.each<[string, object]>([
    ["checks nothing", { model: undefined, invariants: [] }],
    ['Unknown name "invariant"', { invariant: [] }],
    ["second argument", { runs: 5 }],
    ['Unknown name "drop"', { faults: ["drop"] }],
    ['Unknown name "n9"', { clients: ["n9"] }],
    ["a probability", { faults: { rates: { loss: 10 } } }],
    ["only in a crash", { faults: ["disk"] }],
    ["maxDownMs has no effect", { faults: { kinds: ["loss"], maxDownMs: 5 } }],
    ["Without a workload", { workload: undefined }],
    ["an async function", { workload: async () => read }],
    ["got a class", { nodes: { n1: Store } }],
    ["reused an object", { nodes: { n1: () => shared } }],
    ["to be always(", { invariants: [() => false] }],
    ["true if it holds", { invariants: [always("x", () => undefined as never)] }],
    ["got a promise", { invariants: [always("x", (async () => true) as never)] }],
    ["model.initial", { model: { name: "x", step: register.step } }],
    ["{ state, output }", withStep(() => 1)],
    ['Unknown name "result"', withStep((state: Json) => ({ state, result: 1 }))],
    ["instead of modifying", withStep((state: number[]) => ({ state, output: state.push(1) }))],
    ["only JSON", withStep(() => ({ state: new Set() }))],
    ["can't be async", handleWith(async () => {})],
    ["use ctx.random", handleWith(() => Math.random())],
    [
      "put any result in output",
      handleWith((ctx, _, { id }) => ctx.send(app, { type: "Reply", id, value: 1 })),
    ],
  ])("reports a mistake: %s", (text, changes) => {
    expect(attempt(changes)).toThrow(text);
  });
});

describe.each(Object.entries({ fuzz, explore }))("%s", (_, attempt) => {
  test.each<[string, object]>([
    ["No operation completed", handleWith(() => {})],
    ["No operation completed", handleWith((ctx, _, { id }) => ctx.send(app, { type: "Refusal", id }))],
    [
      'of type "read"',
      handleWith((ctx, _, { id, input }) => input.type === "write" && ctx.send(app, { type: "Reply", id })),
    ],
    ["no output to compare", { model: { name: "x", initial: 0, step: () => ({ state: 0 }) } }],
    ["ignored every action", { invariants: [agreement("x", () => undefined)] }],
    ["had a value", { invariants: [agreement("x", ({ node }) => ({ key: node, text: node }))] }],
    [
      "had a key in after",
      { invariants: [precedence("x", ({ node }) => ({ key: node, text: node, after: [] }))] },
    ],
    ["reads busy", { invariants: [always<{ busy: boolean }>("x", ({ nodes }) => !nodes[0]?.busy)] }],
  ])("doesn't pass vacuously: %s", (text, changes) => {
    expect(attempt(changes)).toThrow(text);
  });

  test("lets a condition read a field that only some nodes have, and serialize a node", () => {
    const nodes = { ...handleWith(() => {}).nodes, ...correct.nodes };
    const isSound = always<Store>("x", ({ nodes }) =>
      nodes.every((node) => node.value !== JSON.stringify(node)),
    );
    expect(attempt({ nodes, clients: ["n1"], invariants: [isSound] })).not.toThrow();
  });

  test("rejects idle nodes, and an unknown option", () => {
    const idle = { nodes: correct.nodes, invariants: [always("x", () => true)] };
    expect(() => (attempt === fuzz ? fuzzCluster(idle) : exploreCluster(idle))).toThrow("No message was");
    expect(attempt({}, { numRuns: 1 })).toThrow('Unknown name "numRuns"');
  });
});

describe.each(Object.entries({ fuzz, drive }))("%s", (_, attempt) => {
  test("checks liveness", () => {
    expect(attempt({ eventually: () => true })).not.toThrow();
    expect(attempt({ eventually: () => "it is stuck." })).toThrow("No progress: it is stuck.");
    expect(attempt({ eventually: () => false })).toThrow(/n1: \{ value: \w+, syncs: true/);
  });

  test("reports an endless chain of messages", () => {
    const echo = handleWith((ctx) => ctx.send(ctx.self === "n1" ? "n2" : "n1", { type: "Ack" }));
    expect(attempt({ ...echo, maxOperations: 1, faults: ["crash"] })).toThrow("a chain of 1,000 messages");
  });
});

describe("fuzzCluster", () => {
  test("shrinks a failure, and replays it until the string is stale", () => {
    const { message, details } = catchFailure(fuzz(forgetful));
    const { faults, replay } = details;
    expect(faults).toHaveLength(1);
    expect(catchFailure(fuzz(forgetful, { replay })).message).toBe(message);
    expect(fuzz({}, { replay })).toThrow("stale: its run now passes");
    expect(fuzz({ ...forgetful, faults: ["loss"] }, { replay })).toThrow("stale: it was printed for other");
  });

  test("waits for a late duplicate, or says that it can't", () => {
    const createTicker = () => ({
      count: 0,
      onStart(ctx: Ctx) {
        if (ctx.self === "n1") ctx.send("n2", { type: "Add" });
        this.onTimer(ctx);
      },
      onTimer: (ctx: Ctx) => ctx.setTimer("tick", 50),
      onMessage() {
        this.count++;
      },
    });
    const duplicateAfter = (duplicateMs: number) => () =>
      fuzzCluster({
        nodes: replicas(2, createTicker),
        invariants: [always<{ count: number }>("it adds once", ({ node }) => node("n2")?.count !== 2)],
        faults: [],
        aim: () => () => ({ duplicateMs }),
      });
    expect(duplicateAfter(5000)).toThrow('"it adds once" is false');
    expect(duplicateAfter(100_000)).toThrow("the run would end without it");
  });

  test("detects nondeterminism, whether or not the run fails", () => {
    let count = 0;
    const counting = handleWith((ctx, _, { id }) => ctx.send(app, { type: "Reply", id, output: count++ }));
    expect(fuzz(counting)).toThrow("isn't deterministic");
    expect(fuzz({ ...counting, model: undefined, eventually: () => true })).toThrow("isn't deterministic");
  });
});

test("a search ends with its budget of events", () => {
  const { eventCount } = fuzzCluster(correct, { runs: 10 });
  expect(fuzzCluster(correct, { maxEvents: eventCount }).runs).toBe(10);
});

test("a rate applies in every run, and immune nodes are spared", () => {
  const faults = { rates: { skew: 1, crash: 0.5 }, immuneNodes: ["n1"] };
  expect([...fuzzCluster({ ...correct, faults }, { runs: 10 }).faultCounts]).toEqual([["skew", 10]]);
});

test("a description can be a chapter's scenario", () => {
  const scenario = toScenario("00/store", forgetful as ClusterSpec);
  const seeds = Array.from({ length: 300 }, (_, seed) => seed);
  expect(seeds.some((seed) => run(scenario, undefined, { seed }).failure)).toBe(true);
});

test("driveCluster refuses a fault that the description excludes", () => {
  expect(drive({ faults: ["loss"] })).toThrow(`don't include "crash"`);
  expect(drive({ faults: { immuneNodes: ["n1"] } })).toThrow("immuneNodes");
});

describe("exploreCluster", () => {
  test.each([
    { n1: [write], n2: [read] },
    { n1: [read], n2: [write] },
  ])("tells apart two paths that differ only in the order of their operations", (inputs) => {
    const attempt = explore({ nodes: replicas(2, () => new Store()) }, { inputs, crashes: 0 });
    expect(attempt).toThrow(/read null at 20 ms although .* acknowledged at 10 ms/);
  });

  test("crashes only the nodes that may crash", () => {
    expect(explore({ ...forgetful, faults: { immuneNodes: ["n1"] } })).not.toThrow();
  });

  test("says what it can't check", () => {
    expect(explore({ eventually: () => true })).toThrow("can't check liveness");
    expect(explore({ aim: () => () => "drop" })).toThrow("can't aim");
    expect(explore({ faults: ["loss", "delay"] })).toThrow("Add duplication to");
    expect(explore({ faults: ["loss", "delay", "duplication", "skew"] })).toThrow("Remove skew");
    expect(explore({}, { inputs: undefined })).toThrow("Pass a few operations");
    expect(explore({}, { maxStates: 2 })).toThrow("incomplete");
  });
});

import { expect, test } from "vitest";
import {
  ActionTracker,
  agreement,
  jsonEquals,
  type NodeAction,
  never,
  precedence,
  toInvariants,
} from "#lib/check";
import {
  app,
  type Context,
  type Invariant,
  type Node,
  type NodeId,
  Simulation,
  type SimulationOptions,
  violationOf,
} from "#lib/sim";

type Message = { type: "Put"; value: number } | { type: "Stored"; value: number };
type Ctx = Context<Message>;

/** Stores a number. It acknowledges to the client before syncing, and notifies its application afterward. */
class Store implements Node<Message> {
  onMessage(ctx: Ctx, from: NodeId, message: Message): void {
    if (message.type !== "Put") return;
    ctx.disk.set("value", message.value);
    ctx.disk.log.append(message.value);
    ctx.send(from, { type: "Stored", value: message.value });
    ctx.disk.sync();
    ctx.send(app, { type: "Stored", value: message.value });
  }
}

function run(options: Partial<SimulationOptions>, values: readonly number[] = [1]): Simulation {
  const c1 = {
    onStart: (ctx: Context<unknown, unknown>) => {
      for (const value of values) ctx.send("n1", { type: "Put", value });
    },
    onMessage: () => {},
  };
  const n1 = {
    onStart: (ctx: Context<unknown, unknown>) => ctx.send("n1", { type: "Hello" }),
    onMessage: () => {},
  };
  const nodes = { n1: () => new Store() };
  const sim = new Simulation({
    seed: 1,
    throwsOnFailure: false,
    nodes,
    applications: { c1, n1 },
    ...options,
  });
  sim.runUntil(1000);
  sim.finish();
  return sim;
}

const noFaults = {
  decideFate: () => undefined,
  decideDownMs: () => 0,
  decideSurvivingWrites: () => 0,
  decideCrash: () => undefined,
};

function recordActions(options: Partial<SimulationOptions>): NodeAction[] {
  const tracker = new ActionTracker();
  const actions: NodeAction[] = [];
  const onEvent: NonNullable<Invariant["onEvent"]> = (event, sim) => {
    actions.push(...tracker.track(event, sim));
    return undefined;
  };
  run({ ...options, invariants: [{ anomaly: violationOf("record actions"), onEvent }] });
  return actions.filter(({ node }) => node === "n1");
}

const request = { kind: "request", node: "n1", message: { type: "Hello" } };
const send = { kind: "send", node: "n1", to: "c1", message: { type: "Stored", value: 1 } };
const persist = { kind: "persist", node: "n1", key: "value", value: 1 };
const append = { kind: "append", node: "n1", index: 0, entry: 1 };

test("actions are reported in order, and a write is reported when it becomes durable", () => {
  const notify = { kind: "notify", node: "n1", message: { type: "Stored", value: 1 } };
  expect(recordActions({})).toEqual([request, send, persist, append, notify]);
});

test("an unsynced write is reported only if it survives the crash", () => {
  const crashAfter3 = (_: NodeId, n: number) => (n === 2 ? 3 : undefined);
  const adversary = { ...noFaults, decideCrash: crashAfter3 };
  expect(recordActions({ adversary })).toEqual([request, send]);
  expect(recordActions({ adversary: { ...adversary, decideSurvivingWrites: () => 2 } })).toEqual([
    request,
    send,
    append,
  ]);
  expect(recordActions({ adversary: { ...adversary, decideSurvivingWrites: () => 3 } })).toEqual([
    request,
    send,
    persist,
    append,
  ]);
});

const getAcknowledgedValue = (action: NodeAction<Message>) =>
  action.kind === "send" && action.message.type === "Stored" && action.message.value;

const durability = precedence<Message>("an acknowledged value is durable", (action) => {
  if (action.kind === "persist") return { key: `${action.value} is durable`, text: "" };
  const value = getAcknowledgedValue(action);
  return value
    ? { key: `${value} is acknowledged`, text: `n1 acknowledged ${value}`, after: [`${value} is durable`] }
    : undefined;
});

test("precedence rejects a fact that is established before its prerequisite", () => {
  const { failure } = run({ invariants: toInvariants([durability]) });
  expect(failure).toMatchObject({
    anomaly: violationOf("an acknowledged value is durable"),
    message: "n1 acknowledged 1, but it was not yet true that 1 is durable.",
  });
});

test("agreement rejects two facts with the same key and different values", () => {
  const oneValue = agreement<Message>("one value", (action) => {
    const value = getAcknowledgedValue(action);
    return value ? { key: "value", value, text: `n1 acknowledged ${value}` } : undefined;
  });
  expect(run({ invariants: toInvariants([oneValue]) }, [4, 4]).failure).toBeUndefined();
  const { failure } = run({ invariants: toInvariants([oneValue]) }, [4, 4, 5]);
  expect(failure?.message).toBe("n1 acknowledged 5, and n1 acknowledged 4.");
  // The three start events come first. Event 4 acknowledged the first 4, and event 7 acknowledged the 5.
  expect([failure?.earlier, failure?.eventIndex]).toEqual([[4], 7]);
});

test("never rejects a forbidden action", () => {
  const noSeven = never<Message>("no 7", (action) =>
    getAcknowledgedValue(action) === 7 ? "n1 acknowledged 7." : undefined,
  );
  expect(run({ invariants: toInvariants([noSeven]) }, [6]).failure).toBeUndefined();
  expect(run({ invariants: toInvariants([noSeven]) }, [6, 7]).failure?.message).toBe("n1 acknowledged 7.");
});

test("jsonEquals compares deeply and ignores property order", () => {
  expect(jsonEquals({ a: [1, { b: null }], c: "" }, { c: "", a: [1, { b: null }] })).toBe(true);
  const values = [undefined, null, 0, "0", false, "", [], {}, [0], { 0: 0 }, [0, 0], { a: 0 }, { b: 0 }];
  const edgeCases = [{ a: undefined }, { b: undefined }, { a: {} }, JSON.parse('{"__proto__":{}}')];
  for (const a of [...values, ...edgeCases])
    expect([...values, ...edgeCases].filter((b) => jsonEquals(structuredClone(a), b))).toEqual([a]);
});

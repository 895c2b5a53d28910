import { describe, expect, test } from "vitest";
import { type Context, type Node, type NodeId, Simulation, violationOf } from "#lib/sim";
import { Trace } from "../trace.ts";
import { describeHandler } from "./describe-handler.ts";
import { listDifferences } from "./differences.ts";
import { findHandler, findOpeningEvent } from "./find-handler.ts";
import { getNodeHistory } from "./node-history.ts";
import { buildRecording, type RecordingOptions } from "./record.ts";

type Message = { type: "Put" | "Ok"; key: string };

/** Keeps its state in one object, as many designs do, and never uses `seen` or `leader`. */
class Store implements Node<Message> {
  readonly config = { retryMs: 50 };
  leader: string | undefined = undefined;
  readonly state = { count: 0, pending: new Map<string, number>(), seen: new Set<string>() };

  onMessage(ctx: Context<Message>, from: NodeId, { key }: Message): void {
    this.state.pending.set(key, ++this.state.count);
    ctx.disk.set(key, this.state.count);
    if (key === "a") ctx.disk.sync();
    if (key !== "silent") ctx.send(from, { type: "Ok", key });
  }
}

/** Sends a Put of each key. Those are events 1, 2 and so on, and the replies follow. */
function record(keys: readonly string[], options: RecordingOptions = {}) {
  const trace = new Trace({ states: true });
  const onStart = (ctx: Context<Message>) => {
    for (const key of keys) ctx.send("n1", { type: "Put", key });
  };
  const applications = { c1: { onStart, onMessage() {} } };
  new Simulation({ seed: 1, recorder: trace, nodes: { n1: () => new Store() }, applications }).runUntil(1000);
  return buildRecording(trace, options);
}

describe("a node's history", () => {
  const history = getNodeHistory(record(["a", "b"]), "n1");
  const fields = history.listFields(history.transitions.at(-1)!, "if (this.state.seen.has(key)) return;");

  test("lists the changes first, then the fields that the code names, and the settings last", () => {
    expect(fields.map(({ name, before, after }) => [name, before, after])).toEqual([
      ["state.count", 1, 2],
      ["state.pending", { a: 1 }, { a: 1, b: 2 }],
      ['disk["b"]', undefined, 2],
      ["state.seen", [], []],
      ["leader", undefined, undefined],
      ['disk["a"]', 1, 1],
      ["config", { retryMs: 50 }, { retryMs: 50 }],
    ]);
    expect(fields.filter(({ isSetting }) => isSetting).map(({ name }) => name)).toEqual(["config"]);
    expect(fields.filter(({ isUnsynced }) => isUnsynced).map(({ name }) => name)).toEqual(['disk["b"]']);
  });

  test("lists the events that changed a field", () => {
    const listEvents = (index: number) =>
      history.listChanges(fields[index]!).map(({ transition }) => transition.event.number ?? "start");
    expect(listEvents(0)).toEqual(["start", 1, 2]);
    expect(listEvents(5)).toEqual([1]);
  });
});

test("a value that is too long is narrowed to the places that changed", () => {
  const table = { k1: { acks: ["n1"] }, "k 2": { acks: ["n1", "n2"] } };
  const after = { ...table, "k 2": { acks: ["n1", "n2", "n3"] } };
  expect(listDifferences(table, after, 100)).toEqual([{ path: "", before: table, after }]);
  expect(listDifferences(table, after, 15)).toEqual([
    { path: '["k 2"].acks', before: ["n1", "n2"], after: ["n1", "n2", "n3"] },
  ]);
  expect(listDifferences(["first", "second", "third"], ["second", "third"], 10)).toEqual([
    { path: "[0]", before: "first", after: undefined },
  ]);
});

describe("a failing run opens", () => {
  const open = (keys: readonly string[], details: object) => {
    const anomaly = { ...violationOf("a test must fail"), ...details };
    const recording = record(keys, { failure: { message: "", anomaly } });
    const number = findOpeningEvent(recording);
    const handler = findHandler(
      recording,
      recording.events.findLastIndex((event) => event.number === number),
    );
    return {
      number,
      isRejected: describeHandler(recording, handler!).actions.some(({ isRejected }) => isRejected),
    };
  };

  test("on the handler that sent the message which the failure blames", () => {
    const citations = [
      { type: "Ok", key: "a", mark: "too early" },
      { type: "Ok", key: "b" },
    ];
    expect(open(["a", "b", "c"], { citations })).toEqual({ number: 1, isRejected: true });
  });

  test("on the last handler that deals with its subject, without accusing any message", () => {
    expect(open(["a", "b", "b", "c"], { subjects: ["n1", "b"] })).toEqual({ number: 3, isRejected: false });
  });

  test("on the handler of a cited request that got no reply", () => {
    expect(open(["a", "silent", "c"], { citations: [{ type: "Put", key: "silent" }] }).number).toBe(2);
  });
});

test("a handler's remarks account for the effects that a crash prevented, or that weren't recorded", () => {
  const listRemarks = (effectCount: number, appliedCount: number) => {
    const trace = new Trace();
    const row = trace.add("timer", 0, "n1", -1);
    trace.nodes.add("n1");
    trace.effects(row, Array(effectCount).fill({ effect: "sync" }), appliedCount);
    // A harness doesn't give its crash a cause.
    trace.add("crash", 0, "n1", -1);
    return describeHandler(buildRecording(trace), 0).remarks;
  };
  expect(listRemarks(0, 0)).toEqual(["It sends nothing, writes nothing, and sets no timer."]);
  expect(listRemarks(2, 0)).toEqual(["A crash prevents 2 of its 2 effects."]);
  expect(listRemarks(1, 1)).toEqual(["The run didn't record its 1 other effect."]);
});

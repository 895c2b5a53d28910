import { expect, test } from "vitest";
import { scenario } from "#lib/nemesis";
import { type Context, type Node, type NodeId, Simulation, violationOf } from "#lib/sim";
import { applyChanges, buildRecording, formatTraceLines, type Recording, recordRun, Trace } from "#lib/trace";
import { listChanges, shareUnchanged } from "./json-changes.ts";

class Store implements Node<unknown, string> {
  readonly seen = new Map<string, Set<number>>();
  onMessage(ctx: Context<unknown, string>, from: NodeId, message: unknown): void {
    const { value } = message as { value: number };
    this.seen.set(from, new Set([...(this.seen.get(from) ?? []), value]));
    ctx.disk.set("x", value);
    ctx.setTimer("flush", 50);
    ctx.send(from, { type: "Ok" });
    ctx.disk.sync();
    ctx.cancelTimer("flush");
  }
}

const client = {
  onStart(ctx: Context<unknown, unknown>) {
    for (const value of [1, 2]) ctx.send("n1", { type: "Put", value });
  },
  onMessage() {},
};
const puts = scenario<null>({
  name: "00/puts",
  faultsMs: 100,
  healMs: 0,
  build: () => ({ nodes: { n1: () => new Store() }, applications: { c1: client }, completed: () => 1 }),
});
const record = (faults: string) => recordRun(puts, null, { replay: `00/puts:1:${faults}`, untilMs: 90 });
const listKinds = ({ events }: Recording) => events.map(({ kind }) => kind).join(" ");

test("records every effect in order, as plain JSON", () => {
  const recording = record("drop.c1-to-n1.1");
  expect(listKinds(recording)).toBe(
    "start start send send lost message write setTimer send sync cancelTimer message",
  );
  expect(recording.actors).toEqual([
    { id: "n1", kind: "server" },
    { id: "c1", kind: "client" },
  ]);
  expect(recording.events[7]).toMatchObject({ payload: "flush", dueMs: 60, cause: 5 });
  expect(JSON.parse(JSON.stringify(recording))).toStrictEqual(recording);
});

test("stores only what changed in memory, with maps as objects and sets as arrays", () => {
  const changes = record("no-faults").events.flatMap(({ memory }) => memory ?? []);
  expect(changes.at(-1)).toEqual([["seen", "c1", 1], 2]);
  expect(applyChanges({}, changes)).toEqual({ seen: { c1: [1, 2] } });
});

test("records a partition and its healing with their links", () => {
  const events = record("cut.n1-from-c1.30=20").events.filter(({ links }) => links);
  expect(events.map(({ kind, ms, links }) => `${kind} ${ms} ${links?.join(" ")}`)).toEqual([
    "cut 30 n1,c1 c1,n1",
    "heal 50 n1,c1 c1,n1",
  ]);
});

test("includes the disk of a crash only if an unsynced write survived", () => {
  const findCrash = (faults: string) => record(faults).events.find(({ kind }) => kind === "crash");
  expect(findCrash("crash.n1.1")).not.toHaveProperty("disk");
  expect(findCrash("crash.n1.1+survive.n1.0")?.disk).toEqual({ records: { x: 1 }, log: [], logStart: 0 });
});

test("uses the event numbers of text traces, and names the actors of a violation", () => {
  const trace = new Trace();
  const sim = new Simulation({
    seed: 1,
    recorder: trace,
    nodes: { n1: () => new Store(), n2: () => new Store() },
    applications: { c1: client },
  });
  sim.runUntil(30);
  sim.pause("n1");
  sim.reportViolation(violationOf("agreement"), "n2 lacks x");
  const { events, failure } = buildRecording(trace, { failure: { message: "n2 lacks x", about: ["n2"] } });
  const printed = events.filter(({ kind }) => kind === "message" || kind === "violation");
  expect(printed.map(({ number, ms }) => [number, ms])).toEqual(
    formatTraceLines(trace).map(({ number, ms }) => [number, ms]),
  );
  expect(events.filter(({ kind }) => kind === "write").map(({ number }) => number)).toEqual([1, 2]);
  expect(events.at(-2)).toEqual({ kind: "pause", ms: 30, actor: "n1" });
  expect(failure).toEqual({ message: "n2 lacks x", ms: 30, actors: ["n2"], subjects: ["n2"], faults: [] });
});

test("records a single node whose peers are only names", () => {
  const trace = new Trace({ states: true });
  trace.add("message", 5, "n1", trace.add("send", 5, "n2", -1, "n1", {}), "n2", {});
  trace.add("send", 5, "n1", 1, "n1's app", {});
  const recording = buildRecording(trace, { nodes: ["n1"], failure: { message: "Expected a reply" } });
  expect(recording.actors.map(({ kind }) => kind)).toEqual(["server", "peer", "client"]);
  expect(listKinds(recording)).toBe("send message send violation");
  expect(recording.failure?.actors).toEqual(["n1"]);
});

test("rejects the replay string of another scenario", () => {
  expect(() => recordRun(puts, null, { replay: "00/gets:1" })).toThrow("the scenario is 00/puts");
});

test("applying the listed changes reproduces any value", () => {
  const values = [
    {},
    { a: [1, 2, { b: null }] },
    { a: [1] },
    { a: { 0: 1 } },
    JSON.parse('{"__proto__":{"c":1}}'),
  ];
  for (const before of values) {
    expect(shareUnchanged(before, structuredClone(before))).toBe(before);
    for (const after of values)
      expect(JSON.stringify(applyChanges(before, listChanges(before, after)))).toBe(JSON.stringify(after));
  }
});

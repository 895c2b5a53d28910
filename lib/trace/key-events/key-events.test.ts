import { expect, test } from "vitest";
import type { InjectedFault } from "#lib/nemesis";
import { DiskImage, type DiskWrite, violationOf } from "#lib/sim";
import { buildFailureTrace, type FailureTraceOptions, Trace } from "#lib/trace";

/** What a handler does. */
interface Handling {
  readonly cause?: number;
  readonly memory?: object;
  readonly write?: DiskWrite;
  readonly syncs?: boolean;
}

/** A run of the nodes n1, n2 and n3, with one message in each millisecond. */
class ClusterTrace extends Trace {
  #ms = 0;
  readonly #memories = new Map<string, object>();

  constructor() {
    super({ states: true });
    for (const node of ["n1", "n2", "n3"])
      this.state(this.add("start", 0, node, -1), node, {}, new DiskImage());
  }

  /** Delivers a message, and returns the row of its arrival. */
  deliver(
    from: string,
    to: string,
    message: object,
    { cause = -1, memory, write, syncs = true }: Handling = {},
  ): number {
    const ms = ++this.#ms;
    const row = this.add("message", ms, to, this.add("send", ms, from, cause, to, message), from, message);
    if (write) this.add("write", ms, to, row, undefined, write);
    if (write && syncs) this.add("sync", ms, to, row);
    this.#memories.set(to, { ...this.#memories.get(to), ...memory });
    this.state(row, to, this.#memories.get(to), new DiskImage());
    return row;
  }

  lose(from: string, to: string, message: object): void {
    const ms = ++this.#ms;
    this.add(
      "lost",
      ms,
      to,
      this.add("send", ms, from, -1, to, message),
      from,
      message,
      "lost by the network",
    );
  }

  /** Adds events that change n1's memory and have nothing to do with the failure. */
  addRoutine(count = 20): void {
    for (let i = 0; i < count; i++) {
      const tick = this.#ms;
      this.deliver("n3", "n1", { type: "Tick", tick }, { memory: { tick: `at ${tick}` } });
    }
  }

  /** Ends the run with a violation by the event in `row`, or else with a stall, and returns its abridged trace. */
  explain(row: number | "stall", subjects: string[] = [], options: FailureTraceOptions = {}): string {
    this.add("violation", this.#ms, "", row === "stall" ? -1 : row, undefined, undefined, "It failed");
    const { rule, ...rest } = violationOf("it works");
    const anomaly = {
      ...rest,
      rule: row === "stall" ? { ...rule, class: "progress" as const } : rule,
      subjects,
    };
    // With so little room, only the rules can add an event.
    return buildFailureTrace(this, { failure: { anomaly }, maxHeight: 1, ...options }).lines.join("\n");
  }
}

const set = (key: string, value: string): DiskWrite => ({ write: "set", records: { [key]: value } });
const remove = (key: string): DiskWrite => ({ write: "delete", records: [key], set: {} });
const drop = (entity: string): InjectedFault => ({ kind: "drop", entity, count: 0, value: 1 });

test("a fault is shown, however long before the failure it happened", () => {
  const trace = new ClusterTrace();
  trace.lose("n2", "n3", { type: "Commit" });
  trace.addRoutine();
  const last = trace.deliver("n3", "n1", { type: "Abort" });
  expect(trace.explain(last, [], { injectedFaults: [drop("n2>n3")] })).toMatch(/Commit +✗ lost/);
});

test("of dozens of faults, only the last few are shown", () => {
  const trace = new ClusterTrace();
  const clients = Array.from({ length: 24 }, (_, i) => `c${i}`);
  for (const client of clients) trace.lose(client, "n1", { type: "Put" });
  const last = trace.deliver("n3", "n1", { type: "Abort" });
  const text = trace.explain(last, [], { injectedFaults: clients.map((client) => drop(`${client}>n1`)) });
  expect(text.match(/c\d+(?= ⇢)/g)).toEqual(["c20", "c21", "c22", "c23"]);
});

test("the write and the deletion of the subject's record are shown, and not those of another", () => {
  const trace = new ClusterTrace();
  trace.deliver("n2", "n1", { type: "Vote" }, { write: set("commit/t-1", "yes") });
  trace.deliver("n2", "n1", { type: "Vote" }, { write: set("commit/t-10", "yes") });
  trace.deliver("n2", "n1", { type: "Ack" }, { write: remove("commit/t-1") });
  trace.addRoutine();
  trace.deliver("n2", "n1", { type: "Ack" }, { write: remove("commit/t-10"), memory: { count: 1 } });
  const cause = trace.deliver("n3", "n1", { type: "Inquire", id: "t-1" });
  const text = trace.explain(trace.deliver("n1", "n3", { type: "Abort", id: "t-1" }, { cause }), ["t-1"]);
  expect(text).toMatch(/writes commit\/t-1 .*deletes commit\/t-1,/s);
  expect(text).not.toContain("t-10");
});

test("the unsynced write of the node that answered is shown, and not another node's", () => {
  const trace = new ClusterTrace();
  const write: DiskWrite = { write: "append", entry: "x" };
  const cause = trace.deliver("c1", "n1", { type: "Propose" });
  for (const node of ["n2", "n3"])
    trace.deliver("n1", node, { type: "Append" }, { cause, write, syncs: false });
  trace.addRoutine();
  const text = trace.explain(trace.deliver("n1", "n2", { type: "Append" }, { cause }));
  expect(text.match(/n\d appends/g)).toEqual(["n2 appends"]);
});

test("the vote before the one that completed a quorum is shown, with the handler that cast it", () => {
  const trace = new ClusterTrace();
  trace.deliver("c1", "n1", { type: "Campaign" }, { memory: { votes: new Set(["n1"]) } });
  const cause = trace.deliver("n1", "n2", { type: "RequestVote" });
  trace.deliver("n2", "n1", { type: "Vote" }, { cause, memory: { votes: new Set(["n1", "n2"]) } });
  trace.addRoutine();
  const last = trace.deliver(
    "n3",
    "n1",
    { type: "Vote" },
    { memory: { votes: new Set(["n1", "n2", "n3"]) } },
  );
  expect(trace.explain(last)).toMatch(/n1 → n2 +RequestVote.*n2 → n1 +Vote/s);
});

test("a stall shows the last change to the entry of the peer that fell behind, and the first futile retry", () => {
  const trace = new ClusterTrace();
  trace.deliver("n3", "n1", { type: "Ack" }, { memory: { matchIndex: { n2: 0, n3: 0 } } });
  trace.deliver("n2", "n1", { type: "StaleAck" }, { memory: { matchIndex: { n2: 7, n3: 0 } } });
  for (let index = 1; index <= 20; index++) {
    trace.deliver("n2", "n1", { type: "Reject", index });
    trace.deliver("n3", "n1", { type: "Ack", index }, { memory: { matchIndex: { n2: 7, n3: index } } });
  }
  expect(trace.explain("stall")).toMatch(/StaleAck +matchIndex.n2: 0 → 7.*Reject index = 1\b/s);
});

test("a stall that names a peer shows the last change to its entry, even if nothing else has moved on", () => {
  const trace = new ClusterTrace();
  trace.deliver("n3", "n1", { type: "Ack" }, { memory: { matchIndex: { n2: 0, n3: 0 } } });
  trace.deliver("n2", "n1", { type: "StaleAck" }, { memory: { matchIndex: { n2: 7, n3: 0 } } });
  trace.deliver("n2", "n1", { type: "Reject" });
  trace.addRoutine();
  expect(trace.explain("stall", ["n2"])).toContain("StaleAck");
});

test("a stall shows the write of a record that stayed as it was while later ones moved on", () => {
  const trace = new ClusterTrace();
  trace.deliver("n1", "n2", { type: "Prepare" }, { write: set("transaction/t0", "prepared") });
  for (let i = 1; i <= 20; i++)
    for (const state of ["prepared", "aborted"])
      trace.deliver("n1", "n3", { type: "Step" }, { write: set(`transaction/t${i}`, state) });
  expect(trace.explain("stall")).toContain("n2 writes transaction/t0 = prepared");
});

test("a message that is in flight between nodes is shown only if it is about a subject", () => {
  const explain = (subject: string) => {
    const trace = new ClusterTrace();
    trace.addRoutine(40);
    const last = trace.deliver("n3", "n1", { type: "Vote", keys: ["k1", "k2"] });
    trace.add("send", 41, "n1", last, "n2", { type: "Commit", key: "k1" });
    return trace.explain(last, [subject], { maxHeight: 15 });
  };
  expect(explain("k1")).toContain("still in flight");
  expect(explain("k2")).not.toContain("still in flight");
});

test("the compaction that dropped the subject's log entry is shown, although it wasn't synced and didn't name it", () => {
  const trace = new ClusterTrace();
  trace.deliver("n2", "n1", { type: "Vote" }, { write: { write: "append", entry: { commit: "t-1" } } });
  trace.deliver("n2", "n1", { type: "Tidy" }, { write: { write: "dropHead", index: 1 }, syncs: false });
  trace.deliver("n2", "n1", { type: "Vote" }, { write: { write: "append", entry: { commit: "t-2" } } });
  trace.addRoutine();
  expect(trace.explain(trace.deliver("n3", "n1", { type: "Inquire", id: "t-1" }), ["t-1"])).toContain("Tidy");
});

test("a vote that outlived a new term is shown, with the handler that kept it", () => {
  const trace = new ClusterTrace();
  trace.deliver("n2", "n1", { type: "Vote", term: 1 }, { memory: { first: true } });
  trace.deliver("n2", "n1", { type: "Campaign", term: 2 }, { write: set("term", "2") });
  trace.addRoutine();
  const last = trace.deliver("n3", "n1", { type: "Vote", term: 2 }, { memory: { second: true } });
  expect(trace.explain(last, ["t-1"])).toMatch(/Vote term = 1.*Campaign/s);
});

test("the reply that last changed what is known about a stuck node is shown, although no field is named after that node", () => {
  const trace = new ClusterTrace();
  trace.deliver("n2", "n1", { type: "Reply", hint: 3 }, { memory: { match: 3 } });
  for (let i = 0; i < 20; i++)
    trace.deliver("n2", "n1", { type: "Reply", hint: 2 }, { memory: { heardAt: i } });
  trace.deliver("n1", "n2", { type: "Append" });
  expect(trace.explain("stall", ["n2"])).toContain("hint = 3");
});

test("a handler that was told of the subject and did nothing is shown if there is room, and routine handlers don't crowd it out", () => {
  const trace = new ClusterTrace();
  trace.addRoutine();
  trace.deliver("n2", "n3", { type: "Store", key: "x" });
  trace.deliver("n1", "n3", { type: "Read", key: "x" });
  trace.addRoutine();
  const text = trace.explain(trace.deliver("n3", "n1", { type: "Missing", key: "x" }), ["x"], {
    maxHeight: 4,
  });
  expect(text).toContain("Store key = x");
});

import { expect, test } from "vitest";
import { History } from "#lib/history";
import { DiskImage, violationOf } from "#lib/sim";
import { buildFailureTrace, type FailureTraceOptions, Trace } from "#lib/trace";

/** A trace in which clients talk to the nodes n1 and n2. */
class SampleTrace extends Trace {
  #ms = 0;

  /** Adds a message that arrives 1 ms after the last one, and returns the row of its arrival. */
  send(from: string, to: string, message: object, { cause = -1, isLost = false, memory = {} } = {}): number {
    const ms = ++this.#ms;
    const sent = this.add("send", ms, from, cause, to, message);
    const row = this.add(
      isLost ? "lost" : "message",
      ms,
      to,
      sent,
      from,
      message,
      isLost ? "lost" : undefined,
    );
    if (/^n\d$/.test(to)) this.state(row, to, memory, new DiskImage());
    this.effects(row, [], 0);
    return row;
  }

  addPuts(key: string, count: number): void {
    for (let value = 0; value < count; value++) this.send("c1", "n1", { type: "Put", key, value });
  }

  /** Ends the run with a violation that no single event caused. */
  fail(message = "It failed"): this {
    this.add("violation", this.#ms, "", -1, undefined, undefined, message);
    return this;
  }

  explain(subjects: string[], options: FailureTraceOptions = {}): string {
    const failure = { anomaly: { ...violationOf("it works"), subjects }, ...options.failure };
    return buildFailureTrace(this, { ...options, failure }).lines.join("\n");
  }
}

test("a run of 30 events is shown whole, and a longer one is abridged", () => {
  const trace = new SampleTrace();
  trace.addPuts("k7", 1);
  trace.addPuts("k8", 29);
  expect(trace.explain(["k7"]).match(/Put key/g)).toHaveLength(30);
  trace.addPuts("k8", 1);
  expect(trace.explain(["k7"])).toContain("of 31 events omitted");
});

test("the first and the last use of a subject are shown, however much happened afterward", () => {
  const trace = new SampleTrace();
  trace.addPuts("k7", 2);
  trace.addPuts("k8", 500);
  expect(trace.explain(["k7"]).match(/key = k7/g)).toHaveLength(2);
  expect(trace.explain([])).not.toContain("k7");
});

test("an operation is found although its client shares an application with others", () => {
  const trace = new SampleTrace();
  trace.send("n1's app", "n1", { type: "Submit" });
  trace.send("n1", "n1's app", { type: "Result" });
  trace.addPuts("k8", 100);
  const history = History.of([["ann", null, 1, 2]]);
  expect(trace.fail().explain([], { history, failure: { operations: [0] } })).toMatch(/Submit.*Result$/s);
});

test("an unanswered operation is shown with the end of the run", () => {
  const trace = new SampleTrace();
  trace.send("c2", "n1", { type: "Submit" });
  trace.addPuts("k8", 100);
  const history = History.of([["c2", null, 1, null]]);
  expect(trace.fail().explain([], { history, failure: { operations: [0] } })).toMatch(/Submit.*value = 99/s);
});

test("the message has no influence on the trace", () => {
  const explain = (message: string) => {
    const trace = new SampleTrace();
    trace.addPuts("k7", 30);
    trace.addPuts("k8", 30);
    return trace.fail(message).explain(["k8"]);
  };
  expect(explain("k7 was lost at 3 ms")).toBe(explain("k8 was lost"));
});

test("a long message keeps the entry that the failure names", () => {
  const trace = new SampleTrace();
  trace.send("c1", "n1", {
    type: "Append",
    entries: Array.from({ length: 30 }, (_, i) => ({ key: `k${i}`, value: i })),
  });
  expect(trace.explain(["k20"])).toContain("Append entries = […, { key: k20, value: 20 }, …]");
});

test("a reply is shown with its request, and with the earlier event that has the same key", () => {
  const trace = new SampleTrace();
  trace.addPuts("k7", 1);
  trace.addPuts("k8", 100);
  const cause = trace.send("c2", "n1", { type: "Get", key: "k7" });
  trace.addPuts("k9", 100);
  trace.send("n1", "c2", { type: "GetReply", value: null }, { cause });
  expect(trace.explain([])).toMatch(/Put key = k7.*Get key = k7.*GetReply/s);
});

test("a history's witnesses are shown, and nothing that happened after them", () => {
  const trace = new SampleTrace();
  const history = new History<object, null>();
  trace.addPuts("k8", 50);
  const cause = trace.send("c2", "n1", { type: "Get", key: "k7" });
  trace.send("n1", "c2", { type: "GetReply", value: null }, { cause });
  history.complete(history.invoke("c2", { key: "k7" }, 51), "ok", 52, null);
  trace.addPuts("k9", 50);
  const text = trace.fail().explain([], { history, failure: { operations: [0] } });
  expect(text).toMatch(/Get key = k7\n.*GetReply value = null$/);
});

test("a run that is stuck shows each node's last event", () => {
  const trace = new SampleTrace();
  trace.send("c1", "n2", { type: "Get", key: "x" });
  trace.addPuts("k8", 50);
  expect(trace.fail().explain([])).toMatch(/c1 → n2 {2}Get key = x.*value = 49$/s);
});

test("retries, series of losses and broadcasts are folded, but a duplicate after a crash is not", () => {
  const trace = new SampleTrace();
  for (let i = 0; i < 3; i++) trace.send("c1", "n1", { type: "Get", key: "x" });
  for (let until = 0; until < 10; until++) trace.send("n1", "n2", { type: "Grant", until }, { isLost: true });
  for (const to of ["p1", "p2", "p3"]) trace.add("message", 14, to, -1, "n1", { type: "Commit" });
  trace.add("crash", 14, "n1", -1);
  trace.send("c1", "n1", { type: "Get", key: "x" });
  trace.endMs = 500;
  expect(trace.explain([], { maxHeight: 8 }).split("\n")).toEqual([
    "  1   1 ms  c1 → n1  Get key = x (×3, until 3 ms)",
    "  4   4 ms  n1 ⇢ n2  Grant until = 0 (×10, until 13 ms)  ✗ lost",
    " 14  14 ms  n1 → p1  Commit (also to p2, p3)",
    " 17  14 ms  n1       ✗ crashes",
    " 18  14 ms  c1 → n1  Get key = x",
    "     Nothing more has happened by 500 ms.",
  ]);
});

test("a partition that no line shows is described", () => {
  const trace = new SampleTrace();
  for (const node of ["n1", "n2", "n3"]) trace.send("c1", node, { type: "Get", key: node });
  const links = ["n1 n3", "n2 n3", "n3 n1", "n3 n2"].map((link) => link.split(" ") as [string, string]);
  for (const [actor, peer] of links) trace.annotate({ kind: "block", ms: 2, actor, peer });
  expect(trace.explain([])).toContain("From 2 ms on, n3 is partitioned from n1, n2.");
  for (const [actor, peer] of links) trace.annotate({ kind: "unblock", ms: 3, actor, peer });
  expect(trace.explain([])).toContain("From 2 to 3 ms, n3 is partitioned");
});

test("a subject that never occurs is pointed out, but a compound one is found by its pieces", () => {
  const trace = new SampleTrace();
  trace.send("c1", "n1", { type: "Prepare", ballot: { round: 3, node: "p1" } });
  expect(trace.explain(["3.p1", "n9"])).toContain("No event mentions n9.");
});

test("a clock that is uncertain is described", () => {
  const trace = new SampleTrace();
  trace.clock(trace.send("c1", "n1", { type: "Get" }), -300, 10);
  expect(trace.explain([])).toContain(
    "At 1 ms, n1's clock is 300 ms behind, and gives the interval [-599, 1].",
  );
});

test("a long value costs a message none of its other fields, and an envelope gives way to its contents", () => {
  const trace = new SampleTrace();
  const body = { type: "Get", key: "k7" };
  const requests = Array.from({ length: 9 }, () => ({
    caller: "a gateway with a long name",
    attempt: 1,
    body,
  }));
  trace.send("c1", "n1", { type: "Request", requests, term: 4 });
  expect(trace.explain([])).toMatch(/requests = \[\{ type: Get, key: k7 \}, ….*\], term = 4$/);
});

test("an event shows what it changed in memory, and a restart what the node forgot", () => {
  const trace = new SampleTrace({ states: true });
  const create = () => ({ role: "follower", votes: [] as string[], locks: new Map<string, number>() });
  const memory = create();
  trace.state(trace.add("start", 0, "n1", -1), "n1", memory, new DiskImage());
  Object.assign(memory, { role: "candidate", votes: ["p1"], locks: new Map([["k1", Number.NaN]]) });
  trace.send("p1", "n1", { type: "Vote" }, { memory });
  memory.votes.push("p1");
  trace.send("p1", "n1", { type: "Vote" }, { memory });
  trace.send("p2", "n1", { type: "Vote" }, { memory });
  trace.state(trace.add("crash", 3, "n1", -1), "n1", undefined, new DiskImage());
  trace.state(trace.add("restart", 3, "n1", -1), "n1", { ...memory, locks: new Map() }, new DiskImage());
  // This handler throws, so it reports no effects.
  trace.add("timer", 4, "n1", -1, undefined, "tick");
  const configs = new Map([["n1", { members: ["n1"], hash: Math.abs }]]);
  expect(trace.explain([], { configs }).split("\n")).toEqual([
    "     Setup: members = [n1]",
    "  1  1 ms  p1 → n1  Vote  role: follower → candidate, votes gains p1, locks[k1] = NaN",
    "  2  2 ms  p1 → n1  Vote  votes gains p1",
    "  3  3 ms  p2 → n1  Vote  no effect",
    "  4  3 ms  n1       ✗ crashes",
    "  5  3 ms  n1       restarts  n1's memory, compared with before the crash: locks[k1] is removed",
    "  6  4 ms  n1       timer tick",
  ]);
});

test("a reply from a timer is shown with the message that allowed it and the restart, but without noise", () => {
  const trace = new SampleTrace({ states: true });
  const memory = { unconfirmed: new Set(["k7"]) };
  for (const node of ["n1", "n2", "n3"]) trace.add("crash", 0, node, -1);
  trace.add("fault", 0, "n3", -1, undefined, undefined, "the clock of n3 jumps");
  for (const node of ["n2", "n1"]) trace.add("restart", 0, node, -1);
  trace.send("c1", "n1", { type: "Put", key: "k7" }, { memory });
  memory.unconfirmed.clear();
  trace.send("n2", "n1", { type: "Confirm" }, { memory });
  for (let value = 0; value < 40; value++) {
    trace.send("c2", "n2", { type: "Put", key: "k8", value });
    trace.send("c2", "n1", { type: "Put", key: "k8", value }, { memory: { ...memory, value } });
    trace.send("n2", "n1", { type: "Heartbeat" }, { memory: { ...memory, value } });
  }
  trace.send(
    "n1",
    "c1",
    { type: "PutReply", key: "k7" },
    { cause: trace.add("timer", 122, "n1", -1, undefined, "tick") },
  );
  const text = trace.explain(["k7"]);
  expect(text).toMatch(/crashes \(also n2, n3\).*restarts \(also n1\).*Confirm {2}unconfirmed loses k7/s);
  expect(text).not.toMatch(/Heartbeat|clock/);
});

test("a long write keeps its sync, and a second answer is pointed out", () => {
  const trace = new SampleTrace();
  const cause = trace.send("c1", "n1", { type: "Prepare" });
  const records = { txn: { id: "t1", a: "a".repeat(60), b: "b".repeat(60) } };
  trace.add("write", 1, "n1", cause, undefined, { write: "set", records });
  trace.add("sync", 1, "n1", cause);
  trace.send("n1", "c1", { type: "Vote", yes: false }, { cause });
  trace.add("violation", 3, "", trace.send("n1", "c1", { type: "Vote", yes: true }, { cause }));
  expect(trace.explain(["t1"])).toMatch(/syncs\n.*already sent the Vote in event 2 {2}← violation$/s);
});

test("a handler that writes more subjects than its line has room for still names each of them", () => {
  const trace = new SampleTrace();
  const cause = trace.send("c1", "n1", { type: "Repair" });
  const moves = [1, 2, 3, 4, 5, 6, 7].map((i) => `move${i}`);
  for (const [i, id] of moves.entries()) {
    const records = { [`group${i}`]: { id, from: "a".repeat(60), to: "b".repeat(60) } };
    trace.add("write", 1, "n1", cause, undefined, { write: "set", records });
  }
  const text = trace.fail().explain(moves);
  expect(moves.filter((id) => !text.includes(id))).toEqual([]);
  expect(text).toMatch(/id: move1.*… {2}its writes also mention move[2-6].* and move7/);
  expect(trace.explain(["move7"])).not.toContain("also mention");
});

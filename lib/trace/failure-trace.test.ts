import { expect, test } from "vitest";
import { type InjectedFault, run, scenario } from "#lib/nemesis";
import { type Context, type Node, type NodeId, violationOf } from "#lib/sim";
import { buildFailureTrace, formatTrace, Trace } from "#lib/trace";

type Message =
  | { type: "Put"; key: string; value: number; note: string }
  | { type: "PutReply"; key: string }
  | { type: "Get"; key: string }
  | { type: "GetReply"; key: string; value: number | null };
type Exercise = { Store: new () => Node<Message, "rest"> };

/** A buggy store that acknowledges a write before syncing it. */
class Store implements Node<Message, "rest"> {
  count = 0;
  /** A helper object, which the summary of final states should leave out. */
  helper = { count: 0, next: () => 1 };
  onStart(ctx: Context<Message, "rest">): void {
    ctx.setTimer("rest", 90);
  }
  onMessage(ctx: Context<Message, "rest">, from: NodeId, message: Message): void {
    const { type, key } = message;
    if (type === "Put") {
      this.count++;
      this.helper.count++;
      ctx.disk.set({ [`row/${key}`]: { key, value: message.value }, "last writer of this store": from });
      ctx.send(from, { type: "PutReply", key });
      ctx.disk.sync();
    } else if (type === "Get") {
      const row = ctx.disk.get<{ value: number }>(`row/${key}`);
      ctx.send(from, { type: "GetReply", key, value: row?.value ?? null });
    }
  }
  onTimer(ctx: Context<Message, "rest">): void {
    ctx.send("n2", { type: "PutReply", key: "z" });
  }
}

const note = "a long note that nobody needs to read, and which makes every line too wide for a screen";

/** Each client writes x and y and later reads x. c1 talks to n1, and c2 talks to n2. */
const storeScenario = scenario<Exercise>({
  name: "00/store",
  faults: [],
  faultsMs: 1000,
  healMs: 1000,
  build() {
    let lost: string | undefined;
    const client = (server: NodeId) => ({
      onStart(ctx: Context<unknown, unknown>) {
        ctx.send(server, { type: "Put", key: "x", value: 7, note });
        ctx.send(server, { type: "Put", key: "y", value: 8, note });
        ctx.setTimer("read", 990);
      },
      onTimer: (ctx: Context<unknown, unknown>) => ctx.send(server, { type: "Get", key: "x" }),
      onMessage(_ctx: Context<unknown, unknown>, from: NodeId, message: unknown) {
        const { type, value } = message as { type: string; value: number };
        if (type === "GetReply" && value !== 7) lost ??= `${from} has lost x = 7`;
      },
    });
    return {
      nodes: { n1: (impl) => new impl.Store(), n2: (impl) => new impl.Store() },
      applications: { c1: client("n1"), c2: client("n2") },
      invariants: [
        { anomaly: violationOf("nothing is lost"), onEvent: () => lost && { text: lost, about: ["x"] } },
      ],
      eventually: [{ anomaly: violationOf("it ends"), check: () => "it has not ended" }],
      completed: () => 1,
    };
  },
});

function recordRun(faults: InjectedFault[]): { trace: Trace; faults: InjectedFault[] } {
  const trace = new Trace({ states: true });
  run(storeScenario, { Store }, { seed: 1, injectedFaults: faults, recorder: trace });
  return { trace, faults };
}

const fault = (kind: string, entity: string, count: number, value = 1): InjectedFault => ({
  kind,
  entity,
  count,
  value,
});

test("reports the faults, the events that led to the violation, and the final states", () => {
  // n1's handlers are numbered 0 (start), 1 (Put x) and 2 (Put y).
  const { trace, faults } = recordRun([fault("crash", "n1", 1, 2)]);
  expect(buildFailureTrace(trace, { about: ["x"], faults })).toEqual({
    events: [1, 2, 4, 6, 7, 11, 16, 17, 18, 20],
    faults: [
      "n1 crashes at 10 ms, after 2 of the 3 effects of its Put handler, having sent PutReply key = x to c1, and restarts at 210 ms",
    ],
    lines: [
      '  1     10 ms  c1 → n1  Put key = x, value = 7, note = "a long note that nobody need…  n1 writes row/x = { key: x, value: 7 }, last writer of this store = c1',
      "  2     10 ms  n1       ✗ crashes after 2 of the 3 effects of its handler",
      '  4     10 ms  c2 → n2  Put key = x, value = 7, note = "a long note that nobody need…  n2 writes row/x = { key: x, value: 7 }, last writer of this store = c2, syncs',
      "  6     20 ms  n1 → c1  PutReply key = x",
      "  7     20 ms  n2 → c2  PutReply key = x",
      " 11    210 ms  n1       restarts",
      " 16   1000 ms  c1 → n1  Get key = x",
      " 17   1000 ms  c2 → n2  Get key = x",
      " 18   1000 ms  n2 ⇢ c2  GetReply key = x, value = 7                                    still in flight",
      " 20   1010 ms  n1 → c1  GetReply key = x, value = null                                 ← invariant violated",
    ],
    finalStates: [
      "n1 final state: count = 0",
      "n2 final state: count = 2; on disk: row/x = { key: x, value: 7 }",
    ],
  });
});

test("keeps the order of the full trace despite delays and clock faults", () => {
  const { trace, faults } = recordRun([
    fault("crash", "n1", 1, 2),
    fault("delay", "c2>n2", 0, 400),
    fault("dup", "c2>n2", 1, 300),
    fault("skew", "n1", 0, 70),
    fault("jump", "n2", 1, -200),
  ]);
  const { lines } = buildFailureTrace(trace, { about: ["x", "y"], faults });
  const times = lines.map((line) => Number(/^ *\d+ +(\d+) ms/.exec(line)?.[1]));
  expect(times.length).toBeGreaterThan(10);
  expect(times).toEqual(times.toSorted((a, b) => a - b));
  // A line starts with the same number, time, participants and message as in the whole trace.
  const getPrefix = (line: string) => line.trim().split(/ +/).slice(0, 7).join(" ");
  const replayed = formatTrace(trace).map(getPrefix);
  const filtered = formatTrace(trace, { about: ["y"] }).slice(1);
  for (const line of [...lines, ...filtered].filter((line) => !line.includes("✗")))
    expect(replayed).toContain(getPrefix(line));
});

test("shows only the causal past when there is no subject", () => {
  const { trace, faults } = recordRun([fault("crash", "n1", 1, 2)]);
  const { lines } = buildFailureTrace(trace, { faults });
  expect(lines.length).toBeGreaterThan(4);
  expect(lines.join("\n")).not.toContain("c2");
});

test("shows the delivery of messages that were sent from the causal past", () => {
  const { trace, faults } = recordRun([fault("crash", "n1", 1, 2)]);
  expect(buildFailureTrace(trace, { faults }).lines.join("\n")).toContain("n1 → n2  PutReply key = z");
});

test("includes the causal past of earlier events that are part of the violation", () => {
  const { trace, faults } = recordRun([fault("crash", "n1", 1, 2)]);
  const rows = [...trace.rows()].filter(({ kind }) =>
    ["start", "restart", "crash", "message", "timer"].includes(kind),
  );
  const stored = rows.findIndex(({ kind, actor }) => kind === "message" && actor === "n2");
  const { lines } = buildFailureTrace(trace, { faults, earlier: [stored] });
  expect(buildFailureTrace(trace, { faults }).lines.join("\n")).not.toContain("c2 → n2");
  expect(lines.join("\n")).toContain("c2 → n2  Put key = x, value = 7");
});

test("shows every node's last event for a liveness failure", () => {
  const trace = new Trace();
  trace.add("message", 1, "n2", -1, "c1", { type: "Get", key: "x" });
  for (let i = 0; i < 50; i++) trace.add("message", 2 + i, "n1", -1, "c1", { type: "Put", key: `k${i}` });
  trace.add("violation", 60, "", -1, undefined, undefined, "c1 has no answer");
  const { lines } = buildFailureTrace(trace, { isLiveness: true, maxLines: 4 });
  expect(lines.map((line) => line.slice(0, 34))).toEqual([
    "     … 48 of 52 lines omitted",
    "  1      1 ms  c1 → n2  Get key = ",
    " 50     50 ms  c1 → n1  Put key = ",
    " 51     51 ms  c1 → n1  Put key = ",
    " 52     60 ms           ✗ c1 has n",
  ]);
});

test.each([
  ["drop", "the 2nd message from c1 to n1, Put key = y, value = 8, …, is lost"],
  [
    "delay",
    "the 2nd message from c1 to n1, Put key = y, value = 8, …, is delayed by 40 ms and arrives at 50 ms",
  ],
  [
    "dup",
    "the 2nd message from c1 to n1, Put key = y, value = 8, …, is duplicated and arrives at 10 and 50 ms",
  ],
])("describes a %s fault on a message", (kind, text) => {
  const { trace, faults } = recordRun([fault(kind, "c1>n1", 1, 40)]);
  expect(buildFailureTrace(trace, { faults }).faults).toEqual([text]);
});

test("describes all losses on a link in one sentence", () => {
  const { trace, faults } = recordRun([
    fault("drop", "c1>n1", 2),
    fault("delay", "c1>n1", 0, 40),
    fault("drop", "c2>n2", 1),
    fault("drop", "c1>n1", 1),
  ]);
  expect(buildFailureTrace(trace, { faults }).faults).toEqual([
    "the 1st message from c1 to n1, Put key = x, value = 7, …, is delayed by 40 ms and arrives at 50 ms",
    "the 2nd and 3rd messages from c1 to n1 are lost",
    "the 2nd message from c2 to n2, Put key = y, value = 8, …, is lost",
  ]);
});

test("merges consecutive partitions and orders faults by when they took effect", () => {
  const { trace, faults } = recordRun([
    fault("pause", "n2", 1, 30),
    fault("partition", "all", 0),
    fault("partition", "all", 1),
    fault("one-way", "all", 3),
    fault("partial", "all", 3),
    fault("slow", "n2", 2, 15),
    fault("jump", "n1", 3, -40),
    fault("skew", "n1", 0, 7),
    fault("skip", "c1", 0),
  ]);
  expect(buildFailureTrace(trace, { faults, isLiveness: true }).faults).toEqual([
    "the clock of n1 is 7 ms off",
    "n1 | n2, c1, c2 cannot reach each other from 0 to 500 ms",
    "n2 is paused for 30 ms, at 250 ms",
    "messages to n2 take 15 ms longer from 500 to 750 ms",
    "n1 cannot reach n2 from 750 to 1000 ms",
    "n1 and n2 cannot reach each other from 750 to 1000 ms",
    "the clock of n1 jumps by -40 ms, at 750 ms",
  ]);
});

test("lists the unsynced writes that survived a crash", () => {
  const { trace, faults } = recordRun([
    fault("crash", "n1", 1, 2),
    fault("survive", "n1", 0),
    fault("down", "n1", 0, 30),
  ]);
  expect(buildFailureTrace(trace, { faults, isLiveness: true }).faults).toEqual([
    "n1 crashes at 10 ms, after 2 of the 3 effects of its Put handler, having sent PutReply key = x to c1, keeping unsynced writes (row/x, …), and restarts at 40 ms",
  ]);
});

test("limits repeated lines and ends with the violation for a liveness failure", () => {
  const trace = new Trace();
  for (let i = 0; i < 50; i++) trace.add("lost", i, "n1", -1, "c1", { type: "Get", key: "x" }, "n1 is down");
  trace.add("violation", 50, "", -1, undefined, undefined, "c1 has no answer");
  expect(buildFailureTrace(trace, { isLiveness: true }).lines).toEqual([
    "  1      0 ms  c1 ⇢ n1  Get key = x  ✗ n1 is down",
    "  2      1 ms  c1 ⇢ n1  Get key = x  ✗ n1 is down",
    " 51     50 ms           ✗ c1 has no answer",
  ]);
});

test("keeps the faults and the last lines of a long trace", () => {
  const { trace, faults } = recordRun([fault("crash", "n1", 0, 0)]);
  const { lines } = buildFailureTrace(trace, { faults, maxLines: 6 });
  expect(lines.length).toBe(7);
  expect(lines[0]).toMatch(/^ {5}… \d+ of \d+ lines omitted$/);
  expect(lines.join("\n")).toContain("n1       ✗ crashes");
  expect(lines.at(-1)).toContain("← invariant violated");
});

test("prefers lines that the message mentions, then the last two of each kind", () => {
  const trace = new Trace();
  let last = -1;
  for (let i = 0; i < 50; i++) {
    const message = { type: i % 2 === 0 ? "Put" : "Get", key: i === 7 ? "seats" : "k", request: i };
    last = trace.add("message", i, "n1", -1, "c1", message);
  }
  const text = "n1 has lost seats, which c1 put with request 23 and read at 31 ms";
  trace.add("violation", 49, "", last, undefined, undefined, text);
  const { lines } = buildFailureTrace(trace, { about: ["Put", "Get"] });
  expect(lines.slice(1).map((line) => Number(line.slice(5, 10)))).toEqual([7, 23, 31, 45, 46, 47, 48, 49]);
  expect(lines[1]).toContain("key = seats");
});

test("shows the last retries of each kind for a liveness failure", () => {
  const trace = new Trace();
  const first = trace.add("message", 1, "n2", -1, "c1", { type: "Get", key: "x" });
  trace.add("message", 2, "c1", first, "n2", { type: "GetReply", key: "x" });
  for (let i = 0; i < 50; i++) trace.add("message", 3 + i, "n1", -1, "c1", { type: "Put", key: `k${i}` });
  trace.add("violation", 60, "", -1, undefined, undefined, "c1 has no answer");
  const { lines } = buildFailureTrace(trace, { isLiveness: true });
  expect(lines.map((line) => line.slice(0, 38).trimEnd())).toEqual([
    "     … 47 of 53 lines omitted",
    "  1      1 ms  c1 → n2  Get key = x",
    "  2      2 ms  n2 → c1  GetReply key =",
    " 50     50 ms  c1 → n1  Put key = k47",
    " 51     51 ms  c1 → n1  Put key = k48",
    " 52     52 ms  c1 → n1  Put key = k49",
    " 53     60 ms           ✗ c1 has no an",
  ]);
});

test("stops at the last time that the message mentions when the check ran at the end", () => {
  const trace = new Trace();
  for (let i = 0; i < 50; i++) trace.add("message", i, "n1", -1, "c1", { type: "Put", key: `k${i}` });
  trace.add("violation", 60, "", -1, undefined, undefined, "c1 read more at 9 ms, and then less at 20 ms");
  const { lines } = buildFailureTrace(trace, { maxLines: 5 });
  expect(lines.map((line) => line.slice(0, 38).trimEnd())).toEqual([
    "     … 46 of 51 lines omitted",
    " 10      9 ms  c1 → n1  Put key = k9",
    " 19     18 ms  c1 → n1  Put key = k18",
    " 20     19 ms  c1 → n1  Put key = k19",
    " 21     20 ms  c1 → n1  Put key = k20",
    " 51     60 ms           ✗ c1 read more",
  ]);
});

test("no event or note is wider than 100 columns", () => {
  const { trace, faults } = recordRun([fault("crash", "n1", 1, 2)]);
  for (const line of buildFailureTrace(trace, { faults, isLiveness: true }).lines)
    expect(line.split(/ {2,}/).filter(({ length }) => length > 100)).toEqual([]);
});

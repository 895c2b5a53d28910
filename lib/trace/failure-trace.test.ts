import { expect, test } from "vitest";
import { type InjectedFault, run, scenario } from "#lib/nemesis";
import { type Context, type Node, type NodeId, violationOf } from "#lib/sim";
import { buildFailureTrace, type FailureTraceOptions, formatTrace, Trace } from "#lib/trace";

type Message =
  | { type: "Put"; key: string; value: number; note: string }
  | { type: "PutReply"; key: string }
  | { type: "Get"; key: string }
  | { type: "GetReply"; key: string; value: number | null };
type Exercise = { Store: new () => Node<Message, "rest"> };

/** A buggy store that acknowledges a write before syncing it. */
class Store implements Node<Message, "rest"> {
  onStart(ctx: Context<Message, "rest">): void {
    ctx.setTimer("rest", 90);
  }
  onMessage(ctx: Context<Message, "rest">, from: NodeId, message: Message): void {
    const { type, key } = message;
    if (type === "Put") {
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

function explainRun(injectedFaults: InjectedFault[], options: FailureTraceOptions = {}) {
  const trace = new Trace({ states: true });
  const result = run(storeScenario, { Store }, { seed: 1, injectedFaults, recorder: trace });
  return { trace, ...buildFailureTrace(trace, { ...result, ...options }) };
}

const fault = (kind: string, entity: string, count: number, value = 1): InjectedFault => ({
  kind,
  entity,
  count,
  value,
});

test("follows causes back from the violation, and says what the crash lost", () => {
  // n1's handlers are numbered 0 (start), 1 (Put x) and 2 (Put y).
  const { faults, lines } = explainRun([fault("crash", "n1", 1, 2)], { maxHeight: 9 });
  expect(faults).toEqual([
    "n1 crashes at 10 ms, after 2 of the 3 effects of its Put handler, having sent PutReply key = x to c1, and restarts at 210 ms",
  ]);
  expect(lines).toMatchInlineSnapshot(`
    [
      "     … 13 of 19 events omitted",
      "  1    10 ms  c1 → n1  Put key = x, value = 7, note = "a long note that nobody needs to read, and which makes every line…  n1 writes row/x = { key: x, value: 7 }, last writer of this store = c1, unsynced",
      "  2    10 ms  n1       ✗ crashes before its sync, and loses row/x and last writer of this store",
      " 11   210 ms  n1       restarts",
      " 12   300 ms  n1       timer rest",
      " 16  1000 ms  c1 → n1  Get key = x",
      " 20  1010 ms  n1 → c1  GetReply key = x, value = null  ← violation",
    ]
  `);
});

test("keeps the order of the full trace despite delays and clock faults", () => {
  const faults = [
    fault("crash", "n1", 1, 2),
    fault("delay", "c2>n2", 0, 400),
    fault("dup", "c2>n2", 1, 300),
    fault("skew", "n1", 0, 70),
    fault("jump", "n2", 1, -200),
  ];
  const { trace, lines: all } = explainRun(faults, { maxHeight: 100 });
  const lines = all.filter((line) => /^ *\d/.test(line));
  const times = lines.map((line) => Number(/^ *\d+ +(\d+) ms/.exec(line)?.[1]));
  expect(times.length).toBeGreaterThan(10);
  expect(times).toEqual(times.toSorted((a, b) => a - b));
  expect(all.join("\n")).toMatch(/n1's clock is 70 ms ahead.*✗ delayed by 400 ms/s);
  // A line starts with the same number, time, participants and message as in the whole trace.
  const getPrefix = (line: string) => line.trim().split(/ +/).slice(0, 7).join(" ");
  const replayed = formatTrace(trace).map(getPrefix);
  const filtered = formatTrace(trace, { about: ["y"] }).slice(1);
  for (const line of [...lines, ...filtered].filter((line) => !line.includes("✗")))
    expect(replayed).toContain(getPrefix(line));
});

test("shows the earlier events that are part of the violation, even without room", () => {
  const faults = [fault("crash", "n1", 1, 2)];
  const { trace, lines } = explainRun(faults, { maxHeight: 1 });
  expect(lines.join("\n")).not.toContain("c2 → n2");
  expect(lines.at(-1)).toContain("← violation");
  const events = [...trace.rows()].filter(({ kind }) => /start|crash|message|timer/.test(kind));
  const earlier = [events.findIndex(({ kind, actor }) => kind === "message" && actor === "n2")];
  expect(explainRun(faults, { maxHeight: 1, failure: { earlier } }).lines.join("\n")).toContain(
    "c2 → n2  Put key = x",
  );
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
  const { faults } = explainRun([fault(kind, "c1>n1", 1, 40)]);
  expect(faults).toEqual([text]);
});

test("a message that is overtaken by its duplicate has its delay on the later arrival", () => {
  const { lines } = explainRun([fault("delay", "c1>n1", 1, 40), fault("dup", "c1>n1", 1, 5)]);
  expect(lines.join("\n")).toContain("delayed by 5 ms");
  expect(lines.join("\n")).not.toContain("✗ delayed by 40 ms");
});

test("describes all losses on a link in one sentence", () => {
  const { faults } = explainRun([
    fault("drop", "c1>n1", 2),
    fault("delay", "c1>n1", 0, 40),
    fault("drop", "c2>n2", 1),
    fault("drop", "c1>n1", 1),
  ]);
  expect(faults).toEqual([
    "the 1st message from c1 to n1, Put key = x, value = 7, …, is delayed by 40 ms and arrives at 50 ms",
    "the 2nd and 3rd messages from c1 to n1 are lost",
    "the 2nd message from c2 to n2, Put key = y, value = 8, …, is lost",
  ]);
});

test("merges consecutive partitions and orders faults by when they took effect", () => {
  const { faults } = explainRun([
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
  expect(faults).toEqual([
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
  const { faults } = explainRun([
    fault("crash", "n1", 1, 2),
    fault("survive", "n1", 0),
    fault("down", "n1", 0, 30),
  ]);
  expect(faults).toEqual([
    "n1 crashes at 10 ms, after 2 of the 3 effects of its Put handler, " +
      "having sent PutReply key = x to c1, keeping unsynced writes (row/x, …), and restarts at 40 ms",
  ]);
});

test("no event or note is wider than 100 columns", () => {
  for (const line of explainRun([fault("crash", "n1", 1, 2)], { maxHeight: 100 }).lines)
    expect(line.split(/ {2,}/).filter(({ length }) => length > 100)).toEqual([]);
});

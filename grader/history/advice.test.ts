import { describe, expect, test } from "vitest";
import { checkLog, type LogOptions, loadLog } from "./check-log.ts";
import { parseEdnEvent } from "./edn.ts";
import { eventFields } from "./jepsen-events.ts";
import { check, edn, rows } from "./test-logs.ts";

const event = (type: string, more = "", process = 0) =>
  `{:process ${process} :type :${type} :f :read :value nil ${more}}\n`;
const removeProcesses = (log: string) => log.replace(/:process \d+,? /g, "");

/** The second invocation was stamped before a connection attempt that took five seconds. */
const slowConnect = `{:index 0, :time 8000000000, :type :invoke, :process 0, :f :txn, :value [[:append 1 1]]}
{:index 1, :time 8001000000, :type :ok, :process 0, :f :txn, :value [[:append 1 1]]}
{:index 2, :time 3000000000, :type :invoke, :process 1, :f :txn, :value [[:append 1 2]]}
{:index 3, :time 8002000000, :type :fail, :process 1, :f :txn, :value [[:append 1 2]], :error :no-client}`;

function sortEvents(log: string, field: string): string {
  const read = (line: string) => parseEdnEvent(line, eventFields)[field] as number;
  return log
    .split("\n")
    .sort((a, b) => read(a) - read(b))
    .join("\n");
}

describe("times that contradict the order", () => {
  test.each([
    [slowConnect, 3],
    [event("invoke", ":time 5") + event("ok", ":time 4"), 2],
    [event("invoke", ":time 1") + event("ok", ":time 6") + event("invoke", ":time 2"), 3],
    [
      event("invoke", ":time 5") +
        event("ok", ":time 6") +
        event("invoke", ":time 1", 1) +
        event("ok", ":time 2", 1),
      4,
    ],
  ])("get a warning, unless they are ignored (%#)", async (log, line) => {
    expect(await check(log)).toMatch(new RegExp(`^Valid.* warning The time on line ${line} contradicts`));
    expect(await check(log, { ignoredFields: ["time"] })).toMatch(/^Valid(?!.* warning)/);
  });

  test("don't excuse a stale read, and are left out of its explanation", async () => {
    const log = edn("write, :time 9 | 1", "read, :time 1 | nil | nil");
    expect(await check(log)).toMatch(/^Invalid.* at line 4 /);
  });
});

describe("a log without processes", () => {
  const stale = removeProcesses(edn("txn | [[:append 1 1]]", "txn | [[:r 1 nil]] | [[:r 1 []]]"));
  const overlap = (...values: string[]) =>
    values.map((value, i) => `{:type :${i < 2 ? "invoke" : "ok"} :value ${value}}`).join("\n");

  test("is checked at every level that doesn't depend on sessions", async () => {
    expect(await check(stale)).toMatch(/^Valid.* clients not in the log/);
    expect(await check(stale, { level: "strict-serializable" })).toMatch(/^Invalid/);
    expect(await check(stale, { level: "strong-session-serializable" })).toMatch(
      /^log:1: .* each client ran/,
    );
    expect(await check(removeProcesses(edn("write | 1", "read | nil | 2")))).toMatch(/^Invalid/);
  });

  test("pairs concurrent transactions by their steps", async () => {
    const a = "[[:r 1 nil] [:append 2 1]]";
    const b = "[[:r 2 nil] [:append 1 1]]";
    const log = `${overlap(a, b, b, a)}\n${removeProcesses(edn("txn | [[:r 1 nil] [:r 2 nil]] | [[:r 1 [1]] [:r 2 [1]]]"))}`;
    expect(await check(log)).toMatch(/^Invalid.* write skew/i);
    expect(await check(log, { level: "strong-snapshot-isolation" })).toMatch(/^Valid/);
  });

  test("is rejected if a pairing that matters would be a guess", async () => {
    const twins = overlap(...Array(4).fill("[[:r 1 nil]]"));
    expect(await check(twins)).toMatch(/^Valid/);
    expect(await check(twins, { level: "strict-serializable" })).toMatch(/^log:3: .* which invocation/);
    const timeout = `${overlap("[[:w 1 1]]", "[[:w 1 2]]")}\n{:type :fail :value nil}`;
    expect(await check(timeout)).toMatch(/^log:3: This completion could belong to several/);
  });
});

/** Does what a user would with the flags that a message tells them to pass. Returns undefined if there are none. */
function followFlags(message: string, options: LogOptions): LogOptions | undefined {
  if (message.endsWith("Omit the flag.")) return { ...options, [/^--(\w+)/.exec(message)![1]!]: undefined };
  const [, flag, value = ""] = /(?:pass|Try) --([\w-]+)=(\S+?)\.?(?: |$)/.exec(message) ?? [];
  if (flag === "ignore-fields") return { ...options, ignoredFields: value.split(",") };
  return flag === undefined ? undefined : { ...options, [flag]: /^\d+$/.test(value) ? Number(value) : value };
}

describe("following the advice leads to a verdict", () => {
  const put = { input: { type: "put", key: "x", value: 1 } };
  const rewrite = edn("txn | [[:w 1 5]]", "txn | [[:w 1 5]]");

  test.each<[string, string, LogOptions?]>([
    ["unknown fields in two events", event("invoke", ":a 1") + event("ok", ":b 1")],
    ["unknown fields in two rows", rows({ ...put, a: 1 }, { ...put, b: 1 })],
    ["fields whose names a shell would split", rows({ ...put, "request id": 1, "a,b": 1, ":stale?": 1 })],
    ["a log that was sorted by time", sortEvents(slowConnect, "time")],
    [
      "a repeated index, a bad time and an unknown field",
      event("invoke", ":index 1 :a 1") + event("ok", ':index 1 :time "noon"'),
    ],
    ["a value that is written twice", rewrite],
    ["a value that is written twice, at an isolation level", rewrite, { level: "serializable" }],
    ["an initial value that is written later", edn("txn | [[:r 1 nil]] | [[:r 1 5]]", "txn | [[:w 2 0]]")],
    ["an initial value for lists", edn("txn | [[:append 1 5]]"), { initial: 0 }],
    [
      "sessions without processes",
      removeProcesses(edn("txn | [[:w 1 5]]")),
      { level: "strong-session-serializable" },
    ],
    ["a register that is only read", edn("read | nil | 7")],
    [
      "a budget that is too small",
      edn("add | 1 | nil | info", "add | 2 | nil | info", "read | nil | 3"),
      { budget: 1 },
    ],
  ])("for %s", async (_name, log, initialOptions = {}) => {
    const messages: string[] = [];
    for (let options: LogOptions | undefined = initialOptions; options;) {
      const message = await check(log, options);
      expect(messages).not.toContain(message);
      messages.push(message);
      options = followFlags(message, options);
    }
    expect(messages.length).toBeGreaterThan(1);
    expect(messages.at(-1)).toMatch(/^Valid/);
  });

  test("for events that must be sorted", async () => {
    const log = sortEvents(slowConnect, "time");
    expect(await check(log)).toContain("sort its events by index");
    expect(await check(sortEvents(log, "index"))).toMatch(/^Valid/);
  });

  test("for a register that looks like a bank", async () => {
    const log = edn("read | nil | {0 50}");
    expect(await check(log)).toContain("pass --model=register");
    expect(await check(log, { model: "register" })).toMatch(
      /^Invalid.* see --model\. .* pass --initial=VALUE/,
    );
    expect(await check(log, { initial: { 0: 50 } })).toMatch(/^Valid/);
  });

  test("for a field that can't be ignored", async () => {
    expect(await check(edn("read"), { ignoredFields: ["value"] })).toContain(
      "remove it from --ignore-fields",
    );
    expect(await check(rows(put), { ignoredFields: ["to"] })).toContain("remove it from --ignore-fields");
  });
});

test("a violation is announced before its witness is ready, and only then", async () => {
  for (const [read, expected] of [
    [1, ["valid"]],
    [2, ["announced", "invalid"]],
  ] as const) {
    const log = await loadLog("log", [Buffer.from(edn("add | 1", `read | nil | ${read}`))], {});
    const events: string[] = [];
    events.push(checkLog(log, {}, () => void events.push("announced")).status);
    expect(events).toEqual(expected);
  }
});

test.each([
  "nil",
  "0",
  "123456789012345",
  "9007199254740993",
  "-1",
  "1.5",
  ":a-b",
  ":a/b",
  '""',
  '"a, :b }"',
  '"a\\"b"',
  '"9007199254740993n"',
  "true",
])("the value %s is the same whether or not the event is flat", (value) => {
  const { value: flat } = parseEdnEvent(`{:type :ok, :value ${value}}`, eventFields);
  expect(flat).toEqual(parseEdnEvent(`{:error [], :value ${value}}`, eventFields).value);
});

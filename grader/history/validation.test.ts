import { describe, expect, test } from "vitest";
import type { LogOptions } from "./check-log.ts";
import { check, edn, rows } from "./test-logs.ts";

describe("validation", () => {
  const event = (type: string, more = "", process = 0) =>
    `{:process ${process} :type :${type} :f :read :value nil ${more}}\n`;
  const put = { input: { type: "put", key: "x", value: 1 } };
  const microOp = { type: "write", key: "x", value: 1 };

  test.each<[string, string, LogOptions?]>([
    [event("ok"), "1: This completion has no invocation"],
    [event("invoke") + event("invoke"), "2: p0 invokes an operation while the one on line 1 is in flight"],
    [event("done"), "1: Expected the type invoke, ok, fail or info, got :done"],
    ["{:process 1.5 :type :invoke :f :read}", "1: Expected a process"],
    [`${event("invoke")}{:type :ok :f :read :value 1}`, "2: Some events have a process and others don't"],
    [edn("read | nil | {0 50, 1 50}"), "1: This read belongs to the bank workload"],
    [edn("read | nil | #{1}"), "1: This read belongs to the set workload"],
    [event("invoke") + event("ok").replace("read", "write"), '2: This completion has the function "write"'],
    [event("invoke", ":key 1") + event("ok", ":key 2"), "2: This completion has the key 2"],
    [event("invoke") + event("ok").replace(":value nil", ""), "2: This read succeeded but has no value"],
    [event("invoke", ":index 3") + event("ok", ":index 3"), "2: Expected an index above 3"],
    [event("invoke", ":value 1"), "1: Invalid EDN: :value appears twice"],
    [event("invoke", ":time"), "1: Invalid EDN: Map literal must contain an even number of forms"],
    [edn("write | nul"), "1: Invalid EDN: nul is not"],
    [edn("write | [1)"), "1: Expected ], got )"],
    [edn(`write | ${"[".repeat(300)}`), "1: This entry is nested over 200 deep"],
    [edn("read").slice(0, -4), "2: This entry lacks a closing }"],
    [`[${edn("read")}`, "3: The history ends without its closing ]"],
    [`[${edn("read")}]\n[]`, "4: There is text after the end"],
    [`${edn("read")}oops`, '3: Expected {, got "o"'],
    [edn("write | 1 | 2"), "2: This completion has the value 2, but its invocation on line 1 has 1"],
    [edn("write | 1 | 2 | info"), "2: This completion has the value 2"],
    [edn("read | [1 nil] | [2 5]"), "2: This completion has the value [2,5]"],
    [edn("read | [1 nil]", "write | 3"), "3: Expected [key value]"],
    [edn("cas | 1"), "1: Expected [from to]"],
    [edn("reed"), '1: Unknown function "reed"'],
    [edn("read", "transfer | {:from 1}"), "3: This transfer belongs to the bank workload"],
    [edn("add | 1", "read | nil | #{1}"), "3: This read belongs to the set workload"],
    [
      edn("write | 1", "enqueue | 1"),
      '3: {"type":"enqueue","value":1} doesn\'t fit the operations before it',
    ],
    [
      edn("write | 1", "write | 2", "read | nil | #{1 2}"),
      "5: This read belongs to the comments or causal-reverse workload",
    ],
    [edn("write | [7 1]", "read | [7 nil] | [7 #{1}]"), "3: This read belongs to the comments or"],
    [
      edn("write | 5", 'read | 5 | [5 ["5_0" nil]]'),
      "3: This read returns a list, although no operation writes one",
    ],
    [edn("write | 5", "read | nil | {:value 5 :version 1}"), "3: This read returns a map", { initial: 0 }],
    [edn("enqueue | 1", "dequeue | nil | [1]"), "3: This dequeue returns a list"],
    [edn("read | [1 [[:r 2 nil]]] | [1 [[:r 2 5]]]"), "1: This read belongs to the multi-key workload"],
    [edn(`write | "${"x".repeat(4e6)}"`), "1: This entry has over 4,000,000 characters"],
    [`0 :invoke :read nil\n0 :ok :read "${"x".repeat(4e6)}"`, "2: This entry has over 4,000,000 characters"],
    [
      `0 :invoke :write ${"[".repeat(1e5)}1${"]".repeat(1e5)}`,
      "1: Could not read the value: it is nested over 200 deep",
    ],
    [edn("add | 0.1"), "1: Expected an integer amount"],
    [edn("add | 9007199254740991", "add | 1"), "3: The counter could exceed 2^53"],
    [edn("txn | [[:cas 1 2]]"), "1: Expected a transaction"],
    [edn("txn | [[:w 1 2] [:w 2 2]] | [[:w 1 2]]"), "2: This completion has the value"],
    [
      edn("txn | [[:append 1 2]]", "txn | [[:append 1 2]]"),
      "3: 2 is written to key 1, but was also written on line 1",
    ],
    [
      edn("txn | [[:w 1 0]]"),
      "1: 0 is written to key 1, but also stands for its initial state",
      { initial: 0 },
    ],
    [
      edn("txn | [[:append 1 2] [:r 1 nil]] | [[:append 1 2] [:r 1 2]]"),
      "1: Expected the read of key 1 to return a list",
    ],
    ["0\t:invoke\t:read\tnil\nhello", "2: Expected a Jepsen event"],
    ["INFO jepsen.util - 0\t:invoke\t:read\tnil\nINFO jepsen.util - 0\t:o", "2: This event is malformed"],
    ["0\t:invoke\t:cas\t[1 2", "1: Could not read the value"],
    ["0 :invoke :write 1 2", "1: Could not read the value"],
    [`${rows(put)}\n{client: 1}`, "2: Invalid JSON"],
    [rows(put).replace('"to"', '"to":0,"to"'), "1: Invalid JSON: a field appears twice"],
    [rows({ ...put, faild: true }), '1: Unknown field "faild"'],
    [rows({ ...put, failed: "yes" }), '1: Expected true or false in "failed"'],
    [rows({ ...put, client: undefined }), '1: Expected a name or number in "client"'],
    [rows({ input: "put x" }), "1: Expected a request"],
    [rows({ ...put, from: "noon" }), '1: Expected a time in ms in "from"'],
    [rows({ ...put, from: 2 }), "1: This operation ends at 1, before it starts at 2"],
    [rows({ ...put, to: 9 }, put), "2: a starts an operation while the one on line 1 is in flight"],
    [rows({ ...put, answer: false }), "1: This put has the answer false"],
    [rows({ input: { type: "read" } }), '1: This read has no "answer"'],
    [
      rows({ input: { type: "read" }, to: null, answer: 1 }),
      '1: This operation has an "answer", but no "to"',
    ],
    [rows({ input: { type: "cas", from: 1, to: 2 } }), "1: Expected true or false"],
    [
      rows({ input: { ...put.input, ttl: 5 } }),
      '1: {"type":"put","key":"x","value":1,"ttl":5} has the unknown field',
    ],
    [rows({ input: { type: "constructor" } }), '1: {"type":"constructor"} is not supported'],
    [rows({ input: [null] }), "1: [null] is not supported"],
    [rows({ input: microOp }, { input: { type: "read" }, answer: 1 }), "2: Some operations have a key"],
    [
      rows({ input: { ...microOp, key: 7 } }, { input: { ...microOp, key: "7" } }),
      "2: The key 7 appears both with and without",
    ],
    [rows({ input: [microOp], answer: [{ ...microOp, value: 2 }] }), "1: The answer has"],
    [rows({ input: [microOp], answer: [null] }), "1: The answer has null"],
  ])("rejects malformed log %#", async (log, message, options) => {
    expect(await check(log, options)).toContain(`log:${message}`);
  });

  test("rejects binary files, and flags that don't apply", async () => {
    expect(await check([Uint8Array.of(0x1f, 0x8b, 8)])).toMatch(/^log is not UTF-8/);
    expect(await check(edn("read"), { level: "serializable" })).toMatch(/^--level applies only to/);
    expect(await check(edn("add | 1"), { initial: "x" })).toMatch(/^--initial: expected an integer/);
  });
});

import { expect, test } from "vitest";
import { DiskImage, type Json, type MessageCitation, violationOf } from "#lib/sim";
import { buildFailureTrace, Trace } from "#lib/trace";

/** A run in which n1 handles many unrelated writes between the events that matter. */
class StoreRun extends Trace {
  readonly memory = { values: new Map<string, Json>(), waiting: new Map<string, number>() };
  readonly disk = new DiskImage();
  #ms = 0;

  /** Delivers a message to n1, whose handler makes `change` and may reply. */
  handle(message: object, change = () => {}, reply?: object): void {
    const ms = ++this.#ms;
    const row = this.add("message", ms, "n1", this.add("send", ms, "c1", -1, "n1", message), "c1", message);
    change();
    this.state(row, "n1", this.memory, this.disk);
    if (reply) this.add("message", ms, "c1", this.add("send", ms, "n1", row, "c1", reply), "n1", reply);
  }

  apply(key: string, value: Json): void {
    this.handle({ type: "Apply", key, value }, () => this.memory.values.set(key, value));
  }

  addNoise(): void {
    for (let i = 0; i < 30; i++) this.apply("other", this.#ms);
  }

  /** Ends the run with a wrong answer about k1. */
  explain(citations: MessageCitation[] = []): string {
    this.addNoise();
    this.handle({ type: "Get", key: "k1" }, undefined, { type: "Value", key: "k1", value: null });
    this.add("violation", this.#ms, "", this.length - 1, undefined, undefined, "It failed");
    const anomaly = { ...violationOf("it works"), subjects: ["k1"], citations };
    return buildFailureTrace(this, { failure: { anomaly } }).lines.join("\n");
  }
}

test("the event that removed a subject from memory is shown, although its message doesn't mention it", () => {
  const run = new StoreRun({ states: true });
  run.addNoise();
  run.apply("k1", "v1");
  run.addNoise();
  run.handle({ type: "Purge" }, () => run.memory.values.delete("k1"));
  expect(run.explain()).toMatch(/values\[k1\] = v1\n(.*\n)*.*Purge {2}values\[k1\] is removed/);
});

test("a restore is compared with the snapshot's author, in the state that the log determines", () => {
  const run = new StoreRun({ states: true });
  run.apply("other", 0);
  run.apply("k1", "v1");
  run.handle({ type: "Request" }, () => run.memory.waiting.set("k1", 7));
  run.handle({ type: "TakeSnapshot" }, undefined, { type: "Snapshot", index: 2, state: [] });
  run.handle({ type: "Restore", index: 2, state: [] }, () => {
    run.memory.values.delete("k1");
    run.memory.waiting.clear();
  });
  expect(run.explain()).toMatch(
    /Restore .*← differs from n1's state at the snapshot \(event 5\): values\[k1\] = v1 is missing\n/,
  );
});

test("a value that moves between records is followed to the event that drops it", () => {
  const run = new StoreRun({ states: true });
  const { records } = run.disk;
  run.handle({ type: "Put", key: "k1", value: "old" }, () => records.set("table3", [["k1", "old"]]));
  run.handle({ type: "Put", key: "k1", value: null }, () => records.set("table1", [["k1", null]]));
  run.handle({ type: "Flush" }, () => records.set("table2", [{ key: "k1", value: null }]).delete("table1"));
  run.handle({ type: "Compact" }, () => records.delete("table2"));
  const text = run.explain();
  expect(text).toContain("Compact  ← the disk no longer has [k1, null], from event 2");
});

/** Logs a write over an older version, flushes it as `table`, truncates the log, and returns the trace. */
function explainFlush(value: Json, table: Json): string {
  const run = new StoreRun({ states: true });
  const { records } = run.disk;
  run.handle({ type: "Put", key: "k1", value: "old" }, () => records.set("table1", [["k1", "old"]]));
  run.handle({ type: "Put", key: "k1", value }, () => records.set("wal", [{ key: "k1", value, seq: 41 }]));
  run.handle({ type: "Flush" }, () => records.set("table2", table));
  run.handle({ type: "Truncate" }, () => records.delete("wal"));
  return run.explain();
}

test.each<[Json, Json]>([
  ["v", { k1: "v" }],
  ["v", [["k1", "v", 42]]],
  ["v", "k0=u;k1=v"],
  ["v", { "k1/v": 1 }],
  ["v", { keys: ["k0", "k1"], values: ["u", "v"] }],
  [17, { k1: 17 }],
  [null, { k1: null }],
  [null, '[["k1",null]]'],
  [null, { k1: { deleted: true } }],
])("%j isn't lost when it is flushed as %j", (value, table) => {
  expect(explainFlush(value, table)).not.toContain("no longer has");
});

test.each<[Json, Json]>([
  ["v", { k1: "old", k2: "v2" }],
  [null, [["k2", null]]],
])("%j is lost when the flush writes only %j", (value, table) => {
  expect(explainFlush(value, table)).toContain("Truncate  ← the disk no longer has");
});

test("a cited message carries its mark", () => {
  const run = new StoreRun({ states: true });
  run.handle({ type: "SetPhase" }, undefined, { type: "SetPhaseOk" });
  expect(run.explain([{ type: "SetPhaseOk", mark: "too early" }])).toContain("SetPhaseOk  ← too early");
});

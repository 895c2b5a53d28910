import { expect, test } from "vitest";
import { NodeDriver } from "#engine/testkit/index.ts";
import { buildRecording, Trace } from "#lib/trace";
import { formatFaultNote } from "./fault-note.ts";

test("a fault names its node, even if the node's name is also part of a word", () => {
  const trace = new Trace();
  const node = new NodeDriver();
  const model = {
    self: "c",
    peers: [],
    timeScaleMs: 1,
    events: {},
    createNode: () => ({ onMessage() {} }),
    onSend() {},
  };
  node.start(model, { seed: 1, clockMs: 0 }, trace);
  node.runOutage(10);
  trace.add("fault", 10, "c", -1, undefined, undefined, "the clock of c jumps by 5 ms", { reason: "jump" });
  const faults = buildRecording(trace).events.filter(({ kind }) => kind === "fault");
  expect(faults.map(formatFaultNote)).toEqual([
    "c is cut off from the network for 10 ms",
    "the clock of c jumps by 5 ms",
  ]);
});

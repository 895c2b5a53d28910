import { expect, test } from "vitest";
import { Timeline } from "./timeline.ts";
import type { RecordedRun } from "./worker-protocol.ts";

const flight = { message: { type: "Note" }, count: 0, isLost: false, sentBy: [0, 0], receivedBy: 0 } as const;
const run: RecordedRun = {
  nodes: ["a", "b"],
  endMs: 100,
  hash: "",
  eventCount: 3,
  faults: [],
  steps: [
    { node: "a", ms: 0, count: 0, kind: "start", effects: [] },
    { node: "a", ms: 30, count: 1, kind: "message", effects: [] },
    { node: "a", ms: 40, count: 1, kind: "crash", effects: [] },
    { node: "a", ms: 70, count: 2, kind: "restart", effects: [] },
  ],
  flights: [
    { ...flight, from: "a", to: "b", sentMs: 0, endMs: 50 },
    { ...flight, from: "b", to: "a", sentMs: 20, endMs: 30 },
  ],
  changes: [
    { ms: 0, node: "a", field: "role", text: "follower" },
    { ms: 30, node: "a", field: "role", text: "leader" },
    { ms: 40, node: "a", field: "role", text: undefined },
  ],
  timers: [{ node: "a", name: "election", fromMs: 0, dueMs: 60, endMs: 30 }],
  invariants: [],
  failure: undefined,
};
const timeline = new Timeline(run);

test("a field has the value that was last assigned to it", () => {
  expect([-1, 0, 29, 30, 40].map((ms) => timeline.field("a", "role", ms))).toEqual([
    undefined,
    "follower",
    "follower",
    "leader",
    undefined,
  ]);
});

test("a node is down from its crash until its restart", () => {
  expect([39, 40, 69, 70].map((ms) => timeline.isUp("a", ms))).toEqual([true, false, false, true]);
});

test("a message is in flight from when it is sent until just before it arrives", () => {
  expect([0, 20, 30, 49, 50].map((ms) => timeline.inFlight(ms))).toEqual([[0], [0, 1], [0], [0], []]);
});

test("a timer's remaining fraction falls from 1, and is 0 once it is canceled", () => {
  expect([0, 15, 30].map((ms) => timeline.timerRemaining("a", "election", ms))).toEqual([1, 0.75, 0]);
});

test("next finds the following or the previous event", () => {
  expect(timeline.next(0, 1)).toBe(30);
  expect(timeline.next(50, -1)).toBe(40);
  expect(timeline.next(40, -1)).toBe(30);
  expect(timeline.next(70, 1)).toBe(100);
});

test("bands cover the intervals in which a node has a class name", () => {
  const bands = timeline.bands((node, ms) =>
    node === "a" && timeline.field(node, "role", ms) === "leader" ? "t1" : "",
  );
  expect(bands).toEqual([{ node: "a", fromMs: 30, toMs: 40, className: "t1" }]);
});

import { expect, test } from "vitest";
import { placeLabels } from "./labels.ts";
import { findCausalPast, layOutRun } from "./layout.ts";
import type { MessageFlight, NodeStep, RecordedRun } from "./worker-protocol.ts";

const step = (node: string, ms: number, count: number, ...effects: NodeStep["effects"]): NodeStep => {
  return { node, ms, count, kind: "message", effects };
};
const flight = (
  from: string,
  to: string,
  ms: number,
  sentBy: MessageFlight["sentBy"],
  receivedBy: number,
): MessageFlight => {
  const message = { type: "Note" };
  return { from, to, message, count: 0, sentMs: ms, endMs: ms + 10, isLost: false, sentBy, receivedBy };
};
/** In this run, a sends to b and b sends to c. Meanwhile, c handles an unrelated event. */
const run: RecordedRun = {
  nodes: ["a", "b", "c"],
  endMs: 500,
  hash: "",
  eventCount: 4,
  faults: [],
  steps: [
    step("a", 0, 0, "write", "sync", "send"),
    step("c", 0, 0, "write"),
    step("b", 10, 0, "setTimer", "send"),
    step("c", 20, 1),
  ],
  flights: [flight("a", "b", 0, [0, 2], 0), flight("b", "c", 10, [0, 1], 1)],
  changes: [],
  timers: [],
  invariants: [],
  failure: undefined,
};

test("a handler's effects are laid out in sequence, and an arrow starts at its send effect", () => {
  const { marks, arrows, length } = layOutRun(run, run.nodes, 600, 10);
  expect(marks[0]?.effects.map(({ along }) => along)).toEqual([10, 20, 30]);
  expect(arrows[0]?.from.along).toBe(30);
  expect(arrows[0]?.to).toBe(marks[2]);
  expect(length).toBe(600);
  const alongs = marks.map(({ along }) => along);
  expect(alongs).toEqual([...alongs].sort((a, b) => a - b));
});

test("with effects hidden, arrows start at the event and events without messages are omitted", () => {
  const { marks, arrows } = layOutRun(run, run.nodes, 600, 0);
  expect(marks.map(({ step, effects }) => [step.node, effects])).toEqual([
    ["a", []],
    ["b", []],
    ["c", []],
  ]);
  expect(arrows.map(({ from }) => from)).toEqual([marks[0], marks[1]]);
});

test("events after the last message are omitted, unless a crash follows", () => {
  const count = (...more: NodeStep[]) =>
    layOutRun({ ...run, steps: [...run.steps, ...more] }, run.nodes, 600, 10).marks.length;
  const late = step("a", 90, 1, "write");
  expect(count(late)).toBe(count());
  expect(count(late, { ...late, kind: "crash" })).toBe(count() + 2);
});

test("a label avoids other lines and never overlaps another label", () => {
  const line = { start: { x: 0, y: 0 }, end: { x: 60, y: 0 }, text: "Prepare" };
  const over = { start: { x: 0, y: -10 }, end: { x: 60, y: -10 }, text: "" };
  const [above, below] = [-10, 10].map((px) => ({ share: 0.5, below: px }));
  expect(placeLabels([line, over])[0]).toEqual(below);
  expect(placeLabels([line, line, line])).toEqual([above, below, undefined]);
});

test("the scale converts between time and position in both directions", () => {
  const { scale } = layOutRun(run, run.nodes, 600, 10);
  for (const ms of [0, 4, 10, 15, 20, 30]) expect(scale.ms(scale.px(ms))).toBeCloseTo(ms);
});

test("the causal past contains only what happened before the event", () => {
  const layout = layOutRun(run, run.nodes, 600, 10);
  const [a, ownC, b, c] = layout.marks;
  const [first, second] = layout.arrows;
  if (!a || !ownC || !b || !c || !first || !second) throw new Error("a mark is missing");
  expect(findCausalPast(layout, b)).toEqual(new Set([b, first, a]));
  expect(findCausalPast(layout, c)).toEqual(new Set([c, ownC, second, b, first, a]));
});

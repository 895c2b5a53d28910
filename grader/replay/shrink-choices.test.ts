import { expect, test } from "vitest";
import { type Choice, Choices } from "../testkit/choices.ts";
import { isAboutLastCall, observeCalls, recordCalls } from "./call-log.ts";
import { shrinkChoices } from "./shrink-choices.ts";

/** Finds a value that fails, and returns the shrunk one. */
function findSimplest<T>(generate: (random: Choices) => T, fails: (value: T) => boolean): T {
  const attempt = (source: number | readonly Choice[]) => {
    const random = new Choices(source);
    return fails(generate(random)) ? random.recorded : undefined;
  };
  const failing = Array.from({ length: 500 }, (_, seed) => attempt(seed)).find((recorded) => recorded);
  return generate(new Choices(shrinkChoices(failing ?? [], (choices) => attempt(choices) !== undefined)));
}

test("a list loses the elements that don't matter, and a number falls to its threshold", () => {
  const generate = (random: Choices) => random.list(0, 50, () => random.int(100_000));
  expect(findSimplest(generate, (numbers) => numbers.some((number) => number >= 777))).toEqual([777]);
});

test("nested lists shrink, but not below their minimum length", () => {
  const generate = (random: Choices) =>
    random.list(2, 9, () => random.list(0, 9, () => random.between(5, 20)));
  const simplest = findSimplest(generate, (lists) => lists.some((list) => list.length >= 3));
  expect(simplest.sort()).toEqual([[], [5, 5, 5]]);
});

test("a list of a thousand elements shrinks", () => {
  const generate = (random: Choices) => random.list(0, 1000, () => random.int(100));
  expect(findSimplest(generate, (numbers) => numbers.length >= 900 || numbers.includes(99))).toEqual([99]);
});

test("a labeled event keeps its meaning when earlier events are removed", () => {
  const events = ["open", "write", "close", "idle"].map((label) => ({ label }));
  const generate = (random: Choices) => random.list(0, 40, () => random.pickLabeled(events, () => 1)?.label);
  const simplest = findSimplest(generate, (labels) => /close.*write/.test(labels.join()));
  expect(simplest).toEqual(["close", "write"]);
});

test("the call log shows functions, objects and the call that threw", () => {
  const createCounter = (total: number) => ({ add: (amount: number) => (total += amount) });
  const parse = (text: string): unknown => JSON.parse(text);
  const observed = observeCalls({ createCounter, parse }) as {
    createCounter: typeof createCounter;
    parse: typeof parse;
  };
  const { calls } = recordCalls(() => {
    observed.createCounter(1).add(2);
    observed.createCounter(5).add(2);
    expect(() => observed.parse("x")).toThrow();
  });
  expect(calls).toEqual([
    "counter = createCounter(1)",
    "counter.add(2) = 3",
    "counter2 = createCounter(5)",
    "counter2.add(2) = 7",
    "parse(x) threw",
  ]);
});

test.each([
  [true, ["max(1, 2) = 2", "max(3, 1) = 1"], "max(3, 1): expected 3, got 1"],
  [true, ["parse(1) = 1", "parse(x) threw"], "Your code threw SyntaxError"],
  [false, ["max(1, 3) = 3", "max(3, 1) = 1"], "max(1, 3) differs from max(3, 1)"],
  [false, ["hash(a) = 1", "hash(b) = 1"], "Two keys have the same hash"],
  [false, ["ring = createRing()", "ring.add(n1)", "count({}) = 0"], "count(ring): expected 1, got 0"],
  [false, [], "Nothing was called"],
])("isAboutLastCall is %s for %j", (expected, calls, message) => {
  expect(isAboutLastCall(calls, message)).toBe(expected);
});

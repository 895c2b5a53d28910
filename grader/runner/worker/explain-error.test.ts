import { expect, test } from "vitest";
import { RunawayLoop } from "#lib/exercise";
import { explainError } from "./explain-error.ts";

const copy = "Messages and values from the disk are frozen, so change a copy: { ...message, … }.";
const copyOfList = "Messages and values from the disk are frozen, so change a copy: [...items].";

function thrownBy(change: (message: Loose) => unknown): Error {
  try {
    change(Object.freeze({ type: "Add", request: 1, items: Object.freeze([2, 1]) as number[] }));
  } catch (error) {
    return error as Error;
  }
  throw new Error("nothing was thrown");
}
interface Loose {
  request?: number;
  more?: number;
  items: number[];
}

test.each<[(message: Loose) => unknown, string]>([
  [(message) => (message.request = 2), copy],
  [(message) => (message.more = 2), copy],
  [(message) => delete message.request, copy],
  [(message) => message.items.push(3), copyOfList],
  [(message) => message.items.pop(), copyOfList],
  [(message) => message.items.sort(), copyOfList],
  [(message) => message.items.splice(0, 1), copyOfList],
  [(message) => (message.items[0] = 3), copyOfList],
])("what is frozen: %s", (change, sentence) => {
  const error = thrownBy(change);
  expect(explainError(error).message).toBe(sentence);
  const inRun = {
    name: "AssertionFailure",
    message: `onMessage of Add from c1 on n1 threw TypeError: ${error.message}`,
  };
  expect(explainError(inRun).message).toBe(sentence);
});

test.each([
  ['"request" is read-only', copy],
  [`can't define property "more": Object is not extensible`, copy],
  [`property "request" is non-configurable and can't be deleted`, copy],
  ["0 is read-only", copyOfList],
  ["property 1 is non-configurable and can't be deleted", copyOfList],
  ["can't define array index property past the end of an array with non-writable length", copyOfList],
])("what is frozen, in Firefox's words: %s", (message, sentence) => {
  expect(explainError({ name: "TypeError", message }).message).toBe(sentence);
});

test("a TypeError of another kind keeps its words", () => {
  const message = "onStart on n1 threw TypeError: Cannot read properties of undefined (reading 'a')";
  expect(explainError({ name: "AssertionFailure", message }).message).toBe(message);
});

test("what ended a run has the sentence that it has elsewhere", () => {
  const run = { name: "AssertionFailure", invariant: "n1 handles every event", replay: "90/add:1" };
  const inRun = (message: string) => explainError({ ...run, message });
  const notLoaded = "exercises/90-counter/add.ts:2 does not parse: expected a semicolon.";
  expect(inRun(`onStart on c1 threw NotLoaded: ${notLoaded}`)).toEqual({
    status: "failed",
    kind: "AssertionFailure",
    message: notLoaded,
  });
  const overflow = "Maximum call stack size exceeded";
  expect(inRun(`onTimer on n1 threw RangeError: ${overflow}`)).toMatchObject({
    message: explainError({ name: "RangeError", message: overflow }).message,
    replay: "90/add:1",
  });
  const { name, message } = new RunawayLoop("add.ts:3");
  const loop = explainError({ name, message }).message;
  expect(inRun(`onMessage of Add from c1 on n1 threw RunawayLoop: ${message}`).message).toBe(loop);
  expect(inRun("A loop at add.ts:3 had to be stopped, on n1").message).toBe(loop);
});

test("what the grader could not decide is nobody's failure", () => {
  const outcome = explainError({ name: "UndecidedError", message: "The search had no end." });
  expect(outcome).toEqual({ status: "error", kind: "UndecidedError", message: "The search had no end." });
});

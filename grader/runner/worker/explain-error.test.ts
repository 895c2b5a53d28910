import { expect, test } from "vitest";
import { RunawayLoop } from "#lib/exercise";
import { compileFiles } from "../../compiler/compile-files.ts";
import { explainError, findErrorLocation } from "./explain-error.ts";
import { loadSubmission } from "./module-loader.ts";

const objectAdvice =
  "Messages and values read from disk are frozen. Modify a copy instead: { ...message, … }.";
const arrayAdvice = "Messages and values read from disk are frozen. Modify a copy instead: [...items].";

function captureError(mutate: (message: TestMessage) => unknown): Error {
  try {
    mutate(Object.freeze({ type: "Add", request: 1, items: Object.freeze([2, 1]) as number[] }));
  } catch (error) {
    return error as Error;
  }
  throw new Error("nothing was thrown");
}
interface TestMessage {
  request?: number;
  extra?: number;
  items: number[];
}

test.each<[(message: TestMessage) => unknown, string]>([
  [(message) => (message.request = 2), objectAdvice],
  [(message) => (message.extra = 2), objectAdvice],
  [(message) => delete message.request, objectAdvice],
  [(message) => message.items.push(3), arrayAdvice],
  [(message) => message.items.pop(), arrayAdvice],
  [(message) => message.items.sort(), arrayAdvice],
  [(message) => message.items.splice(0, 1), arrayAdvice],
  [(message) => (message.items[0] = 3), arrayAdvice],
])("explains the mutation of a frozen value: %s", (mutate, expected) => {
  const error = captureError(mutate);
  expect(explainError(error).message).toBe(expected);
  const inRun = {
    name: "AssertionFailure",
    message: `onMessage of Add from c1 on n1 threw TypeError: ${error.message}`,
  };
  expect(explainError(inRun).message).toBe(expected);
});

test.each([
  ['"request" is read-only', objectAdvice],
  [`can't define property "more": Object is not extensible`, objectAdvice],
  [`property "request" is non-configurable and can't be deleted`, objectAdvice],
  ["0 is read-only", arrayAdvice],
  ["property 1 is non-configurable and can't be deleted", arrayAdvice],
  ["can't define array index property past the end of an array with non-writable length", arrayAdvice],
])("recognizes Firefox's message for a frozen value: %s", (message, expected) => {
  expect(explainError({ name: "TypeError", message }).message).toBe(expected);
});

test("other TypeErrors keep their original message", () => {
  const message = "onStart on n1 threw TypeError: Cannot read properties of undefined (reading 'a')";
  expect(explainError({ name: "AssertionFailure", message }).message).toBe(message);
});

test("an error gets the same message inside and outside a simulated run", () => {
  const run = { name: "AssertionFailure", invariant: "n1 handles every event", replay: "90/add:1" };
  const inRun = (message: string) => explainError({ ...run, message });
  const loadError = "exercises/90-counter/add.ts:2 does not parse: expected a semicolon.";
  expect(inRun(`onStart on c1 threw ModuleLoadError: ${loadError}`)).toEqual({
    status: "failed",
    kind: "AssertionFailure",
    message: loadError,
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

test("an undecided check is a grader error, not a failure", () => {
  const outcome = explainError({ name: "UndecidedError", message: "The search ran out of steps." });
  expect(outcome).toEqual({
    status: "error",
    kind: "UndecidedError",
    message: "The search ran out of steps.",
  });
});

test.each(["    at hash (PATH:3:9)", "    at PATH:3:9", "    at async PATH:3:9", "hash@PATH:3:9"])(
  "finds a path with a drive, spaces and parentheses in the frame %j",
  async (frame) => {
    const path = "D:/Workbook (1)/hash.ts";
    const files = [{ file: "hash.ts", path, text: "" }];
    await loadSubmission(compileFiles({ slug: "99-paths", files, indexes: [], libraries: [] }), {});
    expect(findErrorLocation({ stack: `Error\n${frame.replace("PATH", path)}` })).toBe(`${path}:3`);
  },
);

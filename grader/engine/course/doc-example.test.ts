import { expect, test } from "vitest";
import { describeOutputMismatch } from "./doc-example.ts";

test.each([
  [["a", "b"], ["a", "b"], undefined],
  [["a", "b"], ["a", "c"], 'Wrong output: expected "b", got "c".'],
  [["a", "b"], ["a"], 'Wrong output: expected "b", got no more output.'],
  [["a"], ["a", "b"], 'Wrong output: expected no more output, got "b".'],
])("compares the expected output %j with %j: %s", (expectedOutput, printed, message) => {
  expect(describeOutputMismatch({ expectedOutput }, printed)).toBe(message);
});

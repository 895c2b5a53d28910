import { expect, test } from "vitest";
import { describeOutputMismatch } from "./doc-example.ts";

test.each([
  [["a", "b"], ["a", "b"], undefined],
  [["a", "b"], ["a", "c"], 'It should print "b", but it printed "c".'],
  [["a", "b"], ["a"], 'It should print "b", but it printed nothing more.'],
  [["a"], ["a", "b"], 'It should print nothing more, but it printed "b".'],
])("an example that should print %j and prints %j: %s", (prints, printed, sentence) => {
  expect(describeOutputMismatch({ expectedOutput: prints }, printed)).toBe(sentence);
});

import { expect, test } from "vitest";
import { mergeCode } from "./merge.ts";

test.each([
  ["neighboring lines", "a();\nb();", "x();\nb();", "a();\ny();", "x();\ny();"],
  ["two places in a line", "f(a < b, 1);", "f(a <= b, 1);", "f(a < b, 2);", "f(a <= b, 2);"],
  ["a line that was wrapped", "f(a, b);", "f(b);", "f(\n  a,\n  b,\n);", "f(b);"],
  ["a comment on a deleted line", "a();\nb();", "b();", "a(); // Why.\nb();", "b();"],
])("merges changes to %s", (_, old, patched, edited, text) => {
  expect(mergeCode(old, patched, edited)).toEqual({ text });
});

test.each([
  ["one operator", "a();\nf(x <= y);", "a();\nf(x > y);"],
  ["a line that the patch deletes", "a();", "a();\nf(x < z);"],
  ["the place of an insertion", "a();\nb();\nf(x < y);", "a();\nc();\nf(x < y);"],
])("reports a conflict over %s", (_, patched, edited) => {
  expect(mergeCode("a();\nf(x < y);", patched, edited)).toEqual({ conflictLine: 2 });
});

import { expect, test } from "vitest";
import { findFailureHint, findUnusedPhrases, listHints, parseFailureHints } from "./hints.ts";

const markdown = `# Hints

An introduction.

## 90.2

> Lost write*crashed
> Stale read
Sync
first.

## Any part

> Lost write
Write it down.
`;
const parsed = parseFailureHints(markdown.replaceAll("\n", "\r\n"), "hints.md", ["90.1", "90.2"]);
const getPart = (part: string) => ({
  part,
  hints: ["a", "b", "c"] as const,
  failureHints: parsed.get(part) ?? [],
});

test.each([
  ["90.2", "Lost write: n1 crashed", "Sync first."],
  ["90.2", "Stale read of x", "Sync first."],
  ["90.2", "n1 crashed. Lost write", "Write it down."],
  ["90.1", "Lost write: n1 crashed", "Write it down."],
  ["90.1", "Stale read of x", undefined],
])("in %s, the failure %j gets the hint %j", (part, failure, text) => {
  expect(findFailureHint(getPart(part), failure)?.text).toBe(text);
});

test("the hint about the failure comes first, and stays listed once it has been revealed", () => {
  const list = (failure: string | undefined, ...revealed: string[]) =>
    listHints(getPart("90.2"), failure, revealed).map(
      ({ label, isRevealed }) => `${isRevealed ? "+" : "-"}${label}`,
    );
  expect(list("Stale read", "a")).toEqual([
    "-About this failure",
    "+Hint 1 of 3",
    "-Hint 2 of 3",
    "-Hint 3 of 3",
  ]);
  expect(list("Lost write", "Sync first.").slice(0, 2)).toEqual([
    "+About an earlier failure",
    "-About this failure",
  ]);
  expect(list(undefined)).toHaveLength(3);
});

test.each([
  ["## 90.9", 'hints.md:1: expected "Any part" or some of 90.1, got "90.9".'],
  ["## 90.1\n\n> A phrase without a hint", "hints.md:3: a hint belongs under"],
  ["## 90.1\n\nA hint without a phrase", "hints.md:3: a hint belongs under"],
  ["> A phrase\nA hint without a part", "hints.md:1: a hint belongs under"],
])("%j is rejected", (text, message) => {
  expect(() => parseFailureHints(text, "hints.md", ["90.1"])).toThrow(message);
});

test("a phrase is unused if no failure has it, or if an earlier hint always wins", () => {
  const parts = [getPart("90.1"), getPart("90.2")];
  const failure = { part: "90.2", message: "Lost write: n1 crashed" };
  expect(findUnusedPhrases(parts, [failure])).toEqual(["Lost write", "Stale read"]);
  expect(findUnusedPhrases(parts, [failure, { ...failure, part: "90.1" }])).toEqual(["Stale read"]);
});

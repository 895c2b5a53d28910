import { expect, test } from "vitest";
import { findPartToContinue } from "./next-part.ts";

const ids = ["01.1", "01.2", "01.3", "02.1", "02.2"];

test.each([
  ["the next chapter after a finished one", [10, 10, 0, 0, 0], "01.2", "02.1"],
  ["the same, if the latest part is unknown", [10, 10, 0, 0, 0], undefined, "02.1"],
  ["the latest part while it is unfinished", [4, 0, 0, 0, 0], "01.1", "01.1"],
  ["the latest part, even if it has no points yet", [10, 0, 0, 0, 0], "02.2", "02.2"],
  ["a later part rather than one that was skipped", [4, 0, 0, 10, 0], "02.1", "02.2"],
  ["an earlier chapter that the reader went back to", [10, 0, 0, 10, 0], "01.1", "01.2"],
  ["a skipped part at the end of the book", [10, 0, 0, 10, 10], "02.2", "01.2"],
  ["a stretch part that is under way", [10, 10, 4, 0, 0], "01.3", "01.3"],
  ["a stretch part if nothing else is left", [10, 10, 0, 10, 10], "02.2", "01.3"],
  ["nothing once everything is done", [10, 10, 10, 10, 10], "02.2", undefined],
])("the reader continues with %s", (_, earned, latest, expected) => {
  const parts = ids.map((part, i) => ({
    part,
    points: 10,
    isStretch: part === "01.3",
    earned: earned[i] ?? 0,
  }));
  expect(findPartToContinue(parts, latest)?.part).toBe(expected);
});

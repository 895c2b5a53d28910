import { expect, test } from "vitest";
import { lintPredictions } from "./predictions.ts";

const chapter = `> **Predict.** Why?

## 90.1 Add

> **Predict.** Is it lost?
>
> - (a) Yes
> - (b) No

## Answers

- *Opening.* Because.
- *90.1, a crash.* **(b)** It was synced.
`;

test("accepts boxes that correspond to their answers", () => {
  expect(lintPredictions(chapter)).toEqual([]);
});

test.each([
  ["- *Opening.* Because.\n", "", "for each of 2 Predict boxes, got 1"],
  ["**(b)**", "**(c)**", ":13 answers the Predict box on line 5, so its label must be followed by the right"],
  ["**(b)** ", "", "from **(a)** to **(b)**"],
  ["Because.", "**(a)** Because.", "which has no choices, so it must not name (a)"],
  ["*90.1, a", "*90.2, a", "a label in italics that names 90.1"],
  ["*Opening.* ", "", "a label in italics that names no part"],
  ["- (b) No", "- (c) No", ":5 must end with two or more choices"],
])("reports a box and an answer that don't correspond (%#)", (from, to, message) => {
  expect(lintPredictions(chapter.replace(from, to)).join("\n")).toContain(message);
});

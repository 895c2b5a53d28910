import { expect, test } from "vitest";
import { minorTestsHeading } from "../course/rubric.ts";
import { explainPoints, type ScoredPart } from "./score-notes.ts";

/** Explains a part with a test under each heading, of which only the first fails. */
function explain(headings: (string | undefined)[], fields: Partial<ScoredPart> = {}): string {
  const tests = headings.map((heading, i) => ({ heading, status: i === 0 ? "failed" : "passed" }) as const);
  return explainPoints({ status: "failed", points: 5, tests, ...fields }).join(" ");
}

test("a partial score comes with the counts that it follows from", () => {
  expect(explain(["Sums", "Sums", minorTestsHeading])).toBe(
    "Passed 1 of 2 main tests. The last quarter of the points needs them all. Passed 1 of 1 on costs and conventions.",
  );
  expect(explain([minorTestsHeading, "Sums"])).toBe(
    "Passed 1 of 1 main test. Passed 0 of 1 on costs and conventions.",
  );
});

test("a challenge is explained by its own formula", () => {
  const headings = ["Guarantees", "Budgets"];
  expect(explain(headings)).toBe("");
  expect(explain(headings, { budgetPercent: 25 })).toContain("gets 25% of the credit");
  expect(explain(headings, { cappedBy: 2 })).toBe("Halved, because the code violates safety invariant 2.");
});

test("a mark from release 2.0 isn't explained by today's rule", () => {
  expect(explain([undefined, undefined])).toBe("");
});

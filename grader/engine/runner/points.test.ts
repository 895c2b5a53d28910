import { expect, test } from "vitest";
import { minorTestsHeading, type PartRubric } from "../course/rubric.ts";
import { computePoints } from "./points.ts";

/** The guide's example: 20 points, for nine main tests in three steps, and two tests on costs. */
const steps = ["Step 1: A", "Step 2: B", "Step 3: C"].flatMap((heading) => [heading, heading, heading]);
const headings = [...steps, minorTestsHeading, minorTestsHeading];
const lesson: PartRubric = {
  part: "90.1",
  title: "Add",
  file: "add.ts",
  points: 20,
  headings,
  tests: headings.map((_, i) => `test ${i}`),
};

test.each([
  ["... ... ... ..", 20],
  ["... ... ... .x", 19.25],
  ["... ... ... xx", 18.5],
  ["x.. ... ... ..", 13.5],
  ["... ... ..x ..", 13.5],
  ["... xxx xxx xx", 4.5],
  ["xxx xxx ... xx", 4.5],
  ["xxx xxx xxx xx", 0],
])("the results %s, in which x is a failure, earn %d points", (results, points) => {
  const passed = [...results.replaceAll(" ", "")].map((letter) => letter === ".");
  expect(computePoints(lesson, { passed })).toBe(points * 100);
});

test("rounding never costs a part its full marks", () => {
  for (let count = 1; count <= 60; count++) {
    const part = { ...lesson, tests: Array(count).fill("a test"), headings: [] };
    expect(computePoints(part, { passed: Array(count).fill(true) })).toBe(2000);
  }
});

test("passing another test always gains points, and only a challenge is halved for being unsafe", () => {
  for (let bits = 0; bits < 2 ** headings.length; bits++) {
    const passed = headings.map((_, i) => (bits >> i) % 2 === 1);
    const points = computePoints(lesson, { passed });
    const improved = passed.flatMap((hasPassed, i) =>
      hasPassed ? [] : computePoints(lesson, { passed: passed.with(i, true) }),
    );
    expect(Math.min(...improved)).toBeGreaterThan(points);
    expect(computePoints(lesson, { passed, isUnsafe: true })).toBe(points);
  }
});

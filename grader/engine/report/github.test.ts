import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createTestFolder } from "#support/test-folder.ts";
import { annotateGitHub } from "./github.ts";
import type { GradeReport } from "./json.ts";

const folder = createTestFolder();

const failedTest = (name: string, message: string) => ({ name, status: "failed", message }) as const;
const part = { title: "Add, then count", maxPoints: 5, stretch: false } as const;
const report: GradeReport = {
  schema: 1,
  seed: 1,
  points: 7,
  maxPoints: 10,
  chapters: [
    {
      chapter: "90-counter",
      points: 7,
      maxPoints: 10,
      parts: [
        {
          ...part,
          part: "90.1",
          points: 2,
          status: "failed",
          tests: [
            { name: "one", status: "passed", message: "" },
            failedTest("two", "50 %\nwas lost. (exercises/90-counter/add.ts:7)"),
            failedTest("three", "so was this"),
          ],
        },
        { ...part, part: "90.2", points: 5, status: "passed", tests: [] },
      ],
    },
  ],
};

test("annotates the first failure of each part and writes the points to the job summary", () => {
  const summaryPath = join(folder, "summary.md");
  expect(annotateGitHub(report, { GITHUB_ACTIONS: "true", GITHUB_STEP_SUMMARY: summaryPath })).toEqual([
    "::error file=exercises/90-counter/add.ts,line=7,title=90.1 Add%2C then count::50 %25%0Awas lost. " +
      "(exercises/90-counter/add.ts:7)%0ATest: two",
  ]);
  const rows = ["| ✗ 90.1 Add, then count | 2 of 5 |", "| ✓ 90.2 Add, then count | 5 of 5 |"];
  expect(readFileSync(summaryPath, "utf8")).toBe(
    ["", "### 7 of 10 points", "", "| Part | Points |", "| --- | ---: |", ...rows, ""].join("\n"),
  );
});

test("does nothing outside GitHub Actions", () => {
  expect(annotateGitHub(report, {})).toEqual([]);
});

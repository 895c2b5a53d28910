import { expect, test } from "vitest";
import type { PartRubric } from "#engine/course/rubric.ts";
import { lintLessons, lintStepHints } from "./lint-lessons.ts";

const part: PartRubric = {
  part: "90.1",
  title: "Add",
  points: 3,
  effort: { minutes: 150, difficulty: "hard" },
  file: "add.ts",
  tests: ["it adds", "it carries", "it is quick"],
  headings: ["Step 1: Digits", "Step 2: Carries", "Costs and conventions"],
};
const lesson = [
  "## 90.1 Add",
  "*3 points · 2.5 hours, hard · 2 steps*",
  "Sums go wrong.",
  "### Step 1: Digits",
  "Write `add` in `exercises/90-counter/add.ts`, and run `npm run grade 90.1`.",
  "### Step 2: Carries",
  "**Your turn.** Carry the one.",
  "<details>\n<summary>Our answer</summary>",
  "Ten ones make a ten.",
  "</details>",
  "### What you just built",
  "An adder.",
].join("\n\n");
const lint = (text: string, parts = [part]) => lintLessons(text, { chapter: "90-counter", parts }).join("\n");

test("accepts a lesson that has the steps of its suite", () => {
  expect(lint(lesson)).toBe("");
});

test.each([
  ["3 points", "4 points", "must start with the line *3 points · 2.5 hours, hard · 2 steps*"],
  ["Sums go wrong.", "Edit the adder.", "must open with its problem"],
  ["add.ts", "sum.ts", "never names exercises/90-counter/add.ts"],
  [
    "Step 2: Carries",
    "Step 2: Carry",
    'must have the headings of its suite: "### Step 1: Digits", "### Step 2: Carries"',
  ],
  [
    "`npm run grade 90.1`",
    "it",
    "must ask the reader to run npm run grade 90.1 by the end of its first step",
  ],
  ["**Your turn.**", "", 'needs a task that starts with **Your turn.** in "Step 2: Carries"'],
  ["\n\n</details>", "\n</details>", "may fold one passage"],
  ["Our answer", "Why", "may fold one passage"],
  ["**Your turn.**", "", "before the folded passage"],
  ["An adder.", "Run `npm run grade 90.1`.", "must follow the pass"],
])("reports a lesson in which %j has become something else", (from, to, message) => {
  expect(lint(lesson.replace(from, to))).toContain(message);
});

test("reports a heading that two parts share, because links couldn't tell them apart", () => {
  expect(lint(lesson, [part, { ...part, part: "90.2" }])).toContain('several parts have "Step 1: Digits"');
});

test("reports a step without hints, and code in a hint", () => {
  const stepHints = { 1: { anomalies: [], question: "Why?", recipe: "Write `return a + b;`." } };
  expect(lintStepHints({ ...part, stepHints }).join()).toMatch(/code under.*step 1.*needs.*90\.1 step 2/);
});

import { expect, test } from "vitest";
import { minorTestsHeading, type PartRubric, wholePartHeading } from "../course/rubric.ts";
import { commonAnomalies, defineRules } from "../course/rules.ts";
import { findPrimaryFailure, scoreChapter, scoreCurrentStep, scorePart } from "../runner/score.ts";
import { explainError } from "../runner/worker/explain-error.ts";
import type { TestOutcome } from "../runner/worker/journal.ts";
import { formatNextStep } from "./next-step.ts";
import { summarizePart } from "./part-summary.ts";
import { chapter, context, passed, stubTodos, todo, violated } from "./sample-verdicts.ts";
import { formatChapter } from "./terminal.ts";

const tests = ["digits", "zero", "carries", "signs"];
const headings = ["Step 1: Digits", "Step 1: Digits", "Step 2: Carries", "Step 3: Signs"];
const withoutSteps: PartRubric = { ...chapter.parts[0]!, tests, headings: [] };
const wrongDigit: TestOutcome = { status: "failed", kind: "AssertionFailure", message: "a digit is wrong" };

function grade(
  outcomes: { readonly [test: string]: TestOutcome },
  rubric = { ...withoutSteps, headings },
  isNotStarted = false,
) {
  const results = { output: [], omittedLines: 0, typeErrors: [], todos: isNotStarted ? stubTodos : [] };
  const part = scorePart(rubric, {
    ...results,
    outcomes: new Map(tests.map((name) => [name, outcomes[name] ?? passed])),
  });
  const verdict = scoreChapter(chapter, [part], []);
  return {
    part,
    text: [...formatChapter(verdict, context), formatNextStep([verdict], () => context)].join("\n"),
  };
}

test("a verdict shows only the failures of the first unfinished step", () => {
  const outcomes = { carries: violated, digits: wrongDigit };
  const { part, text } = grade(outcomes);
  expect(findPrimaryFailure(part)?.name).toBe("digits");
  expect(text).toContain("✗ Step 1: Digits (1 of 2 tests passed)\n    · Steps 2 and 3\n");
  expect(text).toMatch(/^Step: 1 of 3, at \S*90-counter\.md#step-1-digits$/m);
  expect(text).not.toMatch(/Sums must|test3/);
});

test("an unfinished lesson shows its steps, and leaves its points to the chapter's summary", () => {
  const { part, text } = grade({ signs: violated });
  expect(text).toContain("2 of 3 steps");
  expect(text).not.toContain("points");
  const summary = formatChapter(scoreChapter(chapter, [part, part], []), context).join("\n");
  expect(summary).toContain("5.6 of 10 points so far. Passed 3 of 4 main tests.");
});

test("a step that stops at a todo is the next step, and not a failure", () => {
  const { part, text } = grade({ carries: todo, signs: violated });
  expect(findPrimaryFailure(part)).toBeUndefined();
  expect(text).toContain("✓ Step 1: Digits\n    → Step 2: Carries");
  expect(part.status).toBe("in-progress");
  expect(text).toContain('Next: replace the call of todo("90.1")');
  expect(text).not.toContain("✗");
});

test.each([false, true])(
  "a load error is shown whatever step reaches it (not started: %s)",
  (isNotStarted) => {
    const signs = explainError({
      name: "ModuleLoadError",
      file: withoutSteps.file,
      message: "a brace is missing",
    });
    const { part, text } = grade({ digits: todo, signs }, undefined, isNotStarted);
    expect(findPrimaryFailure(part)?.name).toBe("signs");
    expect(text).toContain("a brace is missing");
  },
);

test("a safety violation isn't mentioned until the learner reaches its step", () => {
  const { anomalies } = defineRules({
    sums: { class: "safety", statement: "sums are right", anomalies: { wrongSum: "Wrong sum" } },
  });
  const unsafe = { ...wrongDigit, anomaly: anomalies.wrongSum };
  const names = [...tests, "large"];
  const outcomes = new Map(
    names.map((name) => [name, { digits: wrongDigit, signs: unsafe }[name] ?? passed]),
  );
  const rubric = { ...withoutSteps, tests: names, headings: [...headings, "Step 3: Signs"] };
  const part = scorePart(rubric, {
    outcomes,
    output: [],
    omittedLines: 0,
    typeErrors: [],
    todos: [],
  });
  const text = formatChapter(scoreChapter(chapter, [part], []), context).join("\n");
  expect(text).not.toContain("safety");
  expect(grade({ signs: unsafe }).text).toContain("The code violates a safety rule: sums are right.");
});

test("the current step has a verdict as soon as one of its tests has failed, but no points yet", () => {
  const score = (outcomes: { readonly [test: string]: TestOutcome }) => {
    const results = { output: [], omittedLines: 0, typeErrors: [], todos: [] };
    return scoreCurrentStep(
      { ...withoutSteps, headings },
      { ...results, outcomes: new Map(Object.entries(outcomes)) },
    );
  };
  // The earlier steps may run later, and a failure there takes over.
  expect(findPrimaryFailure(score({ signs: violated })!)?.name).toBe("signs");
  expect(findPrimaryFailure(score({ signs: violated, zero: wrongDigit })!)?.name).toBe("zero");
  expect(score({ digits: passed, zero: passed })).toBeUndefined();
  const text = formatChapter(scoreChapter(chapter, [score({ digits: wrongDigit })!], []), context).join("\n");
  expect(text).toContain("a digit is wrong");
  expect(text).not.toMatch(/points/);
  expect(score({ digits: wrongDigit })?.tests.at(-1)?.status).toBe("pending");
});

test("a verdict says which steps have passed or broken since the last run", () => {
  const { part } = grade({ signs: violated });
  const format = (before: number) =>
    formatChapter(scoreChapter(chapter, [part], []), { ...context, getLastPassedSteps: () => before }).join(
      "\n",
    );
  expect(format(1)).toMatch(/→ Step 3: Signs.*\n\n +Step 2 passes\. The failure below is your next task/);
  expect(format(1)).not.toContain("✗");
  expect(format(2)).toMatch(/✗ Step 3: Signs/);
  expect(format(2)).not.toContain("passes");
  expect(format(3)).toContain("Step 3 passed last time, but no longer does.");
});

test("Next names the files that the step changes, and none for a step without code", () => {
  const rubric = { ...withoutSteps, headings, stepFiles: { 2: ["carry.ts"], 3: [] } };
  const findNext = (test: string, before?: number) => {
    const verdict = scoreChapter(chapter, [grade({ [test]: violated }, rubric).part], []);
    return formatNextStep([verdict], () => ({ ...context, getLastPassedSteps: () => before }))
      .split("\n")
      .at(-1);
  };
  expect(findNext("digits")).toBe("Next: fix 90.1 in exercises/90-counter/add.ts.");
  expect(findNext("carries")).toBe("Next: fix 90.1 in exercises/90-counter/carry.ts.");
  expect(findNext("carries", 0)).toBe("Next: go on to step 2, in exercises/90-counter/carry.ts.");
  expect(findNext("signs")).toBe("Next: fix 90.1.");
});

test("a syntax error leaves the count of passed steps alone", () => {
  const digits = explainError({
    name: "ModuleLoadError",
    file: withoutSteps.file,
    message: "a brace is missing",
  });
  expect(summarizePart(grade({ signs: violated }).part).passedSteps).toBe(2);
  expect(summarizePart(grade({ digits }).part)).not.toHaveProperty("passedSteps");
});

test("code that misses only a convention isn't told that it has a bug, and one that breaks a guarantee there is", () => {
  const rubric = { ...withoutSteps, headings: headings.with(3, minorTestsHeading) };
  const slow = grade({ signs: { ...wrongDigit, anomaly: commonAnomalies.slowPace } }, rubric);
  expect(slow.text).toContain("keeps every guarantee that we test");
  expect(slow.text).not.toMatch(/bug|✗ 90\.1|Next: fix/);
  const unsafe = grade({ signs: violated }, rubric);
  expect(unsafe.text).toMatch(/broken\s+guarantee/);
  expect(slow.part.points - unsafe.part.points).toBe(slow.part.maxPoints / 4);
});

test.each([wholePartHeading, minorTestsHeading])(
  "a failure under “%s” links only to a step that teaches its rule",
  (heading) => {
    const stepHints = { 1: { anomalies: [violated.anomaly!.name], question: "", recipe: "" } };
    const rubric = { ...withoutSteps, stepHints, headings: headings.with(3, heading) };
    expect(grade({ signs: violated }, rubric).text).toMatch(
      /Step: 1 teaches this rule, at\s+\S*#step-1-digits/,
    );
    const { text } = grade({ signs: wrongDigit }, rubric);
    expect(text).toContain(`✗ ${heading}`);
    expect(text).toContain("the bug may be in any of them");
    expect(text).not.toMatch(/#step-|2 of 2 steps/);
  },
);

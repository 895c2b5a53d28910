import { expect, test } from "vitest";
import { chapter, context, passed, todo, violated } from "#engine/report/sample-verdicts.ts";
import { formatChapter } from "#engine/report/terminal.ts";
import { type PartVerdict, scoreChapter, scoreCurrentStep, scorePart } from "#engine/runner/score.ts";
import type { TestOutcome } from "#engine/runner/worker/journal.ts";
import { VerdictPrinter } from "./verdict-printer.ts";

const tests = ["digits", "zero", "carries"];
const rubric = {
  ...chapter.parts[0]!,
  tests,
  headings: ["Step 1: Digits", "Step 1: Digits", "Step 2: Carries"],
};

function toResults(...ended: TestOutcome[]) {
  const outcomes = new Map(ended.map((outcome, i) => [tests[i]!, outcome]));
  return { outcomes, output: [], omittedLines: 0, typeErrors: [], todos: [] };
}

test.each([violated, todo, passed])(
  "a failing step reads the same before and after a later test is $status",
  (later) => {
    const format = (part: PartVerdict | undefined) =>
      formatChapter(scoreChapter(chapter, [part!], []), context);
    const early = format(scoreCurrentStep(rubric, toResults(violated, passed)));
    expect(early.join("\n")).toContain("Step 1: Digits (1 of 2 tests passed)");
    expect(early.join("\n")).not.toContain("points");
    expect(format(scorePart(rubric, toResults(violated, passed, later)))).toEqual(early);
  },
);

const example = (message: string) => ({ ...violated, message });

test("a terminal shows a failure's name and rule at once, and only the example that has been shrunk", () => {
  const screen: string[] = [];
  const printer = new VerdictPrinter(
    (verdict, pendingPart) => formatChapter(verdict, context, pendingPart),
    (lines) => screen.push(...lines),
    ({ length }) => screen.splice(-length),
  );
  const part = scoreCurrentStep(rubric, toResults(example("977 + 31"), passed))!;
  printer.printUpTo(scoreChapter(chapter, [part], []), rubric.part);
  const watched = formatChapter(scoreChapter(chapter, [part], []), { ...context, isProvisional: true });
  expect(watched).toEqual(screen);
  expect(screen.join()).toContain(`${violated.anomaly?.name}: looking for a small example`);
  expect(screen.join()).toContain("Sums must be right");
  expect(screen.join()).not.toContain("977");
  printer.interrupt(() => screen.push("A notice"));
  const final = scoreChapter(chapter, [scorePart(rubric, toResults(example("1 + 1"), passed, passed))], []);
  printer.printUpTo(final);
  expect(screen).toContain("A notice");
  expect(screen.filter((line) => line !== "A notice")).toEqual(formatChapter(final, context));
});

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Ajv } from "ajv";
import { expect, test } from "vitest";
import { type ChapterVerdict, scoreChapter, scorePart } from "../runner/score.ts";
import type { TestOutcome } from "../runner/worker/journal.ts";
import { buildReport } from "./json.ts";
import { formatNextStep } from "./next-step.ts";
import { formatRecap } from "./recap.ts";
import {
  allTests,
  buildVerdict,
  cause,
  chapter,
  context,
  passed,
  stubTodos,
  todo,
  violated,
} from "./sample-verdicts.ts";
import { formatChapter, formatProgress } from "./terminal.ts";

const schema = JSON.parse(readFileSync(join(import.meta.dirname, "report.schema.json"), "utf8"));
const isValid = new Ajv({ strict: true, multipleOfPrecision: 6 }).compile(schema);

test("the JSON report conforms to its schema", () => {
  for (const outcomes of [
    allTests(passed),
    allTests(todo),
    allTests({ ...violated, cause, suspects: [cause] }),
    {},
  ]) {
    const report = JSON.parse(JSON.stringify(buildReport(1, [buildVerdict(outcomes)])));
    expect(isValid(report), JSON.stringify(isValid.errors)).toBe(true);
  }
  expect(isValid({ ...buildReport(1, []), extra: 1 })).toBe(false);
});

test("points are divided exactly, and stretch points are counted separately", () => {
  const { points, maxPoints, stretchPoints, maxStretchPoints } = buildVerdict(allTests(passed));
  expect([points, maxPoints, stretchPoints, maxStretchPoints]).toEqual([1300, 1300, 400, 400]);
  expect(buildVerdict({ ...allTests(passed), two: violated }).parts[0]?.points).toBe(500);
});

test("a test without a result has not passed", () => {
  const verdict = buildVerdict({ one: passed, two: passed });
  expect(verdict.parts.map(({ status, points }) => [status, points])).toEqual([
    ["failed", 500],
    ["failed", 0],
    ["failed", 0],
  ]);
});

test("a part is not started if all its tests reach a todo", () => {
  expect(buildVerdict(allTests(todo)).parts[0]?.status).toBe("not-started");
  expect(buildVerdict({ ...allTests(todo), one: passed }).parts[0]?.status).toBe("in-progress");
  expect(buildVerdict({ ...allTests(todo), one: violated }).parts[0]?.status).toBe("failed");
});

const format = (outcomes: { [test: string]: TestOutcome }) =>
  formatChapter(buildVerdict({ ...allTests(passed), ...outcomes }), context).join("\n");
const withAnomaly = (name: string, outcome = violated) => ({
  ...outcome,
  anomaly: { ...outcome.anomaly!, name },
});

test("a failure shows the message, trace, cause, rule and commands, in that order", () => {
  const context = { folder: "exercises/90-counter", isOwnSubmission: true, hintsLeft: () => 2 };
  const verdict = buildVerdict({ ...allTests(passed), two: { ...violated, cause } });
  expect(`${formatChapter(verdict, context).join("\n")}\n`).toBe(`
90 Counting                           8 of 13 points, and 4 of 4 stretch points

  ✗ 90.1 Add                                                     5 of 10 points
    Passed 2 of 3 main tests. The last quarter of the points needs them all.

    c1 added 2 and 2: expected 4, got 5.

    1  c1 → n1  Add 2 2
    2  n1 → c1  5

    carry.ts:3, in carry
        ctx.disk.set(key, sum);
    The crash in event 2 lost this write.

    rule     Sums must be right (invariant 1, sums).
    test     two
    replay   npm run replay 90.1/test2-xcd
    viewer   .workbook/traces/90.1-0001.html
    hint     npm run hint 90.1  (2 left)

  ✓ 90.2 Add                                                             3 of 3
  ✓ 90.3 Add (stretch)                                                   4 of 4
`);
  expect(formatNextStep([verdict], () => context)).toBe(
    "Next: fix 90.1 at exercises/90-counter/carry.ts:3, or get a hint:\n      npm run hint 90.1",
  );
  expect(formatProgress([verdict])).toBe("[########################................] 8 of 13 points");
});

test("what is printed before a diagnosis has the score, and is the start of the final verdict", () => {
  const { trace: _, ...plain } = violated;
  const early = formatChapter(buildVerdict({ ...allTests(passed), four: plain }), context, "90.2");
  expect(early.at(-2)).toMatch(/✗ 90\.2 .* 1\.1 of 3 points/);
  expect(
    format({ four: { ...violated, cause } })
      .split("\n")
      .slice(0, early.length),
  ).toEqual(early);
});

test("a line that only sent a message or threw is quoted with its caller, and isn't called the fix", () => {
  const caller = { file: "add.ts", line: 9, function: "add", code: "carry(a);" };
  for (const found of [{ cause: { ...cause, isConfirmed: false, caller } }, { thrownAt: [cause, caller] }]) {
    const verdict = buildVerdict({ ...allTests(passed), one: { ...violated, ...found } });
    expect(formatChapter(verdict, context).join("\n")).toContain(
      `${cause.code}\n    called from add.ts:9, in add\n        carry(a);`,
    );
    expect(formatNextStep([verdict], () => context)).toMatch(/^Next: work back from /);
  }
});

test("a suspect is never shown unasked, and neither is its file", () => {
  const verdict = buildVerdict({ ...allTests(passed), one: { ...violated, suspects: [cause] } });
  expect(formatChapter(verdict, context).join("\n")).not.toContain("carry");
  expect(formatNextStep([verdict], () => context)).toBe("Next: fix 90.1 in exercises/90-counter/add.ts.");
});

test("a type error is the next step only if nothing better is known", () => {
  const advise = (found: Partial<TestOutcome>, line: number, more: Partial<ChapterVerdict> = {}) => {
    const verdict = buildVerdict({ ...allTests(passed), one: { ...violated, ...found } });
    const typeErrors = [`exercises/90-counter/carry.ts:${line} Type 'string' is not assignable.`];
    const withHint = { ...context, hintsLeft: () => 1 };
    return formatNextStep([{ ...verdict, typeErrors, ...more }], () => withHint).replace(/\s+/g, " ");
  };
  const warnings = [{ file: "add.ts", line: 5, code: "sums.sort()", message: "10 comes before 9." }];
  expect(advise({}, 9)).toMatch(/start with the type error at \S+carry\.ts:9, or get a hint/);
  expect(advise({}, 9, { warnings })).toContain("start with the warning");
  expect(advise({ cause }, 3)).toContain("fix 90.1 at");
  expect(advise({ thrownAt: [cause] }, 9)).toContain("work back from");
  expect(advise({ thrownAt: [cause] }, 3)).toContain("start with the type error");
});

test("a part that is blocked by another says which to write first", () => {
  const verdict = buildVerdict({ ...allTests(todo), one: passed, two: passed, three: passed });
  expect(formatChapter(verdict, context).join("\n")).toContain(
    'write 90.1 first: this part reached its todo("90.1")',
  );
});

test("tests are grouped by their cause or their anomaly, whatever their messages", () => {
  const text = format({
    one: { ...violated, cause },
    two: { ...violated, message: "c2 added 3 and 3" },
    three: { ...withAnomaly("Lost sum"), cause },
  });
  // Only a confirmed cause is known to be the same reason.
  expect(text).toContain("\n    ✗ 1 more test fails for the same reason: test3-rtg\n");
  expect(text).toContain("\n    ✗ 1 more test fails with the same symptom: test2-xcd\n");
  expect(text.match(/c1 → n1/g)).toHaveLength(1);
});

test("a test of one node leads before a cluster, which gets at most three lines", () => {
  const { replay: _, ...scripted } = withAnomaly("Lost sum");
  const text = format({ one: { ...violated, message: "this and that ".repeat(30) }, two: scripted });
  expect(text).toContain("    test     two\n");
  expect(text).toMatch(/\n {4}✗ test1-cnn: this and that.*\n.*\n {6}\S.* …\n/);
});

test("a later part with the same cause refers to the earlier one", () => {
  const text = format({ one: { ...violated, cause }, four: { ...violated, cause } });
  expect(text).toContain("The cause is the same as in 90.1.");
  expect(text.match(/carry\.ts:3/g)).toHaveLength(1);
});

test("after two other symptoms, failures are only listed", () => {
  const verdict = buildVerdict({ ...allTests(passed), one: violated });
  const part = verdict.parts[0] ?? expect.fail("no part");
  const tests = [1, 2, 3, 4, 5, 6].map((n) => ({
    id: `90.1/test${n}`,
    maxPoints: 100,
    name: "a test",
    status: "failed" as const,
    outcome: { status: "failed" as const, message: `reason ${n}` },
  }));
  expect(formatChapter({ ...verdict, parts: [{ ...part, tests }] }, context).join("\n")).toContain(`
    ✗ test2: reason 2
    ✗ test3: reason 3
    ✗ 3 more tests fail with other symptoms: test4, test5, test6`);
});

test("a load error is shown once, with a count of the other tests", () => {
  const notLoaded: TestOutcome = {
    status: "failed",
    kind: "ModuleLoadError",
    message: "add.ts:9 does not parse: no.",
  };
  const verdict = buildVerdict({ ...allTests(passed), one: notLoaded, two: notLoaded, three: notLoaded });
  const withHints = { ...context, hintsLeft: () => 3 };
  const text = formatChapter(verdict, withHints).join("\n");
  // The hints are about the algorithm, so they would be wasted on a syntax error.
  expect(text).not.toContain("hint");
  expect(formatNextStep([verdict], () => withHints)).toBe(
    "Next: fix the error above. The tests that need this code can't run until then.",
  );
  expect(text).toContain("\n    ✗ 2 more tests fail for the same reason.\n");
  expect(text.match(/\b(two|three)\b/g)).toBe(null);
});

test("without a path, full marks lead to the chapter's next part", () => {
  const whole = buildVerdict(allTests(passed));
  const next = (count: number) =>
    formatNextStep([scoreChapter(chapter, whole.parts.slice(0, count), [])], () => context);
  expect(next(1)).toBe("Full marks.\nNext: 90.2 Add, in exercises/90-counter/add.ts.");
  expect(next(3)).toBe("Full marks.\nNext: “Break it” at the end of the chapter, or another chapter.");
});

test("a stretch part graded alone gets its own progress bar", () => {
  const stretch = (outcome: TestOutcome) =>
    scoreChapter(chapter, buildVerdict(allTests(outcome)).parts.slice(2), []);
  expect(formatChapter(stretch(passed), context)[1]).toMatch(/^90 Counting {2,}4 of 4 stretch points$/);
  expect(formatProgress([stretch(passed)])).toBe(`[${"#".repeat(40)}] 4 of 4 stretch points`);
  expect(formatProgress([stretch(violated)])).toBe(`[${".".repeat(40)}] 0 of 4 stretch points`);
});

test("the next step names the file to fix, or the todo to replace", () => {
  const step = (one: TestOutcome) => {
    const findings = {
      outcomes: new Map(Object.entries({ ...allTests(passed), one })),
      output: [],
      omittedLines: 0,
    };
    const scored = scorePart(chapter.parts[0]!, { ...findings, typeErrors: [], todos: [] });
    return formatNextStep([scoreChapter(chapter, [scored], [])], () => context);
  };
  expect(step(violated)).toBe("Next: fix 90.1 in exercises/90-counter/add.ts.");
  expect(step(todo)).toContain("replace the call of todo");
});

test("a part with unchanged stubs is not started, even if some of its tests pass", () => {
  const [part] = chapter.parts;
  if (!part) throw new Error("the rubric has no part");
  const [first = "", ...others] = part.tests;
  const outcomes = new Map([[first, passed], ...others.map((name) => [name, todo] as const)]);
  const findings = { outcomes, output: [], omittedLines: 0, typeErrors: [] };
  const verdict = scorePart(part, { ...findings, todos: stubTodos });
  expect([verdict.status, verdict.points]).toEqual(["not-started", 0]);
  expect(scorePart(part, { ...findings, todos: [] }).status).toBe("in-progress");
});

test("a verdict that is taller than the screen ends with its first type error and failure", () => {
  const verdict = {
    ...buildVerdict({ ...allTests(passed), one: todo, two: violated }),
    typeErrors: ["add.ts:3 Cannot find name 'sum'.", "add.ts:4 Cannot find name 'app'."],
  };
  expect(formatRecap([verdict], () => context, 24).join("\n")).toBe(`
  Start here (scroll up for the details):
    ! add.ts:3 Cannot find name 'sum'.
    ✗ c1 added 2 and 2: expected 4, got 5.
    where    exercises/90-counter/add.ts:7
    replay   npm run replay 90.1/test2-xcd`);
  expect(formatRecap([verdict], () => context, 60)).toEqual([]);
  expect(formatRecap([buildVerdict(allTests(todo))], () => context, 5)).toEqual([]);
});

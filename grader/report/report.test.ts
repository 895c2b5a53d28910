import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Ajv } from "ajv";
import { expect, test } from "vitest";
import { type Rubric, splitPoints } from "../course/rubric.ts";
import { scoreChapter, scorePart } from "../runner/score.ts";
import type { TestOutcome } from "../runner/worker/journal.ts";
import { buildReport } from "./json.ts";
import { formatNextStep } from "./next-step.ts";
import { formatRecap } from "./recap.ts";
import { allTests, buildVerdict, chapter, context, passed, todo, violated } from "./sample-verdicts.ts";
import { formatChapter, formatProgress } from "./terminal.ts";

const schema = JSON.parse(readFileSync(join(import.meta.dirname, "report.schema.json"), "utf8"));
const isValid = new Ajv({ strict: true, multipleOfPrecision: 6 }).compile(schema);

test("the JSON report conforms to its schema", () => {
  for (const outcomes of [allTests(passed), allTests(todo), allTests(violated), {}]) {
    const report = JSON.parse(JSON.stringify(buildReport(1, [buildVerdict(outcomes)])));
    expect(isValid(report), JSON.stringify(isValid.errors)).toBe(true);
  }
  expect(isValid({ ...buildReport(1, []), extra: 1 })).toBe(false);
});

test("points are divided exactly, and stretch points are counted separately", () => {
  expect(splitPoints({ points: 10, tests: ["a", "b", "c"] })).toEqual([333, 334, 333]);
  const { points, maxPoints, stretchPoints, maxStretchPoints } = buildVerdict(allTests(passed));
  expect([points, maxPoints, stretchPoints, maxStretchPoints]).toEqual([1300, 1300, 400, 400]);
  expect(buildVerdict({ ...allTests(passed), two: violated }).parts[0]?.points).toBe(666);
});

test("a test without a result has not passed", () => {
  const verdict = buildVerdict({ one: passed, two: passed });
  expect(verdict.parts.map(({ status, points }) => [status, points])).toEqual([
    ["failed", 667],
    ["failed", 0],
    ["failed", 0],
  ]);
});

test("a part is not started if all its tests reach a todo", () => {
  expect(buildVerdict(allTests(todo)).parts[0]?.status).toBe("not-started");
  expect(buildVerdict({ ...allTests(todo), one: passed }).parts[0]?.status).toBe("failed");
  expect(buildVerdict({ ...allTests(todo), one: violated }).parts[0]?.status).toBe("failed");
});

test("a failure shows the invariant, message, faults, trace and footer, in that order", () => {
  const context = { folder: "exercises/90-counter", isOwnSubmission: true, hintsLeft: () => 2 };
  const verdict = buildVerdict({ ...allTests(passed), two: violated });
  expect(`${formatChapter(verdict, context).join("\n")}\n`).toBe(`
90 Counting                         9.6 of 13 points, and 4 of 4 stretch points

  ✗ 90.1 Add                                                   6.6 of 10 points

    ✗ two

      Invariant 1 (sums) violated: sums are right.

      c1 added 2 and 2: expected 4, got 5.

      1 injected fault:
        1. the 1st message from n1 to c1 is lost

    1   c1 → n1   Add 2 2
    2   n1 → c1   5

      n1 final state: sum = 5

      where    exercises/90-counter/add.ts:7
      viewer   .workbook/traces/90.1-0001.html
      replay   npm run replay 90.1/test2
      hint     npm run hint 90.1  (2 left)

  ✓ 90.2 Add                                                             3 of 3
  ✓ 90.3 Add (stretch)                                                   4 of 4
`);
  expect(formatNextStep([verdict], () => context)).toBe(
    "Next: fix 90.1 in exercises/90-counter/add.ts, or get a hint:\n      npm run hint 90.1",
  );
  expect(formatProgress([verdict])).toBe("[#############################...........] 9.6 of 13 points");
});

test("a long list of faults keeps the last ones and says where to find the rest", () => {
  const faults = Array.from(
    { length: 63 },
    (_, i) => `message ${i + 1} from n1 to c1 ${"is very ".repeat(6)}late`,
  );
  const text = (outcome: TestOutcome) =>
    formatChapter(buildVerdict({ ...allTests(passed), two: outcome }), context).join("\n");
  const lines = text({ ...violated, faults }).split("\n");
  const head = lines.findIndex((line) => line.includes("63 injected faults:"));
  expect(lines[head + 1]).toBe("        … 56 earlier faults omitted; see the trace viewer");
  expect(lines[head + 2]).toContain("57. message 57");
  expect(lines[head + 14]).toContain("63. message 63");
  expect(lines[head + 16]).toBe("");
  const { viewer: _, ...withoutViewer } = violated;
  expect(text({ ...withoutViewer, faults })).toContain("… 56 earlier faults omitted; see the replay");
  expect(text({ ...violated, faults: faults.slice(0, 4) })).toContain("4. message 4");
});

test("a part that is blocked by another says which to write first", () => {
  const verdict = buildVerdict({ ...allTests(todo), one: passed, two: passed, three: passed });
  expect(formatChapter(verdict, context).join("\n")).toContain(
    'write 90.1 first: this part reached its todo("90.1")',
  );
});

test("a summarized failure shows the last sentences of its message and its replay command", () => {
  const long = `n1 said ${"this and that ".repeat(20)}and stopped. Then { a: 1 } came ${"once more ".repeat(10)}again: expected 5, got 4`;
  const lines = formatChapter(
    buildVerdict({
      ...allTests(passed),
      one: { ...violated, replay: "90/add:1" },
      two: { ...violated, message: long, replay: "90/add:2", where: "add.ts:9" },
      three: { ...violated, where: "exercises/90-counter/add.ts:8" },
    }),
    context,
  );
  const text = lines.join("\n");
  expect(text).toContain(`
    ✗ two
      why      … Then { a: 1 } came once more once more once more once more
               once more once more once more once more once more once more
               again: expected 5, got 4 (add.ts:9)
      replay   npm run replay 90.1/test2
    ✗ three: for the same reason, at exercises/90-counter/add.ts:8
      replay   npm run replay 90.1/test3
`);
  const widths = lines.filter((line) => line.includes("this and")).map((line) => line.length);
  expect(Math.max(...widths)).toBeLessThanOrEqual(78);
});

test("a summary starts at a sentence boundary and truncates very long values", () => {
  const getReasonLines = (message: string) => {
    const two = { ...violated, message, where: "add.ts:9" };
    const lines = formatChapter(buildVerdict({ ...allTests(passed), one: violated, two }), context);
    const from = lines.indexOf("    ✗ two") + 1;
    return lines.slice(
      from,
      lines.findIndex((line, i) => i > from && line.startsWith("      replay")),
    );
  };
  const reason = getReasonLines(`It began. n1 said ${"this and that ".repeat(20)}and it should be 5.`);
  expect(reason[0]).toMatch(/^ {6}why {6}… n1 said this and that/);
  expect(reason.at(-1)).toMatch(/5\. \(add\.ts:9\)$/);
  const before = getReasonLines(
    `n1: expected 5, got 4. It was asked ${"this and that, ".repeat(30)}and more.`,
  );
  expect(before[0]).toMatch(/^ {6}why {6}n1: expected 5, got 4/);
  const truncated = getReasonLines(`It began. n1 should have [${"1, ".repeat(400)}1]`);
  expect(truncated[0]).toMatch(/^ {6}why {6}… n1 should have \[1, 1/);
  expect([truncated.length, truncated.at(-1)?.endsWith(" …")]).toEqual([8, true]);
});

test("tests with the same message are grouped, one line each", () => {
  const same = { ...violated, where: "add.ts:7" };
  const verdict = buildVerdict({
    ...allTests(passed),
    one: same,
    two: same,
    three: { ...same, replay: "90/add:42" },
  });
  expect(formatChapter(verdict, context).join("\n")).toContain(`
    ✗ 2 more: for the same reason
      90.1/test2  two
      90.1/test3  three
      replay   npm run replay 90.1/test2
`);
});

test("after three other reasons, failures are only listed, with titles that fit on one line", () => {
  const verdict = buildVerdict({ ...allTests(passed), one: violated });
  const part = verdict.parts[0] ?? expect.fail("no part");
  const tests = [1, 2, 3, 4, 5, 6].map((n) => ({
    id: `90.1/test${n}`,
    maxPoints: 100,
    name: n === 6 ? "long ".repeat(20) : "short",
    status: "failed" as const,
    outcome: { status: "failed" as const, message: `reason ${n}` },
  }));
  expect(formatChapter({ ...verdict, parts: [{ ...part, tests }] }, context).join("\n")).toContain(`
    ✗ short: reason 4
      replay   npm run replay 90.1/test4
    ✗ 2 more: for various reasons
      90.1/test5  short
      90.1/test6  ${"long ".repeat(11)}long…
      replay   npm run replay 90.1/test5`);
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
    "Next: fix the error above. No test can run until your code loads.",
  );
  expect(text).toContain("\n    ✗ 2 more: for the same reason\n");
  expect(text.match(/\b(two|three)\b/g)).toBe(null);
});

test("full marks lead to the next part, and after the last one to the next chapter", () => {
  const whole = buildVerdict(allTests(passed));
  const next = (count: number, nextChapter?: string) => {
    const verdict = scoreChapter(chapter, whole.parts.slice(0, count), []);
    return formatNextStep([verdict], () => ({ ...context, ...(nextChapter ? { nextChapter } : {}) }));
  };
  expect(next(1)).toBe("Full marks.\nNext: 90.2 Add, in exercises/90-counter/add.ts.");
  expect(next(3, "91-more")).toBe("Full marks.\nNext: chapter 91, chapters/91-more.md.");
  expect(next(3)).toBe("Full marks.\nNext: “Break it” at the end of the chapter, or another chapter.");
});

test("a stretch part graded alone gets its own progress bar", () => {
  const stretch = (outcome: TestOutcome) =>
    scoreChapter(chapter, buildVerdict(allTests(outcome)).parts.slice(2), []);
  expect(formatChapter(stretch(passed), context)[1]).toMatch(/^90 Counting {2,}4 of 4 stretch points$/);
  expect(formatProgress([stretch(passed)])).toBe(`[${"#".repeat(40)}] 4 of 4 stretch points`);
  expect(formatProgress([stretch(violated)])).toBe(`[${".".repeat(40)}] 0 of 4 stretch points`);
});

test("the next step doesn't blame one file if a part spans several", () => {
  const spreads: Rubric = { ...chapter, parts: [{ ...chapter.parts[0], spreads: true } as never] };
  const step = (one: TestOutcome) => {
    const findings = {
      outcomes: new Map(Object.entries({ ...allTests(passed), one })),
      output: [],
      omittedLines: 0,
    };
    const scored = spreads.parts.map((partRubric) =>
      scorePart(partRubric, { ...findings, typeErrors: [], isNotStarted: false }),
    );
    return formatNextStep([scoreChapter(spreads, scored, [])], () => context);
  };
  const { replay: _, ...unitFailure } = violated;
  expect(step(unitFailure)).toBe("Next: fix 90.1 in exercises/90-counter/add.ts or a related file.");
  expect(step(violated)).toBe("Next: fix the bug that 90.1 found; the trace shows where to look.");
  expect(step(todo)).toContain("fix 90.1 in");
});

test("a part with unchanged stubs is not started, even if some of its tests pass", () => {
  const [part] = chapter.parts;
  if (!part) throw new Error("the rubric has no part");
  const [first = "", ...others] = part.tests;
  const outcomes = new Map([[first, passed], ...others.map((name) => [name, todo] as const)]);
  const findings = { outcomes, output: [], omittedLines: 0, typeErrors: [] };
  const verdict = scorePart(part, { ...findings, isNotStarted: true });
  expect([verdict.status, verdict.points]).toEqual(["not-started", 0]);
  expect(scorePart(part, { ...findings, isNotStarted: false }).status).toBe("failed");
});

test("a verdict that is taller than the screen ends with its first type error and failure", () => {
  const verdict = {
    ...buildVerdict({ ...allTests(passed), one: todo, two: violated }),
    typeErrors: ["add.ts:3 Cannot find name 'sum'.", "add.ts:4 Cannot find name 'app'."],
  };
  expect(formatRecap([verdict], () => context, 24).join("\n")).toBe(`
  Start here (scroll up for the details):
    ! add.ts:3 Cannot find name 'sum'.
    ✗ two
      why      c1 added 2 and 2: expected 4, got 5.
      where    exercises/90-counter/add.ts:7
      replay   npm run replay 90.1/test2`);
  expect(formatRecap([verdict], () => context, 60)).toEqual([]);
  expect(formatRecap([buildVerdict(allTests(todo))], () => context, 5)).toEqual([]);
});

test("if two failures are shown in full, a summary says which one it repeats", () => {
  const unit: TestOutcome = { status: "failed", message: "expected 1, got 2" };
  const verdict = buildVerdict({ ...allTests(passed), one: unit, two: violated, three: unit });
  expect(formatChapter(verdict, context)).toContain("    ✗ three: for the same reason as the first");
});

test("full marks in the last part lead back to a part that was left unfinished", () => {
  const verdict = scoreChapter(chapter, buildVerdict(allTests(passed)).parts.slice(2), []);
  const getLastStatus = (part: string) => (part === "90.1" ? "passed" : "failed");
  expect(formatNextStep([verdict], () => ({ ...context, getLastStatus, nextChapter: "91-more" }))).toBe(
    "Full marks.\nNext: 90.2 was unfinished when you last graded it: npm run grade 90.2",
  );
});

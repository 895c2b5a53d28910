import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Ajv } from "ajv";
import { expect, test } from "vitest";
import { rubric, splitPoints } from "../course/rubric.ts";
import {
  type ChapterVerdict,
  formatPoints,
  formatTestHeading,
  scoreChapter,
  scorePart,
} from "../runner/score.ts";
import type { TestOutcome } from "../runner/worker/journal.ts";
import { buildReport } from "./json.ts";
import { formatChapter, formatNextStep, formatProgress } from "./terminal.ts";

const schema = JSON.parse(readFileSync(join(import.meta.dirname, "report.schema.json"), "utf8"));
const isValid = new Ajv({ strict: true, multipleOfPrecision: 6 }).compile(schema);

const part = { title: "Add", file: "add.ts", hints: ["a", "b", "c"] } as const;
const chapter = rubric({
  chapter: "90-counter",
  title: "Counting",
  parts: [
    { ...part, part: "90.1", points: 10, tests: ["one", "two", "three"] },
    { ...part, part: "90.2", points: 3, tests: ["four", "five"] },
    { ...part, part: "90.3", points: 4, stretch: true, tests: ["six"] },
  ],
});

const passed: TestOutcome = { status: "passed", message: "" };
const todo: TestOutcome = {
  status: "not-started",
  kind: "NotImplemented",
  message: 'todo("90.1") was reached',
};
const broken: TestOutcome = {
  status: "failed",
  kind: "AssertionFailure",
  message: "c1 was told 5, and 2 + 2 is 4.",
  invariant: "sums are right (invariant 1)",
  faults: ["the 1st message from n1 to c1 is lost"],
  trace: ["1   c1 → n1   Add 2 2", "2   n1 → c1   5"],
  finalStates: ["n1 final state: sum = 5"],
  where: "exercises/90-counter/add.ts:7",
  replay: "90/add:41",
  viewer: ".workbook/traces/90.1-0001.html",
};

function verdictOf(outcomes: { [test: string]: TestOutcome }): ChapterVerdict {
  const parts = chapter.parts.map((one) =>
    scorePart(one, {
      outcomes: new Map(Object.entries(outcomes)),
      missing: { message: "Not run, because the part's 9 s were over.", isGraderError: false },
      output: [],
      omittedLines: 0,
      typeErrors: [],
      isNotStarted: false,
    }),
  );
  return scoreChapter(chapter, parts, []);
}

const all = (outcome: TestOutcome) =>
  Object.fromEntries(["one", "two", "three", "four", "five", "six"].map((name) => [name, outcome]));

test("a report has the shape that its schema says", () => {
  for (const outcomes of [all(passed), all(todo), all(broken), {}]) {
    const report = JSON.parse(JSON.stringify(buildReport(1, [verdictOf(outcomes)])));
    expect(isValid(report), JSON.stringify(isValid.errors)).toBe(true);
  }
  expect(isValid({ ...buildReport(1, []), extra: 1 })).toBe(false);
});

test("points are shared out exactly, and stretch points counted beside", () => {
  expect(splitPoints({ points: 10, tests: ["a", "b", "c"] })).toEqual([333, 334, 333]);
  const { points, maxPoints, stretchPoints, maxStretchPoints } = verdictOf(all(passed));
  expect([points, maxPoints, stretchPoints, maxStretchPoints]).toEqual([1300, 1300, 400, 400]);
  expect(verdictOf({ ...all(passed), two: broken }).parts[0]?.points).toBe(666);
});

test("a test without a result has not passed", () => {
  const verdict = verdictOf({ one: passed, two: passed });
  expect(verdict.parts.map(({ status, points }) => [status, points])).toEqual([
    ["failed", 667],
    ["failed", 0],
    ["failed", 0],
  ]);
});

test("a part is not started if it has nothing but bodies to write", () => {
  expect(verdictOf(all(todo)).parts[0]?.status).toBe("not-started");
  expect(verdictOf({ ...all(todo), one: passed }).parts[0]?.status).toBe("failed");
  expect(verdictOf({ ...all(todo), one: broken }).parts[0]?.status).toBe("failed");
});

test("a verdict tells the claim, what went wrong, the story, the place, the picture, the replay and the hint, in this order", () => {
  const around = { folder: "exercises/90-counter", isOwnSubmission: true, hintsLeft: () => 2 };
  const verdict = verdictOf({ ...all(passed), two: broken });
  expect(`${formatChapter(verdict, around).join("\n")}\n`).toBe(`
90 Counting                         9.6 of 13 points, and 4 of 4 stretch points

  ✗ 90.1 Add                                                   6.6 of 10 points

    ✗ two

      Invariant 1 violated: sums are right.

      c1 was told 5, and 2 + 2 is 4.

      1 injected fault:
        1. the 1st message from n1 to c1 is lost

        1   c1 → n1   Add 2 2
        2   n1 → c1   5

        n1 final state: sum = 5

      where    exercises/90-counter/add.ts:7
      viewer   .workbook/traces/90.1-0001.html
      replay   npm run replay -- '90/add:41'
      hint     npm run hint 90.1        (2 left)

  ✓ 90.2 Add                                                             3 of 3
  ✓ 90.3 Add (stretch)                                                   4 of 4
`);
  expect(formatNextStep([verdict], () => around)).toBe(
    "Next: fix 90.1 in exercises/90-counter/add.ts, or ask: npm run hint 90.1.",
  );
  expect(formatProgress([verdict])).toBe("[#############################...........] 9.6 of 13 points");
});

const around = { folder: "exercises/90-counter", isOwnSubmission: true, hintsLeft: () => 0 };

test("a heading names no invariant if the message does, because the two could contradict each other", () => {
  const name = "a suspect may answer (invariants 3 and 4)";
  const heading = (outcome: Partial<TestOutcome>) =>
    formatTestHeading({
      name,
      status: "failed",
      maxPoints: 0,
      outcome: { status: "failed", message: "n1 is dead", ...outcome },
    });
  expect(heading({})).toBe(name);
  expect(heading({ message: "n1 is dead (invariant 6)" })).toBe("a suspect may answer");
  expect(heading({ invariant: "the dead stay dead (invariants 6 to 8)" })).toBe("a suspect may answer");
});

test("of many deviations the last ones are told, and where the others are", () => {
  const deviations = Array.from(
    { length: 63 },
    (_, i) => `message ${i + 1} from n1 to c1 ${"is very ".repeat(6)}late`,
  );
  const text = (outcome: TestOutcome) =>
    formatChapter(verdictOf({ ...all(passed), two: outcome }), around).join("\n");
  const lines = text({ ...broken, faults: deviations }).split("\n");
  const head = lines.findIndex((line) => line.includes("63 injected faults:"));
  expect(lines[head + 1]).toBe("        … 56 before these: the picture shows all");
  expect(lines[head + 2]).toContain("57. message 57");
  expect(lines[head + 14]).toContain("63. message 63");
  expect(lines[head + 16]).toBe("");
  const { viewer: _, ...undrawn } = broken;
  expect(text({ ...undrawn, faults: deviations })).toContain("… 56 before these: the replay shows all");
  expect(text({ ...broken, faults: deviations.slice(0, 4) })).toContain("4. message 4");
});

test("a part that waits for another one says which comes first", () => {
  const verdict = verdictOf({ ...all(todo), one: passed, two: passed, three: passed });
  expect(formatChapter(verdict, around).join("\n")).toContain(
    'write 90.1 first: this part reached its todo("90.1")',
  );
});

test("a test that is not told in full has the end of its message, from the beginning of a sentence on, and its replay", () => {
  const long = `n1 said ${"this and that ".repeat(20)}and stopped. Then { a: 1 } came ${"once more ".repeat(10)}again: it should be 5, and it is 4`;
  const lines = formatChapter(
    verdictOf({
      ...all(passed),
      one: { ...broken, replay: "90/add:1" },
      two: { ...broken, message: long, replay: "90/add:2", where: "add.ts:9" },
      three: { ...broken, where: "exercises/90-counter/add.ts:8" },
    }),
    around,
  );
  const text = lines.join("\n");
  expect(text).toContain(`
    ✗ two
      why      … Then { a: 1 } came once more once more once more once more
               once more once more once more once more once more once more
               again: it should be 5, and it is 4 (add.ts:9)
      replay   npm run replay -- '90/add:2'
    ✗ three: for the same reason, at exercises/90-counter/add.ts:8
      replay   npm run replay -- '90/add:41'
`);
  const widths = lines.filter((line) => line.includes("this and")).map((line) => line.length);
  expect(Math.max(...widths)).toBeLessThanOrEqual(78);
});

test("a long sentence is told from its beginning, and cut if it has a very long value", () => {
  const linesOf = (sentence: string) => {
    const two = { ...broken, message: sentence, where: "add.ts:9" };
    const lines = formatChapter(verdictOf({ ...all(passed), one: broken, two }), around);
    const from = lines.indexOf("    ✗ two") + 1;
    return lines.slice(
      from,
      lines.findIndex((line, i) => i > from && line.startsWith("      replay")),
    );
  };
  const told = linesOf(`It began. n1 said ${"this and that ".repeat(20)}and it should be 5.`);
  expect(told[0]).toMatch(/^ {6}why {6}… n1 said this and that/);
  expect(told.at(-1)).toMatch(/5\. \(add\.ts:9\)$/);
  const before = linesOf(
    `n1 is 4, but it should be 5. It was asked ${"this and that, ".repeat(30)}and more.`,
  );
  expect(before[0]).toMatch(/^ {6}why {6}n1 is 4, but it should be 5/);
  const cut = linesOf(`It began. n1 should have [${"1, ".repeat(400)}1]`);
  expect(cut[0]).toMatch(/^ {6}why {6}… n1 should have \[1, 1/);
  expect([cut.length, cut.at(-1)?.endsWith(" …")]).toEqual([8, true]);
});

test("tests that have the same to say share it, and a replay stays with its test", () => {
  const same = { ...broken, where: "add.ts:7" };
  const verdict = verdictOf({
    ...all(passed),
    one: same,
    two: same,
    three: { ...same, replay: "90/add:42" },
  });
  expect(formatChapter(verdict, around).join("\n")).toContain(`
    ✗ 2 more: for the same reason
        two
          replay   npm run replay -- '90/add:41'
        three
          replay   npm run replay -- '90/add:42'
`);
});

test("of a file that does not load there is one sentence, and a count", () => {
  const refused: TestOutcome = {
    status: "failed",
    kind: "NotLoaded",
    message: "add.ts:9 does not parse: no.",
  };
  const text = formatChapter(
    verdictOf({ ...all(passed), one: refused, two: refused, three: refused }),
    around,
  ).join("\n");
  expect(text).toContain("\n    ✗ 2 more: for the same reason\n");
  expect(text.match(/\b(two|three)\b/g)).toBe(null);
});

test("full marks lead to the next part, and after the last one to the next chapter", () => {
  const whole = verdictOf(all(passed));
  const next = (count: number, nextChapter?: string) => {
    const verdict = scoreChapter(chapter, whole.parts.slice(0, count), []);
    return formatNextStep([verdict], () => ({ ...around, ...(nextChapter ? { nextChapter } : {}) }));
  };
  expect(next(1)).toBe("Full marks. Next: 90.2 Add, exercises/90-counter/add.ts.");
  expect(next(3, "91-more")).toBe("Full marks. Next: chapter 91, chapters/91-more.md.");
  expect(next(3)).toBe("Full marks. Next: “Break it” at the end of the chapter, or another chapter.");
});

test("a stretch part alone has a bar of its own", () => {
  const stretch = (outcome: TestOutcome) => scoreChapter(chapter, verdictOf(all(outcome)).parts.slice(2), []);
  expect(formatChapter(stretch(passed), around)[1]).toMatch(/^90 Counting {2,}4 of 4 stretch points$/);
  expect(formatProgress([stretch(passed)])).toBe(`[${"#".repeat(40)}] 4 of 4 stretch points`);
  expect(formatProgress([stretch(broken)])).toBe(`[${".".repeat(40)}] 0 of 4 stretch points`);
});

test("where a part is done in many files, the next step does not blame one", () => {
  const spreads = rubric({ ...chapter, parts: [{ ...chapter.parts[0], spreads: true } as never] });
  const step = (one: TestOutcome) => {
    const found = { outcomes: new Map(Object.entries({ ...all(passed), one })), output: [], omittedLines: 0 };
    const judged = spreads.parts.map((it) =>
      scorePart(it, { ...found, typeErrors: [], isNotStarted: false }),
    );
    return formatNextStep([scoreChapter(spreads, judged, [])], () => around);
  };
  const { invariant: _, ...rule } = broken;
  expect(step(rule)).toBe("Next: fix 90.1 in exercises/90-counter/add.ts or a file that works with it.");
  expect(step(broken)).toBe("Next: fix what 90.1 found, in the file to which the story leads.");
  expect(step(todo)).toContain("fix 90.1 in");
});

test("points have one decimal at most, and nothing lost is rounded away", () => {
  expect([800, 801, 999, 1266, 1000, 4, 750].map(formatPoints)).toEqual([
    "8",
    "8",
    "9.9",
    "12.6",
    "10",
    "0",
    "7.5",
  ]);
});

test("a rubric with a slip is refused", () => {
  const with90 = (change: object) => () =>
    rubric({ ...chapter, parts: [{ ...chapter.parts[0], ...change } as never] });
  expect(with90({ part: "05.1" })).toThrow("is not called 90.N");
  expect(with90({ points: 0 })).toThrow("has no points");
  expect(with90({ tests: ["one", "one"] })).toThrow("two tests with one title");
  expect(with90({ hints: ["a", "b", " "] })).toThrow("needs three hints");
});

test("a part whose stubs stand as they were is not started, whatever other code answers", () => {
  const [part] = chapter.parts;
  if (!part) throw new Error("the rubric has no part");
  const [first = "", ...others] = part.tests;
  const outcomes = new Map([[first, passed], ...others.map((name) => [name, todo] as const)]);
  const found = { outcomes, output: [], omittedLines: 0, typeErrors: [] };
  const verdict = scorePart(part, { ...found, isNotStarted: true });
  expect([verdict.status, verdict.points]).toEqual(["not-started", 0]);
  expect(scorePart(part, { ...found, isNotStarted: false }).status).toBe("failed");
});

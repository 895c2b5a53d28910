import { expect, test } from "vitest";
import { type Rubric, wholePartHeading } from "../course/rubric.ts";
import { summarizePart } from "../report/part-summary.ts";
import { chapter, passed, todo, violated } from "../report/sample-verdicts.ts";
import { type PartVerdict, scoreChapter, scorePart } from "../runner/score.ts";
import { WorkerJournal } from "../runner/worker/journal.ts";
import { runSelectedTests } from "../runner/worker/run-tests.ts";
import { AssertionFailure } from "../testkit/assert.ts";
import { canExplainEarly, hasSameFailures } from "./failing-step.ts";
import { GradingSession } from "./grading-session.ts";
import type { GradingWorkers } from "./workers.ts";

const tests = ["digits", "carries", "long carries", "signs", "sums"];
const headings = ["Step 1: Digits", "Step 2: Carries", "Step 2: Carries", "Step 3: Signs", wholePartHeading];
const rubric = { ...chapter.parts[0]!, tests, headings };

/** Grades code that fails some tests. Returns all that happened in order, and the verdicts. */
async function grade(failing: readonly string[], course: Rubric = chapter, explainsEarly = true) {
  const events: string[] = [];
  const suite = tests.map((name) => ({
    name,
    run() {
      events.push(name);
      if (failing.includes(name)) throw new AssertionFailure(violated.anomaly!, `${name} are wrong`);
    },
  }));
  const workers: GradingWorkers = {
    async grade(_parts, onResults, stepEnds) {
      const { outcomes } = new WorkerJournal(rubric.part);
      const results = { outcomes, output: [], omittedLines: 0, typeErrors: [], todos: [] };
      await runSelectedTests(rubric.part, suite, { stepEnds }, (entry) => {
        if (entry.event === "end") outcomes.set(entry.test, entry.outcome);
        onResults?.(rubric, results, undefined);
      });
      return scoreChapter(course, [scorePart(rubric, results)], []);
    },
    runTrial: async () => undefined,
    async diagnose(request) {
      events.push("diagnosis");
      return { primary: request.candidates[0]!.index, tests: {} };
    },
  };
  let early: PartVerdict | undefined;
  const shownAfterward = new Set<PartVerdict | undefined>();
  const session = new GradingSession(workers, {
    onProgress: ({ verdict }) => early && shownAfterward.add(verdict),
    ...(explainsEarly && {
      onFailingStep({ parts }) {
        events.push("explanation");
        [early] = parts;
      },
    }),
  });
  const { parts } = await session.explain(await session.runTests(course, [rubric]));
  return { events, early, shownAfterward, final: parts[0]! };
}

test("a failing step is explained before any later test runs, and then every test runs from the start", async () => {
  const { events, early, shownAfterward, final } = await grade(["carries", "sums"]);
  expect(events).toEqual(["digits", "carries", "long carries", "diagnosis", "explanation", ...tests]);
  expect([...shownAfterward]).toEqual([early, final]);
  expect(hasSameFailures(early!, final)).toBe(true);
});

test("only the run of every test has points, and they are the same as without an early explanation", async () => {
  const { early, final } = await grade(["carries", "sums"]);
  expect(summarizePart(early!)).not.toHaveProperty("points");
  expect(final.points).toBeGreaterThan(0);
  expect(final).toEqual((await grade(["carries", "sums"], chapter, false)).final);
});

test.each([
  ["a pass", [], tests],
  ["a failure after the steps", ["sums"], [...tests, "diagnosis"]],
])("%s runs each test once", async (_, failing, expected) => {
  expect((await grade(failing)).events).toEqual(expected);
});

test.each([
  ["runs on layers", { ...chapter, chapter: "19-your-database" }],
  ["has a rule that fails every test", { ...chapter, rules: [{ failsEveryTest: true }] as never }],
])("nothing is explained early in a chapter that %s", async (_, course) => {
  expect((await grade(["carries"], course)).events).toEqual([...tests, "diagnosis"]);
});

test("the failure of an untouched part waits for the later tests, which may show that it isn't started", async () => {
  const { early } = await grade(["carries"]);
  const withFunction = (state: "stub" | "partial") => {
    const next = { part: rubric.part, name: "add", where: "add.ts:3", state };
    return { ...early!, progress: { written: 0, remaining: [next], next } };
  };
  expect(canExplainEarly(withFunction("stub"))).toBe(false);
  expect(canExplainEarly(withFunction("partial"))).toBe(true);
});

test("a later test overturns an explanation only if the verdict would show it", async () => {
  const { early, final } = await grade(["carries"]);
  const withLast = (status: "error" | "not-started") => ({
    ...final,
    tests: final.tests.with(-1, {
      ...final.tests.at(-1)!,
      status,
      outcome: status === "error" ? passed : todo,
    }),
  });
  expect(hasSameFailures(early!, withLast("not-started"))).toBe(true);
  expect(hasSameFailures(early!, withLast("error"))).toBe(false);
});

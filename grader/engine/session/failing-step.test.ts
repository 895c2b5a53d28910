import * as fc from "fast-check";
import { afterEach, expect, test } from "vitest";
import { type Rubric, wholePartHeading } from "../course/rubric.ts";
import { summarizePart } from "../report/part-summary.ts";
import { chapter, passed, todo, violated } from "../report/sample-verdicts.ts";
import { SuiteAttempts } from "../runner/attempts.ts";
import {
  findPrimaryFailure,
  type PartVerdict,
  type ResultsListener,
  scoreChapter,
  scorePart,
} from "../runner/score.ts";
import { resetOutput, setOutputListener, submissionConsole } from "../runner/worker/console.ts";
import { WorkerJournal } from "../runner/worker/journal.ts";
import { runSelectedTests, type TestSelection } from "../runner/worker/run-tests.ts";
import { limitSharing, resetSharing } from "../runner/worker/sharing.ts";
import { AssertionFailure } from "../testkit/assert.ts";
import { canExplainEarly, hasSameFailures } from "./failing-step.ts";
import { GradingSession } from "./grading-session.ts";
import type { GradingWorkers } from "./workers.ts";

const tests = ["digits", "carries", "long carries", "signs", "sums"];
const headings = ["Step 1: Digits", "Step 2: Carries", "Step 2: Carries", "Step 3: Signs", wholePartHeading];
const rubric = { ...chapter.parts[0]!, tests, headings };

interface Setting {
  course?: Rubric;
  explainsEarly?: boolean;
  /** The test that failed last time. */
  lastFailure?: string;
  /** The number of steps that passed last time. */
  passedSteps?: number;
  part?: typeof rubric;
  /** What some tests do besides passing or failing. */
  effects?: { [test: string]: () => void };
}

afterEach(() => {
  resetSharing("process");
  resetOutput();
});

/** Grades code that fails some tests. Returns all that happened in order, and the verdicts. */
async function grade(failing: readonly string[], setting: Setting = {}) {
  const {
    course = chapter,
    explainsEarly = true,
    lastFailure,
    passedSteps,
    part = rubric,
    effects,
  } = setting;
  const events: string[] = [];
  const suite = tests.map((name) => ({
    name,
    run() {
      events.push(name);
      effects?.[name]?.();
      if (failing.includes(name)) throw new AssertionFailure(violated.anomaly!, `${name} are wrong`);
    },
  }));
  const known = new Map();
  const run = async (selection: TestSelection, onResults?: ResultsListener) => {
    const attempts = new SuiteAttempts(rubric.part, known);
    const journal = new WorkerJournal(rubric.part);
    const getResults = () => ({ ...attempts.getResults(journal), typeErrors: [], todos: [] });
    resetSharing("instance");
    resetOutput();
    setOutputListener((line) => journal.add({ event: "output", line }));
    const knownOutcomes = { [rubric.part]: [...known] };
    await runSelectedTests(rubric.part, suite, { ...selection, knownOutcomes }, (entry) => {
      journal.add(entry);
      onResults?.(part, getResults(), undefined);
    });
    attempts.addJournal(journal);
    return scorePart(part, getResults());
  };
  const workers: GradingWorkers = {
    grade: async (_parts, onResults, stepEnds) =>
      scoreChapter(course, [await run({ stepEnds }, onResults)], []),
    runTrial: (trial) => run(trial),
    async diagnose(request) {
      events.push("diagnosis");
      return { primary: request.candidates[0]!.index, tests: {} };
    },
  };
  let early: PartVerdict | undefined;
  const shownAfterward = new Set<PartVerdict | undefined>();
  const session = new GradingSession(workers, {
    blockingTest: lastFailure ? { part: rubric.part, test: lastFailure } : undefined,
    getLastPassedSteps: () => passedSteps,
    onProgress: ({ verdict }) => early && shownAfterward.add(verdict),
    ...(explainsEarly && {
      onFailingStep({ parts }) {
        events.push("explanation");
        [early] = parts;
      },
    }),
  });
  const { parts } = await session.explain(await session.runTests(course, [part]));
  return { events, early, shownAfterward, final: parts[0]! };
}

const explaining = ["diagnosis", "explanation"];

test("a failing step is explained before any later test runs, and the grading goes on from there", async () => {
  const { events, early, shownAfterward, final } = await grade(["carries", "sums"]);
  expect(events).toEqual(["digits", "carries", "long carries", ...explaining, "signs", "sums"]);
  expect([...shownAfterward]).toEqual([early, final]);
  expect(hasSameFailures(early!, final)).toBe(true);
});

test("a step that fails again is explained before the earlier steps run, and each test runs once", async () => {
  const { events } = await grade(["long carries"], { lastFailure: "long carries" });
  expect(events).toEqual(["long carries", "carries", ...explaining, "digits", "signs", "sums"]);
});

test("if an earlier step fails after all, its explanation replaces the first before the later tests run", async () => {
  const { events, early } = await grade(["digits", "carries"], { lastFailure: "carries" });
  expect(events).toEqual([
    "carries",
    "long carries",
    ...explaining,
    "digits",
    ...explaining,
    "signs",
    "sums",
  ]);
  expect(findPrimaryFailure(early!)?.name).toBe("digits");
});

test("no step is assumed to pass if it has failed since, as in a grading in the book", async () => {
  const { events } = await grade(["digits", "carries"], { lastFailure: "carries", passedSteps: 0 });
  expect(events.slice(0, 3)).toEqual(["digits", ...explaining]);
});

test("a step that ends its part waits for the earlier ones, so that no points rest on an assumption", async () => {
  const part = { ...rubric, headings: headings.with(-1, "Step 4: Sums") };
  const { events } = await grade(["digits", "sums"], { lastFailure: "sums", part });
  expect(events.slice(0, 4)).toEqual(["sums", "digits", ...explaining]);
});

test("once a test has changed a module, the later ones run in their usual place, whatever is known about them", async () => {
  const effects = { digits: () => limitSharing("process") };
  const { events } = await grade([], { lastFailure: "carries", effects });
  // A test that has changed a module is repeated with separate instances.
  expect(events).toEqual(["carries", "long carries", "digits", ...tests]);
});

test("the last failure changes neither the final verdict nor the last explanation, whatever fails, prints or keeps state", async () => {
  const someTests = fc.subarray(tests);
  const print = (name: string) => () => submissionConsole.log(name);
  await fc.assert(
    fc.asyncProperty(
      someTests,
      someTests,
      someTests,
      fc.constantFrom(...tests),
      async (failing, printing, stateful, lastFailure) => {
        const effects = Object.fromEntries([
          ...printing.map((name) => [name, print(name)]),
          ...stateful.map((name) => [name, () => limitSharing("process")]),
        ]);
        const rechecked = await grade(failing, { effects, lastFailure });
        expect(rechecked.final).toEqual((await grade(failing, { effects, explainsEarly: false })).final);
        expect(rechecked.early).toEqual((await grade(failing, { effects })).early);
      },
    ),
    { seed: 1, numRuns: 300 },
  );
});

test("only the run of every test has points, and they are the same as without an early explanation", async () => {
  const { early, final } = await grade(["carries", "sums"]);
  expect(summarizePart(early!)).not.toHaveProperty("points");
  expect(final.points).toBeGreaterThan(0);
  expect(final).toEqual((await grade(["carries", "sums"], { explainsEarly: false })).final);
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
  expect((await grade(["carries"], { course })).events).toEqual([...tests, "diagnosis"]);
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

import { expect, test } from "vitest";
import { listLayerSlugs } from "../course/layers.ts";
import { wholePartHeading } from "../course/rubric.ts";
import { chapter, passed, todo } from "../report/sample-verdicts.ts";
import { scoreChapter, scorePart } from "../runner/score.ts";
import type { TestOutcome } from "../runner/worker/journal.ts";
import { GradingSession, type GradingSessionOptions } from "./grading-session.ts";
import type { GradingWorkers } from "./workers.ts";

const tests = ["elects", "commits", "survives"];
const headings = ["Step 1: Elections", "Step 2: Commits", wholePartHeading];
const rubric = { ...chapter.parts[0]!, part: "19.1", tests, headings };
const layers = listLayerSlugs("19-your-database").map((chapter) => ({
  chapter,
  isSubstitute: false,
  unfinishedParts: [],
}));
const failed: TestOutcome = { status: "failed", kind: "AssertionFailure", message: "a write was lost" };
const finished = [passed, passed, passed];
const atStep2 = [passed, failed, failed];

function toResults(ended: readonly TestOutcome[]) {
  const outcomes = new Map(ended.map((outcome, i) => [tests[i]!, outcome]));
  return { outcomes, layers, output: [], omittedLines: 0, typeErrors: [], todos: [] };
}

/** Grades code that has these outcomes on a Raft that fails 12.2. Returns its status, and whether any layer was graded. */
async function grade(own: TestOutcome[], options: GradingSessionOptions, onSubstitute = own) {
  let hasCheckedLayers = false;
  const workers: GradingWorkers = {
    async grade(_parts, onResults) {
      for (const count of [1, 2, 3]) onResults?.(rubric, toResults(own.slice(0, count)), tests[count]);
      return scoreChapter(chapter, [scorePart(rubric, toResults(own))], []);
    },
    async runTrial({ layer, part, replacedLayers }) {
      if (!layer) return scorePart(rubric, toResults(replacedLayers?.length ? onSubstitute : own));
      hasCheckedLayers = true;
      return scorePart(rubric, toResults(part === "12.2" ? atStep2 : finished));
    },
    diagnose: async () => undefined,
  };
  const session = new GradingSession(workers, options);
  const { parts } = await session.explain(
    await session.finalize(await session.runTests({ ...chapter, chapter: "19-your-database" }, [rubric])),
  );
  return { status: parts[0]?.status, hasCheckedLayers };
}

const afterSteps = (count: number) => ({ getLastPassedSteps: () => count });
const blockingTest = { part: "19.1", test: "commits" };

test.each([
  ["a failure in a step that was just reached", atStep2, 0],
  ["the part's own todo", [passed, { ...todo, todo: "19.1" }, failed], 1],
])("no earlier chapter is graded for %s", async (_, outcomes, stepsBefore) => {
  expect((await grade(outcomes, afterSteps(stepsBefore))).hasCheckedLayers).toBe(false);
});

test.each([
  ["a step that fails again", atStep2, afterSteps(1)],
  ["a failure after the last step", [passed, passed, failed], afterSteps(0)],
  ["a layer's todo", [passed, { ...todo, todo: "12.2" }, failed], afterSteps(0)],
  ["any failure in class, where there is no last time", atStep2, {}],
  [
    "a part whose Raft was replaced last time",
    atStep2,
    { ...afterSteps(0), blockingTest: { ...blockingTest, replacedLayers: ["12-raft"] } },
  ],
])("the earlier chapters are graded for %s", async (_, outcomes, options) => {
  expect((await grade(outcomes, options)).hasCheckedLayers).toBe(true);
});

test("a step that fails only on a broken Raft isn't taken for the next task", async () => {
  expect((await grade(atStep2, afterSteps(0), finished)).status).toBe("passed");
});

test("the layers are checked if a substitute would change the points of a later test", async () => {
  expect((await grade(atStep2, afterSteps(0), [passed, failed, passed])).hasCheckedLayers).toBe(true);
});

test("the last failure is reported first, and the other tests are pending until they end", async () => {
  const seen: unknown[] = [];
  await grade(atStep2, {
    blockingTest,
    onProgress: ({ verdict }) => seen.push(verdict?.tests.map(({ status }) => status).join()),
  });
  expect(seen).toEqual([
    "pending,failed,pending",
    "passed,failed,pending",
    "passed,failed,pending",
    "passed,failed,failed",
  ]);
});

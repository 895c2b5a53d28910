/*
 * Answers "did my edit work?" before a part is graded, by running what held up its last verdict. The verdict then takes
 * every test in its usual place, and repeats those that aren't independent, so points never depend on what failed before.
 */

import { getStepNumber, listSteps, type PartRubric } from "../course/rubric.ts";
import type { BlockingTest } from "../replay/blocking-test.ts";
import {
  findCurrentStep,
  isLoadError,
  isRepeatableOutcome,
  type PartVerdict,
  scoreCurrentStep,
} from "../runner/score.ts";
import type { TestOutcome } from "../runner/worker/journal.ts";
import { canExplainEarly } from "./failing-step.ts";
import type { GradingWorkers } from "./workers.ts";

/** The result of {@link recheckBlockingTest}. */
export interface RecheckResult {
  readonly part: string;
  readonly outcomes: ReadonlyMap<string, TestOutcome>;
  /** The number of the step, if all of its tests passed. */
  readonly passedStep?: number;
  /** Otherwise, a sentence about the test that failed last time, if there is anything to say. */
  readonly text?: string | undefined;
  /** Whether that test passes now. */
  readonly isFixed?: boolean;
  /** The verdict on a step that still doesn't pass. The tests that didn't run are pending. */
  readonly verdict?: PartVerdict | undefined;
}

/** Runs the test that held up a part, and then the other tests of its step, until one doesn't pass. */
export async function recheckBlockingTest(
  rubric: PartRubric,
  blockingTest: BlockingTest,
  workers: Pick<GradingWorkers, "runTrial">,
): Promise<RecheckResult> {
  const { part, replacedLayers } = blockingTest;
  const step = listSteps(rubric).find(({ tests }) => tests.includes(blockingTest.test));
  const titles = [...new Set([blockingTest.test, ...(step?.tests ?? [])])];
  const outcomes = new Map<string, TestOutcome>();
  let verdict: PartVerdict | undefined;
  for (const onlyTest of titles) {
    const trial = await workers.runTrial({ part, replacedLayers, onlyTest });
    const test = trial?.tests.find(({ name }) => name === onlyTest);
    // Code that doesn't load says nothing about the step. For that, and for unchanged code, the whole verdict follows at once.
    if (!trial || !test || test.status === "error" || isLoadError(test)) break;
    // A hang may be the fault of a busy machine, which only the full grading rules out.
    if (test.outcome.kind === "Died") break;
    if (trial.isReused && test.status !== "passed") break;
    outcomes.set(onlyTest, test.outcome);
    if (test.status === "passed") continue;
    if (trial.status !== "not-started") verdict = scoreStep(trial, outcomes);
    break;
  }
  const number = getStepNumber(step?.heading ?? "");
  if (number !== undefined && titles.every((title) => outcomes.get(title)?.status === "passed"))
    return { part, outcomes, passedStep: number };
  const outcome = outcomes.get(blockingTest.test);
  const text = outcome && !blockingTest.isUnwritten ? formatRecheck(blockingTest, outcome) : undefined;
  return { part, outcomes, text, isFixed: outcome?.status === "passed", verdict };
}

/**
 * Runs the rest of a step that has failed its recheck. Returns the verdict at which a run will stop if the earlier steps still
 * pass, as they did last time, or undefined if that verdict can't be explained yet.
 */
export async function predictFailingStep(
  { part, verdict }: RecheckResult,
  stepEnds: readonly string[],
  workers: Pick<GradingWorkers, "runTrial">,
): Promise<PartVerdict | undefined> {
  const tests = verdict?.status === "failed" ? findCurrentStep(verdict)?.tests : undefined;
  if (!verdict || !tests?.some((test) => stepEnds.includes(test))) return undefined;
  const titles = verdict.rubric.tests;
  // Without a later test that is pending, the verdict would have points, which must never rest on an assumption.
  if (tests.includes(titles.at(-1) as string)) return undefined;
  const assumedPasses = titles.slice(0, titles.indexOf(tests[0] as string));
  const trial = await workers.runTrial({ part, stepEnds, assumedPasses });
  // A verdict quotes the first lines that the code printed, which the earlier steps would have supplied.
  if (!trial || trial.output.length > 0 || !canExplainEarly(trial)) return undefined;
  return trial.tests.every(({ outcome }) => isRepeatableOutcome(outcome)) ? trial : undefined;
}

/** Returns the sentence to keep beside the verdict. A failure that is on display needs none. */
export function getLastingText({ text, isFixed, verdict }: RecheckResult): string | undefined {
  return verdict && !isFixed ? undefined : text;
}

/** Scores all of the recheck's outcomes together. The last trial knows which functions are left to write. */
function scoreStep(
  { rubric, layers, progress }: PartVerdict,
  outcomes: RecheckResult["outcomes"],
): PartVerdict | undefined {
  const verdict = scoreCurrentStep(rubric, {
    outcomes,
    layers,
    output: [],
    omittedLines: 0,
    typeErrors: [],
    todos: [],
  });
  return verdict && { ...verdict, ...(progress && { progress }) };
}

function formatRecheck({ test, anomalyName }: BlockingTest, { status, anomaly }: TestOutcome): string {
  if (status === "passed") return `Your last failure is fixed: “${test}” passes now.`;
  if (status === "not-started") return `Your last failure, “${test}”, now stops at a todo.`;
  return `Your last failure, “${test}”, ${anomaly?.name === anomalyName ? "still fails" : "now fails in a different way"}.`;
}

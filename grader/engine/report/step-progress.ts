/* Says where a learner is among a part's steps, and what has changed since the last run. The terminal and the book share it. */
import { pluralize } from "#lib/text";
import { listStepHeadings } from "../course/rubric.ts";
import { findResponsibleStep } from "../course/step-hints.ts";
import {
  findCurrentStep,
  findPrimaryFailure,
  hasPendingTests,
  isLoadError,
  missesOnlyConventions,
  type PartVerdict,
} from "../runner/score.ts";

/**
 * Counts the steps that pass, up to the first one that doesn't. Returns undefined if the part has no steps, or if the
 * verdict says nothing about them, as after a syntax error.
 */
export function countPassedSteps(verdict: PartVerdict): number | undefined {
  const headings = listStepHeadings(verdict.rubric);
  if (headings.length === 0 || verdict.status === "error" || verdict.tests.some(isLoadError))
    return undefined;
  const index = headings.indexOf(findCurrentStep(verdict)?.heading ?? "");
  return index < 0 ? headings.length : index;
}

/** Returns whether a test of the current step or an earlier one is pending, so that the learner's place isn't certain yet. */
export function isStillRunning(verdict: PartVerdict): boolean {
  const lastOfStep = findCurrentStep(verdict)?.tests.at(-1);
  const end = verdict.tests.findIndex(({ name }) => name === lastOfStep) + 1;
  return hasPendingTests({ tests: verdict.tests.slice(0, end) });
}

/** Returns what a verdict says in place of a link to a step. */
export function formatStepNotice(verdict: PartVerdict): string {
  return missesOnlyConventions(verdict)
    ? "Your code keeps every guarantee that we test. It misses only a cost or a convention."
    : "This test spans the steps, so the bug may be in any of them.";
}

/** Returns the number of the step that a lesson's verdict links to, or undefined if no single step is responsible. */
export function findLinkedStep(verdict: PartVerdict): number | undefined {
  const current = findCurrentStep(verdict);
  const anomaly = findPrimaryFailure(verdict)?.outcome.anomaly;
  return current && findResponsibleStep(verdict.rubric, current.heading, anomaly?.name);
}

/** Formats a phrase such as "3 of 4 steps" while a lesson has steps left. */
export function formatStepCount(verdict: PartVerdict): string | undefined {
  const total = listStepHeadings(verdict.rubric).length;
  const passed = countPassedSteps(verdict) ?? total;
  return passed < total && verdict.status !== "not-started"
    ? `${passed} of ${pluralize(total, "step")}`
    : undefined;
}

/**
 * Compares the number of steps that pass with that of the last run. Returns undefined if it is the same.
 *
 * @param failsNext Whether a failure of the next step follows, which the learner should expect.
 */
export function formatStepChange(before: number, now: number, failsNext: boolean): string | undefined {
  if (now === before) return undefined;
  if (now < before) return `Step ${now + 1} passed last time, but no longer does.`;
  const news = `${formatStepRange(before + 1, now)} ${before + 1 === now ? "passes" : "pass"}`;
  return failsNext ? `${news}. The failure below is your next task.` : `${news}.`;
}

/** Formats a phrase such as "Step 2", "Steps 2 and 3" or "Steps 2 to 5". */
export function formatStepRange(first: number, last: number): string {
  return first === last ? `Step ${last}` : `Steps ${first} ${first + 1 === last ? "and" : "to"} ${last}`;
}

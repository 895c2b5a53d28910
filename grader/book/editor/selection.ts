import { useState } from "preact/hooks";
import type { FailureReport } from "#engine/replay/failure-report.ts";
import {
  canRerun,
  findPrimaryFailure,
  listOpenTests,
  type PartVerdict,
  type TestVerdict,
} from "#engine/runner/score.ts";
import { type GradingState, getExplained } from "./grading/request.ts";
import type { ShownLesson } from "./lesson.ts";

/** A failed test that the reader has picked from the checklist. */
interface ReaderChoice {
  readonly lesson?: ShownLesson;
  readonly test?: string;
  /** Whether that test was deferred when it was chosen. Otherwise, it gives way once an earlier test fails. */
  readonly wasDeferred?: boolean;
}

/** Returns the verdicts that are known so far. */
export function listVerdicts(state: GradingState): readonly PartVerdict[] {
  if (state.kind === "running") return state.parts.flatMap(({ verdict }) => verdict ?? []);
  return state.kind === "done" ? state.result.verdict.parts : [];
}

/**
 * Finds the verdict of the lesson's part, and decides which of its failures is shown.
 *
 * @param examples The shrunk first failure of each part, which is known before the state has its report.
 */
export function useSelection(
  lesson: ShownLesson,
  state: GradingState,
  examples: { readonly [testId: string]: FailureReport },
) {
  const [latest, setChoice] = useState<ReaderChoice>({});
  const choice = latest.lesson === lesson ? latest : {};
  const verdict = listVerdicts(state).find(({ rubric }) => rubric.part === lesson.part.part);
  const open = verdict ? listOpenTests(verdict) : [];
  const chosen = (choice.wasDeferred ? verdict?.tests : open)?.find(
    ({ name, status }) => name === choice.test && (status === "failed" || status === "error"),
  );
  const test: TestVerdict | undefined =
    chosen ??
    open.find(({ status }) => status === "error") ??
    open.find(({ isPrimary }) => isPrimary) ??
    open.find(({ id }) => examples[id]) ??
    (verdict && findPrimaryFailure(verdict)) ??
    open[0];
  const choose = (picked: TestVerdict) =>
    setChoice({ lesson, test: picked.name, wasDeferred: !open.includes(picked) });
  const report = test && getExplained(state)?.result.reports[test.id];
  const isRunning = state.kind === "running" ? !state.isStopped : state.kind === "done" && !state.isFinal;
  // A failure that has been diagnosed without a report couldn't be repeated.
  const isBusy = isRunning && !test?.isPrimary;
  // Shrinking changes a failure's names and numbers, so it has no example until that has ended.
  const isShrinkable = test !== undefined && canRerun(test);
  const shrunk = report ?? (isShrinkable ? examples[test.id] : undefined);
  const example = shrunk ?? (isBusy && isShrinkable ? undefined : test?.outcome);
  const isExplaining = isBusy && isShrinkable && !report;
  return {
    ...lesson,
    verdict,
    open,
    test,
    report,
    example,
    isExplaining,
    isChosen: chosen !== undefined,
    choose,
  };
}

/** The value of `useSelection`. */
export type VerdictSelection = ReturnType<typeof useSelection>;

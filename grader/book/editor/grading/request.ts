/* What the editor asks of its grader, and the states that it shows in the meantime. */

import type { SubmissionSource } from "#engine/compiler/submission.ts";
import type { PartRubric, Rubric } from "#engine/course/rubric.ts";
import type { FailureReport } from "#engine/replay/failure-report.ts";
import type { PassingRun } from "#engine/replay/passing-run.ts";
import type { ChapterVerdict } from "#engine/runner/score.ts";
import type { GradingSessionOptions, PartProgress } from "#engine/session/grading-session.ts";
import type { FileContents } from "../storage/file-storage.ts";

/** For each layer, its own chapter's submission. */
export type LayerSources = ReadonlyMap<string, SubmissionSource>;

/** A chapter's code as it is in the editor. */
export interface BookSubmission {
  readonly rubric: Rubric;
  readonly source: SubmissionSource;
  readonly layerSources: LayerSources;
  /** Applies to the reruns of failures. */
  readonly lineTracking?: SubmissionSource["lineTracking"];
  /** Called with a part's first failure once it has been shrunk, if the slow ranking of its suspects is still to come. */
  onExample?(testId: string, report: FailureReport): void;
}

/** A verdict, with the explanations of its failures that are known so far. Both are keyed by the test's ID. */
export interface GradingResult {
  readonly verdict: ChapterVerdict;
  readonly reports: { readonly [test: string]: FailureReport };
  /** What the submission printed in each failing run. */
  readonly printed: { readonly [test: string]: readonly string[] };
}

/** The code and the parts to grade, with callbacks for intermediate results. */
export interface GradingRequest
  extends BookSubmission,
    Pick<GradingSessionOptions, "blockingTest" | "getLastPassedSteps" | "onRecheck" | "onProgress"> {
  /** The parts, in the order in which they start. */
  readonly parts: readonly PartRubric[];
  /** Called as soon as a failing step of the first part has been explained. The verdict's later tests are pending. */
  onStepExplained(result: GradingResult): void;
  /** Called with the verdict as soon as it is known, and again after each failure has been explained. */
  onResult(result: GradingResult): void;
  /** Called if a worker fails. If that happens while failing runs are being shrunk, the verdict still stands. */
  onFailure(message: string): void;
}

/** A grading that has a verdict. `isFinal` is false while failures are still being explained. */
export interface FinishedGrading {
  readonly kind: "done";
  readonly result: GradingResult;
  readonly isFinal: boolean;
  /** The code that was graded. */
  readonly texts: FileContents;
  /** When the grading began, by `Date.now`. */
  readonly timeMs: number;
  /** The run to show for each part that passes, once it has been looked for. It is null if there is none. */
  readonly passingRuns?: { readonly [part: string]: PassingRun | null };
}

/** The state of grading in the workbench. */
export type GradingState =
  | { readonly kind: "idle" }
  | {
      readonly kind: "running";
      readonly texts: FinishedGrading["texts"];
      readonly timeMs: number;
      readonly parts: readonly PartProgress[];
      /** The verdict on a failing step, once that has been explained. The other tests then run for the points. */
      readonly result?: GradingResult | undefined;
      readonly isStopped?: true;
    }
  | FinishedGrading;

/** Returns the failures that have been explained so far, with the code that was graded. */
export function getExplained(state: GradingState): Pick<FinishedGrading, "result" | "texts"> | undefined {
  return state.kind === "idle" || !state.result ? undefined : { result: state.result, texts: state.texts };
}

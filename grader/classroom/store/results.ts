/* What grading a version of some work leaves in the store. */

import type { FailureReport } from "#engine/replay/failure-report.ts";
import type { PartReport } from "#engine/report/json.ts";
import type { Suspect } from "#engine/runner/worker/journal.ts";

/** The version of the rule for points, which is stored with each part's report. Release 2.0 stored none. */
export const pointsRule = 2;

/** Everything besides the submitted files that a part's report depends on. The strings are hashes. */
export interface PartInputs {
  readonly grader: string;
  readonly suite: string;
  readonly seedKey: string;
  readonly runs: number;
  /** The value of {@link pointsRule}. Release 2.0 didn't record it. */
  readonly pointsRule?: number;
}

/** The report on one part, with everything that decides whether it can be reused. */
export interface StoredPart {
  readonly report: PartReport;
  /** The tests that ended the same way with the practice seeds, if the feedback needs them (see practice-runs.ts). */
  readonly practice?: PartReport;
  readonly inputs: PartInputs;
  /** The exports of the submission that the part's tests used, or null if that is unknown. */
  readonly usedExports: readonly string[] | null;
  /** A hash of the code that can affect those exports. */
  readonly codeHash: string;
}

/** The latest result of grading a submission. */
export interface StoredResult {
  /** A hash of the files that were graded, including the stubs that stood in for missing ones. */
  readonly filesHash: string;
  /** The reports in rubric order. The list is empty if grading has never succeeded. */
  readonly parts: readonly StoredPart[];
  /** The reason why the latest attempt failed. The parts are then those of the last attempt that succeeded. */
  readonly problem?: string;
  /** A hash of the inputs of the attempt that failed. */
  readonly problemInputs?: string;
  /** The deaths of processes whose work was repeated while these parts were graded. */
  readonly incidents?: readonly string[];
  /** Whether some reports were taken from its submitter's other work. The result then stands for nobody else. */
  readonly isBorrowed?: boolean;
}

/** What a student is told about one failed test. Every string but `viewerHtml` is plain text, and may be hostile. */
export interface FailureExplanation extends Omit<FailureReport, "calls" | "recording" | "viewerData"> {
  /** The test's short name, such as "05.2/test3-kqz". */
  readonly id: string;
  /** The test's title. */
  readonly test: string;
  /** Up to three places to look, best first. */
  readonly suspects?: readonly Suspect[];
  /** The command that reproduces the failure in a handout. It reveals no other run. */
  readonly replayCommand: string;
  /** The trace viewer, as a self-contained page. It is absent if there is no trace, or if it involves no node. */
  readonly viewerHtml?: string;
}

/** A failing practice run, which its student may see. */
export type PracticeExplanation = FailureExplanation & { readonly isPractice: true };

/** A failing run. Unless it is a practice run, it reveals inputs that decide the marks of the whole class. */
export type StoredExplanation = PracticeExplanation | Pick<FailureExplanation, "id" | "replay">;

/** Returns whether a student may see a run. */
export function isPracticeRun(explanation: StoredExplanation): explanation is PracticeExplanation {
  return "isPractice" in explanation;
}

/** The explanations of a submission's failures, by part. */
export interface PartExplanations {
  readonly [part: string]: readonly StoredExplanation[];
}

import type { Diagnosis, DiagnosisRequest } from "../replay/diagnosis/request.ts";
import type { ChapterVerdict, PartVerdict, ResultsListener } from "../runner/score.ts";

/** A request to run one part apart from the grading itself, as an experiment. */
export interface PartTrial {
  readonly part: string;
  /** The slug of the part's chapter, if that is one of the submission's layers. */
  readonly layer?: string;
  /** The slugs of the layers to replace with their substitutes. */
  readonly replacedLayers?: readonly string[] | undefined;
  /** The title of the only test to run. The others stay pending. */
  readonly onlyTest?: string;
  readonly stopAtFirstFailure?: boolean;
  /** As in `grade`. */
  readonly stepEnds?: readonly string[];
  /** The titles of tests to report as passed without running them. */
  readonly assumedPasses?: readonly string[];
  /** Round 0, the default, has the seeds that were graded, and each later round has others. */
  readonly round?: number;
  /** Awaited before any test runs, and so not at all if an earlier result is reused. */
  readonly onStart?: () => unknown;
}

/** Returns whether a trial has the same code and seeds as the grading itself. */
export function isAsGraded({ layer, replacedLayers, round = 0 }: PartTrial): boolean {
  return layer === undefined && replacedLayers === undefined && round === 0;
}

/** Runs one submission's code for a `GradingSession`, in processes or in Web Workers. */
export interface GradingWorkers {
  /**
   * Runs the tests of some parts, such as "05.2", on a fresh instance of the code, and scores them. It needn't repeat the
   * tests that were independent in an earlier call or trial.
   *
   * @param stepEnds The titles of the last tests of a part's steps. The tests after a step that fails then stay pending.
   */
  grade(
    parts: readonly string[],
    onResults?: ResultsListener,
    stepEnds?: readonly string[],
  ): Promise<ChapterVerdict>;
  /** Runs an experiment. Resolves to undefined if this copy of the course doesn't have the part's tests. */
  runTrial(trial: PartTrial): Promise<PartVerdict | undefined>;
  /** Adds the type errors, which a trial doesn't wait for. Workers that don't check types don't need it. */
  addTypeErrors?(verdict: ChapterVerdict): Promise<ChapterVerdict>;
  /** Shrinks a failure and looks for its cause. Resolves to undefined if that fails. */
  diagnose(request: DiagnosisRequest): Promise<Diagnosis | undefined>;
  /** Returns the known status of a layer's part with its current code. Workers that reuse their trials don't need it. */
  recallStatus?(layer: string, part: string): PartVerdict["status"] | undefined;
}

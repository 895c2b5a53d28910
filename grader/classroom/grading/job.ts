/* The unit of grading. Jobs and outcomes are plain data, so that they can cross a process boundary or a queue. */
import type { SeedKey } from "#engine/runner/seed-key.ts";
import type { SubmittedFiles } from "../store/download.ts";
import type { PartExplanations, StoredPart } from "../store/results.ts";

/** A request to grade some parts of one submission. */
export interface GradingJob {
  /** Names the submission in progress messages, as in "ada, chapter 05". */
  readonly label: string;
  /** The chapter's slug. */
  readonly chapter: string;
  /** The submitted files. Stubs stand in for the missing ones. */
  readonly files: SubmittedFiles;
  readonly seedKey: SeedKey;
  /** The seed keys of the chapters that this one runs on, by slug. */
  readonly layerSeedKeys?: { readonly [layer: string]: SeedKey };
  readonly runs: number;
  readonly parts: readonly {
    /** The part's ID, such as "05.2". */
    readonly part: string;
    /** The stored reports that are still valid if the submission has the same code for their exports. */
    readonly reusable: readonly Pick<StoredPart, "usedExports" | "codeHash">[];
  }[];
}

/** The outcome for one part. It has no report if the stored one with this `codeHash` is still valid. */
export type PartOutcome = Pick<StoredPart, "usedExports" | "codeHash"> &
  Partial<Pick<StoredPart, "report" | "practice">>;

/** Either an outcome for each of a job's parts, in order, or the reason why the grader failed. */
export type JobOutcome =
  | {
      readonly parts: readonly PartOutcome[];
      readonly explanations: PartExplanations;
      /** The reason why explanations are missing, which doesn't affect the reports. */
      readonly explanationProblem?: string;
      /** The deaths of processes whose work was repeated, which don't affect the reports either. */
      readonly incidents?: readonly string[];
    }
  | { readonly problem: string };

/** Runs a job, locally or on another machine, and passes its outcome to `save`, which returns once it is on disk. */
export type JobRunner = (job: GradingJob, save: (outcome: JobOutcome) => void) => Promise<void>;

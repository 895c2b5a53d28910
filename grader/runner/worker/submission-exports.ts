/** What a work exports, by name. */
export type SubmissionExports = { [name: string]: unknown };

/** A work that was brought to life, here or in a sandbox. */
export interface LoadedSubmission {
  /** What of it could not be loaded, and why. */
  readonly loadErrors: ReadonlySet<string>;
  /** Whether a path is one of its files. */
  hasPath(path: string): boolean;
  /** All that it exports, with module variables of its own. */
  instantiate(): Promise<SubmissionExports>;
}

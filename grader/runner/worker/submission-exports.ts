/** What a work exports, by name. */
export type Exports = { [name: string]: unknown };

/** A work that was brought to life, here or in a sandbox. */
export interface LoadedSubmission {
  /** What of it could not be loaded, and why. */
  readonly faults: ReadonlySet<string>;
  /** Whether a path is one of its files. */
  has(path: string): boolean;
  /** All that it exports, with module variables of its own. */
  realm(): Promise<Exports>;
}

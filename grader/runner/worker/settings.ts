/** The settings of one run of the suites. They are sent to the workers as JSON. */
export interface RunSettings {
  /** The base seed. Grading the same submission with the same base seed gives the same verdict. */
  readonly seed: number;
  /** The number of seeds that each fuzz run tries. */
  readonly runs: number;
  /** The folder in which workers write their journals and heartbeats. */
  readonly journalFolder?: string;
  /** The tests to skip because an earlier attempt finished them, by suite. */
  readonly finishedTests?: { readonly [suite: string]: readonly string[] };
  /** The files to skip because loading them hung or crashed an earlier attempt, each with its error message. */
  readonly unloadableFiles?: { readonly [file: string]: string };
  /** Whether to skip the rest of a part once one of its tests has failed. */
  readonly stopAtFirstFailure?: boolean;
}

/** The base seed that is used without `--seed`. */
export const defaultSeed = 0;
/** The number of seeds per fuzz run that is used without `--runs`. */
export const defaultRuns = 200;

/** The number of run seeds that belong to each base seed. */
export const seedsPerBase = 1_000_000;

/** Returns the seeds of a test's runs: 1, 2, 3, … for base seed 0, and 3000001, 3000002, … for base seed 3. */
export function listSeeds(base: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => base * seedsPerBase + i + 1);
}

let current: RunSettings = { seed: defaultSeed, runs: defaultRuns };

/** Returns the settings of the current run, or the defaults outside a worker. */
export function getSettings(): RunSettings {
  return current;
}

/** Replaces the settings. Workers call this before they load a suite. */
export function setSettings(settings: RunSettings): void {
  current = settings;
}

import { minSecureSeed, Stream } from "#lib/random";

/** The settings of one run of the suites. They are sent to the workers as JSON. */
export interface RunSettings {
  /** The base seed. Grading the same submission with the same base seed gives the same verdict. */
  readonly seed: number;
  /** A `SeedKey`, from which the worker derives all seeds instead of using `seed`. */
  readonly seedKey?: string | undefined;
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
  /** The titles of the last tests of some steps. If the first of those steps that doesn't pass has a failure, the rest is skipped. */
  readonly stepEnds?: readonly string[] | undefined;
  /** The titles of tests to report as passed without running them. Such a run must never decide points. */
  readonly assumedPasses?: readonly string[] | undefined;
  /** The title of the only test to run. */
  readonly onlyTest?: string | undefined;
}

/** The base seed that is used without `--seed`. */
export const defaultSeed = 0;
/** The number of seeds per fuzz run that is used without `--runs`. */
export const defaultRuns = 200;

/** The number of run seeds that belong to each base seed. */
export const seedsPerBase = 1_000_000;

/** The largest base seed whose runs are numbered consecutively. */
export const maxSequentialBase = Math.floor(minSecureSeed / seedsPerBase) - 1;

/** Returns the seed of a run, given the name of its series and its number. */
type RunSeedSource = (series: string, run: number) => number;

let current: RunSettings = { seed: defaultSeed, runs: defaultRuns };
let keyedSeeds: RunSeedSource | undefined;

/**
 * Returns the seed of one of the current test's runs, which are numbered from 1. The seeds are 1, 2, 3, … for base seed
 * 0, and 3000001, 3000002, … for base seed 3. Under a seed key they are unrelated to each other and to the base seed.
 *
 * @param series The name of the scenario, or "" for generated runs.
 */
export function getRunSeed(series: string, run: number): number {
  if (keyedSeeds) return keyedSeeds(series, run);
  const { seed: base } = current;
  if (base <= maxSequentialBase) return base * seedsPerBase + run;
  return minSecureSeed + Math.floor(new Stream(base, "runs").at(run) * minSecureSeed);
}

/** Returns the settings of the current run, or the defaults outside a worker. */
export function getSettings(): RunSettings {
  return current;
}

/** Replaces the settings. Workers call this before they load a suite. */
export function setSettings(settings: RunSettings, runSeeds?: RunSeedSource): void {
  current = settings;
  keyedSeeds = runSeeds;
}

import { defaultRuns } from "./worker/settings.ts";

/**
 * The limits that the watchdog enforces. They are a backstop for hangs that step counting can't catch, such as a
 * regular expression that backtracks forever. Times are mostly CPU time; see `computeChargedMs`.
 */
export interface ResourceLimits {
  /**
   * The time that a test may run without reporting progress, indexed by the number of attempts that have hung so far.
   * Once the list is exhausted, the remaining tests aren't run.
   */
  readonly testMs: readonly number[];
  /** The time limit for loading one file of the submission. */
  readonly loadMs: number;
  /** The time limit for one part, summed over all attempts. */
  readonly partMs: number;
  /** The time limit for one chapter, summed over all attempts. */
  readonly chapterMs: number;
  /** The maximum resident memory of a worker. Unlike V8's heap limit, this includes buffers. */
  readonly residentBytes: number;
}

/** The worst-case factor by which a suite slows down when every call has to cross into a sandbox. */
const sandboxSlowdown = 15;

/** Returns the default limits, scaled up for extra runs and for sandboxing. */
export function getDefaultLimits(runs: number, isSandboxed = false): ResourceLimits {
  const scale = Math.max(1, runs / defaultRuns) * (isSandboxed ? sandboxSlowdown : 1);
  return {
    testMs: [4000, 2000].map((ms) => ms * scale),
    loadMs: 2000,
    partMs: 30_000 * scale,
    chapterMs: 100_000 * scale,
    residentBytes: 1.2e9,
  };
}

/** Formats a duration in seconds with at most one decimal: "5 s", "0.5 s". */
export function formatSeconds(ms: number): string {
  return `${Math.round(ms / 100) / 10} s`;
}

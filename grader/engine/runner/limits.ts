import { commonAnomalies } from "../course/rules.ts";
import { defaultRuns } from "../testkit/context/settings.ts";
import type { WorkerJournal } from "./worker/journal.ts";

/**
 * The limits that the watchdog enforces. They are a backstop for hangs that step counting can't catch, such as a
 * regular expression that backtracks forever. Times are mostly CPU time (see `computeChargedMs`), and the watchdog
 * stretches them on a slow machine (see `measureSlowdown`).
 */
export interface ResourceLimits {
  /**
   * The time that a test may run without making progress, indexed by the number of attempts that have hung so far.
   * Once the list is exhausted, the remaining tests aren't run.
   */
  readonly testMs: readonly number[];
  /** The time limit for loading one file of the submission. */
  readonly loadMs: number;
  /** The time limit for one part, summed over all attempts. It stops code that burns time in built-ins between steps. */
  readonly partMs: number;
  /** The time limit for one chapter, summed over all attempts. */
  readonly chapterMs: number;
  /** The maximum resident memory of a worker. Unlike V8's heap limit, this includes buffers. */
  readonly residentBytes: number;
}

/** A sandbox reports its steps only when a call returns, so this factor must cover a call that uses its whole budget. */
const sandboxedTestScale = 8;

/** This leaves room for colder caches and frozen built-ins. The crossings themselves have an allowance in sandbox-pool.ts. */
const sandboxedPartScale = 2;

/** Returns the default limits, scaled up for extra runs and for sandboxing. */
export function getDefaultLimits(runs: number, isSandboxed = false): ResourceLimits {
  const scale = Math.max(1, runs / defaultRuns);
  const partMs = 300_000 * scale * (isSandboxed ? sandboxedPartScale : 1);
  return {
    testMs: [8000, 4000].map((ms) => ms * scale * (isSandboxed ? sandboxedTestScale : 1)),
    loadMs: 4000,
    partMs,
    chapterMs: 3 * partMs,
    residentBytes: 1.2e9,
  };
}

/** Returns the time for which a worker may now go without progress, in an attempt that gives each test `testMs`. */
export function getStallLimitMs(
  { running, loading, outcomes }: WorkerJournal,
  limits: ResourceLimits,
  testMs: number,
): number {
  if (running === undefined && loading !== undefined) return limits.loadMs;
  // After an endless loop, the next test probably runs into it too, so it gets as little time as after a hang.
  const hasLooped = [...outcomes.values()].some(
    ({ anomaly }) => anomaly?.name === commonAnomalies.runawayLoop.name,
  );
  return hasLooped ? Math.min(testMs, limits.testMs[1] ?? testMs) : testMs;
}

/** Formats a duration in seconds with at most one decimal: "5 s", "0.5 s". */
export function formatSeconds(ms: number): string {
  return `${Math.round(ms / 100) / 10} s`;
}

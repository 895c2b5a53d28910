import { defaultRuns } from "./worker/settings.ts";

/** How long things may take, in ms. Only what no count of rounds can stop ever meets these. */
export interface ResourceLimits {
  /**
   * For one test, or for what it does between two words of its progress; before any has hung, and after one has: a hang costs patience.
   * After the last, the other tests do not run.
   */
  readonly testMs: readonly number[];
  /** For one file of the work to be loaded. */
  readonly loadMs: number;
  /** For one part, all attempts together. */
  readonly partMs: number;
  /** For one chapter, all attempts together. */
  readonly chapterMs: number;
  /** What a fork may hold in memory, whatever its heap's own limit says. */
  readonly residentBytes: number;
}

/** What a call costs that has to cross into a sandbox, at the worst: a suite that does little else takes so many times as long. */
const apartGrowth = 15;

/** A campaign of more seeds may take longer, in proportion. */
export function getDefaultLimits(seeds: number, isApart = false): ResourceLimits {
  const growth = Math.max(1, seeds / defaultRuns) * (isApart ? apartGrowth : 1);
  return {
    testMs: [4000, 2000].map((ms) => ms * growth),
    loadMs: 2000,
    partMs: 30_000 * growth,
    chapterMs: 100_000 * growth,
    residentBytes: 1.2e9,
  };
}

/** "5 s", "0.5 s". */
export function formatSeconds(ms: number): string {
  return `${Math.round(ms / 100) / 10} s`;
}

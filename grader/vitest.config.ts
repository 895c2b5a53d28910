import { join } from "node:path";
import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";

declare module "vitest" {
  export interface ProvidedContext {
    /** Whether a test should try all that it can, and not only what `npm test` has time for. */
    readonly thorough: boolean;
  }
}

/** `npm run test:full` passes `--mode full`. Tests read the result with `inject("thorough")`. */
const isThorough = (mode: string) => mode === "full" || process.env.THOROUGH === "1";

/** The files that take longest, in this order. They start first, because otherwise one core waits for the other at the end. */
const longest = [
  "site/book",
  "checks/right-answers",
  "bench/verdicts",
  "sandbox/sandbox",
  "figures.slow",
  "sandbox/exploits",
  "checks/determinism",
  "checks/marks",
  "postgres/real",
  "checks/wrong-",
  "handout/branches",
  "cluster/cluster",
  "picture/browser",
  "postgres/fork",
  "checks/explorations",
  "linearizable/brute-force",
  "handout/tree",
  "run/mistakes",
  "text/quotes",
  "lib/check/anomalies",
  "grader/cli",
];

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const placeOf = ({ moduleId }: TestSpecification) => {
      const place = longest.findIndex((name) => moduleId.includes(name));
      return place < 0 ? longest.length : place;
    };
    return (await super.sort(files)).sort((a, b) => placeOf(a) - placeOf(b));
  }
}

/** The project's own tests. The chapters' suites are not among them: they run on a piece of work, through the grader. */
export default defineConfig(({ mode }) => ({
  test: {
    root: join(import.meta.dirname, ".."),
    include: ["lib/**/*.test.ts", "grader/**/*.test.ts", "chapters/**/*.test.ts"],
    exclude: [
      "**/node_modules/**",
      "grader/suites/**",
      "grader/runner/fixture/**",
      ...(isThorough(mode) ? [] : ["**/*.slow.test.ts"]),
    ],
    provide: { thorough: isThorough(mode) },
    sequence: { sequencer: LongestFirst },
    pool: "forks",
    maxWorkers: 2,
    // Explorations make much that is soon forgotten: with more room for it, they spend a sixth less of their time on clearing up.
    execArgv: ["--min-semi-space-size=16"],
    // Most files need no process of their own, and a third of their time went into starting one.
    isolate: false,
    // For what hangs. On a busy machine, everything else may take ten times as long as on a quiet one.
    testTimeout: 600_000,
    hookTimeout: 600_000,
  },
}));

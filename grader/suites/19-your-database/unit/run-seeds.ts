import type { Scenario } from "#lib/nemesis";
import type { Exercise } from "#protocol/19-your-database";
import { reportProgress, runScenario, scaleRuns } from "../../../testkit/index.ts";

/** Runs a scripted scenario several times, since its leaders and the timing of its faults depend on the seed. */
export function runSeeds(scenario: Scenario<Exercise>, exercise: Exercise, count: number): void {
  for (let seed = 1; seed <= scaleRuns(count); seed++) {
    reportProgress(`${seed - 1} of ${scaleRuns(count)} runs of ${scenario.name} were done`);
    runScenario(scenario, exercise, { seed });
  }
}

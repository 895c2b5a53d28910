import { reportProgress, runScenario, scaleRuns, selectCaseRuns } from "#engine/testkit/index.ts";
import type { Scenario } from "#lib/nemesis";
import type { Exercise } from "#protocol/19-your-database";
import type { SweepScenario } from "../cluster/sweep.ts";

/** Runs a scripted scenario several times, since its leaders and the timing of its faults depend on the seed. */
export function runSeeds(scenario: Scenario<Exercise>, exercise: Exercise, count: number): void {
  for (let seed = 1; seed <= scaleRuns(count); seed++) {
    reportProgress(`${seed - 1} of ${scaleRuns(count)} runs of ${scenario.name} were done`);
    runScenario(scenario, exercise, { seed });
  }
}

/** Runs every case of a sweep once, or an even sample of them if the grader was asked for fewer runs. */
export function runSweep(scenario: SweepScenario, exercise: Exercise): void {
  const seeds = selectCaseRuns(scenario, scenario.caseCount);
  const count = Math.min(seeds.length, scaleRuns(seeds.length));
  for (let i = 0; i < count; i++) {
    reportProgress(`${i} of ${count} runs of ${scenario.name} were done`);
    runScenario(scenario, exercise, { seed: seeds[Math.floor((i * seeds.length) / count)]! });
  }
}

/* Runs a workload to its end under one load. */
import { type CostProblem, overloadMs } from "#engine/report/cost-figures.ts";
import { type CostWorkload, formatReplay, run, type Scenario } from "#lib/nemesis";
import { Trace } from "#lib/trace";
import { getPercentile } from "#support/percentile.ts";
import type { CostLoad } from "./cost-load.ts";
import { type CostRequest, createCostScenario, type RunTimes } from "./cost-run.ts";

export interface FinishedRun extends RunTimes {
  readonly scenario: Scenario<unknown>;
  readonly seed: number;
  readonly replay: string;
  /** With only one operation, this is its latency. */
  readonly p99Ms: number;
  /** Repeats the run up to a time. */
  record(untilMs?: number): Trace;
}

/** Runs one submission's workload. A run that fails ends the measurement, so call it within `catchFailedRun`. */
export type LoadRunner = (load: CostLoad, seed?: number) => FinishedRun;

class FailedRun extends Error {
  readonly result: CostProblem;

  constructor(result: CostProblem) {
    super(result.problem);
    this.result = result;
  }
}

/** Returns the result of a measurement, or else the run that stopped it. */
export function catchFailedRun<Result>(measure: () => Result): Result | CostProblem {
  try {
    return measure();
  } catch (error) {
    if (error instanceof FailedRun) return error.result;
    throw error;
  }
}

export function createRunner(
  request: CostRequest,
  workload: CostWorkload<unknown>,
  submission: unknown,
): LoadRunner {
  return (load, seed = 1) => {
    let times: RunTimes | undefined;
    const scenario = createCostScenario(request, workload, load, (result) => {
      times ??= result;
    });
    const replay = formatReplay({ scenario: scenario.name, seed });
    const { failure, virtualMs } = run(scenario, submission, { seed });
    if (failure || !times)
      throw new FailedRun({
        problem: `The run ${replay} failed. ${failure?.message}`,
        ...(failure?.kind === "invariant" && { violation: { replay, endMs: virtualMs } }),
      });
    const latencies = times.operations.map(({ latencyMs }) => latencyMs);
    const p99Ms = times.isOverloaded
      ? Math.max(overloadMs, ...latencies)
      : (getPercentile(latencies, 99) as number);
    // The run has passed its checks, which are slow.
    const unchecked: Scenario<unknown> = {
      ...scenario,
      build: (context) => ({ ...scenario.build(context), invariants: [] }),
    };
    const record = (untilMs = Number.POSITIVE_INFINITY) => {
      const recorder = new Trace();
      run(unchecked, submission, { seed, recorder, untilMs });
      return recorder;
    };
    return { ...times, scenario, seed, replay, p99Ms, record };
  };
}

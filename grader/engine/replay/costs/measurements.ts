/* The measurements that a worker can be asked for, in the terminal and in the book. */
import type { ScenariosModule } from "#engine/runner/worker/chapter-modules.ts";
import { measureCosts, measureOpenProblem, repeatProfile } from "./measure.ts";

const measurements = { costs: measureCosts, openProblem: measureOpenProblem, profile: repeatProfile };

export type MeasurementName = keyof typeof measurements;
export type MeasurementResult<Name extends MeasurementName> = Awaited<
  ReturnType<(typeof measurements)[Name]>
>;

export interface MeasurementCall<Name extends MeasurementName = MeasurementName> {
  readonly name: Name;
  readonly request: Parameters<(typeof measurements)[Name]>[0];
}

/** Takes a measurement of a submission. */
export function measure({ name, request }: MeasurementCall, chapter: ScenariosModule, submission: unknown) {
  return measurements[name](request as MeasurementCall<"profile">["request"], chapter, submission);
}

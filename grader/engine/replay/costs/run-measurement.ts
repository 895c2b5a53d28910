import { join } from "node:path";
import type { Overlay } from "#engine/compiler/overlay.ts";
import type { Grader, WorkOptions } from "#engine/runner/grader.ts";
import type { TaskReference } from "#engine/runner/task.ts";
import { sanitizeStrings } from "../run-diagnosis.ts";
import type { MeasurementCall, MeasurementName, MeasurementResult } from "./measurements.ts";

/** Only the worker runs the task, so the command needn't load it. */
const costsTask: TaskReference<MeasurementCall, unknown> = {
  file: join(import.meta.dirname, "costs-task.ts"),
};

/** The submission to measure. */
export interface MeasurementOptions extends WorkOptions {
  readonly overlay: Overlay;
  readonly replacedLayers?: readonly string[];
}

/** Takes a measurement of a submission in a worker, or in a sandbox if the grader uses one. */
export async function runMeasurement<Name extends MeasurementName>(
  grader: Grader,
  call: MeasurementCall<Name>,
  options: MeasurementOptions,
): Promise<MeasurementResult<Name>> {
  const { name, request } = call;
  const cacheName = `${request.slug}-${request.workload}-${name}`;
  const costs = await grader
    .runTask(costsTask, { ...options, cacheName, chapter: request.slug, inputs: [call] })
    .then(
      ([result]) => result?.output ?? { problem: result?.failure?.message ?? "" },
      // Not even a fault of the grader or the machine may take a verdict away.
      ({ message }: Error) => {
        options.signal?.throwIfAborted();
        return { problem: message };
      },
    );
  return (grader.isSandboxed ? sanitizeStrings(costs) : costs) as MeasurementResult<Name>;
}

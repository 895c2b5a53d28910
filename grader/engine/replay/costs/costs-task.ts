import { defineTask } from "#engine/runner/task.ts";
import { importScenarios, importSubmission } from "#engine/runner/worker/chapter-modules.ts";
import { type MeasurementCall, measure } from "./measurements.ts";

/** Takes a measurement in a worker, where a submission that hangs can be stopped. */
export const costsTask = defineTask<MeasurementCall, unknown>(import.meta.filename, async (call) =>
  measure(call, await importScenarios(call.request.slug), await importSubmission(call.request.slug)),
);

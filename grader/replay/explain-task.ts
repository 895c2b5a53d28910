import { defineTask } from "../runner/task.ts";
import type { FailureReport } from "./failure-report.ts";
import { minimizeFailure } from "./minimize.ts";

type Report = FailureReport | undefined;

/**
 * Reruns and shrinks the failing run that a replay string identifies. Each report is checkpointed, so the caller
 * still gets the original run if the worker is killed while shrinking.
 */
export const explainTask = defineTask<string, Report>(import.meta.filename, async (replay, context) => {
  let report: Report;
  for await (report of minimizeFailure(replay, context.chapter)) context.checkpoint(report);
  return report;
});

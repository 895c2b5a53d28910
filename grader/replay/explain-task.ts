import { defineTask } from "../runner/task.ts";
import type { FailureReport } from "./failure-report.ts";
import { minimizeFailure } from "./minimize.ts";

type Report = FailureReport | undefined;

/** The maximum size of a report, in characters of JSON. The grader's own process has to read it, whatever a node stored. */
const maxReportLength = 32_000_000;

/**
 * Reruns and shrinks the failing run that a replay string identifies. Each report is checkpointed, so the caller
 * still gets the original run if the worker is killed while shrinking.
 */
export const explainTask = defineTask<string, Report>(import.meta.filename, async (replay, context) => {
  let report: Report;
  for await (const full of minimizeFailure(replay, context.chapter)) {
    report = limitSize(full);
    context.checkpoint(report);
  }
  return report;
});

/** Drops the viewer's data, and then the trace, from a report that is too large. */
function limitSize(report: FailureReport): FailureReport {
  const fits = (candidate: FailureReport) => JSON.stringify(candidate).length <= maxReportLength;
  if (fits(report)) return report;
  const { viewerData: _, calls: _calls, ...text } = report;
  return fits(text)
    ? text
    : { message: report.message, replay: report.replay, faults: [], trace: [], finalStates: [] };
}

import { canRerun, listFailedRuns, listScriptedFailures } from "../../replay/failed-runs.ts";
import type { FailureReport } from "../../replay/failure-report.ts";
import type { ChapterVerdict, TestVerdict } from "../../runner/score.ts";
import { formatWholeTestReplay } from "../../runner/test-replay.ts";
import type { WorkerClient } from "./worker-client.ts";

/** A verdict, with the explanations of its failures that are known so far. Both are keyed by the test's ID. */
export interface GradingResult {
  readonly verdict: ChapterVerdict;
  readonly reports: { readonly [test: string]: FailureReport };
  /** What the submission printed in each failing run. */
  readonly printed: { readonly [test: string]: readonly string[] };
}

/**
 * Reruns the failures in one worker, and yields the result after each. They share a budget for shrinking, so runs are
 * shrunk in the same order as in the CLI. A scripted test needs no shrinking, and is simply recorded.
 */
export async function* explainVerdict(
  verdict: ChapterVerdict,
  seed: number,
  getWorker: () => WorkerClient,
): AsyncGenerator<GradingResult> {
  const isScripted = (test: TestVerdict) => canRerun(test) && test.outcome.replay === undefined;
  const shownFirst = listScriptedFailures(verdict.parts, seed).map(({ test }) => test);
  const failed = new Set([
    ...shownFirst,
    ...listFailedRuns(verdict.parts).map(({ test }) => test),
    ...verdict.parts.flatMap(({ tests }) => tests.filter(isScripted)),
  ]);
  let result: GradingResult = { verdict, reports: {}, printed: {} };
  for (const test of failed) {
    const report = await getWorker().explain(test.outcome.replay ?? formatWholeTestReplay(test.id, seed));
    if (!report) continue;
    const scriptedDetails = shownFirst.includes(test) && report.viewerData ? { trace: report.trace } : {};
    const merged = mergeReport(result.verdict, test, isScripted(test) ? scriptedDetails : report);
    result = { ...result, verdict: merged, reports: { ...result.reports, [test.id]: report } };
    yield result;
  }
  for (const { rubric, tests } of verdict.parts.filter(({ output }) => output.length > 0)) {
    for (const test of tests) {
      const report = result.reports[test.id];
      if (!report) continue;
      const run = !isScripted(test) && {
        replay: report.replay,
        ...(report.recording && { recording: report.recording }),
      };
      const lines = await getWorker().captureOutput({ part: rubric.part, test: test.name, ...run });
      result = { ...result, printed: { ...result.printed, [test.id]: lines } };
      yield result;
    }
  }
}

function mergeReport(
  verdict: ChapterVerdict,
  target: TestVerdict,
  report: Partial<FailureReport>,
): ChapterVerdict {
  const { viewerData: _, calls: _calls, ...details } = report;
  const merge = (test: TestVerdict) =>
    test === target ? { ...test, outcome: { ...test.outcome, ...details } } : test;
  return { ...verdict, parts: verdict.parts.map((part) => ({ ...part, tests: part.tests.map(merge) })) };
}

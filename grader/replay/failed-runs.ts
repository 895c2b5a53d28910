import { commonAnomalies } from "../course/rules.ts";
import type { PartVerdict, TestVerdict } from "../runner/score.ts";
import { formatWholeTestReplay } from "../runner/test-replay.ts";

/** A failed test whose run can be reproduced from a replay string. */
export interface FailedRun {
  readonly part: PartVerdict;
  readonly test: TestVerdict;
  readonly replay: string;
}

/**
 * Lists the failed runs, starting with the first of each part. Those are the ones that the report shows in full, and
 * the shrinking budget may run out before the others.
 */
export function listFailedRuns(parts: readonly PartVerdict[]): FailedRun[] {
  const runsByPart = parts.map((part) =>
    part.tests.flatMap((test) => {
      const { replay } = test.outcome;
      return test.status === "failed" && replay !== undefined ? [{ part, test, replay }] : [];
    }),
  );
  return [...runsByPart.flatMap((runs) => runs.slice(0, 1)), ...runsByPart.flatMap((runs) => runs.slice(1))];
}

/** Returns whether a failed test is worth rerunning. One that hung would hang again, and one that can't load shows nothing. */
export function canRerun({ status, outcome: { kind = "" } }: TestVerdict): boolean {
  return status === "failed" && !["Died", "ModuleLoadError", "RunawayLoop"].includes(kind);
}

/** Lists the scripted tests that are the first failure of their part, each with the replay string of the whole test. */
export function listScriptedFailures(parts: readonly PartVerdict[], seed: number): FailedRun[] {
  return parts.flatMap((part) => {
    const test = part.tests.find(({ status }) => status === "failed");
    const isScripted = test && canRerun(test) && test.outcome.replay === undefined;
    // A cost is a total over many runs, so the last events of one of them explain nothing.
    if (test?.outcome.anomaly?.name === commonAnomalies.overBudget.name) return [];
    return isScripted ? [{ part, test, replay: formatWholeTestReplay(test.id, seed) }] : [];
  });
}

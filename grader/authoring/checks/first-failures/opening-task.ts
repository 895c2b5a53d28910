import { diagnosePart } from "#engine/replay/diagnosis/diagnose-part.ts";
import type { Diagnosis, DiagnosisRequest } from "#engine/replay/diagnosis/request.ts";
import { findTest } from "#engine/replay/generated-run.ts";
import { defineTask } from "#engine/runner/task.ts";
import { runTest } from "#engine/runner/worker/test-outcome.ts";
import { setHandlerObserver } from "#lib/sim";

/** A part's diagnosis, and whether its leading test runs any node's handler, even if there is no run to show. */
export interface OpenedFailure {
  readonly diagnosis: Diagnosis | undefined;
  readonly involvesNode: boolean;
}

/** Diagnoses a part as `npm run grade` does, which looks for a cause but leaves the suspects for later. */
export const openingTask = defineTask<DiagnosisRequest, OpenedFailure>(
  import.meta.filename,
  async (request) => {
    let diagnosis: Diagnosis | undefined;
    for await (const latest of diagnosePart({ ...request, postponesRanking: true })) diagnosis = latest;
    if (diagnosis?.report?.viewerData) return { diagnosis, involvesNode: true };
    const { run } = await findTest({ part: request.part, index: diagnosis?.primary ?? 0 }, request.slug);
    let handlerCount = 0;
    setHandlerObserver({ onEnter: () => void handlerCount++ });
    await runTest(run).finally(() => setHandlerObserver(undefined));
    return { diagnosis, involvesNode: handlerCount > 0 };
  },
);

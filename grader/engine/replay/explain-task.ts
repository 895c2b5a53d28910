import { defineTask } from "../runner/task.ts";
import { diagnosePart } from "./diagnosis/diagnose-part.ts";
import type { Diagnosis, DiagnosisRequest } from "./diagnosis/request.ts";

/** The maximum size of a result, in characters of JSON. The grader's own process has to read it, whatever a node stored. */
const maxLength = 32_000_000;

/** Diagnoses a part. Each phase is checkpointed, so the caller gets what is known if the worker is killed. */
export const explainTask = defineTask<DiagnosisRequest, Diagnosis | undefined>(
  import.meta.filename,
  async (request, context) => {
    let diagnosis: Diagnosis | undefined;
    for await (const full of diagnosePart(request)) {
      diagnosis = limitSize(full);
      context.checkpoint(diagnosis);
    }
    return diagnosis;
  },
);

/** Drops the viewer's data, and then the trace, from a diagnosis that is too large. */
function limitSize(diagnosis: Diagnosis): Diagnosis {
  const fits = (candidate: unknown) => JSON.stringify(candidate).length <= maxLength;
  if (!diagnosis.report || fits(diagnosis)) return diagnosis;
  const { viewerData: _, calls: _calls, ...text } = diagnosis.report;
  return {
    ...diagnosis,
    report: fits(text) ? text : { message: text.message, replay: text.replay, trace: [] },
  };
}

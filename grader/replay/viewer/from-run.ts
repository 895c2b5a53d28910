import type { RunResult } from "#lib/nemesis";
import type { Failure } from "#lib/sim";
import { buildRecording, type FailureTrace, type Trace } from "#lib/trace";
import type { RunViewerData } from "./data.ts";

/** The recorded artifacts of a failing run. */
export interface ViewerRunInput {
  /** The full trace. Record it with `states: true` to let the viewer show node state. */
  readonly trace: Trace;
  readonly result: Pick<RunResult, "nodes" | "history">;
  readonly failure: Pick<Failure, "message"> & Partial<Failure>;
  readonly failureTrace: Pick<FailureTrace, "faults" | "events">;
  /** The replay string that reproduces the run. */
  readonly replay: string;
}

/** Converts a failing run into the data that the trace viewer displays. */
export function buildViewerData({
  trace,
  result,
  failure,
  failureTrace,
  replay,
}: ViewerRunInput): RunViewerData {
  const { faults, events } = failureTrace;
  return {
    recording: buildRecording(trace, { ...result, failure, replay }),
    faults,
    keyEvents: events,
  };
}

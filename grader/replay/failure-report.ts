import type { Anomaly } from "#lib/sim";
import type { Mismatch, RunRecording } from "../runner/worker/journal.ts";
import type { LoggedCall } from "./call-log.ts";
import type { RunViewerData } from "./viewer/data.ts";

/**
 * The explanation of one failing run, usually after shrinking. All fields but `calls` and `viewerData` go into the test's outcome.
 */
export interface FailureReport {
  /** The rule that the run violated, and how. */
  readonly anomaly?: Anomaly;
  /** The values that `message` compares. It is undefined, not absent, if there are none, so that it replaces the original's. */
  readonly mismatch?: Mismatch | undefined;
  /** A description of the violation, with real values. */
  readonly message: string;
  /** The location in the submission as "file:line", if it threw. */
  readonly where?: string;
  /** The injected faults, one sentence each. */
  readonly faults: readonly string[];
  /** The failure trace, one line per event. */
  readonly trace: readonly string[];
  /** The state of the relevant nodes at the end of the run, one line per node. */
  readonly finalStates: readonly string[];
  /** The replay string of the run that this report describes. */
  readonly replay: string;
  /** The decisions of the run, if it was generated. */
  readonly recording?: RunRecording;
  /** The calls that `trace` lists, if the run involved no node, and the number of earlier ones that it omits. */
  readonly calls?: { readonly shown: readonly LoggedCall[]; readonly omittedCount: number };
  /** The data for the trace viewer page. It is absent if the run involved no node. */
  readonly viewerData?: RunViewerData;
}

import type { RunResult } from "#lib/nemesis";
import type { Failure } from "#lib/sim";
import type { Trace } from "#lib/trace";
import type { RunRecording, TestOutcome } from "../runner/worker/journal.ts";
import type { ProbeCoverage } from "../testkit/context/probe-counters.ts";
import type { LoggedCall } from "./call-log.ts";

/** A failing run that has been shrunk and recorded. */
export interface FailingRun
  extends Partial<Pick<RunResult, "nodes" | "history" | "injectedFaults" | "eventCount">> {
  readonly replay: string;
  /** The failure as a test reports it. */
  readonly outcome: TestOutcome;
  /** The events, operations and messages that prove the failure. The anomaly in `outcome` has no citations. */
  readonly witnesses?: Partial<Pick<Failure, "anomaly" | "about" | "earlier" | "operations">>;
  /** The events. It is empty if the run involved no node, and then `calls` lists its calls of the submission. */
  readonly trace: Trace;
  readonly calls?: readonly LoggedCall[];
  /** The settings that its failure trace leaves out. */
  readonly ignoredSettings?: readonly string[] | undefined;
  /** The decisions of the run, if it was generated. */
  readonly recording?: RunRecording;
  /** The probes that the run hit. */
  readonly coverage: ProbeCoverage;
  /** Executes the run again without recording it, and throws if it fails. A model checker's path can't be repeated. */
  readonly repeat?: (() => unknown) | undefined;
  /** The longer run that this one replaced, if this is a model checker's path to the same violation. */
  readonly simulatedRun?: FailingRun | undefined;
}

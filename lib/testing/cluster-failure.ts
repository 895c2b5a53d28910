import { type Failure, UnsimulatedError } from "#lib/sim";
import { pluralize } from "#lib/text";
import {
  buildFailureTrace,
  buildRecording,
  type FailureTrace,
  formatViolation,
  type Recording,
  type RecordingOptions,
  type Trace,
} from "#lib/trace";

/** A run that failed. A `RunResult` has these fields, apart from `replay`. */
export interface FailedClusterRun extends RecordingOptions {
  readonly failure: Pick<Failure, "anomaly" | "message"> & Partial<Failure>;
}

/** The error for a run that violates its description. Its `cause` is the exception of a handler, if one threw. */
export class ClusterFailure extends Error {
  override readonly name = "ClusterFailure";
  readonly #trace: Trace;
  readonly #run: FailedClusterRun;
  readonly #summary: FailureTrace;

  /** Explains the run that `trace` has recorded. */
  constructor(trace: Trace, run: FailedClusterRun) {
    const summary = buildFailureTrace(trace, { ...run, maxHeight: 24 });
    const { error } = run.failure;
    super(formatFailure(run, summary), error === undefined ? {} : { cause: error });
    this.#trace = trace;
    this.#run = run;
    this.#summary = summary;
  }

  /**
   * The injected faults, the key events, the replay string if the run was fuzzed, and a recording. This library can't write
   * files, so the workbook's Vitest configuration makes the viewer's page from these.
   */
  get details(): FailureTrace & { readonly replay: string | undefined; readonly recording: Recording } {
    return { ...this.#summary, replay: this.#run.replay, recording: buildRecording(this.#trace, this.#run) };
  }
}

const asyncAdvice =
  'To run such code unchanged, load the node with loadNodes. See "Run asynchronous code" in the guide, testing.md.';

function formatFailure({ failure, replay }: FailedClusterRun, { faults, lines }: FailureTrace): string {
  // An async handler is the one misuse of a node that comes without an error.
  const isAsyncHandler = failure.kind === "misuse" && failure.error === undefined;
  const advice = isAsyncHandler || failure.error instanceof UnsimulatedError ? `\n${asyncAdvice}` : "";
  const violation = formatViolation(failure.message, failure.anomaly.rule) + advice;
  if (replay === undefined) return [violation, "", ...lines].join("\n");
  return [
    violation,
    "",
    faults.length === 0 ? "No fault was injected." : `${pluralize(faults.length, "injected fault")}:`,
    ...faults.map((fault) => `  - ${fault}`),
    "",
    ...lines,
    "",
    "To repeat only this run, pass fuzzCluster this second argument:",
    `  { replay: "${replay}" }`,
  ].join("\n");
}

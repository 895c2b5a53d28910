import { explainError, type SerializedError } from "#engine/runner/worker/explain-error.ts";

/** The outcome of one lab scenario. */
export interface ScenarioResult {
  readonly title: string;
  readonly status: "passed" | "failed" | "not-started" | "skipped";
  readonly message: string;
  /** Whether the scenario failed by timing out. */
  readonly timedOut: boolean;
  /** The scenario's event log, one line per event. */
  readonly events: readonly string[];
  /** The number of times that the learner's node synced its disk, in labs that count them. */
  readonly syncCount?: number;
}

/** Thrown when the submission fails a lab scenario. The message is shown to the learner. */
export class ScenarioFailure extends Error {
  override readonly name = "ScenarioFailure";
  /** The cause: incorrect behavior, a part that isn't implemented yet, or a wait that timed out. */
  readonly kind: "wrong" | "todo" | "timeout";

  constructor(message: string, kind: ScenarioFailure["kind"] = "wrong") {
    super(message);
    this.kind = kind;
  }

  /** Converts an error from the submission, using the same explanation as `npm run grade`. */
  static fromThrown(thrown: SerializedError): ScenarioFailure {
    const { message, where, status } = explainError(thrown);
    return new ScenarioFailure(
      where === undefined ? message : `${message} (${where})`,
      status === "not-started" ? "todo" : "wrong",
    );
  }
}

import { explainError, type SerializedError } from "../../runner/worker/explain-error.ts";

/** How a scene ended. */
export interface ScenarioResult {
  readonly title: string;
  readonly status: "passed" | "failed" | "not-started" | "skipped";
  readonly message: string;
  /** Whether something that should have come never did. */
  readonly timedOut: boolean;
  /** What happened, a line each. */
  readonly events: readonly string[];
  /** How often a node of the learner's forced its file to the disk, if there is one. */
  readonly syncCount?: number;
}

/** A scene did not end as it should; the message says what was found instead. */
export class ScenarioFailure extends Error {
  override readonly name = "ScenarioFailure";
  /** `todo`: a part is not written yet. `late`: something never came. */
  readonly kind: "wrong" | "todo" | "timeout";

  constructor(message: string, kind: ScenarioFailure["kind"] = "wrong") {
    super(message);
    this.kind = kind;
  }

  /** What the learner's code has thrown. */
  static fromThrown(thrown: SerializedError): ScenarioFailure {
    const { message, where, status } = explainError(thrown);
    return new ScenarioFailure(
      where === undefined ? message : `${message} (${where})`,
      status === "not-started" ? "todo" : "wrong",
    );
  }
}

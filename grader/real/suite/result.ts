import { explainError, type SerializedError } from "../../runner/worker/explain-error.ts";

/** How a scene ended. */
export interface SceneResult {
  readonly title: string;
  readonly status: "passed" | "failed" | "not-started" | "skipped";
  readonly sentence: string;
  /** Whether something that should have come never did. */
  readonly isLate: boolean;
  /** What happened, a line each. */
  readonly story: readonly string[];
  /** How often a node of the learner's forced its file to the disk, if there is one. */
  readonly syncCount?: number;
}

/** A scene did not end as it should; the message says what was found instead. */
export class Broken extends Error {
  override readonly name = "AssertionFailure";
  /** `todo`: a part is not written yet. `late`: something never came. */
  readonly kind: "wrong" | "todo" | "late";

  constructor(message: string, kind: Broken["kind"] = "wrong") {
    super(message);
    this.kind = kind;
  }

  /** What the learner's code has thrown. */
  static by(thrown: SerializedError): Broken {
    const { message: sentence, where, status } = explainError(thrown);
    return new Broken(
      where === undefined ? sentence : `${sentence} (${where})`,
      status === "not-started" ? "todo" : "wrong",
    );
  }
}

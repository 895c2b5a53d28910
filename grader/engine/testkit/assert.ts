import { type Anomaly, canonical, type Failure, formatAnomaly } from "#lib/sim";
import { explainDifference, formatPair } from "#lib/trace";

/** The parts of a failure message of the form "label: expected X, got Y", each formatted for display. */
export interface Mismatch {
  /** Names the value that was checked. */
  readonly label: string;
  readonly expected: string;
  readonly actual: string;
  /** A sentence that says where long values first differ, or an empty string. */
  readonly note: string;
}

/** The details that an {@link AssertionFailure} may carry besides its anomaly and its message. */
export interface FailureDetails {
  /** The message without the name of the anomaly. */
  readonly description?: string | undefined;
  /** The values that the message compares, if it compares two. */
  readonly mismatch?: Mismatch | undefined;
  /** How close a test that is over budget came, from 0 up to but excluding 1. */
  readonly budgetCredit?: number;
  /** The replay string that reproduces the failing run, such as "05/move:41". */
  readonly replay?: string | undefined;
  /** The error that the submission threw in a simulated run. `file` is that of a `ModuleLoadError`. */
  readonly thrown?: { readonly name: string; readonly message: string; readonly file?: string } | undefined;
}

/** The error thrown when a submission fails a check. Points and hints depend on its anomaly, and never on its message. */
export class AssertionFailure extends Error {
  override readonly name = "AssertionFailure";
  readonly anomaly: Anomaly;
  readonly details: FailureDetails;

  /** Creates a failure whose message is shown as written. To start it with the anomaly's name, use {@link fail}. */
  constructor(anomaly: Anomaly, message: string, details: FailureDetails = {}) {
    super(message);
    this.anomaly = anomaly;
    this.details = details;
  }

  /** Converts the failure of a simulated run or of the model checker. */
  static fromRun(
    { anomaly, message, description, error }: Pick<Failure, "anomaly" | "message" | "description" | "error">,
    replay?: string,
  ): AssertionFailure {
    if (!(error instanceof Error)) return new AssertionFailure(anomaly, message, { replay, description });
    const file = "file" in error && typeof error.file === "string" && { file: error.file };
    const thrown = { name: String(error.name), message: String(error.message), ...file };
    const failure = new AssertionFailure(anomaly, message, { replay, thrown });
    // Keep the submission's stack, so that the report can point to the learner's line.
    if (error.stack) failure.stack = error.stack;
    return failure;
  }
}

/**
 * Fails the test.
 *
 * @param text Says what happened, with real values, and what was expected. It follows the anomaly's name and a colon.
 * @throws AssertionFailure always.
 * @example
 * fail(anomalies.reusedId.of(id), `c gave a new transaction the ID ${id}, which it had already used`);
 */
export function fail(anomaly: Anomaly, text: string): never {
  throw new AssertionFailure(anomaly, formatAnomaly(anomaly, text), { description: text });
}

/**
 * Asserts that a condition holds. The other parameters are those of {@link fail}.
 *
 * @throws AssertionFailure if `condition` is false.
 * @example
 * assertThat(leaders.length <= 1, anomalies.twoLeaders.of(...leaders), `${leaders.join(" and ")} both lead term ${term}`);
 */
export function assertThat(condition: boolean, anomaly: Anomaly, text: string): asserts condition {
  if (!condition) fail(anomaly, text);
}

/**
 * Asserts that two JSON values are deeply equal, ignoring the order of object fields.
 *
 * @param label Names the value being checked. End it with a noun phrase and no period, because ": expected X, got Y"
 * is appended.
 * @throws AssertionFailure if the values differ.
 * @example
 * assertEqual(4, 3, anomalies.wrongIndex.of("n1"), "n1's commit index");
 * // throws "Wrong index: n1's commit index: expected 3, got 4"
 */
export function assertEqual(actual: unknown, expected: unknown, anomaly: Anomaly, label: string): void {
  if (canonical(actual) !== canonical(expected)) failComparison(actual, expected, anomaly, label);
}

/** Fails the test as {@link assertEqual} does. `texts` replaces the usual formatting of the two values. */
export function failComparison(
  actual: unknown,
  expected: unknown,
  anomaly: Anomaly,
  label: string,
  texts = formatPair(actual, expected),
): never {
  const note = explainDifference(actual, expected, texts);
  const mismatch = { label, ...texts, note };
  const description = `${label}: expected ${texts.expected}, got ${texts.actual}${note && `. ${note}`}`;
  throw new AssertionFailure(anomaly, formatAnomaly(anomaly, description), { description, mismatch });
}

import { canonical } from "#lib/sim";
import { formatValue } from "#lib/trace";

/** A promise of the exercise that was not kept. The message is for the learner. */
export class AssertionFailure extends Error {
  override readonly name = "AssertionFailure";
  /** The promise, as a sentence, if the message is about one run. */
  readonly invariant: string | undefined;
  /** The run again, from one line. */
  readonly replay: string | undefined;

  constructor(message: string, run: { readonly invariant?: string; readonly replay?: string } = {}) {
    super(message);
    this.invariant = run.invariant;
    this.replay = run.replay;
  }
}

/** The grader could not find out whether a promise was kept. That is no pass, and nothing that the work can be blamed for. */
export class UndecidedError extends Error {
  override readonly name = "UndecidedError";
}

/** Fails with the sentence unless the claim holds. The sentence tells real values, and what should have been. */
export function assertThat(condition: boolean, message: string): asserts condition {
  if (!condition) throw new AssertionFailure(message);
}

/** Fails unless two JSON values are equal; the order of the fields of objects does not matter. */
export function assertEqual(actual: unknown, expected: unknown, message: string): void {
  if (canonical(actual) === canonical(expected)) return;
  throw new AssertionFailure(
    `${message}: expected ${formatValue(expected, 300)}, got ${formatValue(actual, 300)}`,
  );
}

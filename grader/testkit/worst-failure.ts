import { clearReachedTodos, takeRunawayLocation } from "#lib/exercise";
import type { Anomaly } from "#lib/sim";

/** The search gives up after this many failing runs, because a run that stalls takes much longer than one that passes. */
const maxFailures = 12;

/**
 * Chooses which of a test's failing runs to report. A safety violation caps the part, so a lesser failure in an early
 * run must not hide one in a later run. The choice is the first safety violation, or else the first failure.
 */
export class WorstFailure<Run> {
  #chosen: Run | undefined;
  #count = 0;

  /** The run to report, or undefined if none has failed. */
  get chosen(): Run | undefined {
    return this.#chosen;
  }

  /**
   * Records a failing run, and returns whether the search is over.
   *
   * @param anomaly The anomaly that a check found, or undefined if the run ended with an exception.
   * @param error The exception, if there was one.
   */
  add(run: Run, anomaly: Anomaly | undefined, error?: unknown): boolean {
    const isUnsafe = anomaly?.rule.class === "safety";
    if (isUnsafe || this.#count === 0) this.#chosen = run;
    else {
      // Either would take precedence over the chosen failure when the test ends.
      clearReachedTodos();
      takeRunawayLocation();
    }
    // Floods, endless loops and unfinished code would only fail again, and slowly.
    const isOrdinary = error === undefined ? !anomaly?.rule.isImplicit : isOrdinaryError(error);
    return isUnsafe || !isOrdinary || ++this.#count >= maxFailures;
  }
}

function isOrdinaryError(error: unknown): boolean {
  return (error as Partial<Error> | null)?.name === "TypeError";
}

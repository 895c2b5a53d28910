import { clearReachedTodos, getReachedTodos, takeRunaway } from "#lib/exercise";
import type { Anomaly } from "#lib/sim";
import { commonAnomalies } from "../course/rules.ts";

/** A series of runs is abandoned after this many failures, because a run that stalls takes longer than one that passes. */
export const maxFailuresPerSeries = 12;

/** These errors would only occur again in the next run, most of them slowly. */
const fatalErrors = ["NotImplemented", "RunawayLoop", "ModuleLoadError", "MisuseError", "RangeError"];
const fatalAnomalies = [commonAnomalies.flood, commonAnomalies.misuse, commonAnomalies.undecidedHistory];

/**
 * Chooses which of a test's failing runs to report. A safety violation matters most, so a lesser failure in an early
 * run must not hide one in a later run. The choice is the first safety violation, or else the first failure.
 */
export class WorstFailure<Run> {
  #chosen: Run | undefined;
  #hasContinued = false;

  /** Whether any run has failed. */
  get hasFailed(): boolean {
    return this.#chosen !== undefined;
  }

  /**
   * Records a failing run, and returns whether the search is over.
   *
   * @param anomaly The anomaly that a check found, if one did.
   * @param error The exception that ended the run, if there was one.
   */
  add(run: Run, anomaly: Anomaly | undefined, error?: unknown): boolean {
    const isUnsafe = anomaly?.rule.class === "safety";
    if (isUnsafe || !this.hasFailed) this.#chosen = run;
    const isOver =
      isUnsafe ||
      getReachedTodos().length > 0 ||
      fatalErrors.includes(String((error as Partial<Error> | null)?.name)) ||
      fatalAnomalies.some(({ name }) => name === anomaly?.name);
    this.#hasContinued ||= !isOver;
    return isOver;
  }

  /** Ends the search, and returns the run to report, or undefined if none has failed. */
  finish(): Run | undefined {
    if (this.#hasContinued) {
      // A `todo` or an endless loop in a later run would take precedence over the chosen failure when the test ends.
      clearReachedTodos();
      takeRunaway();
    }
    return this.#chosen;
  }
}

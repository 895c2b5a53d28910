import {
  clearReachedTodos,
  getReachedTodos,
  NotImplemented,
  RunawayLoop,
  resetStepBudget,
  takeRunawayLocation,
} from "#lib/exercise";
import { explainError, type SerializedError } from "./explain-error.ts";
import type { TestOutcome } from "./journal.ts";
import { takeTestNotes } from "./test-notes.ts";

/** What a test that ended has to say. */
export interface TestEnd {
  readonly outcome: TestOutcome;
  /** The first part whose `todo` was reached, even if the work caught the error. */
  readonly todo: string | undefined;
  /** Where a loop had to be stopped, even if the work caught the error. */
  readonly runaway: string | undefined;
}

/** Forgets what earlier tests have left. */
export function beginTest(): void {
  clearReachedTodos();
  takeTestNotes();
  takeRunawayLocation();
  resetStepBudget();
}

/** Judges a test by what it threw and by what it reached. */
export function endTest(errors: readonly SerializedError[]): TestEnd {
  resetStepBudget();
  const [todo] = getReachedTodos();
  const runaway = takeRunawayLocation();
  return { outcome: outcomeOf(errors, todo, runaway), todo, runaway };
}

/** A test that reached a `todo` is not started, whatever it led to; a loop that was stopped explains what came after it. */
function outcomeOf(
  errors: readonly SerializedError[],
  todo: string | undefined,
  runaway: string | undefined,
): TestOutcome {
  if (todo !== undefined) return explainError(new NotImplemented(todo));
  const first = errors.find((error) => error.name === "AssertionFailure") ?? errors[0];
  if (runaway !== undefined && !first?.message?.includes(runaway))
    return explainError(new RunawayLoop(runaway));
  return first === undefined ? { status: "passed", message: takeTestNotes() } : explainError(first);
}

import {
  type ExplorationResult,
  explore,
  formatExplorationReplay,
  type NamedExploration,
  type SearchProgress,
} from "#lib/explore";
import { pluralize } from "#lib/trace";
import { reportProgress } from "../runner/worker/progress.ts";
import { addTestNote } from "../runner/worker/test-notes.ts";
import { AssertionFailure } from "./assert.ts";

/**
 * Runs the model checker on a submission, and fails the test with a shortest counterexample if it finds one.
 *
 * Reaching the state limit isn't a failure, because the size of the state space depends on the learner's design.
 *
 * @throws AssertionFailure if an invariant is violated, a handler fails, or the submission is nondeterministic.
 * @example
 * test("no interleaving violates atomicity", () => void modelCheck(explorations.crashes, submission));
 */
export function modelCheck<Exercise>(
  exploration: NamedExploration<Exercise>,
  submission: Exercise,
): ExplorationResult {
  const onProgress = ({ states }: SearchProgress) =>
    reportProgress(`${pluralize(states, "state")} were visited`);
  const result = explore({ ...exploration.options(submission), onProgress });
  if (result.violation) {
    const { invariant, message, error } = result.violation;
    const failure = new AssertionFailure(message, {
      invariant,
      replay: formatExplorationReplay(exploration.name),
    });
    // If the submission threw, keep its stack so that the report can point to the learner's line.
    if (error instanceof Error && error.stack) failure.stack = error.stack;
    throw failure;
  }
  if (result.stopped === "hidden state") {
    throw new AssertionFailure(result.summary, {
      invariant: "a node's behavior depends only on the events that it has received",
    });
  }
  const coverage = result.stopped === "complete" ? " (exhaustive)" : "";
  addTestNote(
    `${exploration.name}: ${pluralize(result.states, "state")}, ${pluralize(result.transitions, "transition")}${coverage}`,
  );
  return result;
}

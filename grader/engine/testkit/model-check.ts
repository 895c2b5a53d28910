import {
  type ExplorationResult,
  explore,
  formatExplorationReplay,
  type NamedExploration,
  type SearchProgress,
} from "#lib/explore";
import { pluralize } from "#lib/text";
import { commonAnomalies } from "../course/rules.ts";
import { AssertionFailure } from "./assert.ts";
import { requireGrader } from "./context/plain-vitest.ts";
import { reportProgress } from "./context/progress.ts";
import { addTestNote } from "./context/test-notes.ts";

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
  requireGrader("rules out state that the model checker can't see");
  const onProgress = ({ states }: SearchProgress) =>
    reportProgress(`${pluralize(states, "state")} were visited`);
  const result = explore({ ...exploration.options(submission), trustsFields: true, onProgress });
  if (result.violation)
    throw AssertionFailure.fromRun(result.violation, formatExplorationReplay(exploration.name));
  if (result.stopped === "hidden state")
    throw new AssertionFailure(commonAnomalies.sharedState, result.summary);
  const coverage = result.stopped === "complete" && result.merging === "by state" ? " (exhaustive)" : "";
  addTestNote(
    `${exploration.name}: ${pluralize(result.states, "state")}, ${pluralize(result.transitions, "transition")}${coverage}`,
  );
  return result;
}

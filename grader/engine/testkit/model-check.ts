import {
  type ExplorationResult,
  explore,
  formatExplorationReplay,
  type NamedExploration,
  type SearchProgress,
} from "#lib/explore";
import { joinWords, pluralize } from "#lib/text";
import { commonAnomalies } from "../course/rules.ts";
import { AssertionFailure } from "./assert.ts";
import { requireGrader } from "./context/plain-vitest.ts";
import { reportProgress } from "./context/progress.ts";
import { addTestNote, setTestCaveat } from "./context/test-notes.ts";

/**
 * Runs the model checker on a submission, and fails the test with a shortest counterexample if it finds one.
 *
 * Reaching the state limit isn't a failure, because the size of the state space depends on the learner's design. The
 * verdict then says how far the search got. Nor is missing the exploration's `situation`, but the verdict then says that
 * nothing was checked.
 *
 * @throws AssertionFailure if an invariant is violated, a handler fails, or the submission is nondeterministic.
 * @example
 * test("the model checker finds no violation of atomicity", () => void modelCheck(explorations.crashes, submission));
 */
export function modelCheck<Exercise>(
  exploration: NamedExploration<Exercise>,
  submission: Exercise,
): ExplorationResult {
  requireGrader("rules out state that the model checker can't see");
  const onProgress = ({ states }: SearchProgress) =>
    reportProgress(`${pluralize(states, "state")} were visited`);
  const options = exploration.options(submission);
  const result = explore({ ...options, trustsFields: true, onProgress });
  if (result.violation)
    throw AssertionFailure.fromRun(result.violation, formatExplorationReplay(exploration.name));
  if (result.stopped === "hidden state")
    throw new AssertionFailure(commonAnomalies.sharedState, result.summary);
  if (result.hasReachedSituation === false) {
    const text =
      `The model check ${exploration.name} checked nothing, because it never reached a state in which ` +
      `${options.situation?.description}. That costs no points.`;
    setTestCaveat(`${text}${describeRemedy(result)}`);
    addTestNote(text);
    return result;
  }
  if (result.stopped === "state budget") setTestCaveat(describeLimit(exploration.name, result));
  const coverage = result.stopped === "complete" && result.merging === "by state" ? " (exhaustive)" : "";
  addTestNote(
    `${exploration.name}: ${pluralize(result.states, "state")}, ${pluralize(result.transitions, "transition")}${coverage}`,
  );
  return result;
}

function describeLimit(name: string, result: ExplorationResult): string {
  // The deepest level was only begun.
  const reach = `${pluralize(result.states, "state")}, ${pluralize(Math.max(0, result.depth - 1), "step")} deep`;
  return `The model check ${name} stopped after ${reach}.${describeRemedy(result)}`;
}

function describeRemedy({ growingFields = [] }: ExplorationResult): string {
  if (growingFields.length === 0) return "";
  return (
    ` It may never finish, because each duplicate of a message changes ${joinWords(growingFields.slice(0, 3))}. ` +
    "To let it finish, don't count a duplicate, or add it to a list that already has it."
  );
}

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
 * Explores states of the work, as many as the exploration allows, and fails with the shortest way to one that breaks a claim. That all
 * states were visited is not asked for: how many there are is a matter of the design.
 */
export function modelCheck<Exercise>(
  exploration: NamedExploration<Exercise>,
  work: Exercise,
): ExplorationResult {
  const onProgress = ({ states }: SearchProgress) =>
    reportProgress(`${pluralize(states, "state")} were visited`);
  const found = explore({ ...exploration.options(work), onProgress });
  if (found.violation) {
    const { invariant: claim, message: text, error } = found.violation;
    const broken = new AssertionFailure(text, {
      invariant: claim,
      replay: formatExplorationReplay(exploration.name),
    });
    // What the work threw knows where.
    if (error instanceof Error && error.stack) broken.stack = error.stack;
    throw broken;
  }
  if (found.stopped === "hidden state") {
    throw new AssertionFailure(found.summary, {
      invariant: "a node does the same again after the same events",
    });
  }
  const all = found.stopped === "complete" ? ", which are all" : "";
  addTestNote(
    `${exploration.name}: ${pluralize(found.states, "state")}${all}, with ${pluralize(found.transitions, "transition")} between them`,
  );
  return found;
}

import { getStepCount, resetStepBudget } from "#lib/exercise";

/** How many rounds of loops and entries of functions the work under test goes through in a call: a cost that no machine changes. */
export function countSteps(call: () => unknown): number {
  resetStepBudget();
  const before = getStepCount();
  call();
  return getStepCount() - before;
}

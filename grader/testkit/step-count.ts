import { getStepCount, resetStepBudget } from "#lib/exercise";

/**
 * Returns the number of steps (loop iterations and function calls) that the submission executes during `call`. Unlike
 * elapsed time, this measure of cost is the same on every machine.
 *
 * @example
 * const steps = countSteps(() => ring.ownerOf("x"));
 */
export function countSteps(call: () => unknown): number {
  resetStepBudget();
  const before = getStepCount();
  call();
  return getStepCount() - before;
}

import { resetRounds, roundsUsed } from "#lib/exercise";

/** How many rounds of loops and entries of functions the work under test goes through in a call: a cost that no machine changes. */
export function countSteps(call: () => unknown): number {
  resetRounds();
  const before = roundsUsed();
  call();
  return roundsUsed() - before;
}

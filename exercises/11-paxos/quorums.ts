import { todo } from "#lib/exercise";

/**
 * Returns the smallest phase 1 quorum size for which every phase 1 quorum
 * intersects every set of `phase2Quorum` acceptors.
 *
 * Safety: the result is never too small (invariant 1).
 */
export function minPhase1Quorum(
  acceptorCount: number,
  phase2Quorum: number,
): number {
  return todo("11.6");
}

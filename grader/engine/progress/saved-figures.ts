/* Finds the costs that belong to a version of a part's code. */
import type { ProgressRecord, SavedFigures, SavedResult } from "./record.ts";

/** Returns the figures of the code that earned a result, if that code has been measured. */
export function findFigures(
  { figures }: ProgressRecord,
  part: string,
  { code }: Pick<SavedResult, "code">,
): SavedFigures | undefined {
  return figures[`${part}/${code?.fingerprint}`];
}

/** Returns the figures of the design that was measured last, among those whose `values` differ from these. */
export function findPreviousFigures(
  { figures }: ProgressRecord,
  part: string,
  values: SavedFigures["values"],
): SavedFigures | undefined {
  // Only some measurements include the open problem's figure, so a missing one is no difference.
  const differs = (other: SavedFigures) =>
    Object.entries(values).some(([id, value]) => (other.values[id] ?? value) !== value);
  return Object.entries(figures)
    .flatMap(([key, saved]) => (key.startsWith(`${part}/`) && differs(saved) ? saved : []))
    .sort((a, b) => b.timeMs - a.timeMs)[0];
}

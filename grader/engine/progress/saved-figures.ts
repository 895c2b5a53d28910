/* Finds the costs that belong to a version of a part's code. */
import type { HintedFailure } from "../course/hints.ts";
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
  progress: ProgressRecord,
  part: string,
  values: SavedFigures["values"],
): SavedFigures | undefined {
  // Only some measurements include the open problem's figure, so a missing one is no difference.
  const differs = (other: SavedFigures) =>
    Object.entries(values).some(([id, value]) => (other.values[id] ?? value) !== value);
  return listFigures(progress, part).find(differs);
}

/** Returns the target that comes next, given the result of the part's code. Code without figures goes by the last that had any. */
export function findNextTarget(
  progress: ProgressRecord,
  part: string,
  result: SavedResult | undefined,
): HintedFailure["target"] {
  const own = result && findFigures(progress, part, result);
  const { reachedCount = 0 } = own ?? listFigures(progress, part)[0] ?? {};
  // Code that misses only conventions is measured too.
  return { number: reachedCount + 1, isPassing: result?.status === "passed" || own !== undefined };
}

/** Lists a part's figures, newest first. */
function listFigures({ figures }: ProgressRecord, part: string): SavedFigures[] {
  return Object.entries(figures)
    .flatMap(([key, saved]) => (key.startsWith(`${part}/`) ? saved : []))
    .sort((a, b) => b.timeMs - a.timeMs);
}

import type { CoursePart } from "../pages/course.ts";

/** The facts about a part that decide where a reader continues. */
export type PartStanding = Pick<CoursePart, "part" | "points" | "isStretch"> & { readonly earned: number };

/**
 * Returns the part to continue with: the one that was last worked on if it is unfinished, or else the next required one
 * after it. Parts that were skipped come after the end of the book, and stretch parts after those.
 *
 * @param latest The ID of the part that was last worked on. It defaults to the last one that has points.
 * @returns undefined if every part has full marks.
 */
export function findPartToContinue<Part extends PartStanding>(
  parts: readonly Part[],
  latest: string | undefined,
): Part | undefined {
  const known = parts.findIndex(({ part }) => part === latest);
  const start =
    known >= 0
      ? known
      : Math.max(
          0,
          parts.findLastIndex(({ earned }) => earned > 0),
        );
  const open = [...parts.slice(start), ...parts.slice(0, start)].filter(
    ({ earned, points }) => earned < points,
  );
  return open.find((part) => !part.isStretch || (part === parts[start] && part.earned > 0)) ?? open[0];
}

/* Keeps what release 1.3 stored in this browser from being credited to the parts that have its numbers now. */
import {
  listPartsToRegrade,
  omitRenumbered,
  partNumbering,
  renumberPart,
  renumberSkips,
  successorParts,
} from "#engine/course/releases/renumbering.ts";
import { parseSkips } from "#engine/way-on/skipped-steps.ts";
import { readProgress } from "./progress-store.ts";
import { readStoredJson, removeStored, writeStored } from "./storage.ts";

/** Marks storage that has the current numbers. It holds a list of the parts whose scores were dropped. */
const numberingKey = `part-numbering-${partNumbering}`;

/** Drops the results of the parts that have changed, and renumbers their skips. Only the first call does anything. */
export function renumberStorage(): void {
  if (readStoredJson(numberingKey)) return;
  const scores = Object.entries(readStoredJson("points/page") ?? {});
  const scored = scores.filter(([, points]) => points > 0).map(([part]) => part);
  for (const key of ["points/page", "points/code", "points/steps"]) rewrite(key, omitRenumbered);
  for (const part of Object.keys(successorParts))
    for (const kind of ["hints", "failure", "lead", "layer"]) removeStored(`${kind}/${part}`);
  // If storage is too full for the marker, the next page would renumber the skips a second time.
  const isMarked = writeStored(numberingKey, listPartsToRegrade(scored));
  rewrite("points/skips", (stored) => {
    const skips = parseSkips(stored);
    return isMarked ? renumberSkips(skips) : skips.filter(({ part }) => renumberPart(part) === part);
  });
  rewrite("points/path", (path) => ({ ...path, latest: renumberPart(path.latest as string | undefined) }));
}

function rewrite(key: string, change: (value: Record<string, unknown>) => object): void {
  const value = readStoredJson<Record<string, unknown>>(key);
  if (value) writeStored(key, change(value));
}

/** Lists the parts of a chapter whose scores were dropped, and that haven't been graded since. */
export function listUngradedParts(slug: string): string[] {
  const graded = readProgress().results;
  const dropped = Object.values(readStoredJson(numberingKey) ?? []).map(String);
  return dropped.filter((part) => slug.startsWith(part.slice(0, 2)) && !(part in graded));
}

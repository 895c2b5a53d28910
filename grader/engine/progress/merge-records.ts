/* Adds one record to another. Each rule keeps the better entry, so no import lowers anything, whatever their order. */
import { omitSkips } from "../skip/skipped-steps.ts";
import { findOpenStep } from "./part-state.ts";
import type { ProgressRecord, SavedFigures, SavedResult } from "./record.ts";

/** Returns whether one list of numbers is greater than another, at the first place where they differ. */
function exceeds(a: readonly number[], b: readonly number[]): boolean {
  const i = a.findIndex((value, j) => value !== b[j]);
  return i >= 0 && (a[i] as number) > (b[i] as number);
}

function isBetter(result: SavedResult, other: SavedResult | undefined): boolean {
  const rank = ({ status, points = 0, passedSteps = 0, timeMs = 0, code }: SavedResult) => [
    ...[status === "passed", status !== "not-started"].map(Number),
    ...[points, passedSteps, timeMs, code?.fingerprint ?? 0],
  ];
  return !other || exceeds(rank(result), rank(other));
}

/** Keeps a result that is no longer a part's latest, for when its code comes back. */
export function setAside(
  { otherResults }: ProgressRecord,
  part: string,
  result: SavedResult | undefined,
): void {
  const fingerprint = result?.code?.fingerprint;
  if (!result || fingerprint === undefined || result.status === "not-started") return;
  const key = `${part}/${fingerprint}`;
  if (isBetter(result, otherResults[key])) otherResults[key] = { ...result, lead: undefined };
}

type SavedRepair = ProgressRecord["repairs"][string];

/** Returns the backups of a puzzle's code, newest first. */
export function listRepairBackups({ beforeReset, olderTexts = [] }: SavedRepair = {}): string[] {
  return beforeReset === undefined ? [] : [beforeReset, ...olderTexts];
}

/** Returns a repair that also has the backups of another. */
export function keepBackups(repair: SavedRepair, other: SavedRepair | undefined): SavedRepair {
  const [beforeReset, ...older] = new Set([repair, other].flatMap((each) => listRepairBackups(each)));
  return { ...repair, beforeReset, olderTexts: older.length > 0 ? older : undefined };
}

/** Adds `other` to `draft`, apart from the choice of path. */
export function mergeRecords(draft: ProgressRecord, other: ProgressRecord): void {
  const { general, hints, puzzles, repairs, quiz } = draft;
  if (other.general.latest && findWorkTime(other) > findWorkTime(draft))
    general.latest = other.general.latest;
  for (const part of Object.keys({ ...other.results, ...other.places })) mergePart(draft, other, part);
  for (const [key, result] of Object.entries(other.otherResults))
    setAside(draft, key.replace(/\/.*/, ""), result);
  // Of two results for the same code, only the better one stays.
  for (const [part, latest] of Object.entries(draft.results)) {
    const key = `${part}/${latest.code?.fingerprint}`;
    const twin = draft.otherResults[key];
    if (twin && isBetter(twin, latest)) draft.results[part] = twin;
    delete draft.otherResults[key];
  }
  for (const [key, figures] of Object.entries(other.figures))
    if (figures.timeMs > (draft.figures[key]?.timeMs ?? -1)) saveFigures(draft, key, figures);
  for (const [id, keys] of Object.entries(other.hints))
    hints[id] = [...new Set([...(hints[id] ?? []), ...keys])];
  for (const [id, { fewestMoves, ...check }] of Object.entries(other.puzzles)) {
    // An attack belongs to the repair that it was made on.
    const isSameRepair = [undefined, other.repairs[id]?.text].includes(repairs[id]?.text);
    puzzles[id] = { ...puzzles[id], ...(isSameRepair && !puzzles[id]?.isRepaired && check) };
    if (check.isRepaired && !puzzles[id].isRepaired)
      puzzles[id] = { ...puzzles[id], isRepaired: true, repairHash: check.repairHash };
    if (fewestMoves !== undefined && fewestMoves < (puzzles[id].fewestMoves ?? Infinity))
      puzzles[id] = { ...puzzles[id], fewestMoves };
  }
  for (const [id, repair] of Object.entries(other.repairs))
    repairs[id] = keepBackups({ ...repairs[id], text: repairs[id]?.text ?? repair.text }, repair);
  const rankReview = (review: (typeof quiz)[string]) => [review.right, Date.parse(review.due)];
  for (const [id, review] of Object.entries(other.quiz))
    if (!quiz[id] || exceeds(rankReview(review), rankReview(quiz[id]))) quiz[id] = review;
  draft.predictions = { ...other.predictions, ...draft.predictions };
  draft.reading = { ...other.reading, ...draft.reading };
  general.skips = [...(general.skips ?? []), ...omitSkips(other.general.skips, general.skips)];
}

/** Returns when the learner last worked on a part, or -1 if they never have. */
function findWorkTime({ general: { latest }, results, places }: ProgressRecord): number {
  return latest === undefined ? -1 : Math.max(results[latest]?.timeMs ?? 0, places[latest]?.timeMs ?? 0);
}

function mergePart(draft: ProgressRecord, other: ProgressRecord, part: string): void {
  const { results, places } = draft;
  const [own, theirs] = [draft, other].map((record) => record.results[part]);
  // A submission has the steps only in its results.
  const place = other.places[part] ?? { passedSteps: theirs?.passedSteps };
  const rankPlace = (saved: typeof place = {}) => [
    findOpenStep({ places: { [part]: saved } }, part),
    saved.timeMs ?? 0,
  ];
  const counts = [places[part]?.passedSteps, place.passedSteps].filter((count) => count !== undefined);
  places[part] = {
    ...(!places[part] || exceeds(rankPlace(place), rankPlace(places[part])) ? place : places[part]),
    passedSteps: counts.length > 0 ? Math.max(...counts) : undefined,
  };
  if (!theirs || theirs.status === "not-started") return;
  if (!isBetter(theirs, own)) return setAside(draft, part, theirs);
  results[part] = theirs;
  setAside(draft, part, own);
}

/** Stores the figures of some code. The open problem's comes later than the others, or not at all, so an earlier one stays. */
export function saveFigures(draft: ProgressRecord, key: string, figures: SavedFigures): void {
  draft.figures[key] = { ...figures, values: { ...draft.figures[key]?.values, ...figures.values } };
}

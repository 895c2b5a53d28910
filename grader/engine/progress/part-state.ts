/* What the record says about a part. */
import { hashString } from "#lib/random";
import type { CodeChange } from "../compiler/part-code.ts";
import { listHints, type OfferedHint } from "../course/hints.ts";
import type { PartState } from "../course/learning-path.ts";
import type { PartRubric } from "../course/rubric.ts";
import { findNextSection } from "../course/step-hints.ts";
import type { ProgressRecord, SavedResult } from "./record.ts";
import { findNextTarget } from "./saved-figures.ts";

/** The result that counts for a part, and how its code has changed since. */
export interface CheckedScore extends SavedResult {
  readonly part: string;
  readonly change?: CodeChange | undefined;
}

/** Which result describes a part's code: the one in `otherResults` with the key `other`, or else the latest. */
export interface CodeCheck {
  /** The results that were compared with the code, by `identifyResults`. */
  readonly resultsId?: number | undefined;
  readonly other?: string | undefined;
  readonly change?: CodeChange | undefined;
}

/** The results that may describe a part's code. */
export interface ResultHistory {
  readonly part: string;
  readonly latest: SavedResult;
  readonly others: ProgressRecord["otherResults"];
}

/** Returns a part's results, unless it has never been graded. */
export function findPartResults(
  { results, otherResults }: ProgressRecord,
  part: string,
): ResultHistory | undefined {
  const latest = results[part];
  const others = Object.keys(otherResults).filter((key) => key.startsWith(`${part}/`));
  return (
    latest && {
      part,
      latest,
      others: Object.fromEntries(others.map((key) => [key, otherResults[key] as SavedResult])),
    }
  );
}

/** Returns the results of each part that has been graded, in the order of their IDs. */
export function listPartResults(progress: ProgressRecord): ResultHistory[] {
  return Object.keys(progress.results)
    .sort()
    .flatMap((part) => findPartResults(progress, part) ?? []);
}

/** Returns whether a part's score can depend on its code. */
export const needsCheck = ({ latest, others }: ResultHistory): boolean =>
  latest.status !== "not-started" || Object.keys(others).length > 0;

/** Identifies some results, so that a check of them needn't be repeated. */
export function identifyResults({ latest, others }: ResultHistory): number {
  const describe = ({ status, code }: SavedResult) => `${status} ${code?.fingerprint}`;
  return hashString([describe(latest), ...Object.values(others).map(describe).sort()].join());
}

/** Returns the score that a check has selected. */
export function toScore(
  { part, latest, others }: ResultHistory,
  { other = "", change }: CodeCheck,
): CheckedScore {
  return { ...(others[other] ?? latest), part, change };
}

/** Returns how far the learner is with a part that has this score, or that has none. */
export function getPartState(score: CheckedScore | undefined): PartState {
  const { status = "not-started", change } = score ?? {};
  if (status === "not-started" || change === "reset") return "untouched";
  if (status !== "passed") return "started";
  return change ? "changed" : "passed";
}

/** Returns the number of a part's steps that passed when it was last graded, unless it passed before they were counted. */
export function getPassedSteps({ places, results }: ProgressRecord, part: string): number | undefined {
  return places[part]?.passedSteps ?? (results[part]?.status === "passed" ? undefined : 0);
}

/** Returns the number of a part's first unfinished step, which is past the last step if all of them are done. */
export function findOpenStep({ places }: Pick<ProgressRecord, "places">, part: string): number {
  const { passedSteps = 0, movedTo = passedSteps + 1 } = places[part] ?? {};
  return movedTo === "whole" ? Infinity : movedTo;
}

/** Returns the step that the learner was on. They may have typed in an earlier or later one than the first unfinished step. */
export function findResumeStep(progress: ProgressRecord, part: string): number {
  return progress.places[part]?.editedStep ?? findOpenStep(progress, part);
}

/** Lists a part's hints, given its latest failure. */
export function listSavedHints(progress: ProgressRecord, rubric: PartRubric): OfferedHint[] {
  const { part } = rubric;
  const step = findNextSection(rubric, findOpenStep(progress, part) - 1);
  const result = progress.results[part];
  const target = findNextTarget(progress, part, result);
  return listHints(rubric, { ...result?.lead, step, target }, progress.hints[part] ?? []);
}

/**
 * Returns the part that was graded last, among those that are started and don't pass. Within one grading, that is the
 * first to fail a test, or else the first in progress.
 */
export function findLastFailure({ results }: ProgressRecord): string | undefined {
  const parts = Object.keys(results).sort();
  const open = ["failed", "in-progress"].flatMap((status) =>
    parts.filter((part) => results[part]?.status === status),
  );
  return open.sort((a, b) => (results[b]?.timeMs ?? 0) - (results[a]?.timeMs ?? 0))[0];
}

/** Returns the part that the learner last worked on, unless they have since chosen a path that leaves it out. */
export function findPlaceOnPath(
  { general, results, places }: ProgressRecord,
  path: { includes(part: string): boolean },
): string | undefined {
  const { latest, choiceTimeMs = 0 } = general;
  if (latest === undefined || path.includes(latest)) return latest;
  const workTimeMs = Math.max(results[latest]?.timeMs ?? 0, places[latest]?.timeMs ?? 0);
  return workTimeMs >= choiceTimeMs ? latest : undefined;
}

/* Grades again the parts that passed with earlier code, and those whose points are from release 2.0. */
import type { GradedCode } from "../compiler/part-code.ts";
import type { LearnerEvent } from "../progress/events.ts";
import { type CheckedScore, getPartState } from "../progress/part-state.ts";
import { summarizePart } from "../report/part-summary.ts";
import type { PartVerdict } from "../runner/score.ts";

/** Selects the scores to recheck after a grading. The changed passes wait until the learner's `latest` part passes. */
export function selectDueScores(
  graded: readonly PartVerdict[],
  latest: string | undefined,
  scores: readonly CheckedScore[],
): CheckedScore[] {
  const hasPassed = graded.some(({ rubric, status }) => rubric.part === latest && status === "passed");
  const others = scores.filter(({ part }) => graded.every(({ rubric }) => rubric.part !== part));
  return others.filter((score) =>
    getPartState(score) === "started" ? score.needsRegrade : hasPassed && getPartState(score) === "changed",
  );
}

/**
 * Rechecks parts in order, and records each verdict at once, so that an interruption loses little. Returns the first part
 * that has broken, if any. The later ones may run on it, so they wait until it is fixed.
 *
 * @param grade Returns a part's final verdict with the code that earned it and the time at which that was read, or
 * undefined if there is none to rely on.
 */
export async function recheckPasses<Part extends Pick<CheckedScore, "needsRegrade">>(
  due: readonly Part[],
  grade: (part: Part) => Promise<{ verdict: PartVerdict; code: GradedCode; timeMs: number } | undefined>,
  record: (event: LearnerEvent & { type: "graded" }) => unknown,
): Promise<Part | undefined> {
  for (const part of due) {
    const graded = await grade(part);
    if (!graded || graded.verdict.status === "error") continue;
    const summary = { ...summarizePart(graded.verdict), code: graded.code, isRecheck: true } as const;
    await record({ type: "graded", summaries: [summary], timeMs: graded.timeMs });
    if (summary.status !== "passed" && !part.needsRegrade) return part;
  }
  return undefined;
}

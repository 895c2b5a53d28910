/* Derives the settings for grading and printing from a request. */

import type { Overlay } from "#engine/compiler/overlay.ts";
import { resolveOverlay } from "#engine/compiler/resolve-target.ts";
import type { ChapterTarget } from "#engine/compiler/targets.ts";
import { countHintsLeft, listHints } from "#engine/course/hints.ts";
import { createOptionalCheck } from "#engine/progress/learner-progress.ts";
import { getPassedSteps } from "#engine/progress/part-state.ts";
import { readProgress } from "#engine/progress/progress-file.ts";
import type { ContextLookup } from "#engine/report/next-step.ts";
import { toHintedFailure } from "#engine/report/part-summary.ts";
import type { GradeOptions } from "#engine/runner/grader.ts";
import { ResultCache } from "#engine/runner/result-cache.ts";
import { defaultRuns } from "#engine/testkit/context/settings.ts";
import { toTerminalData } from "#support/terminal-text.ts";
import type { GradeRequest } from "./request.ts";

/** Returns whether a program will read the results, and so needs even those that the terminal doesn't show. */
export function needsFullReport({ json }: GradeRequest): boolean {
  return json !== undefined || process.env.GITHUB_ACTIONS === "true";
}

/** Prepares a verdict for printing. One on someone else's code can quote any value that the code returned. */
export function escapeIfUntrusted<Verdict>({ isSandboxed }: GradeRequest, verdict: Verdict): Verdict {
  return isSandboxed ? toTerminalData(verdict) : verdict;
}

/** Builds the grader's options for one target of a request. */
export function buildGradeOptions(
  { root, against, seed, runs, isSandboxed, memory = "none" }: GradeRequest,
  { slug, parts }: ChapterTarget,
): GradeOptions & { readonly overlay: Overlay } {
  return {
    chapter: slug,
    overlay: resolveOverlay(root, slug, against),
    ...(parts === undefined ? {} : { parts }),
    seed,
    runs,
    cache: memory === "none" ? undefined : new ResultCache(root, memory === "fresh"),
    // The type checker runs unconfined, and follows any import.
    types: !isSandboxed,
  };
}

/** Returns a function that gives the context in which a chapter's verdict is formatted. */
export function createContextLookup(request: GradeRequest): ContextLookup {
  const { root, against, runs, memory = "none" } = request;
  const progress = readProgress(root);
  const isOptional = against === undefined ? createOptionalCheck(root) : undefined;
  return (slug) => ({
    isOptional,
    folder: resolveOverlay(root, slug, against)[0] as string,
    isOwnSubmission: against === undefined,
    hintsLeft: (part) =>
      countHintsLeft(listHints(part.rubric, toHintedFailure(part), progress.hints[part.rubric.part] ?? [])),
    getLastPassedSteps: (part) =>
      against === undefined && memory !== "none" ? getPassedSteps(progress, part) : undefined,
    showTestNotes: runs !== defaultRuns,
  });
}

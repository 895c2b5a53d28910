/* Formats what follows a verdict: the progress, any tips, and the next step. */

import { resolveOverlay } from "#engine/compiler/resolve-target.ts";
import { solutionPath } from "#engine/course/paths.ts";
import { loadLearnerProgress } from "#engine/progress/learner-progress.ts";
import { findIgnoredIndexCode } from "#engine/report/ignored-index.ts";
import { type ContextLookup, formatNextStep, formatPathSequel } from "#engine/report/next-step.ts";
import { formatPathProgress } from "#engine/report/path-text.ts";
import { formatRecap } from "#engine/report/recap.ts";
import { formatProgress, formatReuse } from "#engine/report/terminal.ts";
import { type ChapterVerdict, hasPendingTests } from "#engine/runner/score.ts";
import { defaultRuns, defaultSeed } from "#engine/testkit/context/settings.ts";
import { pluralize } from "#lib/text";
import { isFolder } from "#support/files.ts";
import { wrap, wrapHanging } from "#support/wrap.ts";
import type { GradeRequest } from "./request.ts";

/** Returns whether no part of a chapter is started, and there are no type errors or printed lines to show. */
export function isNotStarted({ parts, typeErrors }: ChapterVerdict): boolean {
  return (
    typeErrors.length === 0 &&
    parts.every((part) => part.status === "not-started" && part.typeErrors.length + part.output.length === 0)
  );
}

/** Returns tips for a learner who hasn't written any code in the graded chapters yet. */
function formatNewcomerTips({ against }: GradeRequest, verdicts: readonly ChapterVerdict[]): string[] {
  const part = verdicts[0]?.parts[0]?.rubric.part;
  if (against !== undefined || part === undefined || !verdicts.every(isNotStarted)) return [];
  const formatTip = (command: string, effect: string) => wrapHanging(`  ${command.padEnd(30)}`, effect);
  return [
    "",
    ...wrap("Each part is a stub for you to fill in. These commands will help:", 0),
    ...formatTip("npm start", "read the book and edit in your browser"),
    ...formatTip(`npm run grade ${part.slice(0, 2)} -- --watch`, "regrade whenever you save"),
    ...formatTip(`npm run hint ${part}`, "get a hint"),
    "",
  ];
}

export function formatScreenRecap(verdicts: readonly ChapterVerdict[], getContext: ContextLookup): string[] {
  return process.stdout.isTTY ? formatRecap(verdicts, getContext, process.stdout.rows) : [];
}

/** Formats the progress and the next step. `hasBroken` says whether an earlier pass has just failed its recheck. */
export async function formatFooter(
  request: GradeRequest,
  verdicts: readonly ChapterVerdict[],
  getContext: ContextLookup,
  hasBroken = false,
): Promise<string[]> {
  const { root, seed, runs } = request;
  const isDefault = seed === defaultSeed && runs === defaultRuns;
  const progress = request.against === undefined ? await loadLearnerProgress(root) : undefined;
  const points = verdicts.some(({ parts }) => parts.some(hasPendingTests)) ? [] : [formatProgress(verdicts)];
  return [
    "",
    ...formatIndexNotices(request),
    ...formatReuse(verdicts),
    ...(progress ? formatPathProgress(progress) : points),
    ...(isDefault ? [] : [`base seed ${seed}, ${pluralize(runs, "run")} per fuzz test`]),
    ...formatNewcomerTips(request, verdicts),
    ...(hasBroken && progress
      ? [formatPathSequel(progress)]
      : [...formatComparisonOffer(request, verdicts), formatNextStep(verdicts, getContext, progress)]),
  ];
}

/** Points out code in an index.ts, which would otherwise be dropped in silence. Untrusted code isn't parsed outside its sandbox. */
function formatIndexNotices({ root, targets, against, isSandboxed }: GradeRequest): string[] {
  if (isSandboxed) return [];
  const notices = targets.flatMap(
    ({ slug }) => findIgnoredIndexCode(resolveOverlay(root, slug, against)) ?? [],
  );
  return notices.flatMap((notice) => wrapHanging("! ", notice));
}

/** Offers our code for the last part that passed, if the solutions are present and no failure needs the learner's attention. */
function formatComparisonOffer(
  { root, against }: GradeRequest,
  verdicts: readonly ChapterVerdict[],
): string[] {
  const [verdict, ...others] = verdicts;
  const last = verdict?.parts.findLast(({ status }) => status !== "not-started");
  if (!verdict || others.length > 0 || against !== undefined || last?.status !== "passed") return [];
  if (!isFolder(solutionPath(root, verdict.rubric.chapter))) return [];
  return wrap(`To see our code beside yours: npm run compare ${last.rubric.part}`, 0);
}

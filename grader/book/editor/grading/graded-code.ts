/* Ties each score to the code that earned it. */
import { useEffect, useState } from "preact/hooks";
import { checkCode } from "#book/client/code-check.ts";
import type { CodeCheckReply } from "#book/client/code-check-worker.ts";
import { type ClaimStanding, judgeClaim, unsavedCode } from "#book/client/code-claims.ts";
import { recheckProgress } from "#book/client/progress.ts";
import { onProgress, readProgress, recordChecks, updateProgress } from "#book/client/progress-store.ts";
import { listPartFiles, type PartRubric } from "#engine/course/rubric.ts";
import type { LearnerEvent } from "#engine/progress/events.ts";
import { explainLostPasses } from "#engine/progress/lost-passes.ts";
import { findPartResults, identifyResults } from "#engine/progress/part-state.ts";
import type { PartVerdict } from "#engine/runner/score.ts";
import type { FileContents } from "../storage/file-storage.ts";
import type { WorkspaceFiles } from "../storage/workspace-files.ts";
import type { GradingState } from "./request.ts";
import { snapshotCode } from "./saved-verdict.ts";

/** Returns the reader's code for comparing, without the substitute that stands in for an absent layer. */
export function readOwnCode(workspace: WorkspaceFiles): FileContents {
  const own = Object.entries(snapshotCode(workspace)).filter(([file, text]) => text === workspace.text(file));
  return Object.fromEntries(own.map(([file]) => [file, workspace.exactText(file)]));
}

/** Identifies the code of some parts as it is now, when their grading begins. */
export function fingerprintParts(
  workspace: WorkspaceFiles,
  parts: readonly PartRubric[],
): Promise<CodeCheckReply> {
  return checkCode({
    slug: workspace.slug,
    texts: readOwnCode(workspace),
    parts: parts.map((rubric) => ({ part: rubric.part, files: listPartFiles(rubric) })),
  });
}

/** Records a grading in this page. Its results count as current until the next comparison with the code. */
export function recordGrading(event: LearnerEvent & { type: "graded" }): void {
  for (const notice of explainLostPasses(readProgress(), event.summaries))
    updateProgress({ type: "notice-added", notice });
  updateProgress(event);
  const checks = event.summaries.flatMap(({ part, code }) => {
    const results = findPartResults(readProgress(), part);
    const isLatest = results && code?.fingerprint === results.latest.code?.fingerprint;
    return isLatest ? [[part, { resultsId: identifyResults(results) }]] : [];
  });
  recordChecks(Object.fromEntries(checks));
  recheckProgress();
}

/** Has the scores checked after each edit. Returns the functions that tell what edits have done to the grading's verdicts. */
export function useScoreCheck(workspace: WorkspaceFiles, grading: GradingState) {
  const [, rerender] = useState({});
  useEffect(() => {
    onProgress(() => rerender({}));
    workspace.onStatusChange(() => rerender({}));
  }, []);
  const texts = readOwnCode(workspace);
  useEffect(() => {
    const wasUnsaved = unsavedCode.delete(workspace.slug);
    if (workspace.saver.failure) unsavedCode.set(workspace.slug, texts);
    // This redraws the ticks.
    if (wasUnsaved !== unsavedCode.has(workspace.slug)) recordChecks({});
    recheckProgress();
  }, [JSON.stringify(texts), workspace.saver.failure]);
  const current = snapshotCode(workspace);
  const judge = (verdict: PartVerdict | undefined): ClaimStanding => {
    if (grading.kind === "idle") return "same";
    const result = verdict && { part: verdict.rubric.part, status: verdict.status, timeMs: grading.timeMs };
    return judgeClaim({ texts: grading.texts, result }, current);
  };
  // A failure quotes line numbers, so any edit outdates it.
  const isOutdated = (verdict: PartVerdict | undefined) =>
    verdict?.status === "passed" ? judge(verdict) === "changed" : judge(verdict) !== "same";
  return { judge, isOutdated };
}

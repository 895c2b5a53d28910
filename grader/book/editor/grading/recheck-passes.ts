import { allParts, type BookPart } from "#book/client/course-path.ts";
import type { CheckedScore } from "#engine/progress/part-state.ts";
import { isRepeatableOutcome } from "#engine/runner/score.ts";
import { recheckPasses } from "#engine/session/recheck-passes.ts";
import { WorkspaceFiles } from "../storage/workspace-files.ts";
import { fetchRubric } from "./chapters.ts";
import { fingerprintParts, recordGrading } from "./graded-code.ts";
import { gradeInBackground } from "./runner.ts";

/** The IDs of the parts in a recheck that still pass, and of those that await a result, and the first part that has broken. */
export interface PassRecheck {
  readonly passed: readonly string[];
  readonly pending: readonly string[];
  readonly broken?: BookPart | undefined;
}

/** Takes a chapter's code as it is now, because the reader may start on their next part during the recheck. */
async function snapshotChapter(slug: string, ids: readonly string[]) {
  const [workspace, rubric] = await Promise.all([WorkspaceFiles.open(slug), fetchRubric(slug)]);
  if (!rubric) return [];
  const parts = rubric.parts.filter(({ part }) => ids.includes(part));
  const submission = { rubric, source: workspace.toSource(), layerSources: workspace.layerSources };
  const fingerprints = await fingerprintParts(workspace, parts);
  return parts.map((part) => ({ submission, part, code: fingerprints[part.part]?.code }));
}

/**
 * Rechecks earlier scores, but gives way to any grading that the reader asks for. The rest then wait until they are due again.
 *
 * @throws WorkerFailure if a worker can't be started.
 */
export async function recheckInBackground(
  scores: readonly CheckedScore[],
  onUpdate?: (recheck: PassRecheck) => void,
): Promise<PassRecheck> {
  const timeMs = Date.now();
  const due = allParts.flatMap((each) =>
    scores.filter(({ part }) => part === each.part).map(({ needsRegrade }) => ({ ...each, needsRegrade })),
  );
  // Only the passes are news to the reader.
  const isPass = (id: string) => scores.some(({ part, status }) => part === id && status === "passed");
  const ids = due.map(({ part }) => part);
  const slugs = [...new Set(due.map(({ chapter }) => chapter))];
  const jobs = (await Promise.all(slugs.map((slug) => snapshotChapter(slug, ids)))).flat();
  const passed: string[] = [];
  const grade = async ({ part: id }: BookPart) => {
    const job = jobs.find(({ part }) => part.part === id);
    if (!job?.code) return undefined;
    onUpdate?.({ passed: [...passed], pending: ids.slice(ids.indexOf(id)).filter(isPass) });
    const verdict = await gradeInBackground(job.submission, job.part);
    // A browser slows down a tab that is out of sight, so a timeout there says nothing about the code.
    const isUnreliable =
      document.hidden && !verdict?.tests.every(({ outcome }) => isRepeatableOutcome(outcome));
    if (!verdict || isUnreliable) return undefined;
    if (verdict.status === "passed" && isPass(id)) passed.push(id);
    return { verdict, code: job.code, timeMs };
  };
  const broken = await recheckPasses(due, grade, recordGrading);
  return { passed, pending: [], broken };
}

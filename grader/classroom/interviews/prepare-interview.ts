import { Grader } from "#engine/runner/grader.ts";
import { listReplacedLayers } from "#engine/runner/layer-findings.ts";
import { deriveSeedKey } from "#engine/runner/seed-key.ts";
import type { SandboxCommand } from "#engine/runner/worker/sandbox-client/sandbox-pool.ts";
import { WorkerPool } from "#engine/runner/worker-pool.ts";
import { onTerminationSignal } from "#support/on-signal.ts";
import type { GradebookColumn, MarkedSubmission } from "../marking/mark-types.ts";
import type { OutputFolder } from "../reports/output-folder.ts";
import { getChapterSlug } from "../settings/columns.ts";
import { isAssigned } from "../settings/policy.ts";
import { hashFiles, hashJson } from "../store/hash.ts";
import type { ClassFolder } from "../work/class-folder.ts";
import { buildInterview, type InterviewPlan, type InterviewRequest } from "./build-interview.ts";

/** Describes the interview for a submission. All that it takes from the graded runs is what feedback shows too. */
export function createInterviewRequest(
  { secret }: ClassFolder,
  column: GradebookColumn,
  { report, earlierReports = [], readFiles }: MarkedSubmission,
): InterviewRequest {
  const slug = getChapterSlug(column.slug);
  // An installment builds on the earlier ones, so their parts can be asked about too.
  const parts = [...earlierReports, ...report.parts.filter((part) => isAssigned(column, part))]
    .filter(({ tests }) => tests.some(({ status }) => status === "passed"))
    .map((part) => ({
      part: part.part,
      hasPassed: part.status === "passed",
      replacedLayers: listReplacedLayers(part),
    }));
  return { chapter: slug, files: readFiles(), seedKey: deriveSeedKey(secret, `${slug} interview`), parts };
}

/**
 * Returns the saved interview for a request, or else builds and saves it. An interrupted command thus resumes, and a key
 * keeps matching a sheet that was printed before the course was updated.
 */
export async function prepareInterview(
  root: string,
  out: OutputFolder,
  request: InterviewRequest,
  sandbox: SandboxCommand,
): Promise<InterviewPlan> {
  const path = `${request.chapter}/saved/${hashJson({ ...request, files: hashFiles(request.files) })}.json`;
  const saved = out.keep(path);
  if (saved) return JSON.parse(saved.toString());
  // A sandbox lasts as long as its worker, so no two submissions may share a grader.
  await using grader = await Grader.open({ root, pool: await WorkerPool.open(root, { sandbox }) });
  using _ = onTerminationSignal(() => grader.killWorkers());
  const plan = await buildInterview(grader, request);
  // The machine may only have been busy.
  if (!plan.isCutShort) out.write(path, JSON.stringify(plan));
  return plan;
}

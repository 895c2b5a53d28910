/* Explains a student's failures in class grading as a `GradingSession` does at home, but returns them as plain data. */

import type { Overlay } from "#engine/compiler/overlay.ts";
import { formatCommand } from "#engine/course/format-command.ts";
import { getReplay, planDiagnosis } from "#engine/replay/diagnosis/request.ts";
import type { FailureReport } from "#engine/replay/failure-report.ts";
import { runDiagnosis, sanitizeStrings } from "#engine/replay/run-diagnosis.ts";
import type { Grader } from "#engine/runner/grader.ts";
import { listReplacedLayers, listReplayArguments } from "#engine/runner/layer-findings.ts";
import type { PartVerdict, TestVerdict } from "#engine/runner/score.ts";
import { deriveBaseSeed, type SeedKey } from "#engine/runner/seed-key.ts";
import { displayPath } from "#support/files.ts";
import { viewerLimits } from "#viewer/serialize.ts";
import { renderViewerPage } from "#viewer/viewer-files.ts";
import type { FailureExplanation } from "../store/results.ts";

/** The options of {@link explainSubmission}. */
export interface ExplainSubmissionOptions {
  /** The slug of the chapter, such as "05-partitioning". */
  readonly chapter: string;
  /** The folders that were graded. Messages name the first one as the chapter's folder in exercises/. */
  readonly overlay: Overlay;
  /** The verdicts on the parts to explain. */
  readonly parts: readonly PartVerdict[];
  /** The key with which they were graded. */
  readonly seedKey: SeedKey;
}

/** Each handler call takes a round trip to a sandbox, and a class has hundreds of failing parts. */
const classEffort = 0.5;

/** cmd.exe accepts 8,191 characters, and npm adds its own. */
const maxReplayLength = 4000;

/** Every student's pages are stored and archived, so they are smaller than at home. A typical one has 150,000 characters. */
const pageLimits = { ...viewerLimits, maxCharacters: 2_000_000 };

/**
 * Returns an entry for each failed test that can be replayed. In each part, the one that leads the diagnosis comes first,
 * and has a trace. The replay command of the others prints theirs.
 *
 * The submission runs in the grader's pool, so it is sandboxed here if it was sandboxed while it was graded.
 */
export async function explainSubmission(
  grader: Grader,
  { chapter, overlay, parts, seedKey }: ExplainSubmissionOptions,
): Promise<FailureExplanation[]> {
  const explanations: FailureExplanation[] = [];
  for (const part of parts) {
    const base = deriveBaseSeed(seedKey, part.rubric.part);
    const request = planDiagnosis(chapter, part, base);
    const found = request && (await runDiagnosis(grader, overlay, { effort: classEffort, ...request }));
    // A trace quotes what the code logged and stored, which may be hostile even if it ran outside a sandbox.
    const diagnosis = grader.isSandboxed ? found : sanitizeStrings(found);
    const isPrimary = (index: number) => index === diagnosis?.primary;
    const failed = [...part.tests.entries()]
      .filter(([, { status, outcome }]) => status === "failed" && outcome.kind !== "ModuleLoadError")
      .sort(([a], [b]) => Number(isPrimary(b)) - Number(isPrimary(a)));
    for (const [index, test] of failed) {
      const replay = getReplay(test, base);
      const report = (isPrimary(index) && diagnosis?.report) || reportWithoutTrace(test, replay);
      const { viewerData, recording: _, calls: _calls, ...details } = renameFolder(report, overlay, chapter);
      const viewerHtml = viewerData && (await renderViewerPage(part, test, viewerData, pageLimits));
      // A run that didn't shrink lists more faults than a command line can hold, and its seed alone reproduces it.
      const shortReplay = details.replay.length <= maxReplayLength ? details.replay : replay;
      explanations.push({
        id: test.id,
        test: test.name,
        ...details,
        suspects: diagnosis?.tests[index]?.suspects ?? [],
        replay: shortReplay,
        replayCommand: formatCommand("replay", listReplayArguments(shortReplay, listReplacedLayers(part))),
        // A single huge event can't be truncated.
        ...(viewerHtml && viewerHtml.length <= 2 * pageLimits.maxCharacters && { viewerHtml }),
      });
    }
  }
  return explanations;
}

function reportWithoutTrace({ outcome }: TestVerdict, replay: string): FailureReport {
  const { anomaly, message, where } = outcome;
  const details = { ...(anomaly && { anomaly }), ...(where !== undefined && { where }) };
  return { ...details, message, trace: [], replay };
}

/** Replaces the instructor's path to the submission with the one that the student knows. */
function renameFolder(report: FailureReport, [folder = ""]: Overlay, chapter: string): FailureReport {
  const prefix = JSON.stringify(`${displayPath(folder)}/`).slice(1, -1);
  return JSON.parse(JSON.stringify(report).replaceAll(prefix, `exercises/${chapter}/`)) as FailureReport;
}

import { fingerprintPart } from "#engine/compiler/part-code.ts";
import { loadPartOutlines, type PartOutline } from "#engine/course/chapters.ts";
import { exercisePath } from "#engine/course/paths.ts";
import { listPartFiles } from "#engine/course/rubric.ts";
import { readLearnerCode } from "#engine/progress/learner-progress.ts";
import type { CheckedScore } from "#engine/progress/part-state.ts";
import { updateProgress } from "#engine/progress/progress-file.ts";
import { formatBrief } from "#engine/report/failures.ts";
import { formatPartList } from "#engine/report/path-text.ts";
import type { Grader, WorkOptions } from "#engine/runner/grader.ts";
import { ResultCache } from "#engine/runner/result-cache.ts";
import { findPrimaryFailure, type PartVerdict } from "#engine/runner/score.ts";
import { createSession } from "#engine/session/process-workers.ts";
import { recheckPasses } from "#engine/session/recheck-passes.ts";
import { green, red, yellow } from "#support/style.ts";
import { wrap, wrapHanging } from "#support/wrap.ts";

/** Grades the parts with these scores again, prints each result, and returns whether any has broken. */
export async function recheckAndPrint(
  grader: Grader,
  scores: readonly CheckedScore[],
  { signal, cache = new ResultCache(grader.root) }: WorkOptions = {},
): Promise<boolean> {
  if (scores.length === 0) return false;
  const { root } = grader;
  const due = (await loadPartOutlines(root)).flatMap((outline) =>
    scores
      .filter(({ part }) => part === outline.part)
      .map(({ needsRegrade }) => ({ ...outline, needsRegrade })),
  );
  const old = due.flatMap(({ part, needsRegrade }) => (needsRegrade ? part : []));
  const passes = due.flatMap(({ part, needsRegrade }) => (needsRegrade ? [] : part));
  const announce = (notice: string) => console.log(["", ...wrap(notice, 0)].join("\n"));
  if (old.length > 0) announce(`Regrading ${formatPartList(old)}, because the rule for points has changed …`);
  if (passes.length > 0) announce(`Rechecking ${formatPartList(passes)}, which passed earlier …`);
  const grade = async ({ chapter, part }: PartOutline) => {
    const timeMs = Date.now();
    const code = readLearnerCode(root, chapter);
    const options = { chapter, overlay: [exercisePath(root, chapter)], parts: [part], cache, signal };
    const final = await createSession(grader, options).finalize(await grader.grade(options));
    // After a save in the meantime, there is no knowing which version ran.
    if (readLearnerCode(root, chapter).textHash !== code.textHash) return undefined;
    const verdict = final.parts[0] as PartVerdict;
    if (passes.includes(part)) console.log(formatResult(verdict).join("\n"));
    return { verdict, timeMs, code: fingerprintPart(code, part, listPartFiles(verdict.rubric)) };
  };
  return (await recheckPasses(due, grade, (event) => updateProgress(root, event))) !== undefined;
}

function formatResult(verdict: PartVerdict): string[] {
  const { part, title } = verdict.rubric;
  if (verdict.status === "passed") return wrapHanging("  ✓ ", `${part} still passes.`).map(green);
  if (verdict.status === "error")
    return wrapHanging("  ? ", `${part} ${title} could not be graded.`).map(yellow);
  const failure = findPrimaryFailure(verdict);
  return [
    ...wrapHanging("  ✗ ", `${part} ${title} no longer passes.`).map(red),
    ...(failure ? formatBrief(failure.outcome.message, 3) : []),
  ];
}

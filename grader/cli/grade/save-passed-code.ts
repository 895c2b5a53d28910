import { type ChapterCode, fingerprintPart, listNeededFiles } from "#engine/compiler/part-code.ts";
import { writePassedFile } from "#engine/course/backups/backup-store.ts";
import { type CodePass, findCodePass } from "#engine/course/backups/passed-code.ts";
import { toExercisePath } from "#engine/course/layers.ts";
import { listPartFiles } from "#engine/course/rubric.ts";
import { getPassedSteps } from "#engine/progress/part-state.ts";
import { readProgress } from "#engine/progress/progress-file.ts";
import { summarizePart } from "#engine/report/part-summary.ts";
import type { ChapterVerdict } from "#engine/runner/score.ts";

/** Backs up the graded code of each part that passes, or has passed a further step. Call it before recording the verdict. */
export function savePassedCode(root: string, { rubric, parts }: ChapterVerdict, code: ChapterCode): void {
  const progress = readProgress(root);
  for (const verdict of parts) {
    const { part } = verdict.rubric;
    const files = listPartFiles(verdict.rubric);
    const summary = { ...summarizePart(verdict), code: fingerprintPart(code, part, files) };
    const pass = findCodePass(summary, getPassedSteps(progress, part));
    if (pass) savePass(root, rubric.chapter, code, pass, files);
  }
}

/** Backs up all the files that a pass needs. `files` are those that the rubric lists for its part. */
export function savePass(
  root: string,
  slug: string,
  code: ChapterCode,
  pass: CodePass,
  files: readonly string[],
): void {
  for (const file of listNeededFiles(code, pass.part, files))
    writePassedFile(root, toExercisePath(slug, file), code.files[file] as string, pass);
}

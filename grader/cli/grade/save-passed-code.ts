import type { ChapterCode } from "#engine/compiler/part-code.ts";
import { writePassedFile } from "#engine/course/backups/backup-store.ts";
import { findCodePass, selectPassedFiles } from "#engine/course/backups/passed-code.ts";
import { readPristineStubs } from "#engine/course/chapters.ts";
import { toExercisePath } from "#engine/course/layers.ts";
import { getPassedSteps } from "#engine/progress/part-state.ts";
import { readProgress } from "#engine/progress/progress-file.ts";
import { summarizePart } from "#engine/report/part-summary.ts";
import type { ChapterVerdict } from "#engine/runner/score.ts";

/** Backs up the graded code of each part that passes, or has passed a further step. Call it before recording the verdict. */
export function savePassedCode(
  root: string,
  { rubric, parts }: ChapterVerdict,
  { files }: ChapterCode,
): void {
  const progress = readProgress(root);
  const stubs = readPristineStubs(root, rubric.chapter);
  const changed = Object.keys(files).filter((file) => files[file] !== stubs[file]);
  for (const part of parts) {
    const pass = findCodePass(summarizePart(part), getPassedSteps(progress, part.rubric.part));
    if (!pass) continue;
    for (const file of selectPassedFiles(rubric, part.rubric, changed))
      writePassedFile(root, toExercisePath(rubric.chapter, file), files[file] as string, pass);
  }
}

/*
 * Brings a workbook from release 1.3 into line with the new part numbers. That release's updater knows nothing of them, and
 * old code can also arrive through git, an archive or a backup, so this runs before each of a learner's commands.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { relabelTodos } from "#engine/compiler/transforms/relabel-todos.ts";
import { replaceFiles } from "#engine/course/backups/backup-store.ts";
import { listChapters, readPristineStubs } from "#engine/course/chapters.ts";
import { toExercisePath } from "#engine/course/layers.ts";
import { getChapterNumber } from "#engine/course/learning-path.ts";
import { exercisePath, statePath } from "#engine/course/paths.ts";
import {
  isRenumbered,
  omitRenumbered,
  partNumbering,
  successorParts,
} from "#engine/course/releases/renumbering.ts";
import { readOldProgress, updateProgress } from "#engine/progress/progress-file.ts";
import { getFailuresFile, readFailures } from "#engine/replay/failure-store.ts";
import { displayPath, isFolder, writeFileAtomic } from "#support/files.ts";

/** Corrects whatever has an old part number, and returns the lines that tell the learner so. */
export async function renumberWorkbook(root: string): Promise<string[]> {
  return [...relabelExercises(root), ...(await forgetOldResults(root))];
}

function relabelExercises(root: string): string[] {
  const numbers = Object.keys(successorParts).map(getChapterNumber);
  const changes = new Map<string, Buffer>();
  for (const slug of listChapters(root)) {
    const folder = exercisePath(root, slug);
    if (!numbers.includes(getChapterNumber(slug)) || !isFolder(folder)) continue;
    const stubs = readPristineStubs(root, slug);
    for (const file of readdirSync(folder).filter((name) => /^[\w-]+\.ts$/.test(name))) {
      const text = readBytesAsText(join(folder, file));
      const relabeled = relabelTodos(slug, file, text, stubs);
      if (relabeled !== text) changes.set(toExercisePath(slug, file), Buffer.from(relabeled, "latin1"));
    }
  }
  replaceFiles(root, changes, "before the renumbering");
  const lines = [...changes.keys()].map((path) => `  ${displayPath(join(root, path))}`);
  return lines.length > 0 ? ["Each todo in these files now has its part's new number:", ...lines] : [];
}

/** Latin-1 preserves every byte, whatever the file's encoding. Grading reports a file that can't be read. */
function readBytesAsText(path: string): string {
  try {
    return readFileSync(path, "latin1");
  } catch {
    return "";
  }
}

async function forgetOldResults(root: string): Promise<string[]> {
  const marker = statePath(root, `part-numbering-${partNumbering}`);
  if (existsSync(marker)) return [];
  const failures = readFailures(root);
  if (failures) {
    const first = isRenumbered(failures.first ?? "") ? undefined : failures.first;
    const kept = { ...failures, first, leads: [], byName: omitRenumbered(failures.byName) };
    writeFileAtomic(getFailuresFile(root), JSON.stringify(kept));
  }
  const { notes } = readOldProgress(root);
  // The old files are renumbered as they are converted, but only while there is no marker.
  await updateProgress(root);
  writeFileAtomic(marker, "");
  return notes.map(
    (note) =>
      `${note} \`npm run grade\` grades everything, and the course's changelog has the old and new numbers.`,
  );
}

/* Decides what a file's history lists, and in which order. */
import type { FileBackup, PassBackup } from "#engine/course/backups/backup-store.ts";
import { editReasons } from "#engine/course/backups/edit-reasons.ts";
import { joinWords } from "#lib/text";

/** The sections of a file's history, each with the newest first. */
export interface HistoryRows {
  readonly passes: readonly PassBackup[];
  /** The passes of steps whose whole part has passed too. */
  readonly earlierSteps: readonly PassBackup[];
  /** The file's other versions, apart from those that only Undo or Redo replaced, which are `undone`. */
  readonly versions: readonly FileBackup[];
  readonly undone: readonly FileBackup[];
}

/** Returns when a pass was saved. */
export const getPassTime = ({ files }: PassBackup): number =>
  Math.max(...Object.values(files).map(({ time }) => time));

const isUndone = ({ reason }: FileBackup) =>
  reason === editReasons.undo || reason === editReasons.undoneTyping;
const identify = ({ checksum, text }: FileBackup) => checksum ?? text;

/** Sorts a file's backups, given newest first, and its chapter's passes into sections. Each version is listed once. */
export function arrangeHistory(
  file: string,
  stub: string,
  backups: readonly FileBackup[],
  allPasses: readonly PassBackup[],
): HistoryRows {
  const passes = allPasses
    .filter((pass) => file in pass.files && !allPasses.some((other) => isRepeatedBy(pass, other)))
    .sort((a, b) => getPassTime(b) - getPassTime(a));
  const isEarlierStep = ({ part, step }: PassBackup) =>
    step !== undefined && passes.some((other) => other.part === part && other.step === undefined);
  const inPasses = new Set(passes.map(({ files }) => identify(files[file] as FileBackup)));
  // A version that was part of a pass stays here if it has another cause, so that the file can be restored alone.
  const others = backups.filter(
    (backup) =>
      backup.text !== stub && !(backup.reason.startsWith("passed ") && inPasses.has(identify(backup))),
  );
  const versions = [...Map.groupBy(others, identify).values()]
    .map((same) => same.find((backup) => !isUndone(backup)) ?? (same[0] as FileBackup))
    .sort((a, b) => b.time - a.time);
  return {
    passes: passes.filter((pass) => !isEarlierStep(pass)),
    earlierSteps: passes.filter(isEarlierStep),
    versions: versions.filter((backup) => !isUndone(backup)),
    undone: versions.filter(isUndone),
  };
}

/** A pass from release 2.4 or earlier is saved again, with a fingerprint, if its code is still there. */
function isRepeatedBy({ part, step, fingerprint, files }: PassBackup, other: PassBackup): boolean {
  if (step !== undefined || fingerprint !== undefined) return false;
  const isSame = Object.entries(files).every(([file, { text }]) => other.files[file]?.text === text);
  return other.part === part && other.fingerprint !== undefined && isSame;
}

/** Names the files that restoring a pass would change, given a function that returns each one's exact text now. */
export function describePassFiles(
  { step, fingerprint, files }: PassBackup,
  getExactText: (file: string) => string,
): string {
  const changed = Object.entries(files).flatMap(([file, { text, exactText = text }]) =>
    exactText === getExactText(file) ? [] : file,
  );
  // Releases up to 2.4 left out the files of other parts, even if the pass needed them.
  const isOld = step === undefined && fingerprint === undefined;
  const origin = isOld ? ` · saved by an earlier release, with only ${joinWords(Object.keys(files))}` : "";
  return origin + (changed.length > 0 ? ` · replaces ${joinWords(changed)}` : "");
}

/** Explains the stored reasons that aren't plain by themselves. */
const causes = new Map<string, string>([
  ["before another program changed it", "What you typed here, before another editor saved the file"],
  [editReasons.typing, "The file as it was before you typed here"],
  ["your edit that conflicted", "What you typed here while the file was being saved elsewhere"],
  ["from another tab or program", "Before you took back a change from elsewhere"],
  [editReasons.undo, "Before you pressed Undo or Redo"],
  [editReasons.undoneTyping, "Before you pressed Undo or Redo"],
  ["before the undo", "Before you took back a skip"],
  ["before restoring a backup", "Before you restored another version"],
]);

/** Says why a version was kept. */
export function describeCause({ reason }: FileBackup): string {
  if (reason.startsWith("passed ")) return "Saved when you graded it";
  return causes.get(reason) ?? (reason.charAt(0).toUpperCase() + reason.slice(1) || "A backup");
}

import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { pluralize } from "#lib/trace";
import { moveFile } from "../../build/move-file.mjs";
import { displayPath } from "../../compiler/overlay.ts";
import { findTarget, readPristineStubs, UsageError } from "../../course/chapters.ts";
import { chaptersRoot, exercisePath, statePath } from "../../course/paths.ts";
import { readTextFile } from "../../course/text-file.ts";
import { writeFileAtomic } from "../../report/json.ts";
import { parseArguments } from "../args.ts";

/** Restores a chapter's stubs. */
export async function command(args: string[]): Promise<number> {
  const { positionals } = parseArguments("reset", args, {}, 1);
  const [argument] = positionals;
  if (argument === undefined) throw new UsageError("Specify a chapter: npm run reset 01.");
  const { slug, part } = findTarget(chaptersRoot, argument);
  if (part !== undefined)
    throw new UsageError(`Only a whole chapter can be reset: npm run reset ${slug.slice(0, 2)}.`);
  for (const line of resetChapter(chaptersRoot, slug, new Date())) console.log(line);
  return 0;
}

/**
 * Moves the learner's modified files to a backup folder, restores the stubs, and returns the lines to print. Files
 * that the learner added are left alone.
 */
export function resetChapter(root: string, slug: string, now: Date): string[] {
  const stubs = readPristineStubs(root, slug);
  const folder = exercisePath(root, slug);
  const backupFolder = statePath(root, "backups", now.toISOString().replace(/[:.]/g, "-"), slug);
  const backups: string[] = [];
  let restored = 0;
  for (const [file, text] of Object.entries(stubs)) {
    const path = join(folder, file);
    if (existsSync(path)) {
      if (readTextFile(path) === text) continue;
      mkdirSync(backupFolder, { recursive: true });
      moveFile(path, join(backupFolder, file));
      backups.push(`  ${displayPath(join(backupFolder, file))}`);
    }
    writeFileAtomic(path, text);
    restored++;
  }
  if (restored === 0) return [`${displayPath(folder)} is unchanged, so there is nothing to reset.`];
  const count = pluralize(restored, "file");
  if (backups.length === 0) return [`${count} of ${displayPath(folder)} restored.`];
  return [`${count} of ${displayPath(folder)} restored. Your code was backed up to:`, ...backups];
}

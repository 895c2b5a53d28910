import { existsSync, mkdirSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { pluralize } from "#lib/trace";
import { displayPath } from "../../compiler/overlay.ts";
import { findTarget, readPristineStubs, UsageError } from "../../course/chapters.ts";
import { chaptersRoot, exercisePath, statePath } from "../../course/paths.ts";
import { writeFileAtomic } from "../../report/json.ts";
import { parseArguments } from "../args.ts";

/** Brings a chapter's stubs back. What the learner wrote is moved aside, and named; files of their own stay. */
export async function command(args: string[]): Promise<number> {
  const { positionals } = parseArguments("reset", args, {}, 1);
  const [asked] = positionals;
  if (asked === undefined) throw new UsageError("Say which chapter: npm run reset 01.");
  const { slug, part } = findTarget(chaptersRoot, asked);
  if (part !== undefined)
    throw new UsageError(`A chapter is reset as a whole: npm run reset ${slug.slice(0, 2)}.`);
  for (const line of resetChapter(chaptersRoot, slug, new Date())) console.log(line);
  return 0;
}

export function resetChapter(root: string, slug: string, now: Date): string[] {
  const stubs = readPristineStubs(root, slug);
  const folder = exercisePath(root, slug);
  const aside = statePath(root, "backups", now.toISOString().replace(/[:.]/g, "-"), slug);
  const kept: string[] = [];
  let restored = 0;
  for (const [file, text] of Object.entries(stubs)) {
    const path = join(folder, file);
    if (existsSync(path)) {
      if (readFileSync(path, "utf8") === text) continue;
      mkdirSync(aside, { recursive: true });
      renameSync(path, join(aside, file));
      kept.push(`  ${displayPath(join(aside, file))}`);
    }
    writeFileAtomic(path, text);
    restored++;
  }
  if (restored === 0)
    return [`${displayPath(folder)} is as it was at the beginning: there is nothing to reset.`];
  const count = pluralize(restored, "file");
  if (kept.length === 0) return [`${count} of ${displayPath(folder)} restored.`];
  return [`${count} of ${displayPath(folder)} restored. Your work is kept:`, ...kept];
}

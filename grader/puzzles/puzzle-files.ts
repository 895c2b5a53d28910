/* Finds and compiles the puzzles on disk. A page finds them through book/puzzles/ instead. */

import { existsSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { diffComm } from "node-diff3";
import { suiteFolders, suitePath } from "#engine/course/paths.ts";
import { applyPatch, parsePatches, splitLines } from "#engine/variants/patch.ts";
import { displayPath, listFolders } from "#support/files.ts";
import { readTextFile } from "#support/text-file.ts";
import { type IntendedRepair, type Puzzle, puzzleCodeFile } from "./puzzle.ts";

/** The file of a puzzle's folder that holds our repairs, as patches to its code. No handout has it. */
export const repairsFile = "repairs.md";

/** Returns the names of a chapter's puzzles, which are those of their folders. */
export function listPuzzles(root: string, slug: string): string[] {
  return listFolders(suitePath(root, slug, suiteFolders.puzzles));
}

/** Imports a puzzle's definition, which needs a loader for TypeScript, and reads its code. */
export async function loadPuzzle(
  root: string,
  slug: string,
  name: string,
): Promise<{ puzzle: Puzzle; text: string }> {
  const getPath = (file: string) => suitePath(root, slug, suiteFolders.puzzles, name, file);
  const { puzzle } = await import(/* @vite-ignore */ pathToFileURL(getPath("puzzle.ts")).href);
  return { puzzle, text: readTextFile(getPath(puzzleCodeFile)) };
}

/** Returns the code after each of a puzzle's repairs, by the repair's name. */
export function readRepairs(root: string, slug: string, name: string): Map<string, string> {
  return new Map(applyRepairs(root, slug, name).map((repair) => [repair.name, repair.text]));
}

const contextLineCount = 3;

/** Describes the repair named "intended". Returns undefined if there is none, as in a handout. */
export function readIntendedRepair(root: string, slug: string, name: string): IntendedRepair | undefined {
  if (!existsSync(suitePath(root, slug, suiteFolders.puzzles, name, repairsFile))) return undefined;
  const repair = applyRepairs(root, slug, name).find((each) => each.name === "intended");
  if (!repair) return undefined;
  const lines = diffComm(splitLines(repair.original), splitLines(repair.text)).flatMap(
    ({ common = [], buffer1 = [], buffer2 = [] }) => [
      ...common.map((line) => ` ${line}`),
      ...buffer1.map((line) => `-${line}`),
      ...buffer2.map((line) => `+${line}`),
    ],
  );
  const isShown = lines.map((_, i) =>
    lines
      .slice(Math.max(0, i - contextLineCount), i + contextLineCount + 1)
      .some((line) => !line.startsWith(" ")),
  );
  const diff = lines.flatMap((line, i) => (isShown[i] ? line : isShown[i - 1] ? " …" : []));
  return { summary: repair.summary, diff };
}

function applyRepairs(root: string, slug: string, name: string) {
  const getPath = (file: string) => suitePath(root, slug, suiteFolders.puzzles, name, file);
  const path = getPath(puzzleCodeFile);
  const original = readTextFile(path);
  return parsePatches(readTextFile(getPath(repairsFile)), displayPath(getPath(repairsFile))).map((patch) => ({
    name: patch.name,
    summary: patch.message,
    original,
    text: patch.edits.reduce((text, edit) => applyPatch(text, edit, displayPath(path)), original),
  }));
}

/* Checks repairs as the book does. Each takes seconds, so the CI tier has one for each way of losing. */

import { join } from "node:path";
import { expect, inject, test } from "vitest";
import { listChapters } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { applyPatch, parsePatches } from "#engine/variants/patch.ts";
import { checkRepair } from "#puzzles/check-repair.ts";
import { compilePuzzleCode } from "#puzzles/compile-puzzle.ts";
import { loadPuzzleCode, playCompiled } from "#puzzles/play-compiled.ts";
import { isCheckable, puzzleCodeFile } from "#puzzles/puzzle.ts";
import { listPuzzles, loadPuzzle, readRepairs } from "#puzzles/puzzle-files.ts";
import { readTextFile } from "#support/text-file.ts";

const file = "puzzle-repairs.md";
const attempts = parsePatches(readTextFile(join(import.meta.dirname, file)), file);
const sample = [
  "clock-as-id",
  "random-id-each-time",
  "random-room",
  "remember-for-500-ms",
  "tombstone-for-a-week",
  "give-up-after-20-inquiries",
  "read-all-three",
];

async function listCases(slug: string, puzzleName: string) {
  const { puzzle, text: original } = await loadPuzzle(projectRoot, slug, puzzleName);
  if (!isCheckable(puzzle)) return [];
  const id = `${slug.slice(0, 2)}/${puzzleName}`;
  const ours = [...readRepairs(projectRoot, slug, puzzleName)].map(([name, text]) => ({
    name,
    text,
    outcomes: name === "intended" ? ["holds"] : ["beaten", "unfinished"],
  }));
  const others = attempts
    .filter(({ message }) => message.startsWith(`${id}: `))
    .map(({ name, message, edits }) => ({
      name,
      text: edits.reduce((text, edit) => applyPatch(text, edit, puzzleCodeFile), original),
      outcomes: message.split(": ").slice(1),
    }));
  return [...ours, ...others].map((each) => ({ ...each, id, puzzle, original }));
}

const lists = listChapters(projectRoot).flatMap((slug) =>
  listPuzzles(projectRoot, slug).map((name) => listCases(slug, name)),
);
const cases = (await Promise.all(lists)).flat();

test("every attempt belongs to a puzzle", () => {
  const names = [...attempts.map(({ name }) => name), ...sample];
  expect(names.filter((name) => !cases.some((each) => each.name === name))).toEqual([]);
});

test.each(cases.filter(({ name }) => inject("tier") === "full" || sample.includes(name)))(
  "$id: $name",
  async ({ puzzle, original, text, outcomes }) => {
    const maxStates = outcomes.includes("holds") ? 20_000 : 1_000_000;
    const { outcome, message, attack } = await checkRepair(puzzle, { original, text, maxStates });
    expect(outcomes, message).toContain(outcome);
    if (outcome !== "beaten") return;
    const code = await loadPuzzleCode(compilePuzzleCode(original, text));
    expect(playCompiled(puzzle, code, attack?.moves ?? [], false, attack?.seed).harm).toBeDefined();
  },
);

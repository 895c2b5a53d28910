/* Reads a puzzle's flaws.md, from which the questions "find the bug" and "break it" are made. The README has its format. */

import { existsSync } from "node:fs";
import { suiteFolders, suitePath } from "#engine/course/paths.ts";
import { registerProbes } from "#engine/testkit/context/probe-counters.ts";
import { createAuthoringError } from "#engine/variants/authoring-error.ts";
import { applyPatch, type FilePatch, parsePatches, splitLines } from "#engine/variants/patch.ts";
import { type Move, parseMoves } from "#lib/harness";
import { compilePuzzleCode } from "#puzzles/compile-puzzle.ts";
import { loadPuzzleCode, traceLines } from "#puzzles/play-compiled.ts";
import { type Puzzle, puzzleCodeFile } from "#puzzles/puzzle.ts";
import { listPuzzles, loadPuzzle } from "#puzzles/puzzle-files.ts";
import { displayPath } from "#support/files.ts";
import { readTextFile } from "#support/text-file.ts";
import { PuzzleRun } from "./puzzle-run.ts";
import { commonValueTables, parseValueTable, type ValueTable } from "./puzzle-values.ts";

/** Replaces consecutive lines of the sound code with equally many others. */
export interface LineEdit {
  /** The index of the first line. */
  readonly start: number;
  readonly lines: readonly string[];
}

/** An edit that lets the network do the puzzle's harm. */
export interface PuzzleFlaw extends LineEdit {
  readonly name: string;
  /** The part that teaches the rule which it breaks. */
  readonly part: string;
  readonly reason: string;
  /** A run that does the harm. A node restarts as soon as it has crashed, so there are no moves for that. */
  readonly moves: readonly Move[];
}

/** The name of the one flaw that the quiz asks about. All others are reserved for exams. */
export const quizFlawName = "quiz";

const flawsFile = "flaws.md";

/** A puzzle's protocol in a sound version, with the edits that questions make to it. */
export class FlawedPuzzle {
  readonly name: string;
  /** What a reader needs to know besides the code: the nodes, their initial state, and what the clients do. */
  readonly setting: string;
  /** The rule whose violation is the puzzle's harm. */
  readonly rule: string;
  /** The puzzle's own code, which students have seen. */
  readonly publicCode: string;
  readonly soundLines: readonly string[];
  readonly flaws: readonly PuzzleFlaw[];
  /** Plausible mistakes that need not do any harm. */
  readonly decoys: readonly LineEdit[];
  /** The names and values that an exam replaces. */
  readonly valueTables: readonly ValueTable[];
  readonly loadDefinition: () => Promise<Puzzle>;
  readonly #loaded = new Map<string, Promise<object>>();

  /** @throws AuthoringError if flaws.md is malformed, or no longer applies to the puzzle's code. */
  constructor(root: string, slug: string, name: string) {
    const getPath = (file: string) => suitePath(root, slug, suiteFolders.puzzles, name, file);
    const path = displayPath(getPath(flawsFile));
    const text = splitLines(readTextFile(getPath(flawsFile))).join("\n");
    const [preamble = "", ...sections] = text.split(/^## /m);
    const [, setting, rule] = preamble.split("\n\n").map((paragraph) => paragraph.replaceAll("\n", " "));
    const [sound, ...patches] = parsePatches(text, path);
    if (!setting || !rule || sound?.name !== "sound")
      throw createAuthoringError(path, 'Start with a title, the setting, the rule and a section "## sound".');
    this.name = name;
    this.setting = setting;
    this.rule = rule;
    this.valueTables = [...commonValueTables, ...readValueTables(preamble, path)];
    this.publicCode = readTextFile(getPath(puzzleCodeFile));
    this.loadDefinition = async () => (await loadPuzzle(root, slug, name)).puzzle;
    // An inline comment would either vouch for a flawed line or give it away.
    const uncommented = this.publicCode.replace(/^ *\/\/.*\r?\n/gm, "");
    this.soundLines = splitLines(applyPatch(uncommented, sound.edits[0] as FilePatch, puzzleCodeFile));
    const flaws: PuzzleFlaw[] = [];
    const decoys: LineEdit[] = [];
    for (const [i, { name: flaw, message, location, edits }] of patches.entries()) {
      const patch = edits[0] as FilePatch;
      if (flaw === "decoys") {
        decoys.push(...patch.hunks.map((hunk) => this.#toEdit({ ...patch, hunks: [hunk] })));
        continue;
      }
      const [, part, reason] = /^(\d\d\.\d+): (.+)/.exec(message) ?? [];
      if (!part || !reason)
        throw createAuthoringError(location, 'Start the quote with a part, as in "> 12.1: The reason."');
      const moves = parseMoves(/^Moves: ([^`]*)/m.exec(sections[i + 1] ?? "")?.[1] ?? "");
      flaws.push({ ...this.#toEdit(patch), name: flaw, part, reason, moves });
    }
    this.flaws = flaws;
    this.decoys = decoys;
  }

  /** Returns the lines of the sound code after some edits, which must not overlap. */
  applyEdits(edits: readonly LineEdit[]): string[] {
    const result = [...this.soundLines];
    for (const { start, lines } of edits) result.splice(start, lines.length, ...lines);
    return result;
  }

  /** Compiles the code with some edits, and returns its exports. */
  loadCode(edits: readonly LineEdit[]): Promise<object> {
    const text = this.applyEdits(edits).join("\n");
    const code = this.#loaded.get(text) ?? loadPuzzleCode(compilePuzzleCode(this.publicCode, text));
    this.#loaded.set(text, code);
    return code;
  }

  /** Returns the indexes of the lines that run in a flaw's moves. */
  async listLinesRun(flaw: PuzzleFlaw): Promise<number[]> {
    const puzzle = await this.loadDefinition();
    const compiled = compilePuzzleCode(this.publicCode, this.applyEdits([flaw]).join("\n"));
    const code = await loadPuzzleCode(compiled);
    // Lines are tracked only in the code that was registered last, and another caller may have loaded some meanwhile.
    registerProbes(compiled);
    const run = new PuzzleRun(puzzle, code);
    return traceLines(run.game, () => flaw.moves.every((move) => run.play(move))).map((line) => line - 1);
  }

  #toEdit(patch: FilePatch): LineEdit {
    const lines = splitLines(applyPatch(this.soundLines.join("\n"), patch, "the sound code"));
    if (lines.length !== this.soundLines.length)
      throw createAuthoringError(patch.location, "A flaw or a decoy must add as many lines as it removes.");
    const isChanged = (line: string, i: number) => line !== this.soundLines[i];
    const start = lines.findIndex(isChanged);
    return { start, lines: lines.slice(start, lines.findLastIndex(isChanged) + 1) };
  }
}

function readValueTables(preamble: string, path: string): ValueTable[] {
  return [...preamble.matchAll(/^Values: (.*)/gm)].map(([line, text = ""]) => {
    const table = parseValueTable(text);
    const isValid = (row: readonly string[]) => row.length === table[0]?.length && /^\w+$/.test(row.join(""));
    if (table.length > 1 && table.every(isValid)) return table;
    throw createAuthoringError(
      path,
      `"${line}" needs two or more rows of equally many words, as in "Values: 7 8 | 3 4".`,
    );
  });
}

/** Reads those of a chapter's puzzles that have a flaws.md. */
export function readFlawedPuzzles(root: string, slug: string): FlawedPuzzle[] {
  return listPuzzles(root, slug)
    .filter((name) => existsSync(suitePath(root, slug, suiteFolders.puzzles, name, flawsFile)))
    .map((name) => new FlawedPuzzle(root, slug, name));
}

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

/** Replaces consecutive lines of the sound code with equally many others. */
export interface LineEdit {
  /** The index of the first line. */
  readonly start: number;
  readonly lines: readonly string[];
}

/** An edit that lets the network do the puzzle's harm. */
export interface PuzzleFlaw extends LineEdit {
  /** The part that teaches the rule which it breaks. */
  readonly part: string;
  readonly reason: string;
  /** A run that does the harm. A node restarts as soon as it has crashed, so there are no moves for that. */
  readonly moves: readonly Move[];
}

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
  readonly flaw: PuzzleFlaw;
  /** Plausible mistakes that need not do any harm. */
  readonly decoys: readonly LineEdit[];
  readonly loadDefinition: () => Promise<Puzzle>;
  readonly #loaded = new Map<string, Promise<object>>();

  /** @throws AuthoringError if flaws.md is malformed, or no longer applies to the puzzle's code. */
  constructor(root: string, slug: string, name: string) {
    const getPath = (file: string) => suitePath(root, slug, suiteFolders.puzzles, name, file);
    const path = displayPath(getPath(flawsFile));
    const text = splitLines(readTextFile(getPath(flawsFile))).join("\n");
    const [preamble = "", ...sections] = text.split(/^## /m);
    const [, setting, rule] = preamble.split("\n\n").map((paragraph) => paragraph.replaceAll("\n", " "));
    const [sound, quiz, decoys, ...others] = parsePatches(text, path);
    if (
      !setting ||
      !rule ||
      sound?.name !== "sound" ||
      quiz?.name !== "quiz" ||
      decoys?.name !== "decoys" ||
      others.length > 0
    )
      throw createAuthoringError(
        path,
        'Write a title, the setting, the rule, and the sections "## sound", "## quiz" and "## decoys", in that order.',
      );
    this.name = name;
    this.setting = setting;
    this.rule = rule;
    this.publicCode = readTextFile(getPath(puzzleCodeFile));
    this.loadDefinition = async () => (await loadPuzzle(root, slug, name)).puzzle;
    // An inline comment would either vouch for a flawed line or give it away.
    const uncommented = this.publicCode.replace(/^ *\/\/.*\r?\n/gm, "");
    this.soundLines = splitLines(applyPatch(uncommented, sound.edits[0] as FilePatch, puzzleCodeFile));
    const [, part, reason] = /^(\d\d\.\d+): (.+)/.exec(quiz.message) ?? [];
    if (!part || !reason)
      throw createAuthoringError(quiz.location, 'Start the quote with a part, as in "> 12.1: The reason."');
    const moves = parseMoves(/^Moves: ([^`]*)/m.exec(sections[1] ?? "")?.[1] ?? "");
    this.flaw = { ...this.#toEdit(quiz.edits[0] as FilePatch), part, reason, moves };
    const slips = decoys.edits[0] as FilePatch;
    this.decoys = slips.hunks.map((hunk) => this.#toEdit({ ...slips, hunks: [hunk] }));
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

/** Reads those of a chapter's puzzles that have a flaws.md. */
export function readFlawedPuzzles(root: string, slug: string): FlawedPuzzle[] {
  return listPuzzles(root, slug)
    .filter((name) => existsSync(suitePath(root, slug, suiteFolders.puzzles, name, flawsFile)))
    .map((name) => new FlawedPuzzle(root, slug, name));
}

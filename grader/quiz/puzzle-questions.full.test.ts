/* Answers each question from its printed text, and so checks the generator's keys by another route. */

import { describe, expect, test } from "vitest";
import { listChapters } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { codeQuestionKinds, type QuizQuestion } from "#engine/course/question.ts";
import { formatMoves, type Move } from "#lib/harness";
import { attack } from "#puzzles/attack.ts";
import { compilePuzzleCode } from "#puzzles/compile-puzzle.ts";
import { loadPuzzleCode } from "#puzzles/play-compiled.ts";
import type { Puzzle } from "#puzzles/puzzle.ts";
import { explainUnfinishedWork } from "#puzzles/puzzle-game.ts";
import { isSingledOut } from "./continuation-cues.ts";
import { readFlawedPuzzles } from "./puzzle-flaws.ts";
import { generateCodeQuestion } from "./puzzle-questions.ts";
import { PuzzleRun } from "./puzzle-run.ts";

const eventPattern = /^(\w+)(?: gets (the \w+ )?(\w+) from (\w+)|'s (\w+) timer fires| crashes)/;

/** Reads an event back from the paper. It doesn't say after how many effects a node crashes, so there may be several readings. */
function parseEvent(text: string): Move[] {
  const [, node = "", ordinal, type = "", from = "", timer] = eventPattern.exec(text) ?? [];
  if (timer) return [{ kind: "fire", node, type: timer }];
  if (!type) return [{ kind: "crash", node }];
  if (from === "its") return [{ kind: "request", node, type }];
  const nth = [undefined, "the second ", "the third ", "the fourth ", "the fifth "].indexOf(ordinal) + 1;
  const move = {
    kind: text.includes("duplicate") ? "duplicate" : "deliver",
    from,
    to: node,
    type,
    nth,
  } as const;
  return text.includes("but crashes")
    ? [0, 1, 2, 3, 4].map((crashAfter) => ({ ...move, crashAfter }))
    : [move];
}

/** A puzzle's definition, and the text of its code.ts. */
interface PuzzleWithCode {
  readonly puzzle: Puzzle;
  readonly publicCode: string;
}

/** Plays each choice on the printed code, and returns whether the rule is broken. */
async function playChoices(
  { puzzle, publicCode }: PuzzleWithCode,
  { kind, code = [], run, choices, answer, next }: QuizQuestion,
): Promise<(boolean | undefined)[]> {
  const load = (lines: readonly string[]) =>
    loadPuzzleCode(compilePuzzleCode(publicCode, ['import { app } from "#lib/sim";', ...lines].join("\n")));
  const lines = code.map((line) => line.replace(/^ *\d+/, ""));
  const printed = await load(lines);
  const readMoves = (rows: readonly string[]) => {
    const moves: Move[] = [];
    for (const event of rows.flatMap((row) => /^ ?[1-9]\d*\.? +(.*)/.exec(row)?.[1] ?? [])) {
      const isMeant = (move: Move) =>
        new PuzzleRun(puzzle, printed, [...moves, move]).turns[moves.length]?.event === event;
      moves.push(parseEvent(event).find(isMeant) ?? expect.fail(`"${event}" can't happen`));
    }
    return moves;
  };
  expect(new PuzzleRun(puzzle, printed, readMoves(run)).format()).toEqual(run);
  const outcomes: (boolean | undefined)[] = [];
  for (const choice of choices) {
    const repaired = [...lines];
    for (const [, number, text = ""] of choice.matchAll(/^Line (\d+): (.*)/gm))
      repaired[Number(number) - 1] = text;
    const moves = readMoves(kind === "Break it" ? [...run, ...choice.split("\n")] : run);
    const played = new PuzzleRun(puzzle, kind === "Break it" ? printed : await load(repaired), moves);
    outcomes.push(played.deliverRest("oldest first"));
    if (kind === "Break it" && choice === choices[answer]) expect(played.format()).toEqual([...run, ...next]);
  }
  return outcomes;
}

const puzzles = listChapters(projectRoot).flatMap((slug) =>
  readFlawedPuzzles(projectRoot, slug).map((material) => ({ name: material.name, material })),
);

describe.each(puzzles)("$name", ({ material }) => {
  test("its sound code works, and a bounded search finds no harm", async () => {
    const puzzle = await material.loadDefinition();
    const code = await material.loadCode([]);
    expect(explainUnfinishedWork(puzzle, code)).toBeUndefined();
    expect(formatMoves(attack(puzzle, code, { maxStates: 20_000 }).moves ?? [])).toBe("");
  });

  test("its questions have exactly one correct choice", async () => {
    const { flaw } = material;
    const puzzle = await material.loadDefinition();
    const code = await material.loadCode([flaw]);
    if (!new PuzzleRun(puzzle, code, flaw.moves).isHarmful) {
      const { moves = [] } = attack(puzzle, code, { maxStates: 100_000 });
      expect.fail(
        `Its run does no harm. Try this one. Moves: ${formatMoves(moves.filter(({ kind }) => kind !== "restart"))}`,
      );
    }
    for (const [seed, kind] of codeQuestionKinds.entries()) {
      const question =
        (await generateCodeQuestion(material, kind, seed)) ?? expect.fail(`It yields no "${kind}".`);
      const isHarmful = (_: string, i: number) => (i === question.answer) === (kind === "Break it");
      const expected = question.choices.map(isHarmful);
      expect(await playChoices({ puzzle, publicCode: material.publicCode }, question), kind).toEqual(
        expected,
      );
      expect(new Set(question.choices).size).toBe(4);
      expect(isSingledOut(question.choices[question.answer] as string, question.choices)).toBe(false);
    }
  });
});

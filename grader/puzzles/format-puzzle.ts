import { describeMove, findHandlingNode, formatMoves, parseMoves } from "#lib/harness";
import { pluralize } from "#lib/text";
import type { Puzzle } from "./puzzle.ts";
import { PuzzleGame } from "./puzzle-game.ts";

/** Returns a puzzle's hints, its solution and its explanation, as paragraphs for a reader who has only the text. */
export function formatPuzzleAnswer(puzzle: Puzzle): string[] {
  const moves = parseMoves(puzzle.solution);
  const steps = moves.map((move, i) => {
    const before = new PuzzleGame(puzzle).play(moves.slice(0, i));
    if (!("crashAfter" in move)) return describeOffer(before, move);
    const { crashAfter, ...whole } = move;
    const text = describeOffer(before, whole);
    const interruption = before
      .play([whole])
      .describe()
      .interruptions.find((action) => "crashAfter" in action.move && action.move.crashAfter === crashAfter);
    return interruption
      ? `${text}, and crash ${findHandlingNode(move)} ${interruption.text}`
      : describeMove(move);
  });
  return [
    puzzle.goal,
    `Par: ${pluralize(moves.length, "move")}.`,
    ...puzzle.hints.map((hint, i) => `Hint ${i + 1}. ${hint}`),
    "",
    ...steps.map((step, i) => `${i + 1}. ${step}.`),
    "",
    `${new PuzzleGame(puzzle).play(moves).harm} The name for this is "${puzzle.anomaly}". ${puzzle.explanation}`,
  ];
}

/** Describes a move in the words of its button. */
function describeOffer(game: PuzzleGame, move: Parameters<typeof describeMove>[0]): string {
  const actions = game.describe().actors.flatMap(({ items }) => items.flatMap((item) => item.actions));
  return (
    actions.find((action) => formatMoves([action.move]) === formatMoves([move]))?.description ??
    describeMove(move)
  );
}

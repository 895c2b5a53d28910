/* Judges a reader's repair: it must load, get the work done, and withstand games on the stage and the model checker. */

import type { CompiledSubmission } from "#engine/compiler/submission.ts";
import { getLoadErrors } from "#engine/runner/worker/module-loader.ts";
import type { SearchProgress } from "#lib/explore";
import type { Move } from "#lib/harness";
import { formatNumber, joinWords, pluralize } from "#lib/text";
import { type AttackResult, attack, defaultMaxTimeouts } from "./attack.ts";
import { compilePuzzleCode } from "./compile-puzzle.ts";
import { describeFailure, loadPuzzleCode } from "./play-compiled.ts";
import type { Puzzle } from "./puzzle.ts";
import { explainUnfinishedWork, PuzzleGame, stageSeed } from "./puzzle-game.ts";
import { attackOnStage, maxTimeoutsInARow, type PuzzleAttack, randomGameCount } from "./stage-attack.ts";

/** The result of {@link checkRepair}. It is plain data. */
export interface RepairVerdict {
  /**
   * - `"invalid"`: the code doesn't compile or load.
   * - `"failed"`: it throws, loops forever or misuses its context.
   * - `"unfinished"`: it doesn't get the puzzle's work done.
   * - `"beaten"`: a game on the stage does the harm.
   * - `"inconclusive"`: the model checker doesn't apply to this code.
   * - `"holds"`: no attack was found within the limits that the message names.
   */
  readonly outcome: "invalid" | "failed" | "unfinished" | "beaten" | "inconclusive" | "holds";
  readonly message: string;
  /** A run that does the harm or makes the code fail. */
  readonly attack?: PuzzleAttack;
}

/** The options of {@link checkRepair}. */
export interface RepairOptions {
  /** The puzzle's own code.ts. */
  readonly original: string;
  readonly text: string;
  readonly maxStates: number;
  /** The moves with which the reader has beaten an earlier repair, in the notation of `formatMoves`. */
  readonly knownAttack?: string | undefined;
  /** Called once the code has loaded, after which it can be played. */
  onLoad?(compiled: CompiledSubmission): void;
  onProgress?(progress: SearchProgress): void;
}

/** If code has already lost, a short search may still find a simpler run that shows why. */
const maxDiagnosisStates = 5000;
const maxPatientStates = 30_000;

/** Compiles a repair and attacks it. This can take a minute, so a page calls it in a worker. */
export async function checkRepair(puzzle: Puzzle, options: RepairOptions): Promise<RepairVerdict> {
  const { original, text, onLoad } = options;
  const compiled = compilePuzzleCode(original, text);
  const code = await loadPuzzleCode(compiled);
  const [loadError] = getLoadErrors(compiled.slug);
  if (loadError !== undefined) return { outcome: "invalid", message: loadError };
  try {
    const error = describeFailure(new PuzzleGame(puzzle, code));
    onLoad?.(compiled);
    return error === undefined ? judge(puzzle, code, options) : { outcome: "failed", message: error };
  } catch (error) {
    // A node's own exceptions are failures of its run, so this one comes from a puzzle that reads unexpected data.
    const advice = "Keep the exports, and the reports that your nodes send to `app`, in their original form.";
    return { outcome: "inconclusive", message: `The puzzle couldn't follow your code (${error}). ${advice}` };
  }
}

function judge(
  puzzle: Puzzle,
  code: object,
  { maxStates, knownAttack, onProgress }: RepairOptions,
): RepairVerdict {
  const onGame = () => onProgress?.({ states: 0, depth: 0, frontier: 0 });
  const onStage = attackOnStage(puzzle, code, { knownAttack, onGame });
  const unfinished = onStage ? undefined : explainUnfinishedWork(puzzle, code);
  const hasLost = onStage !== undefined || unfinished !== undefined;
  const limits = hasLost
    ? { maxStates: maxDiagnosisStates }
    : { maxStates, ...(onProgress && { onProgress }) };
  const result = attack(puzzle, code, limits);
  const isExhausted = unfinished === undefined && result.stopped === "complete";
  const moves = result.moves ?? (isExhausted ? attackPatiently(puzzle, code, limits.maxStates) : undefined);
  const defeat =
    (moves && describeDefeat(puzzle, code, { moves, seed: stageSeed })) ??
    (onStage && describeDefeat(puzzle, code, onStage));
  if (defeat) return defeat;
  if (unfinished !== undefined) return { outcome: "unfinished", message: unfinished };
  return describeSearch(puzzle, result);
}

/** Plays an attack, and returns the verdict if it succeeds. */
function describeDefeat(
  puzzle: Puzzle,
  code: object,
  { moves, seed }: PuzzleAttack,
): RepairVerdict | undefined {
  const game = new PuzzleGame(puzzle, code, seed).play(moves);
  if (!game.isOver) return undefined;
  const played = game.cluster.moves;
  const error = describeFailure(game);
  return {
    outcome: error === undefined ? "beaten" : "failed",
    message: `${error ?? game.harm} It takes ${pluralize(played.length, "move")}.`,
    attack: { moves: played, seed },
  };
}

/** Looks for a harm that takes more timeouts than the main search allows, such as giving up after the third retry. */
function attackPatiently(puzzle: Puzzle, code: object, maxStates: number): readonly Move[] | undefined {
  const { maxTimeouts = defaultMaxTimeouts } = puzzle;
  if (!Number.isFinite(maxTimeouts)) return undefined;
  return attack(puzzle, code, {
    maxStates: Math.min(maxStates, maxPatientStates),
    maxTimeouts: 5 * maxTimeouts,
  }).moves;
}

function describeSearch(puzzle: Puzzle, result: AttackResult): RepairVerdict {
  const { stopped, states, depth, summary, hiddenState, violationMessage } = result;
  if (stopped === "violation") {
    const message =
      "It found a run that the stage can't repeat, so the flaw may not be real. Unlike the stage, it stops the clocks, repeats " +
      `the values of \`ctx.random\`, and delays a node's messages to itself. Its run ends like this: ${violationMessage}`;
    return { outcome: "inconclusive", message };
  }
  if (stopped === "hidden state") return { outcome: "inconclusive", message: summary };
  if (hiddenState !== undefined) {
    const advice = "Keep all state as data in fields, and none in closures.";
    return { outcome: "inconclusive", message: `It can't see all of your state: ${hiddenState}. ${advice}` };
  }
  const games =
    `Your repair survived our winning moves, variations with up to ${maxTimeoutsInARow} timeouts, ` +
    `and ${randomGameCount} random games.`;
  const coverage =
    stopped === "complete"
      ? `all ${formatNumber(states)} states that are reachable`
      : `the runs of up to ${pluralize(Math.max(0, depth - 1), "move")}`;
  const search = `The model checker tried ${coverage} with ${describeBudgets(puzzle)}, but with fixed clocks and random numbers.`;
  return { outcome: "holds", message: `${games} ${search}` };
}

function describeBudgets({ crashes = {}, maxTimeouts = defaultMaxTimeouts }: Puzzle): string {
  const ofNodes = Object.entries(crashes).map(
    ([node, count]) => `${pluralize(count, "crash", "crashes")} of ${node}`,
  );
  const timeouts = Number.isFinite(maxTimeouts)
    ? `at most ${pluralize(maxTimeouts, "timeout")}`
    : "any number of timeouts";
  return joinWords([timeouts, ...(ofNodes.length > 0 ? ofNodes : ["no crashes"])]);
}

/* Lets the model checker play the network, on a puzzle's own code or on a repair. */

import { type ExplorationResult, explore, type PathStep, type SearchProgress } from "#lib/explore";
import type { Move } from "#lib/harness";
import { canonical } from "#lib/sim";
import type { Puzzle } from "./puzzle.ts";
import { PuzzleGame } from "./puzzle-game.ts";

/** The options of {@link attack}. */
export interface AttackOptions {
  readonly maxStates: number;
  /** The number of timeouts per run. By default, it is the puzzle's. */
  readonly maxTimeouts?: number;
  onProgress?(progress: SearchProgress): void;
}

/** The model checker's result, with a shortest run that does the harm or makes the code throw, if there is one. */
export interface AttackResult
  extends Pick<ExplorationResult, "stopped" | "states" | "depth" | "summary" | "hiddenState"> {
  readonly violationMessage?: string;
  readonly moves?: readonly Move[];
}

/** The number of timeouts per run in a puzzle that doesn't set its own. */
export const defaultMaxTimeouts = 2;

/**
 * Searches breadth-first for a run in which `code` does the puzzle's harm. The model checker has all of the reader's moves,
 * and may always duplicate messages. It needs no pauses and cuts, since those only delay and lose messages.
 */
export function attack(puzzle: Puzzle, code: object, options: AttackOptions): AttackResult {
  const { maxStates, maxTimeouts = puzzle.maxTimeouts ?? defaultMaxTimeouts, onProgress } = options;
  const { nodes, clients = {}, requests = {} } = puzzle.build(code);
  const crashes = Object.entries(puzzle.crashes ?? {}).map(([node, count]) => ({ node, crashes: count }));
  const { violation, ...result } = explore({
    // The model checker's own clients have no application to report to. Without a budget, a node never crashes.
    nodes: { ...nodes, ...clients },
    requests,
    budgets: [...crashes, ...(Number.isFinite(maxTimeouts) ? [{ timers: maxTimeouts }] : [])],
    stateInvariants: [{ name: "no harm must be done", check: (facts) => puzzle.findHarm(facts) }],
    // As on the stage, every node has started before the first move.
    prefix: { choose: () => undefined },
    maxStates,
    trustsFields: true,
    ...(onProgress && { onProgress }),
  });
  if (!violation) return result;
  return { ...result, violationMessage: violation.message, moves: toMoves(puzzle, code, violation.steps) };
}

/** Converts the model checker's steps by playing them, since a move counts the messages that are waiting at its time. */
function toMoves(puzzle: Puzzle, code: object, steps: readonly PathStep[]): Move[] {
  const { cluster } = new PuzzleGame(puzzle, code);
  for (const [i, step] of steps.entries()) {
    const { kind, node, crashAfter } = step;
    const interruption = crashAfter === undefined ? {} : { crashAfter };
    if (cluster.isOver) break;
    if (kind === "crash" || kind === "start") {
      cluster.play({ kind: kind === "crash" ? "crash" : "restart", node, ...interruption });
      continue;
    }
    const wanted = { message: "deliver", request: "request", timer: "fire" }[kind];
    const matches = cluster.waiting.filter(
      ({ move, node: handler, value }) =>
        move.kind === wanted &&
        handler === node &&
        (!("from" in move) || move.from === step.from) &&
        canonical(value) === canonical(step.message ?? step.timer),
    );
    const move = matches[0]?.move;
    // A message that a node sent to itself has arrived already.
    if (!move) continue;
    const isNeededAgain =
      matches.length === 1 && steps.slice(i + 1).some((later) => isSameMessage(later, step));
    cluster.play({
      ...("from" in move && isNeededAgain ? { ...move, kind: "duplicate" } : move),
      ...interruption,
    });
  }
  return cluster.moves;
}

function isSameMessage(a: PathStep, b: PathStep): boolean {
  return (
    a.kind === "message" &&
    a.node === b.node &&
    a.from === b.from &&
    canonical(a.message) === canonical(b.message)
  );
}

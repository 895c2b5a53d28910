/* The replay string of a run that was played by hand. */
import { formatMoves, type Move, parseMoves } from "#lib/harness";
import { MisuseError } from "#lib/sim";

/** The moment at which a run is handed over. */
export interface TakeoverPoint {
  /** The replay string of the original run. */
  readonly replay: string;
  /** The number of its starts, restarts, deliveries, timers and crashes that happen first. */
  readonly eventCount: number;
}

/** A run that follows another up to a point, and then consists of moves. */
export interface MoveReplay extends TakeoverPoint {
  readonly moves: readonly Move[];
}

const separator = ":at.";

/**
 * Appends the point of takeover and the moves to the original run's replay string.
 *
 * @example
 * formatMoveReplay({ replay: "05/move:41", eventCount: 12, moves }); // "05/move:41:at.12+drop.n1.n2.Ack+crash.n2"
 */
export function formatMoveReplay({ replay, eventCount, moves }: MoveReplay): string {
  return [`${replay}${separator}${eventCount}`, formatMoves(moves)].filter(Boolean).join("+");
}

/**
 * Parses the result of {@link formatMoveReplay}, or returns undefined for a replay string that has no point of takeover.
 *
 * @throws `MisuseError` if the point or a move is malformed.
 */
export function parseMoveReplay(text: string): MoveReplay | undefined {
  const index = text.indexOf(separator);
  if (index < 0) return undefined;
  const [count = "", ...moves] = text
    .slice(index + separator.length)
    .trim()
    .split("+");
  if (!/^\d{1,6}$/.test(count))
    throw new MisuseError(
      `"at.${count}" isn't a point of takeover: expected a number of events, as in at.12`,
    );
  return {
    replay: text.slice(0, index).trim(),
    eventCount: Number(count),
    moves: parseMoves(moves.join("+")),
  };
}

/* What the page asks of a takeover's worker, and what it gets back. */
import type { StageView } from "#drawing/stage/stage-view.ts";
import type { MoveReplay } from "#engine/replay/move-replay.ts";
import type { OriginalRun, SkippedMove } from "#engine/replay/takeover/load-run.ts";
import type { TestOutcome } from "#engine/runner/worker/journal.ts";
import type { Recording } from "#lib/trace";
import type { NextMove } from "./describe-position.ts";

/** A request for the position that the page wants to show. Following the original run moves the point, and adds no move. */
export interface PositionRequest {
  readonly played: MoveReplay;
  /**
   * - `"open"`: the position after the moves. Without any, the point moves back until the original run's last real event is still to come.
   * - `"play"`: the position after the moves.
   * - `"finish"`: the end of the run, after the simulator has finished it without faults.
   * - `"save"`: the position after the moves, with `savedOutcome`.
   */
  readonly mode: "open" | "play" | "finish" | "save";
  /** See `TakeoverStart`. */
  readonly isSimilar?: boolean | undefined;
}

/** A run after its moves. */
export interface TakeoverPosition extends Pick<OriginalRun, "setup"> {
  readonly played: MoveReplay;
  /** The whole run so far. */
  readonly recording: Recording;
  /** Whether it has every change to the nodes' memory. If not, that is exact only from the latest move on, or in a finished run. */
  readonly hasHistory: boolean;
  /** The index in the recording of the latest move's first event. */
  readonly firstIndex: number;
  /** The index of the event with which a server handled that move, or -1 if none did. */
  readonly handlerIndex: number;
  readonly stage: StageView;
  /** The original run's next move. There is none after a departure. */
  readonly next: NextMove | undefined;
  /** Says what is being checked. */
  readonly checks: string;
  /** Whether those checks include liveness. */
  readonly checksLiveness: boolean;
  /** The run before the latest move, to which one of the stage's interruptions is added instead. */
  readonly previous: MoveReplay;
  /** The number of trace rows before each of the player's own moves. The moves after a failure have no entry. */
  readonly moveRows: readonly number[];
  readonly skipped: readonly SkippedMove[];
  /** The point before the original run's latest move, if there is one. */
  readonly earlierEventCount: number | undefined;
  /** The point at which the original run fails, if it does and the player is still following it. */
  readonly failingEventCount: number | undefined;
  readonly failure: TestOutcome | undefined;
  /** Explains why the run has stopped, if correct code could have stopped there too. */
  readonly brokenAssumption: string | undefined;
  /** What a test that is saved now would report. */
  readonly savedOutcome?: TestOutcome;
}

/** Says what it means that a finished run has no failure. */
export function describeCleanFinish({ checksLiveness }: TakeoverPosition): string {
  return checksLiveness
    ? "The run finishes without a violation"
    : "No safety violation was found, but liveness wasn't checked";
}

/** A position, or the reason that there is none. */
export type PositionResult = TakeoverPosition | { readonly refusal: string };

/* What the stage shows of a cluster that is being played by hand. It is plain data, so that a worker can send it to a page. */

import type { Move } from "#lib/harness";
import type { Chip, ServerFace } from "../chip.ts";

/** A move, with the words on its button and the sentence for a screen reader. */
export interface StageAction {
  readonly move: Move;
  readonly text: string;
  readonly description: string;
}

/** A message, timer or request that waits below the actor that would handle it. */
export interface StageItem {
  /** Identifies it for as long as it waits. */
  readonly id: string;
  readonly kind: "message" | "timer" | "request";
  readonly chip: Chip;
  /** The sender of a message. */
  readonly from?: string;
  /** A few words about it, such as "from n1" or "in 5 s". */
  readonly detail: string;
  /** Everything in it, as one line. */
  readonly contents: string;
  /** Whether a run that was taken over originally went on with it. */
  readonly isNext?: boolean;
  /** What can be done with it now. */
  readonly actions: readonly StageAction[];
}

/** A server or a person. */
export interface StageActor {
  readonly id: string;
  readonly isPerson: boolean;
  readonly state: "up" | "down" | "paused";
  /** A person shows only the rows of `memory`. */
  readonly face: ServerFace;
  /** The reading of its clock, if clocks matter. */
  readonly clock?: string;
  /** The actors to or from which its links are cut. */
  readonly cutFrom?: readonly string[];
  readonly items: readonly StageItem[];
  /** The moves that crash, restart, pause or resume it. */
  readonly actions: readonly StageAction[];
}

/** One moment of a run that is played by hand. */
export interface StageView {
  readonly actors: readonly StageActor[];
  /** The number of rows of chips in each half of a server. A half with none is left out. */
  readonly rows: { readonly memory: number; readonly disk: number };
  /** The moves that let time pass. */
  readonly actions: readonly StageAction[];
  /** The variants of the latest move in which the node crashes partway through its handler. Each replaces that move. */
  readonly interruptions: readonly StageAction[];
  /** The moves that are too many to show all the time. If there are any, a button unfolds them and the interruptions. */
  readonly faults?: readonly StageAction[];
  /** The actor that handled the latest move. */
  readonly activeId?: string;
  /** What the latest move did, in the markup of `Prose`. It is empty before the first one. */
  readonly caption: string;
}

/* What a chapter supplies to make its runs look like its subject. Everything is optional. */

import type { RecordedActor, RecordedEvent, RecordedOperation } from "#lib/trace";
import type { Chip, ServerFace, ServerSize } from "./chip.ts";
import type { Point } from "./geometry.ts";

/**
 * A message, a record or a node's fields. The learner's code produced it, so cast it to a type whose fields are all
 * optional: `const { role, term } = memory as { role?: string; term?: number }`.
 */
export type SceneData = { readonly [field: string]: unknown };

/** What an actor holds at one point in a run. */
export interface ActorState extends RecordedActor {
  readonly isUp: boolean;
  readonly isPaused: boolean;
  /** The node's fields. Maps appear as objects, sets as arrays, and private fields without their `#`. */
  readonly memory: SceneData;
  /** The durable records on its disk. */
  readonly disk: SceneData;
  /** The records that were written since the last sync. A deleted record is null. */
  readonly unsynced: SceneData;
  /** The keys of the last few records that it wrote, newest first. */
  readonly recentKeys: readonly string[];
  /** The log on its disk, including unsynced changes. The first entry has the index `logStart`. */
  readonly log: readonly SceneData[];
  readonly logStart: number;
  /** The number of entries at the start of `log` that are durable. */
  readonly durableLogLength: number;
  /** The messages that it has sent so far, oldest first. */
  readonly sent: readonly SceneData[];
  /** The number of those that it sent before its latest crash. */
  readonly sentBeforeCrash: number;
  /** The messages that it has received so far, oldest first. */
  readonly received: readonly SceneData[];
  /** A client's latest operation, if the scenario keeps a history. Its outcome is "open" until it returns. */
  readonly operation: RecordedOperation | undefined;
}

/** What an actor displays. A server uses the fields of `ServerFace`, and a person only `role` and `status`. */
export interface ActorFace extends ServerFace {
  /** The timer to show on a stopwatch: its `type`, or the timer itself if it is a string. */
  readonly timer?: string | undefined;
  /** The chip below a person. */
  readonly status?: Chip | undefined;
  /** Whether to draw a person. By default only clients are, but in some chapters a node is the client. */
  readonly isPerson?: boolean | undefined;
}

/** A recorded event, with the state of its actor just before and after it. */
export interface SceneEvent extends RecordedEvent {
  /** The event's index in the recording. */
  readonly index: number;
  /** The message, timer or disk write, or an empty object. A timer that is a string appears as `{ type }`. */
  readonly message: SceneData;
  /** The kind of event whose handler had this effect, or sent this message. */
  readonly trigger: RecordedEvent["kind"] | undefined;
  /** Whether this delivers a message that was already delivered. */
  readonly isDuplicate: boolean;
  readonly before: ActorState;
  readonly now: ActorState;
  /** Returns the state of any actor just after this event. */
  getState(id: string): ActorState;
}

/** The positions of the actors' centers in a drawing. */
export interface SceneLayout {
  readonly height: number;
  readonly size: ServerSize;
  readonly at: { readonly [id: string]: Point };
}

/** A running check of an invariant. */
export interface GaugeReading {
  readonly label: string;
  readonly value: string;
  readonly isViolated: boolean;
}

/**
 * Describes how to draw the runs of one protocol. Wherever a method is missing, returns undefined or throws, the player
 * uses its generic scene instead.
 */
export interface Scene {
  /** Returns what an actor displays. Null for its initial state leaves the actor out. Chips that don't fit are cut. */
  show?(actor: ActorState): ActorFace | null | undefined;
  /** Returns the look of the message that is being sent. Without text it is a dot, and null hides it. */
  pill?(send: SceneEvent): Partial<Chip> | null | undefined;
  /**
   * Returns a caption in the markup of `Prose`, which makes the event a step, or false if it deserves none. Faults and
   * violations always get a step. The code may be wrong, so say what a node does or claims, and give a reason only after
   * checking it against the run.
   */
  say?(event: SceneEvent): string | false | undefined;
  /** Checks an invariant, which stays in sight above the drawing. */
  gauge?(getState: (id: string) => ActorState, actors: readonly RecordedActor[]): GaugeReading | undefined;
  /** Positions the actors that are drawn, whose IDs are given. A layout that lacks one of them is ignored. */
  place?(width: number, ids: readonly string[]): SceneLayout | undefined;
  /** Explains chips whose meaning isn't obvious. */
  readonly legend?: readonly (readonly [chip: Chip, meaning: string])[];
  /** Returns whether the legend applies to a run with these actors. By default, it always does. */
  hasLegend?(actors: readonly RecordedActor[]): boolean;
  /** Whether to leave out the nodes' local applications, except in an excerpt of a run. */
  readonly hidesApps?: boolean;
  /** Keeps a trace's servers in the order of their names, unless a partition has to be drawn between them. */
  readonly sortsServers?: boolean;
  /** The caption of the first step. */
  readonly intro?: string;
  /** The virtual time at which playback starts, in ms. */
  readonly fromMs?: number;
}

import type { RecordedActor, Recording } from "#lib/trace";
import type { Chip } from "../chip.ts";
import type { ActorState, Scene, SceneEvent } from "../scene.ts";
import type { ReplayedEvent } from "./actor-states.ts";
import type { Moment } from "./moments.ts";

/** One trip of a message. A message that the network duplicates has two. */
export interface Flight {
  readonly send: ReplayedEvent;
  readonly from: string;
  readonly to: string;
  readonly pill: Partial<Chip>;
  readonly start: Moment;
  readonly end: Moment;
  /** A `"dropped"` message dies on the way, a `"refused"` one at a node that is down, and a `"pending"` one outlasts the run. */
  readonly fate: "delivered" | "dropped" | "refused" | "pending";
  readonly isDuplicate: boolean;
}

/** What the keyframes of a `RunAnimation` are derived from, which is all that exists while it is being built. */
export interface NarratedRun {
  readonly recording: Recording;
  readonly scene: Scene;
  readonly events: readonly ReplayedEvent[];
  readonly moments: readonly Moment[];
  readonly pills: ReadonlyMap<number, Partial<Chip> | null>;
  readonly actors: readonly RecordedActor[];
  getMoment(event: ReplayedEvent): Moment;
  observeState(id: string, time: number): ActorState;
  observeEvent(event: ReplayedEvent): SceneEvent;
  say(event: ReplayedEvent): string | false | undefined;
}

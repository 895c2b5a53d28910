import type { DiskImage, DiskWrite, HandlerFailure } from "#lib/sim";
import type { NodeSpec } from "./node-instance.ts";

/** The complete state of one node at one moment. */
export interface NodeState {
  /** The state's ID in its `NodeStateTable`. */
  readonly number: number;
  readonly spec: NodeSpec;
  readonly isUp: boolean;
  /** Whether the node has ever started. */
  readonly hasStarted: boolean;
  readonly durable: DiskImage;
  readonly unsynced: readonly DiskWrite[];
  /** The IDs of the pending timers, in ascending order. */
  readonly timers: readonly number[];
  /** The IDs of the messages that the node has sent to itself but not yet received, oldest first. */
  readonly inbox: readonly number[];
  /** The node's memory and disk, serialized for comparison. */
  readonly key: string;
  /** The step by which the search first reached this state. Undefined for the initial state. */
  readonly origin: StateOrigin | undefined;
}

/** The previous node state and the event that led from it to a new one. */
export interface StateOrigin extends Pick<StepOutcome, "crashAfter" | "survivors"> {
  readonly nodeState: NodeState;
  readonly event: number;
}

/** One possible result of an event: the handler either completes, or the node crashes partway through it. */
export interface StepOutcome {
  /** The ID of the resulting node state. */
  readonly nodeState: number;
  /** The ID of the delta that holds the messages sent and the facts established (see `PathFacts`). */
  readonly delta: number;
  /** The number of effects performed before the crash, or -1 if the node didn't crash. */
  readonly crashAfter: number;
  /** A bit mask of the unsynced writes that survived the crash. */
  readonly survivors: number;
}

/** All the possible results of one event in one node state. */
export interface NodeTransition {
  /** The outcomes. If the event has a handler, the outcome without a crash comes first. */
  readonly outcomes: readonly StepOutcome[];
  /** Set if the handler threw or misused its context, in which case there are no outcomes. */
  readonly failure: HandlerFailure | undefined;
}

/** A record, kept for the determinism audit, that `event` in state `from` led to the already known `nodeState`. */
export interface StateMerge {
  readonly nodeState: NodeState;
  readonly from: NodeState;
  readonly event: number;
}

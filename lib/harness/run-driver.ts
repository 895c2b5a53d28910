import type { ClusterDriver } from "./cluster-driver.ts";

/** A run that is played by hand. {@link ClusterDriver} is one, and the grader has another for its tests of one node. */
export interface RunDriver extends Pick<ClusterDriver, DriverMember> {
  /** Whether the run has crashes, but refuses the moves with `crashAfter`. */
  readonly crashesOnlyBetweenHandlers?: boolean;
  /** See {@link ClusterDriver.brokenAssumption}. A run that refuses all such moves leaves it out. */
  readonly brokenAssumption?: string | undefined;
}

type DriverMember =
  | "moves"
  | "now"
  | "failure"
  | "isOver"
  | "actors"
  | "events"
  | "lastEvents"
  | "waiting"
  | "readClock"
  | "sentToApp"
  | "listMoves"
  | "explainRefusal"
  | "play"
  | "runToEnd";

import { findOpeningEvent, type Recording } from "#lib/trace";
import type { TestOutcome } from "../runner/worker/journal.ts";
import type { TakeoverPoint } from "./move-replay.ts";

/** The JSON-serializable input of the trace viewer: one failing run and its explanation. */
export interface ViewerData extends Pick<TestOutcome, "description" | "cause"> {
  /** The number and title of the part, such as "05.5 Shard migration by stop-and-copy". */
  readonly part: string;
  /** The title of the test. */
  readonly test: string;
  /** The run, with its failure and the replay string that reproduces it. */
  readonly recording: Recording;
  /** The numbers of the events in the failure trace that the terminal prints. */
  readonly keyEvents: readonly number[];
  /** The text of the submission's files in which a handler of the run executed anything, by name. */
  readonly sources?: { readonly [file: string]: string };
  /** The end of a simulated run with the same anomaly, if the recording is a model checker's path. */
  readonly simulatedRun?: TakeoverPoint;
}

/** The viewer data that can be derived from a run alone. The grader adds the part and the test title. */
export type RunViewerData = Omit<ViewerData, "part" | "test">;

/** Returns the number of the event to open a run on: that of its cause, its decisive handler, or else its last. */
export function chooseOpeningEvent({ recording, cause }: Pick<ViewerData, "recording" | "cause">): number {
  const last = recording.events.reduce((max, { number = 0 }) => Math.max(max, number), 0);
  return cause?.event ?? findOpeningEvent(recording) ?? last;
}

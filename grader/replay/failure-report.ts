import type { RunPicture } from "./viewer/data.ts";

/** A failing run, made again as short as it could be made. */
export interface FailureReport {
  readonly claim: string;
  readonly sentence: string;
  /** "file:line" in the learner's work. */
  readonly where?: string;
  /** What had to go wrong, a sentence each. */
  readonly deviations: readonly string[];
  /** What happened, a line an event. */
  readonly story: readonly string[];
  /** What the nodes knew in the end. */
  readonly knew: readonly string[];
  readonly replay: string;
  readonly picture: RunPicture;
}

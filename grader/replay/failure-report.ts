import type { RunViewerData } from "./viewer/data.ts";

/** A failing run, made again as short as it could be made. */
export interface FailureReport {
  readonly invariant: string;
  readonly message: string;
  /** "file:line" in the learner's work. */
  readonly where?: string;
  /** What had to go wrong, a sentence each. */
  readonly faults: readonly string[];
  /** What happened, a line an event. */
  readonly trace: readonly string[];
  /** What the nodes knew in the end. */
  readonly finalStates: readonly string[];
  readonly replay: string;
  readonly picture: RunViewerData;
}

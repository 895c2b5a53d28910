import type { Overlay } from "../compiler/overlay.ts";
import type { Grader } from "../runner/grader.ts";
import { replayTask } from "./replay-task.ts";

/** The result of replaying a run. */
export interface ReplayOutput {
  /** The full trace, followed by the verdict. */
  readonly lines: readonly string[];
  /** Whether the run violated an invariant or reached a `todo`. */
  readonly isViolated: boolean;
  /** The reason that the run couldn't be replayed, or an empty string if it could. */
  readonly error: string;
}

/** Reproduces the run that a replay string identifies, in a worker, and returns it as text. */
export async function replay(
  grader: Grader,
  overlay: Overlay,
  replayString: string,
  slug: string,
): Promise<ReplayOutput> {
  const [result] = await grader.runTask(replayTask, { chapter: slug, overlay, inputs: [replayString] });
  const { output, failure } = result ?? {};
  // Reaching a todo() is an outcome of the run, which the trace already shows, and not a failure to replay it.
  const isViolated = output?.isViolated === true || failure?.status === "not-started";
  return { lines: output?.lines ?? [], isViolated, error: isViolated ? "" : (failure?.message ?? "") };
}

import type { Overlay } from "../compiler/overlay.ts";
import type { Grader } from "../runner/grader.ts";
import { replayTask } from "./replay-task.ts";

/** What a replay has to say. */
export interface ReplayOutput {
  readonly lines: readonly string[];
  /** Whether the run broke a claim. */
  readonly isBroken: boolean;
  /** Why nothing, or not everything, could be told; empty if all is well. */
  readonly failure: string;
}

/** Makes one recorded run again, from its string, and gives it back as text. */
export async function replay(
  grader: Grader,
  layers: Overlay,
  line: string,
  slug: string,
): Promise<ReplayOutput> {
  const [result] = await grader.runTask(replayTask, { chapter: slug, overlay: layers, inputs: [line] });
  const { output, failure } = result ?? {};
  // Reaching a todo() is an outcome of the run, which the trace already shows, and not a failure to replay it.
  const isBroken = output?.isViolated === true || failure?.status === "not-started";
  return { lines: output?.lines ?? [], isBroken, failure: isBroken ? "" : (failure?.message ?? "") };
}

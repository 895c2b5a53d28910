import type { Overlay } from "../compiler/overlay.ts";
import type { Grader } from "../runner/grader.ts";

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
  const task = {
    chapter: slug,
    layers,
    name: "replay" as const,
    tests: ["replay"],
    settings: () => ({ replay: { line, slug } }),
  };
  return await grader.do(task, ({ told, outcomes, missing }) => {
    const outcome = outcomes.get("replay");
    // A broken claim is part of what was told, and so is a body that is still to be written.
    const isBroken = outcome?.kind === "AssertionFailure" || outcome?.status === "not-started";
    const failure = outcome?.status === "failed" && !isBroken ? outcome.message : "";
    return { lines: told, isBroken, failure: missing ?? failure };
  });
}

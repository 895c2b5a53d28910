import { missesOnlyConventions, type PartVerdict } from "./score.ts";

/** Returns whether a part's code is to be measured. It must have a workload, and may miss nothing but costs and conventions. */
export function hasCosts(part: PartVerdict): boolean {
  return part.rubric.workload !== undefined && (part.status === "passed" || missesOnlyConventions(part));
}

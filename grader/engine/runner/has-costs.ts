import { minorTestsHeading } from "../course/rubric.ts";
import { isMinorRule } from "../course/rules.ts";
import type { PartVerdict } from "./score.ts";

/** Returns whether a part's code is to be measured. It must have a workload, and may miss nothing but costs and conventions. */
export function hasCosts({ rubric, status, tests }: PartVerdict): boolean {
  const isHarmless = ({ status: result, outcome: { anomaly } }: PartVerdict["tests"][number], i: number) =>
    result === "passed" ||
    (result === "failed" &&
      rubric.headings?.[i] === minorTestsHeading &&
      anomaly &&
      isMinorRule(anomaly.rule));
  return (
    rubric.workload !== undefined && (status === "passed" || (status === "failed" && tests.every(isHarmless)))
  );
}

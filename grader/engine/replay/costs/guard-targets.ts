/* Tuning for one part edits the code of others, whose tests look for mistakes that the measured runs never meet. */
import { isMinorRule } from "#engine/course/rules.ts";
import type { MeasuredCosts, PartCosts } from "#engine/report/cost-figures.ts";
import { importTests } from "#engine/runner/worker/chapter-modules.ts";
import { runWithSharing } from "#engine/runner/worker/sharing.ts";
import { runTest } from "#engine/runner/worker/test-outcome.ts";

async function findFailure(
  slug: string,
  parts: readonly string[],
  submission: object,
): Promise<MeasuredCosts["failingPart"]> {
  for (const part of parts)
    for (const { run } of await importTests(slug, part, submission)) {
      const { status, anomaly } = await runWithSharing(() => runTest(run));
      if (status !== "passed" && !(anomaly && isMinorRule(anomaly.rule))) return part;
    }
  return undefined;
}

/** Withdraws the targets of code that fails one of these parts, other than by a cost or a convention. */
export async function guardTargets(
  costs: PartCosts,
  slug: string,
  parts: readonly string[],
  submission: object,
): Promise<PartCosts> {
  if ("problem" in costs || !costs.targets.some(({ isReached }) => isReached)) return costs;
  const failingPart = await findFailure(slug, parts, submission);
  if (failingPart === undefined) return costs;
  const { openProblem: _, targets, ...figures } = costs;
  return { ...figures, targets: targets.map((target) => ({ ...target, isReached: false })), failingPart };
}

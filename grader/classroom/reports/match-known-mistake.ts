import type { TestReport } from "#engine/report/json.ts";
import type { Variant } from "#engine/variants/variants.ts";

/** An anomaly that many mistakes share gets only a few of their names, as examples. */
const maxNames = 3;

/**
 * Names the anomaly of the first failure in `tests` that some of the wrong answers have too, along with those wrong
 * answers: "Lost commit, as in told-before-logged". Different mistakes can have the same symptom, so these are leads.
 */
export function describeKnownMistake(
  tests: readonly TestReport[],
  wrong: readonly Variant[],
): string | undefined {
  for (const { anomaly } of tests) {
    const names = wrong
      .filter(({ expect }) => anomaly && expect?.anomalyName === anomaly.name)
      .map(({ name }) => name);
    if (names.length === 0) continue;
    const others = names.length > maxNames ? [`${names.length - maxNames} more`] : [];
    return `${anomaly?.name}, as in ${[...names.slice(0, maxNames), ...others].join(" or ")}`;
  }
  return undefined;
}

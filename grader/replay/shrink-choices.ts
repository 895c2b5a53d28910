import fc from "fast-check";
import type { Choice } from "../testkit/choices.ts";

/** A label is meaningful only as a whole, so it is kept or removed but never simplified. */
const label = fc.limitShrink(fc.string({ unit: "binary" }), 0);

/** Describes recordings whose lists are nested up to `depth` levels. */
function describeRecording(depth: number): fc.Arbitrary<readonly Choice[]> {
  const lists = depth > 0 ? [fc.array(describeRecording(depth - 1))] : [];
  return fc.array(fc.oneof(fc.maxSafeNat(), label, ...lists));
}

/**
 * Simplifies the recording of a failing run, by having fast-check remove list elements and lower integers.
 *
 * @param stillFails Runs a recording. It can bound the cost by returning false once it has run out of budget.
 */
export function shrinkChoices(
  failing: readonly Choice[],
  stillFails: (choices: readonly Choice[]) => boolean,
): readonly Choice[] {
  const property = fc.property(describeRecording(6), (choices) => !stillFails(choices));
  // The only run is the example, so nothing is generated and the seed is irrelevant.
  const { counterexample } = fc.check(property, { examples: [[failing]], numRuns: 1, seed: 0 });
  return counterexample?.[0] ?? failing;
}

import * as fc from "fast-check";
import type { Choice } from "#engine/testkit/choices.ts";

/** Wraps an arbitrary so that fast-check accepts its values in an example, but never changes them. */
const freeze = <T>(arbitrary: fc.Arbitrary<T>) => fc.limitShrink(arbitrary, 0);

/** Describes recordings whose lists are nested up to `depth` levels. A label is meaningful only as a whole. */
function describeRecording(integer: fc.Arbitrary<number>, depth: number): fc.Arbitrary<readonly Choice[]> {
  const lists = depth > 0 ? [fc.array(describeRecording(integer, depth - 1))] : [];
  return fc.array(fc.oneof(integer, freeze(fc.string({ unit: "binary" })), ...lists));
}

const maxDepth = 6;
const wholeElement = freeze(describeRecording(fc.maxSafeNat(), maxDepth));
/** Lets only the elements of the outermost lists go, such as a run's events. */
const outerLists = fc.oneof(
  freeze(fc.maxSafeNat()),
  freeze(fc.string({ unit: "binary" })),
  fc.array(wholeElement),
);

/** Simplifying every element of a longer list could use up the budget before any of them is removed. */
const maxShortList = 16;

/** Lets only the elements of long inner lists go, such as the calls of a bulk load or the items of an argument. */
function describeLongInnerLists(
  example: readonly Choice[],
  isInner = false,
): fc.Arbitrary<readonly Choice[]> {
  const describe = (choice: Choice): fc.Arbitrary<Choice> => {
    if (typeof choice !== "object") return fc.constant(choice);
    if (isInner && choice.length > maxShortList) return fc.array(wholeElement);
    return fc.tuple(...choice.map((element) => describeLongInnerLists(element, true)));
  };
  return fc.tuple(...example.map(describe));
}

/**
 * Simplifies the recording of a failing run, by having fast-check remove list elements and lower integers.
 *
 * @param stillFails Runs a recording. It can end the search by returning undefined.
 */
export function shrinkChoices(
  failing: readonly Choice[],
  stillFails: (choices: readonly Choice[]) => boolean | undefined,
): readonly Choice[] {
  let isStopped = false;
  const shrink = (arbitrary: fc.Arbitrary<readonly Choice[]>, example: readonly Choice[]) => {
    // `fc.check` can't be stopped, and would go on to list every simplification of a large recording.
    let current = new fc.Value(example, undefined);
    search: while (
      !isStopped &&
      (current.context !== undefined || arbitrary.canShrinkWithoutContext(current.value))
    ) {
      for (const candidate of arbitrary.shrink(current.value, current.context)) {
        const verdict = stillFails(candidate.value);
        isStopped = verdict === undefined;
        if (verdict) current = candidate;
        if (verdict !== false) continue search;
      }
      break;
    }
    return current.value;
  };
  const removeEvents = (example: readonly Choice[]) =>
    shrink(fc.tuple(...example.map(() => outerLists)), example);
  // fast-check simplifies each element before it tries to remove the next, which would spend the budget on events that
  // don't matter. Each pass can also make the other's work possible.
  const shortened = removeEvents(removeEvents(failing));
  const simplified = shrink(
    describeRecording(fc.maxSafeNat(), maxDepth),
    shrink(describeLongInnerLists(shortened), shortened),
  );
  return removeEvents(simplified);
}

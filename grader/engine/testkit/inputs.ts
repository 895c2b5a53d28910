/*
 * Modifying an argument breaks a convention, so it should cost the same small share of every part. A part therefore
 * checks it in one test under "Costs and conventions", and its other tests pass copies.
 */

import { commonAnomalies } from "../course/rules.ts";
import { assertEqual } from "./assert.ts";

/**
 * Calls a function of the submission on copies of `args`, which must be JSON values, and checks that it leaves them unchanged.
 *
 * @param name The function's name, for the failure message.
 * @throws AssertionFailure with the anomaly "Modified input" if it doesn't.
 * @example
 * test("median doesn't modify its input", () => assertInputsUnchanged("median", median, [3, 1, 2]));
 */
export function assertInputsUnchanged<Args extends unknown[]>(
  name: string,
  call: (...args: Args) => unknown,
  ...args: NoInfer<Args>
): void {
  const copies = structuredClone(args);
  call(...copies);
  for (const [i, original] of args.entries()) {
    const label = `${name} must not modify its arguments. Argument ${i + 1} after the call`;
    assertEqual(copies[i], original, commonAnomalies.modifiedInput, label);
  }
}

import type { Invariant } from "#lib/sim";
import type { Verdict } from "./verdict.ts";

/**
 * Creates a simulator invariant that runs a checker once, at the end of the run. If the verdict is `unknown`, the run
 * is reported as undecided instead of passing.
 *
 * @param name The invariant as a statement.
 * @param check Runs a checker on the history that the run recorded.
 * @example
 * ```ts
 * historyInvariant("the history is linearizable (invariant 3)", () => linearizable(history.operations, register));
 * ```
 */
export function historyInvariant(name: string, check: () => Verdict): Invariant {
  return {
    name,
    onEnd() {
      const verdict = check();
      if (verdict.ok === true) return undefined;
      if (verdict.ok === "unknown") return { text: verdict.reason, isUndecided: true };
      return verdict.witness;
    },
  };
}

import type { Anomaly, Invariant } from "#lib/sim";
import type { Verdict } from "./verdict.ts";

/**
 * Creates a simulator invariant that runs a checker once, at the end of the run. If the verdict is `unknown`, the run
 * is reported as undecided instead of passing.
 *
 * @param anomaly The anomaly that a violation is. The message is the checker's, which has a more specific name for it.
 * @param check Runs a checker on the history that the run recorded.
 * @example
 * ```ts
 * historyInvariant(violationOf("the history must be linearizable"), () => linearizable(history.operations, register));
 * ```
 */
export function historyInvariant(anomaly: Anomaly, check: () => Verdict): Invariant {
  return {
    anomaly,
    allowsUnfinishedRun: true,
    onEnd() {
      const verdict = check();
      if (verdict.ok === true) return undefined;
      if (verdict.ok === "unknown") return { text: verdict.reason, isUndecided: true };
      return { text: verdict.witness.text, operations: verdict.witness.operations, isNamed: true };
    },
  };
}

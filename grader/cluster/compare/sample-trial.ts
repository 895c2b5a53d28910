import type { Verdict } from "#lib/check";
import type { FailoverTrial } from "./failover-trial.ts";

/** The verdict on a history in which a write was lost. */
export const lostWrite: Verdict = { ok: false, witness: { text: "c1 read x = null.", operations: [1] } };

/** Creates a trial for a test, whose last phase has the verdict `last`. */
export function createTrial(title: string, last: Verdict): FailoverTrial {
  const times = { perSecond: 83.4, killed: "n2", electionTimeMs: 830, failoverMs: 914, fullRestartMs: 4_600 };
  return {
    title,
    ...times,
    completedCount: 233,
    verdicts: [{ ok: true }, { ok: true }, last],
    operations: [],
  };
}

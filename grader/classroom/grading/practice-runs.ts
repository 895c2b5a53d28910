/*
 * Finds failures that a student may see. A mark comes from seeds that never change, so that resubmitting doesn't draw
 * new ones, and therefore those runs must stay secret. Feedback shows the same tests failing under the practice key.
 */
import { type ExplainSubmissionOptions, explainSubmission } from "#engine/replay/explain-submission.ts";
import { buildPartReport, type PartReport } from "#engine/report/json.ts";
import type { Grader } from "#engine/runner/grader.ts";
import { isSafetyViolation, type PartVerdict, type TestVerdict } from "#engine/runner/score.ts";
import { derivePracticeKey, type SeedKey } from "#engine/runner/seed-key.ts";
import type { StoredExplanation } from "../gradebook/store.ts";

/** The material for the feedback on one graded part. */
export interface PartFeedback {
  /** The report on the practice run, with only the tests that ended as they did in the graded run. */
  readonly practice?: PartReport;
  /** At most one entry for each failed test: of a practice run if one failed too, and otherwise of the graded run. */
  readonly explanations: readonly StoredExplanation[];
}

/**
 * Explains the failures of one graded part.
 *
 * @param regrade Grades the part again with another key.
 */
export async function explainWithPractice(
  grader: Grader,
  options: Omit<ExplainSubmissionOptions, "parts">,
  graded: PartVerdict,
  regrade: (key: SeedKey) => Promise<PartVerdict>,
): Promise<PartFeedback> {
  // The costs that a challenge plots were measured on the secret inputs too.
  if (!graded.tests.some(({ status, outcome }) => status === "failed" || outcome.plot))
    return { explanations: [] };
  const practiceKey = derivePracticeKey(options.seedKey);
  // A sandbox lasts as long as its worker, and a submission could keep the graded inputs there, as in a stateful part
  // of lib/, and put them into a message. The grader starts new workers when it is next used.
  await grader.close();
  const rerun = { ...(await regrade(practiceKey)), ...(graded.layers && { layers: graded.layers }) };
  const isRepeated = graded.tests.map((test, index) => {
    const other = rerun.tests[index];
    // A lesser failure wouldn't explain why the part is capped.
    return other?.status === test.status && (isSafetyViolation(other) || !isSafetyViolation(test));
  });
  const explain = (verdict: PartVerdict, seedKey: SeedKey, repeated: boolean) => {
    // A diagnosis skips a test with this status, instead of taking it for evidence that some code is correct.
    const select = (test: TestVerdict, index: number): TestVerdict =>
      test.status === "passed" || isRepeated[index] === repeated ? test : { ...test, status: "not-started" };
    return explainSubmission(grader, {
      ...options,
      seedKey,
      parts: [{ ...verdict, tests: verdict.tests.map(select) }],
    });
  };
  const shown = await explain(rerun, practiceKey, true);
  const secret = await explain(graded, options.seedKey, false);
  return {
    practice: buildPartReport({ ...rerun, tests: rerun.tests.filter((_, index) => isRepeated[index]) }),
    explanations: [...shown.map((entry) => ({ ...entry, isPractice: true as const })), ...secret],
  };
}

import type { PartVerdict, TestVerdict } from "../runner/score.ts";

/** A test that failed in a run which can be made again. */
export interface FailedRun {
  readonly part: PartVerdict;
  readonly test: TestVerdict;
  readonly replay: string;
}

/** The failed runs of a verdict, those that are told in full first: the search for short ones may not get to all. */
export function listFailedRuns(parts: readonly PartVerdict[]): FailedRun[] {
  const found = parts.map((part) =>
    part.tests.flatMap((test) => {
      const { replay } = test.outcome;
      return test.status === "failed" && replay !== undefined ? [{ part, test, replay }] : [];
    }),
  );
  return [...found.flatMap((runs) => runs.slice(0, 1)), ...found.flatMap((runs) => runs.slice(1))];
}

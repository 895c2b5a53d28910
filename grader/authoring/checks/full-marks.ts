import { expect } from "vitest";
import { solutionPath } from "#engine/course/paths.ts";
import type { GradeOptions, Grader } from "#engine/runner/grader.ts";

/** Asserts that a chapter's solution passes every test and earns every point. */
export async function expectFullMarks(
  grader: Grader,
  slug: string,
  options: Pick<GradeOptions, "runs" | "seed">,
): Promise<void> {
  const verdict = await grader.grade({
    chapter: slug,
    overlay: [solutionPath(grader.root, slug)],
    ...options,
  });
  const failures = verdict.parts.flatMap(({ rubric, tests }) =>
    tests
      .filter(({ status }) => status !== "passed")
      .map(({ name, outcome }) => `${rubric.part} ${name}: ${outcome.message}`),
  );
  expect(failures).toEqual([]);
  expect([verdict.points, verdict.stretchPoints]).toEqual([verdict.maxPoints, verdict.maxStretchPoints]);
}

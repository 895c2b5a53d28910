import { expect } from "vitest";
import { getChapterImports } from "#engine/course/layers.ts";
import { solutionPath } from "#engine/course/paths.ts";
import type { GradeOptions, Grader } from "#engine/runner/grader.ts";

/** Asserts that a chapter's solution passes every test and earns every point, using only the `testedExports`. */
export async function expectFullMarks(
  grader: Grader,
  slug: string,
  options: Pick<GradeOptions, "runs" | "seed">,
): Promise<void> {
  const { testedExports = {} } = getChapterImports(slug);
  const unlisted: string[] = [];
  const verdict = await grader.grade({
    chapter: slug,
    overlay: [solutionPath(grader.root, slug)],
    onUsedExports(part, used) {
      for (const name of used)
        if (testedExports[part]?.includes(name) === false) unlisted.push(`${part} ${name}`);
    },
    ...options,
  });
  const failures = verdict.parts.flatMap(({ rubric, tests }) =>
    tests
      .filter(({ status }) => status !== "passed")
      .map(({ name, outcome }) => `${rubric.part} ${name}: ${outcome.message}`),
  );
  expect(failures).toEqual([]);
  expect(unlisted, `the "testedExports" that grader/suites/${slug}/imports.json lacks`).toEqual([]);
  expect([verdict.points, verdict.stretchPoints]).toEqual([verdict.maxPoints, verdict.maxStretchPoints]);
}

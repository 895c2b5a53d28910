/*
 * Two properties of every suite that no hand-written variant can establish: it accepts batching in every node, and it
 * can't be passed from memory. `npm test` checks one chapter, and the full run checks them all.
 */

import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { listCoreChapters } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { isChallenge } from "#engine/course/rubric.ts";
import { Grader } from "#engine/runner/grader.ts";
import { formatTestMessage, type PartVerdict, sum } from "#engine/runner/score.ts";
import { deriveSeedKey } from "#engine/runner/seed-key.ts";
import { fixedTableParts } from "./exceptions.ts";
import { gradeWrapped } from "./grade-wrapped.ts";

const chapters = inject("tier") === "full" ? await listCoreChapters(projectRoot) : ["11-paxos"];
let grader: Grader;

beforeAll(async () => {
  grader = await Grader.open({ root: projectRoot });
});
afterAll(() => grader.close());

test.for(chapters)(
  "the suites of %s accept nodes that batch their input or their output, in any order",
  async (slug) => {
    for (const wrapper of ["group commit", "queued input", "reordered output"] as const) {
      const parts = await gradeWrapped(grader, slug, { wrapper, runs: 20 });
      const failures = parts.flatMap(({ tests }) =>
        tests.map(formatTestMessage).filter((message) => message !== ""),
      );
      expect(failures, wrapper).toEqual([]);
    }
  },
);

/** Returns the weight of the tests that pass. The points are lower, and would hide how many a lookup table passes. */
function computeFullValue({ rubric, tests, points }: PartVerdict): number {
  if (isChallenge(rubric)) return points;
  return sum(tests.map(({ status, maxPoints }) => (status === "passed" ? maxPoints : 0)));
}

test.for(chapters)(
  "a lookup table for %s earns under a fifth of each part under a seed key",
  async (slug) => {
    const seedKey = deriveSeedKey("a class secret", slug);
    const parts = await gradeWrapped(grader, slug, { wrapper: "lookup table", seedKey, runs: 4 });
    const passable = parts
      .filter((part) => computeFullValue(part) * 5 >= part.maxPoints)
      .map(({ rubric }) => rubric.part);
    expect(passable).toEqual(
      Object.keys(fixedTableParts).filter((part) => slug.startsWith(part.slice(0, 2))),
    );
  },
);

// Without this, a broken table would pass the test above.
test("a lookup table earns full marks with the seed that it was recorded with", async () => {
  const options = { wrapper: "lookup table", runs: 4, parts: ["11.1", "11.2"] } as const;
  const parts = await gradeWrapped(grader, "11-paxos", options);
  expect(parts.map(({ status }) => status)).toEqual(["passed", "passed"]);
});

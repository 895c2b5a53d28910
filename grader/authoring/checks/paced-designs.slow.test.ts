/* A design that harms no client loses at most the points for conventions, whatever its pace. */

import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { listCoreChapters, loadRubric } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { minorTestsHeading } from "#engine/course/rubric.ts";
import { Grader } from "#engine/runner/grader.ts";
import { breaksGuarantee } from "#engine/runner/points.ts";
import { formatTestMessage, type PartVerdict } from "#engine/runner/score.ts";
import { buildVariantOverlay } from "#engine/variants/variants.ts";
import { gradeWrapped } from "./wrapped-solutions/grade-wrapped.ts";

let grader: Grader;

beforeAll(async () => {
  grader = await Grader.open({ root: projectRoot });
});
afterAll(() => grader.close());

function listMainFailures({ rubric, tests }: PartVerdict): string[] {
  return tests
    .filter(({ status, outcome }, i) =>
      rubric.headings?.[i] === minorTestsHeading ? breaksGuarantee(outcome.anomaly) : status !== "passed",
    )
    .map((failed) => `${failed.id}: ${formatTestMessage(failed)}`);
}

test.for([
  ["04-quorum-store", "retries-back-off", "04.2", ["Slow pace"]],
  ["10-two-phase-commit", "inquiries-back-off", "10.4", ["Slow pace"]],
  ["12-raft", "always-checks-quorum", "12.1", []],
] as const)(
  "%s/%s gets nine tenths of %s, and misses at most a convention",
  async ([chapter, name, part, missed]) => {
    const overlay = buildVariantOverlay(projectRoot, chapter, name);
    const [verdict] = (await grader.grade({ chapter, overlay, parts: [part] })).parts as [PartVerdict];
    expect(listMainFailures(verdict)).toEqual([]);
    expect(verdict.tests.flatMap(({ outcome }) => outcome.anomaly?.name ?? [])).toEqual(missed);
    expect(verdict.points).toBeGreaterThanOrEqual(0.9 * verdict.maxPoints);
  },
);

/** This part teaches how long a proposer must wait before it starts another ballot. */
const pacedPart = "11.3";
const chapters = inject("tier") === "full" ? await listCoreChapters(projectRoot) : ["11-paxos"];

test.for(chapters)("the required parts of %s accept retries that back off", async (slug) => {
  const required = (await loadRubric(projectRoot, slug)).parts.filter(({ stretch }) => !stretch);
  const parts = required.map(({ part }) => part).filter((part) => part !== pacedPart);
  const verdicts = await gradeWrapped(grader, slug, { wrapper: "backoff", runs: 20, parts });
  expect(verdicts.flatMap(listMainFailures)).toEqual([]);
});

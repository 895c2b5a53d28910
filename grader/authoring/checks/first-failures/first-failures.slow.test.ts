/*
 * "Take the controls" must work wherever a verdict offers it, and be offered for most failures that involve a node. The
 * full tier tries every wrong answer of the cores, as a learner would. The others try a few, on their recorded tests.
 */
import { afterAll, beforeAll, describe, expect, inject, test } from "vitest";
import { readFailingTests } from "#authoring/failing-tests.ts";
import { listCoreChapters } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { Grader } from "#engine/runner/grader.ts";
import { findChapterSlug } from "#engine/runner/load-in-process.ts";
import type { FollowedFailure } from "./follow-task.ts";
import { followWrongAnswer, listCoreWrongAnswers } from "./follow-wrong-answers.ts";

const minOfferedShare = 0.85;
let grader: Grader;

beforeAll(async () => {
  grader = await Grader.open({ root: projectRoot });
});
afterAll(() => grader.close());

test.each([
  ["01.1", "values-in-memory"],
  ["04.2", "returns-first-response"],
  ["10.3", "commit-not-sent-after-restart"],
  ["12.1", "duplicate-request-denied"],
  ["13.4", "restore-releases-all-reads"],
])("the original moves reproduce the failure in %s of %s", async (part, name) => {
  const slug = findChapterSlug(part.slice(0, 2));
  const variant = (await listCoreWrongAnswers(projectRoot, slug)).find((each) => each.name === name)!;
  const result = await followWrongAnswer(
    grader,
    variant,
    readFailingTests(projectRoot, slug).get(variant.name),
  );
  expect(result).toEqual({ involvesNode: true, isOffered: true });
});

describe.runIf(inject("tier") === "full")("the first failures of the cores' wrong answers", async () => {
  const allResults: FollowedFailure[] = [];

  test.each(await listCoreChapters(projectRoot))(
    "are reproduced wherever they can be taken over, in %s",
    { timeout: 3_600_000 },
    async (slug) => {
      const results: (FollowedFailure & { readonly name: string })[] = [];
      for (const variant of await listCoreWrongAnswers(projectRoot, slug))
        results.push({ name: variant.name, ...(await followWrongAnswer(grader, variant)) });
      allResults.push(...results);
      const { offered, withNode } = count(results);
      console.log(`${slug}: offered for ${offered} of the ${withNode} failures that involve a node`);
      expect(results.filter(({ problem }) => problem !== undefined)).toEqual([]);
    },
  );

  test("can mostly be taken over, if they involve a node", () => {
    const { offered, withNode } = count(allResults);
    expect(offered / withNode).toBeGreaterThanOrEqual(minOfferedShare);
  });
});

function count(results: readonly FollowedFailure[]) {
  return {
    offered: results.filter(({ isOffered }) => isOffered).length,
    withNode: results.filter(({ involvesNode }) => involvesNode).length,
  };
}

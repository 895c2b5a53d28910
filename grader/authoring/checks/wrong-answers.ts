/*
 * Every wrong answer must fail its part with the expected anomaly. To keep this fast, the tests share one grader, and
 * grade only that part, up to its first failure. `npm test` checks a sample, and `.ci/run` checks them all, along with
 * the hints. The full run adds a second base seed, because a bug that is caught by luck passes at home and fails in class.
 * It also shrinks each failure, and checks that the excerpt shows what the message names.
 */

import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { listChapters, listCoreChapters, loadRubric } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { Grader } from "#engine/runner/grader.ts";
import { defaultSeed } from "#engine/testkit/context/settings.ts";
import { listVariants, type Variant } from "#engine/variants/variants.ts";
import { catchWrongAnswer, checkFailureHints, checkVariant, type VariantResult } from "../check-variant.ts";
import { readFailingTests } from "../failing-tests.ts";
import { openTestCache } from "../test-run/test-cache.ts";

const coreChapters = await listCoreChapters(projectRoot);
const tier = inject("tier");
/** The quick tier checks the first wrong answer of each part, and then one in this many. */
const sampleStride = 25;

async function expectCaught(...args: Parameters<typeof catchWrongAnswer>): Promise<VariantResult> {
  const result = await catchWrongAnswer(...args);
  if (!result.isAsExpected)
    expect.fail(`With base seed ${args[2]}, ${result.problem}\n\n${result.failedTest}\n${result.message}`);
  return result;
}

function selectWrongAnswers(slug: string): Variant[] {
  const all = listVariants(projectRoot, slug).filter(({ kind }) => kind === "wrong");
  if (tier !== "quick") return all;
  return all.filter((variant) => {
    const ofPart = all.filter((other) => other.expect?.part === variant.expect?.part);
    return ofPart.indexOf(variant) % sampleStride === 0;
  });
}

/** Registers tests for every other chapter's wrong answers, so that two files can run them in parallel. */
export function testWrongAnswers(parity: 0 | 1): void {
  const cache = tier === "quick" ? openTestCache(projectRoot) : undefined;
  const options = { checksEvidence: tier === "full", cache };
  let grader: Grader;
  beforeAll(async () => {
    grader = await Grader.open({ root: projectRoot });
  });
  afterAll(() => grader.close());

  for (const slug of listChapters(projectRoot).filter((name) => Number.parseInt(name, 10) % 2 === parity)) {
    const wrongAnswers = selectWrongAnswers(slug);
    const failingTests = readFailingTests(projectRoot, slug);
    const results: VariantResult[] = [];

    test.each(wrongAnswers)("$slug/wrong/$name fails $expect.part", async (variant) => {
      // The full run takes the tests in order, so that the hints are compared with the failure that a learner sees first.
      const remembered = tier === "full" ? undefined : failingTests.get(variant.name);
      const result = await expectCaught(grader, variant, defaultSeed, remembered, options);
      // A short run can get past the test that stops a learner, and then its hint is that of another step.
      const isUsualTest = tier !== "full" || result.failedTest === failingTests.get(variant.name);
      results.push(isUsualTest ? result : await checkVariant(grader, variant, defaultSeed));
      expect(result.missingEvidence ?? [], result.message).toEqual([]);
      const otherSeed = inject("baseSeed") + 1 + (wrongAnswers.indexOf(variant) % 2);
      if (tier === "full") await expectCaught(grader, variant, otherSeed, result.failedTest);
    });

    if (tier !== "quick")
      test(`${slug}/hints.md matches the failures of the wrong answers`, async ({ skip }) => {
        skip(
          results.length < wrongAnswers.length,
          "some wrong answers were filtered out or failed their test",
        );
        expect(await checkFailureHints(projectRoot, slug, results)).toEqual([]);
      });
  }
}

/** Registers tests that every chapter has enough variants. */
export function testVariantCounts(): void {
  test.each(coreChapters)("every part of %s has a wrong answer in the sample", async (slug) => {
    const sampled = new Set(selectWrongAnswers(slug).map((variant) => variant.expect?.part));
    const { parts } = await loadRubric(projectRoot, slug);
    expect(parts.map(({ part }) => part).filter((part) => !sampled.has(part))).toEqual([]);
  });

  test.each(coreChapters)("%s has at least eight wrong answers and one alternative solution", (slug) => {
    const kinds = listVariants(projectRoot, slug).map(({ kind }) => kind);
    expect(kinds.filter((kind) => kind === "wrong").length).toBeGreaterThanOrEqual(8);
    expect(kinds).toContain("right");
  });
}

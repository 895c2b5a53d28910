/*
 * Every wrong answer must fail its part with the expected message. To keep this fast, the tests share one grader, and
 * grade only that part, up to its first failure. The full run repeats this under a second base seed, because a bug that
 * is caught by luck passes at home and fails in class.
 */

import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { listChapters } from "../../course/chapters.ts";
import { projectRoot } from "../../course/paths.ts";
import { Grader } from "../../runner/grader.ts";
import { defaultSeed } from "../../runner/worker/settings.ts";
import { listVariants } from "../../variants/variants.ts";
import { checkVariant } from "../check-variant.ts";

const shortRuns = 30;
const chapters = listChapters(projectRoot);
const wrongAnswers = chapters
  .flatMap((slug) => listVariants(projectRoot, slug))
  .filter(({ kind }) => kind === "wrong");

/** Registers tests for the even- or odd-numbered wrong answers, so that two files can run them in parallel. */
export function testWrongAnswers(parity: 0 | 1): void {
  let grader: Grader;
  beforeAll(async () => {
    grader = await Grader.open({ root: projectRoot });
  });
  afterAll(() => grader.close());

  test.each(wrongAnswers.filter((_, i) => i % 2 === parity))(
    "$slug/wrong/$name fails $expect.part",
    async (variant) => {
      for (const seed of inject("thorough") ? [defaultSeed, 1 + parity] : [defaultSeed]) {
        // A short grading tries a subset of the seeds of a normal one, so whatever it catches is caught by both.
        if ((await checkVariant(grader, variant, seed, shortRuns)).isAsExpected) continue;
        const { isAsExpected, problem, failedTest, message } = await checkVariant(grader, variant, seed);
        if (!isAsExpected) expect.fail(`With base seed ${seed}, ${problem}\n\n${failedTest}\n${message}`);
      }
    },
  );
}

/** Registers tests that every chapter has enough variants. */
export function testVariantCounts(): void {
  test.each(chapters)("%s has at least eight wrong answers and one alternative solution", (slug) => {
    const kinds = listVariants(projectRoot, slug).map(({ kind }) => kind);
    expect(kinds.filter((kind) => kind === "wrong").length).toBeGreaterThanOrEqual(8);
    expect(kinds).toContain("right");
  });
}

/*
 * Every wrong answer must fail its part with the expected message. To keep this fast, the tests share one grader, and
 * grade only that part, up to its first failure. The full run repeats this under a second base seed, because a bug that
 * is caught by luck passes at home and fails in class. The same failures show whether the hints still match.
 */

import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { findPart, listChapters, loadRubric } from "../../course/chapters.ts";
import { findFailureHint, findUnusedPhrases } from "../../course/hints.ts";
import { projectRoot } from "../../course/paths.ts";
import { Grader } from "../../runner/grader.ts";
import { defaultSeed } from "../../runner/worker/settings.ts";
import { listVariants } from "../../variants/variants.ts";
import { checkVariant } from "../check-variant.ts";

const shortRuns = 30;
const chapters = listChapters(projectRoot);
/** The share of a chapter's wrong answers that must get a hint about their failure. */
const minHintedShare = 0.8;

/** Registers tests for every other chapter's wrong answers, so that two files can run them in parallel. */
export function testWrongAnswers(parity: 0 | 1): void {
  let grader: Grader;
  beforeAll(async () => {
    grader = await Grader.open({ root: projectRoot });
  });
  afterAll(() => grader.close());

  for (const slug of chapters.filter((name) => Number.parseInt(name, 10) % 2 === parity)) {
    const wrongAnswers = listVariants(projectRoot, slug).filter(({ kind }) => kind === "wrong");
    const failures: { name: string; part: string; message: string }[] = [];

    test.each(wrongAnswers)("$slug/wrong/$name fails $expect.part", async (variant) => {
      const otherSeed = 1 + (wrongAnswers.indexOf(variant) % 2);
      for (const seed of inject("thorough") ? [defaultSeed, otherSeed] : [defaultSeed]) {
        // A short grading tries a subset of the seeds of a normal one, so whatever it catches is caught by both.
        const short = await checkVariant(grader, variant, seed, shortRuns);
        const { isAsExpected, problem, failedTest, message } = short.isAsExpected
          ? short
          : await checkVariant(grader, variant, seed);
        if (!isAsExpected) expect.fail(`With base seed ${seed}, ${problem}\n\n${failedTest}\n${message}`);
        if (seed === defaultSeed)
          failures.push({ name: variant.name, part: variant.expect?.part ?? "", message });
      }
    });

    test(`${slug}/hints.md matches the failures of the wrong answers`, async ({ skip }) => {
      skip(
        failures.length < wrongAnswers.length,
        "some wrong answers were filtered out or failed their test",
      );
      const rubric = await loadRubric(projectRoot, slug);
      expect(
        findUnusedPhrases(rubric.parts, failures),
        "phrases that select their hint for no failure",
      ).toEqual([]);
      const unhinted = failures.filter(
        ({ part, message }) => !findFailureHint(findPart(rubric, part), message),
      );
      const list = unhinted.map(({ name, message }) => `\n${name}: ${message}`).join("");
      expect(
        1 - unhinted.length / failures.length,
        `the share of failures with a hint. These have none:${list}\n`,
      ).toBeGreaterThanOrEqual(minHintedShare);
    });
  }
}

/** Registers tests that every chapter has enough variants. */
export function testVariantCounts(): void {
  test.each(chapters)("%s has at least eight wrong answers and one alternative solution", (slug) => {
    const kinds = listVariants(projectRoot, slug).map(({ kind }) => kind);
    expect(kinds.filter((kind) => kind === "wrong").length).toBeGreaterThanOrEqual(8);
    expect(kinds).toContain("right");
  });
}

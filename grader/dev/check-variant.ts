import { findPart, loadRubric } from "../course/chapters.ts";
import { findFailureHint, findUnusedPhrases } from "../course/hints.ts";
import type { GradeOptions, Grader } from "../runner/grader.ts";
import { type ChapterVerdict, formatTestMessage } from "../runner/score.ts";
import { defaultSeed } from "../runner/worker/settings.ts";
import { buildVariantOverlay, type Variant } from "../variants/variants.ts";
import type { CachingPool } from "./caching-pool.ts";

/** The result of grading one variant and comparing the verdict with its expectation. */
export interface VariantResult {
  readonly variant: Variant;
  /** Whether a wrong answer failed with its expected message, or an alternative solution passed. */
  readonly isAsExpected: boolean;
  /** The reason that the result is unexpected, or an empty string. */
  readonly problem: string;
  /** The message of the first failed test, or an empty string if no test failed. */
  readonly message: string;
  /** The title of the first failed test, or an empty string. */
  readonly failedTest: string;
  /** Whether a test failed because of the variant, even if the failure isn't the expected one. */
  readonly isCaught: boolean;
}

type VariantOptions = Pick<GradeOptions, "runs" | "onlyTest" | "parts">;

/**
 * Grades an alternative solution on every part, or a wrong answer on its own part up to the first failure.
 * Messages contain values that depend on the seed, so they are compared only under the default seed.
 */
export async function checkVariant(
  grader: Grader,
  variant: Variant,
  seed: number,
  options: VariantOptions = {},
): Promise<VariantResult> {
  const { slug, name, expect } = variant;
  const verdict = await grader.grade({
    chapter: slug,
    overlay: buildVariantOverlay(grader.root, slug, name),
    seed,
    ...options,
    ...(expect ? { parts: [expect.part], stopAtFirstFailure: true } : {}),
  });
  const failure = findFirstFailure(verdict);
  const problem = expect
    ? checkWrongAnswer(failure, { ...expect, message: seed === defaultSeed ? expect.message : "" })
    : failure
      ? `expected every test to pass, but it failed "${failure.failedTest}"`
      : "";
  return {
    variant,
    isAsExpected: problem === "",
    problem,
    message: failure?.message ?? "",
    failedTest: failure?.failedTest ?? "",
    isCaught: failure?.isGraderError === false,
  };
}

const shortRuns = 30;

/**
 * Grades a wrong answer until it fails as expected, starting with `likelyTest`, if there is one. Each shortcut runs a
 * subset of the tests and seeds of a normal grading, so whatever it catches is caught by both.
 */
export async function catchWrongAnswer(
  grader: Grader,
  variant: Variant,
  seed: number,
  likelyTest: string | undefined,
): Promise<VariantResult> {
  const short = { runs: shortRuns };
  const shortcuts =
    likelyTest === undefined ? [short] : [{ ...short, onlyTest: likelyTest }, { onlyTest: likelyTest }];
  for (const options of shortcuts) {
    const result = await checkVariant(grader, variant, seed, options);
    if (result.isAsExpected) return result;
  }
  return await checkVariant(grader, variant, seed);
}

/**
 * Grades an alternative solution. Most change only one file, so this skips the parts that have already passed in `pool`,
 * which must be the grader's, with identical code. It is a problem if that leaves no part, since then no test reaches the change.
 */
export async function checkAlternative(
  grader: Grader,
  pool: CachingPool,
  variant: Variant,
  seed: number,
  options: Pick<GradeOptions, "runs"> = {},
): Promise<VariantResult> {
  const { slug, name } = variant;
  const submission = await grader.compile(slug, buildVariantOverlay(grader.root, slug, name));
  const allParts = (await loadRubric(grader.root, slug)).parts.map(({ part }) => part);
  const parts = allParts.filter((part) => !pool.hasPassed(part, submission, seed));
  if (parts.length > 0) return await checkVariant(grader, variant, seed, { ...options, parts });
  const problem = "no test reaches the code that it changes";
  return { variant, isAsExpected: false, problem, message: "", failedTest: "", isCaught: false };
}

/** The share of a chapter's wrong answers that must get a hint about their failure. */
const minHintedShare = 0.8;

/** Compares a chapter's hints.md with the results of all of its wrong answers, and returns the problems. */
export async function checkFailureHints(
  root: string,
  slug: string,
  results: readonly VariantResult[],
): Promise<string[]> {
  const rubric = await loadRubric(root, slug);
  const failures = results.map(({ variant, message }) => ({
    name: variant.name,
    part: variant.expect?.part ?? "",
    message,
  }));
  const problems = findUnusedPhrases(rubric.parts, failures).map(
    (phrase) => `${slug}/hints.md: the phrase "${phrase}" selects its hint for no wrong answer.`,
  );
  const unhinted = failures.filter(({ part, message }) => !findFailureHint(findPart(rubric, part), message));
  if (unhinted.length > (1 - minHintedShare) * failures.length) {
    const list = unhinted.map(({ name, message }) => `\n  ${name}: ${message}`).join("");
    problems.push(
      `${slug}/hints.md must cover ${100 * minHintedShare}% of the wrong answers. These have no hint:${list}`,
    );
  }
  return problems;
}

/** The first test that a submission failed. */
export interface FirstFailure {
  readonly failedTest: string;
  readonly message: string;
  /** Whether the test failed because of the grader, and not because of the submission. */
  readonly isGraderError: boolean;
}

/** Returns the first failed test. Real failures take priority within a part, since stopping early leaves errors. */
export function findFirstFailure(verdict: ChapterVerdict): FirstFailure | undefined {
  for (const part of verdict.parts) {
    const failed = part.tests.find((test) => test.status === "failed" || test.status === "not-started");
    const failure = failed ?? part.tests.find((test) => test.status === "error");
    if (failure)
      return {
        failedTest: failure.name,
        message: formatTestMessage(failure),
        isGraderError: failure.status === "error",
      };
  }
  return undefined;
}

function checkWrongAnswer(
  failure: FirstFailure | undefined,
  { part, message }: { part: string; message: string },
): string {
  if (!failure) return `expected part ${part} to fail, but it passed`;
  if (failure.isGraderError) return `part ${part} could not be graded: ${failure.message}`;
  return failure.message.includes(message) ? "" : `expected the message to contain "${message}"`;
}

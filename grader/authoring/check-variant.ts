import { findPart, loadRubric } from "#engine/course/chapters.ts";
import { findUnusedHints, listPossibleHints } from "#engine/course/hints.ts";
import { isChallenge, minorTestsHeading } from "#engine/course/rubric.ts";
import { commonAnomalies, isMinorRule } from "#engine/course/rules.ts";
import type { GradeOptions, Grader } from "#engine/runner/grader.ts";
import { type ChapterVerdict, formatTestMessage, isSafetyViolation } from "#engine/runner/score.ts";
import { defaultSeed } from "#engine/testkit/context/settings.ts";
import { buildVariantOverlay, type Variant } from "#engine/variants/variants.ts";
import type { Rule, RuleClass } from "#lib/sim";
import { checkEvidence } from "./missing-evidence.ts";
import type { PassedParts } from "./passed-parts.ts";

/** The result of grading one variant and comparing the verdict with its expectation. */
export interface VariantResult {
  readonly variant: Variant;
  /** Whether a wrong answer failed with its expected anomaly, or an alternative solution passed. */
  readonly isAsExpected: boolean;
  /** The reason that the result is unexpected, or an empty string. */
  readonly problem: string;
  /** The message of the first failed test, or an empty string if no test failed. */
  readonly message: string;
  /** The title of the first failed test, or an empty string. */
  readonly failedTest: string;
  /** The name of the first failed test's anomaly, or an empty string. */
  readonly anomalyName: string;
  /** The class of the rule that the first failed test found violated, if there is one. */
  readonly ruleClass?: RuleClass | undefined;
  /** Whether a wrong answer failed a suitable test, even if the anomaly isn't the expected one. */
  readonly isCaught: boolean;
  /** The evidence that the printed failure lacks, if `checksEvidence` asked for that. */
  readonly missingEvidence?: readonly string[];
  /** What hints can need of the failing run. It also takes `checksEvidence`. */
  readonly occurrences?: readonly string[];
}

interface VariantOptions extends Pick<GradeOptions, "runs" | "onlyTest" | "parts" | "compiled" | "cache"> {
  /** Also shrinks the failure of a wrong answer that fails as expected, and compares its message with its excerpt. */
  readonly checksEvidence?: boolean;
}

/**
 * Grades an alternative solution on every part, or a wrong answer on its own part up to the first failure.
 * A bug may show up differently under another seed, so the anomaly is compared only under the default one.
 */
export async function checkVariant(
  grader: Grader,
  variant: Variant,
  seed: number,
  { checksEvidence, ...options }: VariantOptions = {},
): Promise<VariantResult> {
  const { slug, name, expect } = variant;
  const overlay = buildVariantOverlay(grader.root, slug, name);
  const verdict = await grader.grade({
    chapter: slug,
    overlay,
    seed,
    ...options,
    ...(expect ? { parts: [expect.part], stopAtFirstFailure: true } : {}),
  });
  const result = judgeVariant(variant, seed, findFirstFailure(verdict));
  const [part] = verdict.parts;
  if (!checksEvidence || !part || !result.isAsExpected) return result;
  const submission = { slug, overlay, seed, cache: options.cache };
  return { ...result, ...(await checkEvidence(grader, part, submission)) };
}

function judgeVariant(variant: Variant, seed: number, failure: FirstFailure | undefined): VariantResult {
  const { expect } = variant;
  const uncaught = expect && explainUncaught(failure, expect.part);
  const isOtherAnomaly = seed === defaultSeed && failure?.anomalyName !== expect?.anomalyName;
  const problem = expect
    ? (uncaught ?? (isOtherAnomaly ? `expected "${expect.anomalyName}", got "${failure?.anomalyName}"` : ""))
    : failure
      ? `expected every test to pass, but it failed "${failure.failedTest}"`
      : "";
  return {
    variant,
    isAsExpected: problem === "",
    problem,
    message: failure?.message ?? "",
    failedTest: failure?.failedTest ?? "",
    anomalyName: failure?.anomalyName ?? "",
    ruleClass: failure?.ruleClass,
    isCaught: failure !== undefined && uncaught === undefined,
  };
}

const shortRun = { runs: 30 };

/**
 * Grades a wrong answer until it fails as expected, starting with `likelyTest`, if there is one. Each shortcut runs a
 * subset of the tests and seeds of a normal grading, so whatever it catches is caught by both.
 */
export async function catchWrongAnswer(
  grader: Grader,
  variant: Variant,
  seed: number,
  likelyTest: string | undefined,
  shared: Pick<VariantOptions, "checksEvidence" | "cache"> = {},
): Promise<VariantResult> {
  const shortcuts =
    likelyTest === undefined ? [shortRun] : [{ ...shortRun, onlyTest: likelyTest }, { onlyTest: likelyTest }];
  for (const options of shortcuts) {
    const result = await checkVariant(grader, variant, seed, { ...options, ...shared });
    if (result.isAsExpected) return result;
  }
  return await checkVariant(grader, variant, seed, shared);
}

/**
 * Returns the base seeds under which a wrong answer gets off more lightly than under another: no test finds it unsafe
 * if `isUnsafe`, and otherwise it passes. A student with that bug would get one verdict at home and another in class.
 */
export async function findLuckySeeds(
  grader: Grader,
  { variant: { slug, name, expect }, failedTest, ruleClass }: VariantResult,
  seeds: readonly number[],
): Promise<{ lucky: number[]; isUnsafe: boolean }> {
  const overlay = buildVariantOverlay(grader.root, slug, name);
  const submission = {
    chapter: slug,
    overlay,
    compiled: await grader.compile(slug, overlay),
    parts: [expect?.part ?? ""],
  };
  const grade = async (options: Partial<GradeOptions>) =>
    (await grader.grade({ ...submission, ...options })).parts.flatMap(({ tests }) => tests);
  let unsafeTest = ruleClass === "safety" ? failedTest : undefined;
  const unnoticed: number[] = [];
  const passed: number[] = [];
  for (const seed of seeds) {
    if (unsafeTest && (await grade({ seed, onlyTest: unsafeTest })).some(isSafetyViolation)) continue;
    // The first failure may be a lesser one, so only the whole part shows whether any test finds it unsafe.
    const tests = await grade({ seed });
    const violation = tests.find(isSafetyViolation);
    if (violation) unsafeTest = violation.name;
    else unnoticed.push(seed);
    if (!tests.some(({ status }) => status === "failed")) passed.push(seed);
  }
  return unsafeTest ? { lucky: unnoticed, isUnsafe: true } : { lucky: passed, isUnsafe: false };
}

/**
 * Grades an alternative solution. Most change only one file, so this skips the parts that have already passed
 * with identical code. It is a problem if that leaves no part of the chapter, since then no test reaches the change.
 */
export async function checkAlternative(
  grader: Grader,
  passed: PassedParts,
  variant: Variant,
  seed: number,
  options: Pick<GradeOptions, "parts" | "cache"> = {},
): Promise<VariantResult> {
  const { slug, name } = variant;
  const overlay = buildVariantOverlay(grader.root, slug, name);
  const submission = await grader.compile(slug, overlay);
  // Like a learner, an alternative may leave a stretch part out.
  const allParts = (await loadRubric(grader.root, slug)).parts
    .filter(({ part, stretch }) => !stretch || submission.todos.every((call) => call.part !== part))
    .map(({ part }) => part);
  const parts = allParts.filter(
    (part) => (options.parts?.includes(part) ?? true) && !passed.has(part, submission, seed),
  );
  if (parts.length > 0) {
    const verdict = await passed.grade(grader, {
      ...options,
      chapter: slug,
      overlay,
      compiled: submission,
      seed,
      parts,
    });
    return judgeVariant(variant, seed, findFirstFailure(verdict));
  }
  const result = judgeVariant(variant, seed, undefined);
  return options.parts
    ? result
    : { ...result, isAsExpected: false, problem: "no test reaches the code that it changes" };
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
  const failures = results.map(({ variant, anomalyName, failedTest, occurrences }) => {
    const { part, tests, headings } = findPart(rubric, variant.expect?.part ?? "");
    return {
      name: variant.name,
      part,
      anomalyName,
      occurrences,
      heading: headings?.[tests.indexOf(failedTest)],
    };
  });
  const problems = findUnusedHints(rubric.parts, failures).map(
    (text) =>
      `${slug}/hints.md: no wrong answer gets the hint "${text}". ` +
      "If it is about a step, add PART/STEP to its heading. If it has needs, one run must have them all.",
  );
  const unhinted = failures.filter(
    (failure) => listPossibleHints(findPart(rubric, failure.part), failure).length === 0,
  );
  if (!rubric.isLocal && unhinted.length > (1 - minHintedShare) * failures.length) {
    const list = unhinted
      .map(
        ({ name, part, anomalyName, heading }) =>
          `\n  ${part} ${name}: ${anomalyName}${heading ? `, in "${heading}"` : ""}`,
      )
      .join("");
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
  /** The name of the anomaly. A test that hung, crashed its worker or reached a `todo` has none, and gets "No result". */
  readonly anomalyName: string;
  readonly ruleClass: RuleClass | undefined;
  /** The cost or convention that was violated, if the test is worth more than such a violation may cost. */
  readonly overchargedRule: Rule | undefined;
  /** Whether it is a safety violation that only a test of costs found, so that the code earns the quarter for finishing. */
  readonly isUndercharged: boolean;
  /** Whether the test failed because of the grader, and not because of the submission. */
  readonly isGraderError: boolean;
}

/** Returns the first failed test. Real failures take priority within a part, since stopping early leaves errors. */
export function findFirstFailure(verdict: ChapterVerdict): FirstFailure | undefined {
  for (const part of verdict.parts) {
    const failed = part.tests.find((test) => test.status === "failed" || test.status === "not-started");
    const failure = failed ?? part.tests.find((test) => test.status === "error");
    if (!failure) continue;
    const { anomaly } = failure.outcome;
    const { headings, teaches } = part.rubric;
    const isMinorTest = headings?.[part.tests.indexOf(failure)] === minorTestsHeading;
    // The budget of a challenge is always the subject of its part.
    const isAllowed = (rule: Rule) =>
      !isMinorRule(rule) ||
      isMinorTest ||
      anomaly?.name === commonAnomalies.overBudget.name ||
      teaches?.includes(rule.id);
    return {
      failedTest: failure.name,
      message: formatTestMessage(failure),
      anomalyName: anomaly?.name ?? "No result",
      ruleClass: anomaly?.rule.class,
      overchargedRule: anomaly && !isAllowed(anomaly.rule) ? anomaly.rule : undefined,
      isUndercharged: isMinorTest && isSafetyViolation(failure) && !isChallenge(part.rubric),
      isGraderError: failure.status === "error",
    };
  }
  return undefined;
}

/** Says why a failure doesn't count as catching a wrong answer, or returns undefined if it does. */
function explainUncaught(failure: FirstFailure | undefined, part: string): string | undefined {
  if (!failure) return `expected part ${part} to fail, but it passed`;
  if (failure.isGraderError) return `part ${part} could not be graded: ${failure.message}`;
  if (failure.isUndercharged)
    return `it violates safety, so a test outside "${minorTestsHeading}" must catch it`;
  const rule = failure.overchargedRule;
  return rule && `${rule.id} is a ${rule.class}, so only a test under "${minorTestsHeading}" may check it`;
}

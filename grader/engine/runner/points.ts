/*
 * Turns the results of a part's tests into points.
 *
 * Three quarters of the points are shared among the tests, and the last quarter is for passing every test outside "Costs
 * and conventions". A test under that heading may find a broken guarantee by accident, and that costs the last quarter too.
 * Otherwise it doesn't matter how a test failed, because a run ends at its first failure, which may hide a worse one.
 *
 * A challenge is a design problem, in which passing the tests of the guarantees may take no work at all, and coming close
 * to a budget may take a lot. Its points are therefore a product:
 *
 *     points = maximum × guarantees that hold × (1 + budget credit) / 2
 *
 * If the guarantees are inherited, the last factor is just the budget credit. A safety violation halves the product, so
 * an unsafe design earns less than a correct one with half of the credit.
 */
import type { Anomaly } from "#lib/sim";
import {
  isBudgetTest,
  isChallenge,
  minorTestsHeading,
  type PartRubric,
  splitPoints,
} from "../course/rubric.ts";
import { isMinorRule } from "../course/rules.ts";

/** Everything that a part's points depend on. */
export interface PointsBasis {
  /** For each test, in rubric order, whether it passed. */
  readonly passed: readonly boolean[];
  /** The anomalies that the failed tests found. */
  readonly anomalies?: readonly (Pick<Anomaly, "rule"> | undefined)[];
  /** For a challenge, the mean credit of its budget tests, in whole percent. */
  readonly budgetPercent?: number | undefined;
  /** For a challenge, whether a test found a safety violation. */
  readonly isUnsafe?: boolean;
}

/** Returns a part's points in hundredths, rounded down. */
export function computePoints(rubric: PartRubric, basis: PointsBasis): number {
  if (isChallenge(rubric)) return computeChallengePoints(rubric, basis);
  const { passed, anomalies = [] } = basis;
  const isFinished =
    rubric.tests.every((_, i) => passed[i] || rubric.headings?.[i] === minorTestsHeading) &&
    !anomalies.some(breaksGuarantee);
  const forFinishing = isFinished ? Math.round(rubric.points * 100) : 0;
  return roundDown((3 * sumPassed(splitPoints(rubric), passed) + forFinishing) / 4);
}

/** An exception or a flood in a test of conventions says nothing about the contract, so implicit rules don't count. */
export function breaksGuarantee(anomaly: Pick<Anomaly, "rule"> | undefined): boolean {
  return anomaly !== undefined && !isMinorRule(anomaly.rule) && !anomaly.rule.isImplicit;
}

function computeChallengePoints(rubric: PartRubric, basis: PointsBasis): number {
  const { passed, budgetPercent = 0, isUnsafe } = basis;
  const { points, tests, headings = [] } = rubric;
  // Leaving the budgets out of the split keeps the costs and conventions at a tenth.
  const isScored = (_: unknown, index: number) => !isBudgetTest(rubric, index);
  const weights = splitPoints({ points, tests: tests.filter(isScored), headings: headings.filter(isScored) });
  const percent = rubric.inheritsGuarantees ? budgetPercent : (100 + budgetPercent) / 2;
  return roundDown((sumPassed(weights, passed.filter(isScored)) * percent) / (isUnsafe ? 200 : 100));
}

/** In floating point, weights such as sevenths can add up to a hair less than a whole number. */
function roundDown(hundredths: number): number {
  return Math.floor(hundredths + 1e-6);
}

function sumPassed(weights: readonly number[], passed: readonly boolean[]): number {
  return weights.reduce((total, weight, index) => total + (passed[index] ? weight : 0), 0);
}

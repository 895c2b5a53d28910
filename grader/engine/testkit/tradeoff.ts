import { commonAnomalies } from "../course/rules.ts";
import { setTestPlot } from "../runner/worker/test-notes.ts";
import {
  type CostBudget,
  formatCost,
  type Tradeoff,
  type TradeoffPoint,
} from "../runner/worker/tradeoff-plot.ts";
import { AssertionFailure } from "./assert.ts";

/**
 * Plots the submission's two costs next to those of the reference designs, and asserts that both are within budget. The
 * plot becomes part of the test's outcome whether the test passes or fails. Costs are rounded to two decimal places.
 *
 * @throws AssertionFailure if a cost is over budget. Its anomaly is "Over budget".
 * @throws Error if a cost is negative or not finite, or the test already has a plot. Both are bugs in the suite.
 * @example
 * checkTradeoff(
 *   {
 *     x: { label: "messages per write", unit: "", budget: 12, scale: "log" },
 *     y: { label: "median latency", unit: "ms", budget: 80 },
 *     references: [{ name: "Design A", kind: "correct", variant: "solution", x: 6.5, y: 41 }],
 *   },
 *   { x: messageCount / writeCount, y: medianMs },
 * );
 */
export function checkTradeoff(tradeoff: Tradeoff, costs: TradeoffPoint): void {
  const measured = { x: roundCost(tradeoff.x, costs.x), y: roundCost(tradeoff.y, costs.y) };
  setTestPlot({ ...tradeoff, measured });
  assertNoExcess([...describeExcess(tradeoff.x, measured.x), ...describeExcess(tradeoff.y, measured.y)]);
}

/**
 * Asserts a budget that isn't an axis of the plot. Call it after {@link checkTradeoff}, so that a failure keeps the plot.
 *
 * @throws AssertionFailure if the cost is over budget. Its anomaly is "Over budget".
 * @example
 * assertWithinBudget({ label: "traffic per write", unit: "bytes", budget: 2000 }, byteCount / writeCount);
 */
export function assertWithinBudget(budget: CostBudget, cost: number): void {
  assertNoExcess(describeExcess(budget, roundCost(budget, cost)));
}

function assertNoExcess(excesses: readonly string[]): void {
  if (excesses.length > 0)
    throw new AssertionFailure(commonAnomalies.overBudget, `Over budget on ${excesses.join(", and on ")}`);
}

function describeExcess({ label, unit, budget }: CostBudget, cost: number): string[] {
  if (cost <= budget) return [];
  return [`${label}: expected at most ${formatCost(budget, unit)}, got ${formatCost(cost, unit)}`];
}

function roundCost({ label }: CostBudget, cost: number): number {
  if (!Number.isFinite(cost) || cost < 0)
    throw new Error(
      `The suite measured ${cost} for ${label}. Assert that operations completed before computing a cost`,
    );
  return Math.round(cost * 100) / 100;
}

/* Puts a part's costs into words, for the terminal and the book. */
import type { CostFigureId } from "#lib/nemesis";
import { formatNumber, pluralize } from "#lib/text";
import type { SavedFigures } from "../progress/record.ts";
import { getFigureId, limitMs, type MeasuredCosts, overloadMs } from "./cost-figures.ts";

/** Says why a part that passes has no figures. */
export function describeCostProblem(problem: string): string {
  return `The pass stands, but its costs couldn't be measured. ${problem}`;
}

export function labelFigure(id: CostFigureId, { busyPerSecond = 0 }: MeasuredCosts): string {
  const rate = formatFigure("capacity.perSecond", busyPerSecond);
  return {
    "alone.messages": "Messages when quiet",
    "alone.syncs": "Syncs when quiet",
    "alone.latencyMs": "Latency when quiet",
    "capacity.perSecond": `Capacity (99% within ${limitMs} ms)`,
    "busy.syncs": `Syncs at ${rate}`,
    "busy.p99Ms": `99th percentile at ${rate}`,
    "slow.p99Ms": "99th percentile, one replica slow",
    "failover.latencyMs": "Time to fail over",
  }[id];
}

/** Formats a value with its unit. It rounds up, so that a figure that misses a target never seems to meet it. */
export function formatFigure(id: CostFigureId, value: number): string {
  if (id === "busy.p99Ms" && value >= overloadMs) return "overloaded";
  const unit = id.endsWith("Ms") ? " ms" : id === "capacity.perSecond" ? "/s" : "";
  return formatNumber(Math.ceil(value * 10) / 10) + unit;
}

/** Returns a row for each figure. */
export function listCostRows(costs: MeasuredCosts) {
  return costs.figures.map((figure) => {
    const id = getFigureId(figure);
    const label = labelFigure(id, costs);
    return { id, figure, label, yours: formatFigure(id, figure.yours), ours: formatFigure(id, figure.ours) };
  });
}

/** Says what a target asks for. */
export function describeLimits({ limits }: MeasuredCosts["targets"][number], costs: MeasuredCosts): string {
  const sentences = (Object.entries(limits) as [CostFigureId, number][]).map(
    ([id, limit]) =>
      `${labelFigure(id, costs)}: at ${id === "capacity.perSecond" ? "least" : "most"} ${formatFigure(id, limit)}.`,
  );
  return sentences.join(" ");
}

/** Sums up the figures that are on record for some code, as in "4.8 ms, 300/s, 1 target". */
export function summarizeFigures({ values, reachedCount }: SavedFigures): string {
  const ids = (["alone.latencyMs", "capacity.perSecond"] as const).filter((id) => id in values);
  const targets = reachedCount === undefined ? [] : [pluralize(reachedCount, "target")];
  return [...ids.map((id) => formatFigure(id, values[id] as number)), ...targets].join(", ");
}

/** Says how many targets have been reached. */
export function describeProgress({ targets, skippedReplica }: MeasuredCosts): string {
  if (skippedReplica) return `No target counts, because ${skippedReplica} never syncs a lone request's data.`;
  return `${targets.filter(({ isReached }) => isReached).length} of ${targets.length} targets reached.`;
}

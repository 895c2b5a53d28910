/* Puts a part's costs into words, for the terminal and the book. */
import type { CostFigureId } from "#lib/nemesis";
import { formatNumber, pluralize } from "#lib/text";
import type { SavedFigures } from "../progress/record.ts";
import {
  type CostProblem,
  type CostProfile,
  getFigureId,
  limitMs,
  type MeasuredCosts,
  openFigureId,
  overloadMs,
  type TimedActivity,
} from "./cost-figures.ts";

/** A node that is busy for less of each second than this is no bottleneck. */
const minBottleneckMs = 800;

/** Says why a part that passes has no figures. */
export function describeCostProblem({ problem, violation }: CostProblem): string {
  return violation
    ? `The points stand, but this measurement doesn't count, because the code broke a rule during it. ${problem}`
    : `The pass stands, but its costs couldn't be measured. ${problem}`;
}

const formatRate = (perSecond: number) => formatFigure("capacity.perSecond", perSecond);

/** Sets an open problem's figure beside our best. */
export function describeOpenResult(perSecond: number, bestPerSecond: number): string {
  return `Under this load, your capacity is ${formatRate(perSecond)}, and our best is ${formatRate(bestPerSecond)}.`;
}

/** Formats a time in every second as a share of it. */
export const formatShare = (ms: number): string => `${Math.round(ms / 10)}%`;

/** Formats the size of a node's batches. */
export function formatBatch(requestsPerSync: number): string {
  const size = Number(requestsPerSync.toPrecision(2));
  return `${formatNumber(size)} ${size === 1 ? "request" : "requests"} a sync`;
}

/** Names one of a node's activities. */
export const labelActivity = ({ kind, name }: TimedActivity): string => (kind === "sync" ? "syncs" : name);

/** Names a stage of a lone request. */
export const labelStage = ({ kind, name }: TimedActivity): string =>
  kind === "message" ? name : `${kind} at ${name}`;

/** Names the bottleneck. */
export function describeBottleneck({ perSecond, nodes: [busiest] }: CostProfile): string {
  const rate = `At ${formatRate(perSecond)}`;
  const main = busiest?.activities[0];
  const idle = formatShare(1000 - (busiest?.busyMs ?? 0));
  if (!main || busiest.busyMs < minBottleneckMs)
    return `${rate}, every node is idle at least ${idle} of the time, so requests are waiting for something else.`;
  const share = formatShare((1000 * main.ms) / busiest.busyMs);
  return `${rate}, ${busiest.node} is busy ${formatShare(busiest.busyMs)} of the time, and ${share} of that is ${labelActivity(main)}.`;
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
  const open =
    openFigureId in values ? [`${formatRate(values[openFigureId] as number)} on the open problem`] : [];
  return [...ids.map((id) => formatFigure(id, values[id] as number)), ...targets, ...open].join(", ");
}

/** Says how many targets have been reached. */
export function describeProgress({ targets, skippedReplica, failingPart }: MeasuredCosts): string {
  if (failingPart)
    return `No target counts, because this code fails ${failingPart}. Grade that part to see why.`;
  if (skippedReplica) return `No target counts, because ${skippedReplica} never syncs a lone request's data.`;
  return `${targets.filter(({ isReached }) => isReached).length} of ${targets.length} targets reached.`;
}

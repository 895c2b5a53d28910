/* The conditions under which costs are measured, and the form of the result. */
import type { CostFigureId, CostTarget, WorkloadCosts } from "#lib/nemesis";
import type { NodeId, SourceLine } from "#lib/sim";

/** The times are those of one data center. Each is exact in binary, so their sums are too. */
export const costTimes = { delayMs: 1, syncMs: 2, handlingMs: 0.25 };

/** Messages take this much longer to reach a slow replica. The rate is low, so that queues add little. */
export const slowLoad = { delayMs: 20, perSecond: 50 };

/** In an open problem, each `bytesPerStep` of a message take another `stepMs` to handle, and a replica fails at each interval. */
export const openLoad = {
  bytesPerStep: 250,
  stepMs: 0.0625,
  firstOutageMs: 100,
  outageIntervalMs: 500,
  downMs: 200,
};

/** At the capacity, 99% of requests finish within this time. */
export const limitMs = 100;

/** A run at a high rate stops once its 99th percentile is certain to be above this, so a time above it is only a lower bound. */
export const overloadMs = 120;

/** The run behind a figure, and the place in it to look at. */
export interface MeasuredRun {
  readonly replay: string;
  /** The numbers of the first and the last event of one operation. */
  readonly events: readonly [first: number, last: number];
  /** The numbers of the events that the figure counts or, for a time, of the request and its reply. */
  readonly marked: readonly number[];
  /** The virtual time at which there is nothing more to look at. */
  readonly endMs: number;
}

/** One figure. Its load and its measure are the two halves of a `CostFigureId`. */
export interface CostFigure extends MeasuredRun {
  readonly load: string;
  readonly measure: string;
  readonly yours: number;
  readonly ours: number;
}

/** Something that takes time. */
export interface TimedActivity {
  readonly kind: "message" | "sync" | "timer";
  /** The type of the message, or else the node that syncs or waits. */
  readonly name: string;
  readonly ms: number;
  /** The line that syncs, or that sends the message, if the code was compiled to track its lines. */
  readonly source?: SourceLine | undefined;
}

/** What keeps a node busy in an average second, with the longest activity first. */
export interface NodeProfile {
  readonly node: NodeId;
  readonly busyMs: number;
  readonly activities: readonly TimedActivity[];
  /** The size of its batches, if it syncs at all. */
  readonly requestsPerSync?: number;
}

/** Where a design's time goes. */
export interface CostProfile {
  /** The first rate beyond the capacity, and the nodes at that rate, with the busiest first. */
  readonly perSecond: number;
  readonly nodes: readonly NodeProfile[];
  /** The seed of a lone request's run, and that request's critical path. */
  readonly seed: number;
  readonly stages: readonly TimedActivity[];
}

/** The capacity under an open problem's load, and where the time goes there. */
export type OpenResult = { readonly perSecond: number; readonly profile: CostProfile } | CostProblem;

/** The costs of a part that passes. */
export interface MeasuredCosts {
  /** A phrase that can follow "each". */
  readonly operation: string;
  /** A sentence about the cluster, or nothing. */
  readonly note: string;
  readonly busyPerSecond?: number | undefined;
  readonly figures: readonly CostFigure[];
  readonly profile: CostProfile;
  readonly curves: { readonly [whose in "yours" | "ours"]: WorkloadCosts["curve"] };
  readonly targets: readonly (CostTarget & { readonly isReached: boolean })[];
  /** It is present once every target is reached. Its `result` is measured separately, since that takes longer. */
  readonly openProblem?: Pick<CostTarget, "heading" | "file"> & {
    readonly bestPerSecond: number;
    readonly result?: OpenResult;
  };
  /** A replica that never synced the lone operation. Leaving work undone reaches no target. */
  readonly skippedReplica?: string | undefined;
  /** Another part that tests the same code, and fails. That rules out every target too. */
  readonly failingPart?: string;
}

/** The reason why a measurement has no result. */
export interface CostProblem {
  readonly problem: string;
  /** The run in which the code broke a guarantee, if that is the reason. */
  readonly violation?: Pick<MeasuredRun, "replay" | "endMs">;
}

/** A part's costs, or the reason why it has none. Neither affects its points. */
export type PartCosts = MeasuredCosts | CostProblem;

/** The name under which the record of progress keeps an open problem's figure. */
export const openFigureId = "open.perSecond";

/** Adds the result of the open problem to some costs. */
export function addOpenResult(costs: MeasuredCosts, result: OpenResult | undefined): MeasuredCosts {
  return costs.openProblem && result ? { ...costs, openProblem: { ...costs.openProblem, result } } : costs;
}

/** Returns what the record of progress keeps of a measurement. */
export function toSavedFigures({ figures, curves, targets, openProblem }: MeasuredCosts) {
  const values: { [id: string]: number } = Object.fromEntries(
    figures.map((figure) => [getFigureId(figure), figure.yours]),
  );
  if (openProblem?.result && "perSecond" in openProblem.result)
    values[openFigureId] = openProblem.result.perSecond;
  return {
    values,
    curve: curves.yours,
    ...(targets.length > 0 && { reachedCount: targets.filter(({ isReached }) => isReached).length }),
  };
}

export const getFigureId = ({ load, measure }: CostFigure) => `${load}.${measure}` as CostFigureId;

/* The conditions under which costs are measured, and the form of the result. */
import type { CostFigureId, CostTarget, WorkloadCosts } from "#lib/nemesis";

/** The times are those of one data center. Each is exact in binary, so their sums are too. */
export const costTimes = { delayMs: 1, syncMs: 2, handlingMs: 0.25 };

/** Messages take this much longer to reach a slow replica. The rate is low, so that queues add little. */
export const slowLoad = { delayMs: 20, perSecond: 50 };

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

/** The costs of a part that passes. */
export interface MeasuredCosts {
  /** A phrase that can follow "each". */
  readonly operation: string;
  /** Sentences about the times and the cluster. */
  readonly note: string;
  readonly busyPerSecond?: number | undefined;
  readonly figures: readonly CostFigure[];
  readonly curves: { readonly [whose in "yours" | "ours"]: WorkloadCosts["curve"] };
  readonly targets: readonly (CostTarget & { readonly isReached: boolean })[];
  /** A replica that never synced the lone operation. Leaving work undone reaches no target. */
  readonly skippedReplica?: string | undefined;
}

/** A part's costs, or the reason why it has none. Neither affects its points. */
export type PartCosts = MeasuredCosts | { readonly problem: string };

/** Returns what the record of progress keeps of a measurement. */
export function toSavedFigures({ figures, curves, targets }: MeasuredCosts) {
  return {
    values: Object.fromEntries(figures.map((figure) => [getFigureId(figure), figure.yours])),
    curve: curves.yours,
    ...(targets.length > 0 && { reachedCount: targets.filter(({ isReached }) => isReached).length }),
  };
}

export const getFigureId = ({ load, measure }: CostFigure) => `${load}.${measure}` as CostFigureId;

/* Measures a submission's costs on a part's workload, and sets them beside those of our solution. */

import {
  type CostFigure,
  type CostProfile,
  limitMs,
  type OpenResult,
  type PartCosts,
} from "#engine/report/cost-figures.ts";
import type { ScenariosModule } from "#engine/runner/worker/chapter-modules.ts";
import type { CostFigureId, CostWorkload, WorkloadCosts } from "#lib/nemesis";
import type { TraceRow } from "#lib/trace";
import { getPercentile } from "#support/percentile.ts";
import type { CostRequest, TimedOperation } from "./cost-run.ts";
import { findWork, locateOperation } from "./find-work.ts";
import { catchFailedRun, createRunner, type FinishedRun, type LoadRunner } from "./finished-run.ts";
import { guardTargets } from "./guard-targets.ts";
import { findCriticalPath, profileNodes } from "./profile.ts";

/** A heartbeat can get in a lone operation's way, and election timeouts are random, so these figures are medians. */
const seeds = { alone: [1, 2, 3, 4, 5], failover: [1, 2, 3, 4, 5, 6, 7, 8, 9] };
/** The rate doubles from here until it is too high, and then a binary search takes this many steps, or more for an open problem. */
const search = { firstPerSecond: 50, stepCount: 3, openStepCount: 5 };

/** A queue counts as growing if the median latency rises by this factor from the second quarter of a run to the last. */
const maxGrowth = 1.25;

/** A figure with its run, and the rows of that run that it counts, if it is a count. */
type Reading = readonly [id: CostFigureId, value: number, run: FinishedRun, counted?: readonly TraceRow[]];

/** Returns the first item that has the median value. That favors the seed of the runs under load, and so their leader. */
function findMedian<Item>(items: readonly Item[], getValue: (item: Item) => number): Item {
  const median = getPercentile(items.map(getValue), 50);
  return items.find((item) => getValue(item) === median) as Item;
}

function isFallingBehind({ operations, p99Ms }: FinishedRun): boolean {
  const inOrder = operations.toSorted((a, b) => a.startMs - b.startMs);
  const getLatency = ({ latencyMs }: TimedOperation) => latencyMs;
  const findQuarterMs = (i: number) =>
    findMedian(inOrder.slice((i * inOrder.length) / 4, ((i + 1) * inOrder.length) / 4), getLatency).latencyMs;
  return p99Ms > limitMs || findQuarterMs(3) > maxGrowth * findQuarterMs(1);
}

/** Returns a function that runs each rate only once, and the runs so far. */
function rememberRates(runLoad: LoadRunner) {
  const runsByRate = new Map<number, FinishedRun>();
  const runAt = (perSecond: number) => {
    if (!runsByRate.has(perSecond)) runsByRate.set(perSecond, runLoad({ kind: "at", perSecond }));
    return runsByRate.get(perSecond) as FinishedRun;
  };
  return { runAt, runsByRate };
}

/** Returns the highest rate that is served in time and can be sustained, and the next one that was tried. */
function findCapacity(
  runAt: (perSecond: number) => FinishedRun,
  runLoad: LoadRunner,
  stepCount = search.stepCount,
) {
  const canServe = (perSecond: number) => runAt(perSecond).p99Ms <= limitMs;
  let low = 0;
  let high = search.firstPerSecond;
  // This ends, because every request keeps its server busy for a moment.
  for (; canServe(high); high *= 2) low = high;
  for (let i = 0; i < stepCount; i++) {
    const middle = Math.round((low + high) / 2);
    if (canServe(middle)) low = middle;
    else high = middle;
  }
  const step = high - low;
  // Chance can hide a growing queue for a second, but even intervals can't. They may also be harder on a design than
  // random ones, and batches take time to reach their size, so only the longer run rules a rate out.
  const canSustain = (perSecond: number) =>
    (["steady", "sustained"] as const).some((kind) => !isFallingBehind(runLoad({ kind, perSecond })));
  while (low > 0 && !(canServe(low) && canSustain(low))) {
    high = low;
    low = Math.max(0, low - step);
  }
  return { capacity: low, excessRate: high };
}

function buildProfile(perSecond: number, loaded: FinishedRun, alone: FinishedRun): CostProfile {
  return { perSecond, nodes: profileNodes(loaded), seed: alone.seed, stages: findCriticalPath(alone) };
}

/** Repeats the two runs of a profile. With code that tracks its lines, which is slow, the result has their sources. */
export function repeatProfile(
  request: CostRequest & Pick<CostProfile, "perSecond" | "seed">,
  { workloads = {} }: ScenariosModule,
  submission: unknown,
) {
  const { perSecond, seed } = request;
  const runLoad = createRunner(request, workloads[request.workload] as CostWorkload<unknown>, submission);
  return catchFailedRun(() =>
    buildProfile(perSecond, runLoad({ kind: "at", perSecond }), runLoad({ kind: "alone" }, seed)),
  );
}

/** Measures the capacity under the load of a workload's open problem. */
export function measureOpenProblem(
  request: CostRequest,
  { workloads = {} }: ScenariosModule,
  submission: unknown,
): OpenResult {
  const workload = workloads[request.workload] as CostWorkload<unknown>;
  const runLoad = createRunner({ ...request, isOpenProblem: true }, workload, submission);
  return catchFailedRun(() => {
    const { runAt } = rememberRates(runLoad);
    const { capacity, excessRate } = findCapacity(runAt, runLoad, search.openStepCount);
    return {
      perSecond: capacity,
      profile: buildProfile(excessRate, runAt(excessRate), runLoad({ kind: "alone" })),
    };
  });
}

/** Runs a workload under each load. The seeds are fixed, so the result depends only on the submission. */
export function measureWorkload(request: CostRequest, workload: CostWorkload<unknown>, submission: unknown) {
  const { busy, server, replicas, isElection } = workload;
  const runLoad = createRunner(request, workload, submission);
  const { runAt, runsByRate } = rememberRates(runLoad);
  const samples = seeds.alone
    .map((seed) => runLoad({ kind: "alone" }, seed))
    .map((each) => ({ ...each, ...findWork(each.record(), each) }));
  const alone = findMedian(samples, ({ p99Ms }) => p99Ms);
  const { capacity, excessRate } = findCapacity(runAt, runLoad);
  const readings: Reading[] = [
    ...(["messages", "syncs"] as const).map((measure): Reading => {
      const median = findMedian(samples, (sample) => sample[measure].length);
      return [`alone.${measure}`, median[measure].length, median, median[measure]];
    }),
    ["alone.latencyMs", alone.p99Ms, alone],
    ["capacity.perSecond", capacity, runAt(capacity || search.firstPerSecond)],
  ];
  if (busy) {
    const loaded = runAt(busy.perSecond);
    const value = busy.measure === "syncs" ? loaded.syncCount / loaded.operations.length : loaded.p99Ms;
    readings.push([`busy.${busy.measure}`, value, loaded]);
  }
  if (replicas) {
    // A design could otherwise save messages only when it is quiet, and avoid the slow replica only when it is busy.
    const slowed = replicas
      .slice(isElection ? 1 : 0)
      .flatMap((_, i) => (["slow", "alone"] as const).map((kind) => runLoad({ kind, slowed: i + 1 })));
    const slowest = slowed.reduce((a, b) => (b.p99Ms > a.p99Ms ? b : a));
    readings.push(["slow.p99Ms", slowest.p99Ms, slowest]);
  }
  if (isElection) {
    const failovers = seeds.failover.map((seed) => runLoad({ kind: "failover" }, seed));
    const median = findMedian(failovers, ({ p99Ms }) => p99Ms);
    readings.push(["failover.latencyMs", median.p99Ms, median]);
  }
  const values: WorkloadCosts["values"] = Object.fromEntries(readings.map(([id, value]) => [id, value]));
  const curve = [[0, alone] as const, ...runsByRate]
    .map(([perSecond, { p99Ms }]) => ({ perSecond, latencyMs: p99Ms }))
    .sort((a, b) => a.perSecond - b.perSecond);
  const skippedReplica = replicas
    ?.concat(server ?? [])
    .find((id) => !alone.syncs.some(({ actor }) => actor === id));
  const profile = buildProfile(excessRate, runAt(excessRate), alone);
  return { values, curve, readings, skippedReplica, profile };
}

/** Returns a submission's figures with ours, and the targets that it reaches. It leaves out syncs if neither design has any. */
export async function measureCosts(
  request: CostRequest,
  chapter: ScenariosModule,
  submission: unknown,
): Promise<PartCosts> {
  const workload = chapter.workloads?.[request.workload];
  const ours = chapter.ourCosts?.[request.workload];
  if (!workload || !ours) return { problem: `This chapter has no workload "${request.workload}".` };
  const costs = catchFailedRun(() =>
    compareCosts(workload, measureWorkload(request, workload, submission), ours),
  );
  return await guardTargets(costs, request.slug, workload.requiredParts ?? [], submission as object);
}

function compareCosts(
  workload: CostWorkload<unknown>,
  { values, curve, readings, skippedReplica, profile }: ReturnType<typeof measureWorkload>,
  ours: WorkloadCosts,
): PartCosts {
  const { operation, busy, targets = [], openProblem } = workload;
  const hasSyncs = !workload.ignoresSyncs && Boolean(values["alone.syncs"] || ours.values["alone.syncs"]);
  const figures = readings
    .filter(([id]) => hasSyncs || id !== "alone.syncs")
    .map(([id, yours, finished, counted]): CostFigure => {
      const [load = "", measure = ""] = id.split(".");
      const place = locateOperation(finished.record, finished, counted);
      return { load, measure, yours, ours: ours.values[id] as number, replay: finished.replay, ...place };
    });
  const isMissed = ([id, limit]: [string, number]) => {
    const value = values[id as CostFigureId] as number;
    return id === "capacity.perSecond" ? value < limit : value > limit;
  };
  const next = skippedReplica ? 0 : targets.findIndex(({ limits }) => Object.entries(limits).some(isMissed));
  return {
    operation,
    note: workload.note ?? "",
    busyPerSecond: busy?.perSecond,
    figures,
    profile,
    curves: { yours: curve, ours: ours.curve },
    targets: targets.map((target, i) => ({ ...target, isReached: next < 0 || i < next })),
    ...(targets.length > 0 && { skippedReplica }),
    ...(openProblem &&
      next < 0 && {
        openProblem: {
          heading: openProblem.heading,
          file: openProblem.file,
          bestPerSecond: openProblem.bestPerSecond,
        },
      }),
  };
}

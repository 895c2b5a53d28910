/* Judges a search that found no failure: whether it could have found one, and what it did and didn't exercise. */

import type { FaultKind } from "#lib/nemesis";
import { formatNumber, joinWords, pluralize } from "#lib/text";
import { settleMs } from "./checks.ts";
import type { FuzzSearch } from "./fuzz-search.ts";
import { canStretch, canTear, getFaultsMs, getReachMs, scaleStep } from "./timing.ts";
import { assumedTimeoutMs } from "./timing-schedule.ts";

/** What a test that passed has exercised. */
export interface FuzzSummary {
  /** The number of runs. */
  readonly runs: number;
  /** The number of events in those runs. */
  readonly eventCount: number;
  /** The number of operations that completed or, without a workload, of messages that were delivered. */
  readonly completed: number;
  /** The number of times that each kind of fault occurred. */
  readonly faultCounts: ReadonlyMap<FaultKind, number>;
  /** What the test didn't exercise, although that may be as it should be, such as a timer that never fired. */
  readonly gaps: readonly string[];
  /** A description of a run in which the cluster no longer served requests after the faults, if there was one. */
  readonly hang: string | undefined;
  /** The summary as it was printed. */
  readonly text: string;
}

/** In fewer runs than this, a fault may be absent by chance. */
const minRunsForFaults = 20;
/** A promise of Paxos that isn't synced, or a ballot that is reused after a crash, shows in one of some hundreds of rushed runs. */
const thoroughRuns = 5000;
/** A situation that arose less often than this was barely tried, since a bug shows in only a few of its occurrences. */
const minTries = 20;
/** Overlaps on one node are also rare if they are less than this share of the completed operations. */
const minOverlapShare = 0.02;
/** The faults that can keep a node from hearing anything for as long as they last. */
const outageKinds: readonly FaultKind[] = ["partition", "one-way", "partial", "pause", "crash"];

/** Says why finding no failure proves nothing, or returns undefined if it does mean something. */
export function findWeakness(search: FuzzSearch): string | undefined {
  const { spec, coverage, schedule, runs, completed, faultCounts } = search;
  if (!spec.workload && completed === 0)
    return "No message was delivered. Add a workload, or have a node send something in onStart.";
  const timeoutMs = spec.timeoutMs * (spec.hasFixedTimeout ? 1 : schedule.longest.scale);
  const weakness = coverage.findWeakness(`within timeoutMs (${formatDuration(timeoutMs)})`);
  if (weakness) return weakness;
  // A slow cluster completes nothing in the unstretched runs, so one timing that suits it is enough.
  if (spec.workload && schedule.groups.every((group) => group.completed < Math.max(1, group.runs / 2)))
    return `Most runs completed no operation: the total is ${completed} in ${runs} runs. Raise timeoutMs, or make the faults milder.`;
  if (runs >= minRunsForFaults && spec.aim && !search.hasAimed)
    return "The aim never chose a fault. Check the types of the messages that it looks for, or remove it.";
  if (runs >= minRunsForFaults && spec.faults.length > 0 && faultCounts.size === 0)
    return "No fault occurred. List kinds that can affect these nodes, or say that there are none, with faults: [].";
  return findUnreachedTimeout(search);
}

/** Finds a timeout that the listed faults ought to trigger, but that none of them lasted long enough for. */
function findUnreachedTimeout(search: FuzzSearch): string | undefined {
  const { spec, timers, schedule } = search;
  if (!spec.faults.some((kind) => outageKinds.includes(kind))) return undefined;
  // Our own limit is no flaw of the test, so the summary only lists the timer.
  if (schedule.isAtLimit && canStretch(spec, schedule.longest.scale * scaleStep)) return undefined;
  const faultsMs = getFaultsMs(spec, schedule.longest.scale);
  const timer = timers.listUnfired().find(({ maxPostponedMs }) => maxPostponedMs >= faultsMs);
  if (!timer) return undefined;
  return (
    `${timer.label} waits for up to ${formatDuration(timer.maxPostponedMs)} and never fired, ` +
    `because the faults lasted for only ${formatDuration(faultsMs)}. ${adviseOnLongerFaults(search)}`
  );
}

function adviseOnLongerFaults({ spec, schedule }: FuzzSearch): string {
  if (!canStretch(spec, schedule.longest.scale * scaleStep)) {
    const fixed = [
      spec.hasFixedDuration && "faults.durationMs",
      spec.tuning.partitionMs && "faults.partitionMs",
    ];
    return `Remove ${joinWords(fixed.filter((name) => typeof name === "string"))}, so that the faults can stretch.`;
  }
  if (!schedule.isAtLimit) return "Allow more runs.";
  // The longest runs are too few to rely on.
  const reach = formatDuration(getReachMs(schedule.longest.scale / scaleStep));
  return `Longer runs would have too many events, so give the nodes timeouts of at most ${reach} in this test, or less frequent ticks.`;
}

/** Summarizes a search that has passed. */
export function summarize(
  search: FuzzSearch,
  hang: string | undefined,
  partialService: string | undefined,
): FuzzSummary {
  const { spec, runs, eventCount, completed, faultCounts, schedule, overlaps, tears } = search;
  const work = spec.workload
    ? `${formatNumber(completed)} of ${pluralize(search.issuedCount, "operation")} completed, ` +
      `and ${formatNumber(overlaps.count)} overlapped an earlier one, ${formatNumber(overlaps.sameNodeCount)} of them on the same node.`
    : `${pluralize(completed, "message was", "messages were")} delivered.`;
  const counts = [...new Set([...spec.faults, ...faultCounts.keys()])].map(
    (kind) => `${kind} ${formatNumber(faultCounts.get(kind) ?? 0)}`,
  );
  const { scale } = schedule.longest;
  const longRuns = schedule.groups.reduce((sum, group) => sum + (group.scale === scale ? group.runs : 0), 0);
  const gaps = listGaps(search);
  const warning = hang ?? partialService;
  const caveat = hang ? ", but the cluster got stuck" : ", but one type of request was no longer served";
  const lines = [
    `Passed ${pluralize(runs, "run")}${warning ? caveat : ""}. ${work}`,
    `Faults: ${counts.join(", ") || "none"}.`,
    ...(tears.isPossible
      ? [`${pluralize(tears.count, "crash", "crashes")} kept only some of a handler's writes.`]
      : []),
    ...(warning ? [warning] : describeRecovery(search)),
    ...(scale > 1
      ? [
          `Time was stretched up to ${formatNumber(scale)} times, ` +
            `for timeouts of ${formatDuration(getReachMs(scale))}, in ${pluralize(longRuns, "run")}.`,
        ]
      : []),
    ...describeLongWait(search),
    ...describeRushedRuns(search),
    ...search.coverage.reached.map(
      ({ name, runCount }) => `Reached in ${pluralize(runCount, "run")}: ${name}.`,
    ),
    ...(gaps.length > 0 ? ["Not exercised:", ...gaps.map((gap) => `  - ${gap}`)] : []),
  ];
  return { runs, eventCount, completed, faultCounts, gaps, hang, text: lines.join("\n") };
}

function describeRecovery({ spec, answeredRuns, unrecovered }: FuzzSearch): string[] {
  if (!spec.workload)
    return spec.eventually
      ? []
      : ["Recovery wasn't checked. To notice a cluster that gets stuck, add a workload or eventually."];
  const answered = `After the faults, new requests were answered in ${pluralize(answeredRuns, "run")}.`;
  if (!unrecovered.has("unsent")) return [answered];
  return [
    `${answered} The others may have been stuck: to find out, have the workload return inputs beyond maxOperations.`,
  ];
}

function describeLongWait({ spec, schedule, timers, patienceSeconds }: FuzzSearch): string[] {
  const waitMs = Math.max(settleMs * schedule.longest.scale, patienceSeconds * 1000);
  if (!spec.eventually || waitMs === settleMs) return [];
  const wait = `waited for up to ${formatDuration(waitMs)}, instead of ${formatDuration(settleMs)}`;
  if (patienceSeconds === 0) return [`For eventually, the stretched runs ${wait}.`];
  const longest = timers.records.find(({ maxSetMs }) => maxSetMs === timers.maxDelayMs);
  const suspect = longest ? ` ${longest.label} was set for ${formatDuration(longest.maxSetMs)}.` : "";
  return [
    `The cluster is slow: eventually became true only because the test ${wait}.${suspect} Is that intended?`,
  ];
}

function describeRushedRuns({ schedule, runs }: FuzzSearch): string[] {
  const rushed = schedule.groups.find(({ isRushed, isTearing }) => isRushed && !isTearing);
  if (!rushed || runs >= thoroughRuns) return [];
  const count = pluralize(rushed.runs, "run");
  return [
    `Only ${count} mixed races with quick restarts. For rare bugs of that kind, try { runs: ${thoroughRuns} }.`,
  ];
}

function listGaps(search: FuzzSearch): string[] {
  const { spec, timers, schedule, unservedClients, undecidedCount } = search;
  const reachMs = Math.max(getReachMs(schedule.longest.scale), spec.tuning.partitionMs ?? 0);
  const gaps = timers.listUnfired().map(({ label, maxSetMs }) => {
    const advice =
      maxSetMs > reachMs
        ? adviseOnLongerFaults(search)
        : "If it is a timeout, add or aim faults that hold up what it waits for. If it renews something, hold that for longer.";
    return `${label} never fired after ${formatDuration(maxSetMs)}. ${advice}`;
  });
  if (timers.isTimeUsed && reachMs < assumedTimeoutMs)
    gaps.push(
      `The faults suit timeouts of up to ${formatDuration(reachMs)}. Do yours take longer? ${adviseOnLongerFaults(search)}`,
    );
  if (unservedClients.size > 0)
    gaps.push(
      `No operation completed on ${joinWords([...unservedClients])}. If none should, list the other nodes in clients.`,
    );
  gaps.push(...describeRareOverlaps(search), ...describeRareTears(search));
  if (undecidedCount > 0)
    gaps.push(
      `${pluralize(undecidedCount, "history was", "histories were")} too hard to check. ${undecidedAdvice}`,
    );
  return [...gaps, ...search.coverage.listGaps()];
}

function describeRareOverlaps({ spec, overlaps, completed }: FuzzSearch): string[] {
  const { count, sameNodeCount } = overlaps;
  if (!spec.workload || sameNodeCount >= Math.max(minTries, completed * minOverlapShare)) return [];
  const finding =
    count === 0
      ? "No two operations overlapped, so no race between them was tried."
      : `Races inside a node were ${sameNodeCount === 0 ? "never" : "barely"} tried: ` +
        `${pluralize(sameNodeCount, "operation")} overlapped an earlier one on the same node.`;
  const advice =
    spec.maxOperations === 1
      ? "Raise maxOperations."
      : "A node that answers at once has no such race, but if the real one waits for I/O, make yours wait too. " +
        "Otherwise, allow more runs, or check that nodes answer requests that overlap.";
  return [`${finding} ${advice}`];
}

function describeRareTears({ spec, tears }: FuzzSearch): string[] {
  if (!tears.isPossible || tears.count >= minTries) return [];
  const advice = canTear(spec)
    ? "Allow more runs, or make the nodes write more often."
    : "Remove faults.rates.crash, so that crashes can be aimed between the writes.";
  return [
    `Torn writes were ${tears.count === 0 ? "never" : "barely"} tried: ` +
      `${pluralize(tears.count, "crash", "crashes")} kept only some of a handler's writes. ${advice}`,
  ];
}

/** The advice for a history that was too hard to check. */
export const undecidedAdvice = "Lower maxOperations, or give the model a partitionKey.";

function formatDuration(ms: number): string {
  return ms < 10_000
    ? `${formatNumber(Math.round(ms))} ms`
    : `${formatNumber(Math.floor(ms / 1000))} seconds`;
}

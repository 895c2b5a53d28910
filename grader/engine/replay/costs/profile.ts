/* Works out from a trace where the time goes: what keeps each node busy, and what a lone request waits for. */
import { costTimes, type NodeProfile, type TimedActivity } from "#engine/report/cost-figures.ts";
import { type EffectSource, getTypeName, jsonEquals, type NodeId, type SourceLine } from "#lib/sim";
import type { Trace, TraceRow } from "#lib/trace";
import type { TimedOperation } from "./cost-run.ts";
import type { FinishedRun } from "./finished-run.ts";

/** A time for which a sync or a message keeps a node busy. */
interface BusySpan {
  readonly row: TraceRow;
  readonly startMs: number;
  readonly endMs: number;
}

/** Repeats the simulator's account of when each node is busy. It also returns when each message left its sender. */
function listBusySpans(trace: Trace, { nodes, scenario: { syncMs = 0, handlingMs = 0 } }: FinishedRun) {
  const spans = new Map<NodeId, BusySpan[]>(nodes.map((id) => [id, []]));
  const departures = new Map<number, number>();
  for (const row of trace.rows()) {
    const own = spans.get(row.actor);
    const startMs = Math.max(row.ms, own?.at(-1)?.endMs ?? 0);
    if (row.kind === "send") departures.set(row.number, startMs);
    if (row.kind === "sync" && syncMs > 0) own?.push({ row, startMs, endMs: startMs + syncMs });
    if (row.kind !== "message" || row.peer === row.actor) continue;
    const ms = typeof handlingMs === "number" ? handlingMs : handlingMs(row.payload);
    own?.push({ row, startMs, endMs: startMs + ms });
  }
  return { spans, departures };
}

const listFrames = ({ file, line, callers }: EffectSource): SourceLine[] => [{ file, line }, ...callers];
const nameFrame = ({ file, line }: SourceLine) => `${file}:${line}`;

/**
 * Returns a function that describes a sync or a delivery. If the code tracks its lines, that includes the one that synced or
 * sent. A helper that sends messages of several types says little, so its caller is taken instead.
 */
function createDescriber(trace: Trace): (row: TraceRow) => Omit<TimedActivity, "ms"> {
  const typesByFrame = new Map<string, Set<string>>();
  for (const { kind, source, payload } of trace.rows())
    for (const frame of kind === "send" && source ? listFrames(source).map(nameFrame) : [])
      typesByFrame.set(frame, (typesByFrame.get(frame) ?? new Set<string>()).add(getTypeName(payload)));
  return ({ kind, actor, cause, payload, source }) => {
    if (kind === "sync") return { kind, name: actor, source: source && listFrames(source)[0] };
    const sender = trace.row(cause).source;
    const frames = sender ? listFrames(sender) : [];
    const own = frames.find((frame) => typesByFrame.get(nameFrame(frame))?.size === 1);
    return { kind: "message", name: getTypeName(payload, "message"), source: own ?? frames[0] };
  };
}

const sumMs = (items: readonly { readonly ms: number }[]) => items.reduce((sum, { ms }) => sum + ms, 0);

/** Adds up the activities that have the same key. Each sum keeps the line that most of its time comes from. */
function addUp(
  activities: readonly TimedActivity[],
  getKey: (each: TimedActivity) => unknown,
): TimedActivity[] {
  return [...Map.groupBy(activities, getKey).values()].map((group) => {
    const byLine = Map.groupBy(group, ({ source }) => source && nameFrame(source)).values();
    const [main] = byLine.reduce((a, b) => (sumMs(b) > sumMs(a) ? b : a));
    return { ...(main as TimedActivity), ms: sumMs(group) };
  });
}

/** Returns what each node did in an average second while requests were arriving, with the busiest node first. */
export function profileNodes(run: FinishedRun): NodeProfile[] {
  const [fromMs, untilMs] = run.loadMs;
  const trace = run.record(untilMs);
  const describe = createDescriber(trace);
  const spansByNode = [...listBusySpans(trace, run).spans].map(
    ([node, spans]) => [node, spans.filter(({ startMs }) => startMs >= fromMs && startMs < untilMs)] as const,
  );
  // Only a client's request has no cause. Those that are still in line have had no part in any sync.
  const requestCount = spansByNode
    .flatMap(([, spans]) => spans)
    .filter(({ row }) => row.kind === "message" && trace.row(row.cause).cause < 0).length;
  const profiles = spansByNode.map(([node, spans]) => {
    const timed = spans.map(({ row, startMs, endMs }) => ({
      ...describe(row),
      ms: Math.min(endMs, untilMs) - startMs,
    }));
    const activities = addUp(timed, ({ kind, name }) => `${kind} ${name}`)
      .map((each) => ({ ...each, ms: (1000 * each.ms) / (untilMs - fromMs) }))
      .sort((a, b) => b.ms - a.ms);
    const syncCount = timed.filter(({ kind }) => kind === "sync").length;
    return {
      node,
      busyMs: sumMs(activities),
      activities,
      ...(syncCount > 0 && { requestsPerSync: requestCount / syncCount }),
    };
  });
  return profiles.filter(({ busyMs }) => busyMs > 0).sort((a, b) => b.busyMs - a.busyMs);
}

/** Follows the causes of a lone request's reply back to the request, and returns the stages, which add up to its latency. */
export function findCriticalPath(run: FinishedRun): TimedActivity[] {
  const { startMs, latencyMs, reply } = run.operations[0] as TimedOperation;
  const trace = run.record(startMs + latencyMs);
  const describe = createDescriber(trace);
  const { spans, departures } = listBusySpans(trace, run);
  const stages: TimedActivity[] = [];
  let reachedMs = startMs + latencyMs;
  const goBack = (toMs: number, stage: Omit<TimedActivity, "ms">) => {
    const ms = reachedMs - Math.max(toMs, startMs);
    if (ms <= 0) return;
    reachedMs -= ms;
    const [next] = stages;
    if (next?.kind === stage.kind && next.name === stage.name && stage.kind !== "sync")
      stages[0] = { ...stage, ms: ms + next.ms };
    else stages.unshift({ ...stage, ms });
  };
  // Whenever the request is at a node that isn't busy, it is waiting for a timer.
  const waitAt = (node: string, toMs: number) => {
    for (const span of (spans.get(node) ?? []).toReversed()) {
      if (span.endMs <= toMs || span.startMs >= reachedMs) continue;
      goBack(span.endMs, { kind: "timer", name: node });
      goBack(Math.max(span.startMs, toMs), describe(span.row));
    }
    goBack(toMs, { kind: "timer", name: node });
  };
  let row = [...trace.rows()].findLast(
    ({ kind, payload }) => kind === "message" && jsonEquals(payload, reply),
  ) as TraceRow;
  for (; row.cause >= 0; row = trace.row(row.cause)) {
    const cause = trace.row(row.cause);
    const isRemote =
      cause.actor !== row.actor && [cause, row].every(({ actor }) => run.machines.includes(actor));
    if (isRemote) {
      const departureMs = departures.get(cause.number) as number;
      waitAt(row.actor, departureMs + costTimes.delayMs);
      goBack(departureMs, describe(row));
    }
    // A request from a node's application waits at the node, and so does the reply to it.
    waitAt(isRemote || !spans.has(row.actor) ? cause.actor : row.actor, cause.ms);
  }
  waitAt(row.actor, startMs);
  return stages;
}

/* Finds one operation in the trace of a run. */
import type { MeasuredRun } from "#engine/report/cost-figures.ts";
import { getTypeName, jsonEquals } from "#lib/sim";
import { listLineRows, type Trace, type TraceRow } from "#lib/trace";
import { countValues } from "./cost-load.ts";
import type { RunTimes, TimedOperation } from "./cost-run.ts";

/** No part lets a node hold a message in a batch for longer. */
const maxHoldMs = 10;
/** Only the start of a long run is worth recording, so the request to look at is the slowest of this many. */
const shownRequestCount = 50;
/** A message that is in flight when a recording ends gets a number of its own, which would shift those after it. */
const maxFlightMs = 30;

const nameRoute = ({ kind, actor, peer, payload }: TraceRow) =>
  `${kind} ${actor} ${peer} ${getTypeName(payload)}`;

/**
 * Returns the deliveries between machines and the syncs that a lone operation caused, without the idle cluster's background.
 *
 * Following causes alone would go wrong twice: an operation that restarts a heartbeat's timer would cause every later
 * heartbeat, and work that waits for a periodic tick would have no cause. So an effect counts if it is unusual, which means
 * that the idle cluster had none of its type and size between the same nodes. It also counts if its handler's event does, if
 * it is a node's prompt reply to an unusual message, or if it is the sync that makes a counted write durable.
 */
export function findWork(trace: Trace, { operations, idleMs, machines }: RunTimes) {
  const { startMs } = operations[0] as TimedOperation;
  const maxIdleSizes = new Map<string, number>();
  const work = new Map<number, TraceRow>();
  const replyDueMs = new Map<string, number>();
  const unsynced = new Set<string>();
  const isWork = (row: TraceRow, isUnusual: boolean): boolean => {
    const cause = work.get(row.cause);
    const link = `${row.actor} ${row.peer}`;
    if (row.kind === "timer") return cause?.kind === "message" && row.ms - cause.ms <= maxHoldMs;
    if (row.kind === "message" && cause && isUnusual) replyDueMs.set(link, row.ms + 2 * maxHoldMs);
    const isReply = row.kind === "send" && row.ms <= (replyDueMs.get(link) ?? 0) && replyDueMs.delete(link);
    const isFlush = row.kind === "sync" && unsynced.delete(row.actor);
    const isCounted = isReply || isFlush || isUnusual || cause !== undefined;
    if (isCounted && row.kind === "write") unsynced.add(row.actor);
    return isCounted;
  };
  for (const row of trace.rows()) {
    const size = countValues(row.payload);
    const isUnusual = size > (maxIdleSizes.get(nameRoute(row)) ?? -1);
    if (row.ms >= startMs && isWork(row, isUnusual)) work.set(row.number, row);
    if (row.ms >= idleMs && row.ms < startMs && isUnusual) maxIdleSizes.set(nameRoute(row), size);
  }
  const isRemote = ({ actor, peer = "" }: TraceRow) =>
    actor !== peer && machines.includes(actor) && machines.includes(peer);
  const rows = [...work.values()];
  return {
    messages: rows.filter((row) => row.kind === "message" && isRemote(row)),
    syncs: rows.filter((row) => row.kind === "sync"),
  };
}

/** Returns the place of a run's slowest early operation. It marks the `counted` rows, or else the request and its reply. */
export function locateOperation(
  record: (untilMs: number) => Trace,
  { operations }: RunTimes,
  counted?: readonly TraceRow[],
): Omit<MeasuredRun, "replay"> {
  const { startMs, latencyMs, reply } = operations
    .slice(0, shownRequestCount)
    .reduce((a, b) => (b.latencyMs > a.latencyMs ? b : a));
  const endMs = Math.max(startMs + latencyMs, counted?.at(-1)?.ms ?? 0) + maxFlightMs;
  const trace = record(endMs);
  const lines = listLineRows(trace).map((row) => trace.row(row));
  const findEvent = (isWanted: (row: TraceRow) => boolean) => lines.findIndex(isWanted) + 1;
  // Only a client's request has no cause. If it is lost with a leader, the crash comes first.
  const first = findEvent(
    ({ ms, cause }) => ms >= startMs && (cause < 0 || isRequest(trace.row(cause), startMs)),
  );
  const answered = findEvent(
    ({ ms, payload }) => ms === startMs + latencyMs && jsonEquals(payload, reply ?? null),
  );
  const marked = counted?.map((row) =>
    findEvent(({ number }) => number === (row.kind === "sync" ? row.cause : row.number)),
  );
  const last = Math.max(answered || lines.length, ...(marked ?? []));
  return { events: [first, last], marked: marked ?? [first, answered].filter(Boolean), endMs };
}

const isRequest = ({ kind, cause, ms }: TraceRow, startMs: number) =>
  kind === "send" && cause < 0 && ms >= startMs;

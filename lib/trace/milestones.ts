/* Finds the events that put the nodes into the state in which they failed. No message links them to the failure. */
import { type FoldedLines, getLineShape } from "./fold-repeats.ts";
import { findLostWrites } from "./key-events/key-faults.ts";
import { findRecordChanges, type RecordChanges } from "./key-events/record-history.ts";
import type { EventLine } from "./lines.ts";
import type { MemoryChanges } from "./memory-changes.ts";
import { areNested } from "./memory-tree.ts";
import type { RestoreAccount } from "./restores.ts";
import type { StateSlice } from "./state-slice.ts";
import type { Trace, TraceRow } from "./trace.ts";
import { containsSubject, type TraceSubjects } from "./truncate.ts";
import { getViolatingRow } from "./witnesses.ts";

/** The input of {@link findMilestones}. */
export interface MilestoneSearch extends FoldedLines {
  readonly trace: Trace;
  readonly witnesses: ReadonlySet<EventLine>;
  readonly memory: MemoryChanges;
  readonly names: TraceSubjects;
  /** Whether the failure is that something didn't happen. */
  readonly isStall: boolean;
  readonly state: StateSlice | undefined;
  readonly restore: RestoreAccount | undefined;
  /** What the failure itself names, whereas `names` also has the contents of its operations. */
  readonly subjects: readonly string[];
  /** The `names` that aren't those of nodes or clients. */
  readonly values: TraceSubjects;
  readonly faultLines: readonly EventLine[];
  readonly stuckLines: readonly EventLine[];
}

/** The result of {@link findMilestones}. */
export interface Milestones {
  /** The events that are shown regardless of their height, best first. */
  readonly milestones: readonly EventLine[];
  /** Further changes of state, best first. */
  readonly changes: readonly EventLine[];
}

/** The most milestones of each kind. */
const limits = {
  restarts: 2,
  inputs: 5,
  minInputs: 3,
  inputsOfOneType: 3,
  updates: 3,
  records: 3,
  lostWrites: 2,
};

/** Returns the restarts and the changes of state that the witnesses depend on. */
export function findMilestones(search: MilestoneSearch): Milestones {
  const { trace, lines, state, restore, faultLines, stuckLines, values } = search;
  const unfolded = new Set(lines);
  const changes = [
    ...(state?.listChanges() ?? []),
    restore?.restore,
    restore?.note ? restore.snapshot : undefined,
  ].filter((line): line is EventLine => line !== undefined && unfolded.has(line));
  // The latest inputs are only a guess at what matters, so they make room for the changes that are known to.
  const inputCount = Math.max(limits.minInputs, limits.inputs - Math.ceil(changes.length / 2));
  const { decisive, others } = findRecords(search);
  const lostWrites = findLostWrites(trace, lines, faultLines, values);
  const previous = findPreviousChange(search);
  // The handler that completes a quorum is no more to blame than the one before it.
  const isQuorum = state && search.memory.listSetsJoinedBy(state.handler, state.handler.row.peer).length > 0;
  const milestones = [
    ...stuckLines.filter((line) => unfolded.has(line)),
    ...lostWrites.slice(0, limits.lostWrites),
    // On a single node, the other rules have already followed the subjects.
    ...decisive.slice(0, trace.nodes.size === 1 ? 1 : limits.records),
    ...findUnsyncedWrite(search),
    ...(isQuorum ? previous : []),
    ...findRestarts(search),
    ...changes,
    ...findRestartAmong(changes, search),
    ...(trace.nodes.size === 1 ? findInputs(search, inputCount) : findUpdates(search)),
  ];
  return { milestones, changes: [...previous, ...decisive, ...lostWrites, ...others] };
}

function findRecords({ trace, lines, values, subjects, witnesses }: MilestoneSearch): RecordChanges {
  const named = subjects.filter((subject) => trace.nodes.has(subject));
  const seenAt = [...witnesses].flatMap(({ row: { actor, peer = actor } }) => [actor, peer]);
  const suspects = new Set(named.length > 0 ? named : seenAt);
  const own = new Set(subjects.filter((name) => values.has(name)));
  if (own.size > 0) return findRecordChanges(lines, own, suspects);
  // The keys and values of the failure's operations are only a guess at what it is about.
  const { decisive, others } = findRecordChanges(lines, values, suspects);
  return { decisive: [], others: [...decisive, ...others] };
}

/** Finds the last write of the node that gave the wrong answer, if it hadn't been synced by then. */
function findUnsyncedWrite({ lines, state }: MilestoneSearch): EventLine[] {
  const usesDisk = ({ kind }: TraceRow) => kind === "write" || kind === "sync";
  const last = lines.findLast(
    ({ number, row, effects }) =>
      row.actor === state?.handler.row.actor &&
      number < state.handler.number &&
      (row.kind === "crash" || effects.some(usesDisk)),
  );
  return last?.effects.findLast(usesDisk)?.kind === "write" ? [last] : [];
}

/**
 * A handler in a cluster often completes what earlier messages began, as the last vote of an election does. This finds the
 * last event that changed any of the same values, and the handler that sent its message.
 */
function findPreviousChange({ trace, lines, memory, state }: MilestoneSearch): EventLine[] {
  if (!state || trace.nodes.size === 1) return [];
  const { handler } = state;
  const paths = memory.listPaths(handler);
  const previous = lines.findLast(
    (line) =>
      line.number < handler.number &&
      line.row.actor === handler.row.actor &&
      memory.listPaths(line).some((path) => paths.some((other) => areNested(path, other))),
  );
  if (!previous) return [];
  const { kind, cause } = previous.row;
  const sender = kind === "message" && cause >= 0 ? trace.row(cause).cause : -1;
  return [previous, ...lines.filter(({ row }) => row.number === sender)];
}

/** Finds the restart that separates some of the changes to a node's state from the handler that read it. */
function findRestartAmong(
  changes: readonly EventLine[],
  { lines, state, restore }: MilestoneSearch,
): EventLine[] {
  const start = Math.min(...changes.map(({ number }) => number), restore?.snapshot?.number ?? Infinity);
  const isRestart = ({ row, number }: EventLine) =>
    row.kind === "restart" &&
    row.actor === state?.handler.row.actor &&
    number > start &&
    number < state.handler.number;
  return lines.filter(isRestart).slice(-1);
}

/** Finds the last crash and restart of each witness's node. In a cluster, those before the story begins rarely matter. */
function findRestarts({ trace, lines, repeats, witnesses, isStall }: MilestoneSearch): EventLine[] {
  const start =
    isStall || trace.nodes.size === 1 || witnesses.size === 1
      ? 0
      : Math.min(...[...witnesses].map(({ number }) => number));
  const outages = lines.filter(({ row }) => row.kind === "crash" || row.kind === "restart");
  const findBefore = (kind: string, { number, row: { actor, peer } }: EventLine) =>
    outages.findLast((line) => {
      const nodes = [line.row.actor, ...(repeats.get(line)?.others ?? [])];
      return (
        line.row.kind === kind &&
        line.number <= number &&
        nodes.some((node) => node === actor || node === peer)
      );
    }) ?? [];
  const restarts = new Set([...witnesses].flatMap((line) => findBefore("restart", line)));
  return outages
    .filter((line) => restarts.has(line) && line.number >= start)
    .slice(-limits.restarts)
    .flatMap((restart) => [findBefore("crash", restart), restart].flat());
}

/** Finds the events that changed a single node. Shrinking has removed most of those that the failure doesn't need. */
function findInputs({ trace, lines, memory, names, isStall }: MilestoneSearch, count: number): EventLine[] {
  const changing = lines
    .filter((line) => line.row.kind !== "restart" && (line.effects.length > 0 || memory.hasChanged(line)))
    .slice(-50);
  // A scripted test isn't shrunk, so in a long one the first use of a subject says more than the latest events.
  const subjects = new Set([...names].filter((name) => !trace.nodes.has(name)));
  const origin = lines.find(({ row }) => containsSubject(row.payload, subjects));
  // Such a test may also look at a reply only several events after it was sent.
  const reply = lines.findLast(({ row }) => row.actor.endsWith("'s app"));
  const isRecent = reply !== undefined && lines.slice(-limits.inputs).includes(reply);
  const countLater = (line: EventLine, i: number) =>
    changing.slice(i + 1).filter((other) => getLineShape(other) === getLineShape(line)).length;
  const inputs = changing.filter((line, i) => countLater(line, i) < limits.inputsOfOneType);
  // A node that falls silent has often failed to set a timer again.
  const timer = isStall ? lines.findLast(({ row }) => row.kind === "timer") : undefined;
  const sent = lines.find(
    ({ row }) => row.kind === "message" && row.cause >= 0 && trace.row(row.cause).cause === timer?.row.number,
  );
  return [
    ...inputs.slice(lines.length > 100 ? -1 : -count),
    count < limits.inputs ? undefined : origin,
    getViolatingRow(trace) || (isStall && !isRecent) ? undefined : reply,
    timer,
    sent,
  ].filter((line) => line !== undefined);
}

/**
 * A message that a timer sends has no request to explain it. For each such witness, this finds the last messages that
 * changed what its node knew about the failure's subjects.
 */
function findUpdates({ trace, lines, witnesses, memory, names }: MilestoneSearch): EventLine[] {
  const about = new Set([...names].filter((name) => !trace.nodes.has(name)));
  const updates = [...witnesses].flatMap(({ row }) => {
    const send = row.kind === "message" && row.cause >= 0 ? trace.row(row.cause) : row;
    const handler = send.kind === "send" && send.cause >= 0 ? trace.row(send.cause) : send;
    if (handler.kind !== "timer") return [];
    const earlier = lines.filter(
      ({ row }) => row.kind === "message" && row.actor === handler.actor && row.number < handler.number,
    );
    const lastByPlace = new Map(
      earlier
        .slice(-200)
        .flatMap((line) => memory.listPlaces(line, about).map((place) => [place, line] as const)),
    );
    return [...lastByPlace.values()];
  });
  return lines.filter((line) => updates.includes(line)).slice(-limits.updates);
}

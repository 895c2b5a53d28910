/* Finds the events that put the nodes into the state in which they failed. No message links them to the failure. */
import { type FoldedLines, getLineShape } from "./fold-repeats.ts";
import type { EventLine } from "./lines.ts";
import type { MemoryChanges } from "./memory-changes.ts";
import type { RestoreAccount } from "./restores.ts";
import type { StateSlice } from "./state-slice.ts";
import type { Trace } from "./trace.ts";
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
}

/** The most milestones of each kind. */
const limits = { restarts: 2, inputs: 5, minInputs: 3, inputsOfOneType: 3, updates: 3 };

/** Returns the restarts and the changes of state that the witnesses depend on. */
export function findMilestones(search: MilestoneSearch): EventLine[] {
  const { trace, lines, state, restore } = search;
  const unfolded = new Set(lines);
  const changes = [
    ...(state?.listChanges() ?? []),
    restore?.restore,
    restore?.note ? restore.snapshot : undefined,
  ].filter((line): line is EventLine => line !== undefined && unfolded.has(line));
  // The latest inputs are only a guess at what matters, so they make room for the changes that are known to.
  const inputCount = Math.max(limits.minInputs, limits.inputs - Math.ceil(changes.length / 2));
  return [
    ...findRestarts(search),
    ...changes,
    ...findRestartAmong(changes, search),
    ...(trace.nodes.size === 1 ? findInputs(search, inputCount) : findUpdates(search)),
  ];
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

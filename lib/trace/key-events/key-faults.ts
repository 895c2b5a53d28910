/* Finds the lines that show a run's faults. A fault that has survived shrinking is needed for the failure. */
import type { DiskWrite } from "#lib/sim";
import type { FaultDescription } from "../fault-text.ts";
import { getLineShape } from "../fold-repeats.ts";
import type { EventLine } from "../lines.ts";
import type { Trace } from "../trace.ts";
import { type TraceSubjects, writeMentions } from "../truncate.ts";

const limits = {
  /** A run with more faults hasn't shrunk well, so most of them probably don't matter. */
  faults: 8,
  /** The faults that are shown of such a run. */
  closestFaults: 4,
  /** A test that scripts more faults than this repeats itself. */
  scriptedFaults: 3,
  lossesPerLink: 3,
};

/** Returns the lines of every fault or, if there are too many, of the last ones before the witnesses. */
export function findFaultLines(
  trace: Trace,
  lines: readonly EventLine[],
  faults: readonly FaultDescription[],
  witnesses: ReadonlySet<EventLine>,
): EventLine[] {
  const byRow = new Map(lines.map((line) => [line.row.number, line]));
  const groups = faults.map((fault) => listLinesOf(fault, byRow)).filter(({ length }) => length > 0);
  if (groups.length > limits.faults) return findClosest(groups, witnesses).flat();
  const injected = groups.flat();
  const end = Math.max(0, ...[...witnesses].map(({ number }) => number));
  const scripted = lines.filter(
    (line) => ["crash", "fault"].includes(line.row.kind) && line.number <= end && !injected.includes(line),
  );
  // The faults of a single node's test are found by following its state.
  if (trace.nodes.size === 1 || scripted.length > limits.scriptedFaults) return injected;
  const findRestart = ({ row: { kind, actor }, number }: EventLine) =>
    kind === "crash"
      ? lines.find((line) => line.number > number && line.row.kind === "restart" && line.row.actor === actor)
      : undefined;
  const restarts = scripted.flatMap((line) => findRestart(line) ?? []).filter(({ number }) => number <= end);
  return [...injected, ...scripted, ...restarts];
}

function listLinesOf(
  { row, rows, delaysMs }: FaultDescription,
  byRow: ReadonlyMap<number, EventLine>,
): EventLine[] {
  const lines = rows.flatMap((number) => byRow.get(number) ?? []);
  // A message that is delayed beyond the end of the run has only the line of its send.
  if (lines.length === 0) return [byRow.get(row)].filter((line) => line !== undefined);
  if (lines.some(({ row }) => row.kind === "crash")) return lines.filter((line) => line.row.number >= row);
  if (lines.every(({ row }) => row.kind === "lost")) {
    const isFirstOfType = (line: EventLine) =>
      line === lines.find((other) => getLineShape(other) === getLineShape(line));
    return lines.filter(isFirstOfType).slice(0, limits.lossesPerLink);
  }
  // The first delivery of a duplicated message is an ordinary one.
  return delaysMs?.[0] ? lines : lines.slice(-1);
}

/** Takes turns among the witnesses, and gives each the latest earlier fault. Those on a witness's own nodes come first. */
function findClosest(groups: readonly EventLine[][], witnesses: ReadonlySet<EventLine>): EventLine[][] {
  const ranked = [...witnesses].flatMap(({ number, row: { actor, peer = actor } }) => {
    const earlier = groups.filter(([first]) => first && first.number <= number).reverse();
    const isElsewhere = (group: readonly EventLine[]) =>
      !group.some(({ row }) => ["", actor, peer].includes(row.actor));
    return earlier.map((group, age) => ({
      group,
      rank: age + limits.closestFaults * Number(isElsewhere(group)),
    }));
  });
  const closest = new Set(ranked.sort((a, b) => a.rank - b.rank).map(({ group }) => group));
  return [...closest].slice(0, limits.closestFaults);
}

/**
 * Returns, for each crash that lost a write about one of the `values`, the event that made the last such write and the one
 * that the crash followed. If there are no values, any write counts. The latest crash comes first.
 */
export function findLostWrites(
  trace: Trace,
  lines: readonly EventLine[],
  faultLines: readonly EventLine[],
  values: TraceSubjects,
): EventLine[] {
  const isRelevant = (row: number) =>
    values.size === 0 || writeMentions(trace.row(row).payload as DiskWrite, values);
  const rows = faultLines.toReversed().flatMap(({ row: { lostWrites = [], cause } }) => {
    const write = lostWrites.findLast(isRelevant);
    return write === undefined ? [] : [trace.row(write).cause, cause];
  });
  return rows.flatMap((number) => lines.find(({ row }) => row.number === number) ?? []);
}

import type { NodeId } from "#lib/sim";
import type { AppendEntries, Entry, LastEntry } from "#protocol/12-raft";

/** A whole log, including any entries that have been compacted. Entry 1 is at position 0. */
export type WholeLog = readonly Entry[];

/** A configuration and the index of its entry, which is 0 for the initial one. */
export interface IndexedConfiguration {
  readonly members: readonly NodeId[];
  readonly index: number;
}

export function getTerm(log: WholeLog, index: number): number | undefined {
  return index === 0 ? 0 : log[index - 1]?.term;
}

export function getLastEntry(log: WholeLog): LastEntry {
  return { lastLogIndex: log.length, lastLogTerm: log.at(-1)?.term ?? 0 };
}

/** Returns a positive number if `a` is more up-to-date than `b`, a negative one if it is less, and otherwise 0. */
export function compareLogs(a: LastEntry, b: LastEntry): number {
  return a.lastLogTerm - b.lastLogTerm || a.lastLogIndex - b.lastLogIndex;
}

/** Returns the configuration in effect at `lastIndex`. */
export function findConfiguration(
  log: WholeLog,
  initial: readonly NodeId[],
  lastIndex = log.length,
): IndexedConfiguration {
  for (let index = lastIndex; index > 0; index--) {
    const entry = log[index - 1];
    if (entry?.type === "Configuration") return { members: entry.members, index };
  }
  return { members: initial, index: 0 };
}

export function isMajority(members: readonly NodeId[], agrees: (id: NodeId) => boolean): boolean {
  return members.filter(agrees).length > members.length / 2;
}

/** Returns the highest number that a majority of the members have reached, or 0 if there are no members. */
export function findMajorityValue(members: readonly NodeId[], getValue: (id: NodeId) => number): number {
  return members.map(getValue).sort((a, b) => a - b)[Math.ceil(members.length / 2) - 1] ?? 0;
}

/** Returns the last index that a request verifies. */
export function getEndIndex(request: AppendEntries): number {
  return request.prevLogIndex + request.entries.length;
}

/** Returns the index just before the first entry from the same term as the entry at `index`. */
export function findTermStart(log: WholeLog, index: number): number {
  const term = getTerm(log, index);
  return Math.max(
    0,
    log.findIndex((entry) => entry.term === term),
  );
}

/** Describes a log by the terms of its entries, as in "entries 1 to 3 from term 1, entry 4 from term 2". */
export function describeLog(log: WholeLog): string {
  const runs = log.flatMap(({ term }, position) => {
    if (log[position + 1]?.term === term) return [];
    return [`${describeRange(findTermStart(log, position + 1) + 1, position + 1)} from term ${term}`];
  });
  return `${runs.length > 4 ? "…, " : ""}${runs.slice(-4).join(", ")}` || "no entries";
}

export function describeRange(first: number, last: number): string {
  if (last < first) return "no entries";
  return first === last ? `entry ${first}` : `entries ${first} to ${last}`;
}

export function describeAppend(request: AppendEntries): string {
  const { term, prevLogIndex, prevLogTerm } = request;
  const range = describeRange(prevLogIndex + 1, getEndIndex(request));
  return `AppendEntries for term ${term} (prevLogIndex ${prevLogIndex}, prevLogTerm ${prevLogTerm}, ${range})`;
}

export function describeLastEntry({ lastLogIndex, lastLogTerm }: LastEntry): string {
  return lastLogIndex === 0 && lastLogTerm === 0
    ? "is empty"
    : `ends with entry ${lastLogIndex} from term ${lastLogTerm}`;
}

export function listIds(ids: Iterable<NodeId>): string {
  return `[${[...ids].join(", ")}]`;
}

/** Sorts a list of members, whose order means nothing. A malformed list is returned as it is. */
export function sortMembers(members: readonly NodeId[]): readonly NodeId[] {
  return Array.isArray(members) ? members.toSorted() : members;
}

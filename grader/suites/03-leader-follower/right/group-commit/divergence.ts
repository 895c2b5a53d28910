/* Compares logs by their summaries, which list where each epoch ends. */
import type { NodeId } from "#lib/sim";
import type { LogSummary, Lsn } from "#protocol/03-leader-follower";

/** Returns the server whose log ends in the highest epoch, and is longest. */
export function findMostUpToDate(logs: { readonly [server: NodeId]: LogSummary }): NodeId {
  const [server] = Object.entries(logs).reduce((best, other) => (isAhead(other[1], best[1]) ? other : best));
  return server;
}

/** Returns the length of the two logs' common prefix. */
export function divergencePoint(mine: LogSummary, theirs: LogSummary): Lsn {
  let common = 0;
  for (const { epoch, end } of mine) {
    const shared = theirs.find((other) => other.epoch === epoch);
    if (shared) common = Math.min(end, shared.end);
  }
  return common;
}

function isAhead(log: LogSummary, other: LogSummary): boolean {
  const [a, b] = [log.at(-1), other.at(-1)];
  if (!a || !b) return a !== undefined;
  return a.epoch === b.epoch ? a.end > b.end : a.epoch > b.epoch;
}

/** The order of versions, and the arithmetic of quorums. */
import type { NodeId } from "#lib/sim";
import type { Guarantees, QuorumConfig, Row, Version } from "#protocol/04-quorum-store";

export function isNewer(version: Version, other: Version | null): boolean {
  if (other === null) return true;
  if (version.counter !== other.counter) return version.counter > other.counter;
  return version.node > other.node;
}

export function isSameVersion(a: Version, b: Version): boolean {
  return a.counter === b.counter && a.node === b.node;
}

export function newest(rows: readonly (Row | null)[]): Row | null {
  let winner: Row | null = null;
  for (const row of rows) if (row && isNewer(row.version, winner?.version ?? null)) winner = row;
  return winner;
}

export function isQuorum(
  responders: readonly NodeId[],
  members: readonly NodeId[],
  quorumSize: number,
): boolean {
  const counted = new Set(responders.filter((node) => members.includes(node)));
  return counted.size >= quorumSize;
}

export function guaranteesOf({ n, w, r }: QuorumConfig): Guarantees {
  return {
    quorumsIntersect: w + r > n,
    writeFaultTolerance: n - w,
    readFaultTolerance: n - r,
    toleratedDiskLosses: w - 1,
  };
}

export function smallestConfig(writeFaultTolerance: number, readFaultTolerance: number): QuorumConfig {
  const n = writeFaultTolerance + readFaultTolerance + 1;
  return { n, w: n - writeFaultTolerance, r: n - readFaultTolerance };
}

export function hasQuorumAfterLoss(
  zoneSizes: readonly number[],
  quorumSize: number,
  zonesLost: number,
  extraLost: number,
): boolean {
  // The worst case is to lose the largest zones.
  const survivors = [...zoneSizes]
    .sort((a, b) => b - a)
    .slice(zonesLost)
    .reduce((sum, size) => sum + size, 0);
  return Math.max(0, survivors - extraLost) >= quorumSize;
}

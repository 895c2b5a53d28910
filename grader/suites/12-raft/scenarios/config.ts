import type { NodeId } from "#lib/sim";
import type { RaftConfig } from "#protocol/12-raft";

/** The time for which an implementation may defer messages and Apply reports to batch them (see `onPropose`). */
export const batchDelayMs = 10;

/** Some IDs are prefixes of others, which exposes substring comparisons. */
const names: readonly NodeId[] = ["n1", "n10", "n2", "n20", "n21", "n3", "n30"];

/** Returns `count` server IDs, starting at the 1-based position `from`. */
export function serverIds(count: number, from = 1): NodeId[] {
  return names.slice(from - 1, from - 1 + count);
}

/** Returns n1, n2, n3 and so on, for runs that appear in the chapter or reproduce a figure from the paper. */
export function numberedIds(count: number, from = 1): NodeId[] {
  return Array.from({ length: count }, (_, i) => `n${from + i}`);
}

const threeServers = serverIds(3);

export const config: RaftConfig = {
  members: threeServers,
  electionMinMs: 150,
  electionMaxMs: 300,
  heartbeatMs: 50,
  maxEntries: 1_000,
  preVote: false,
};

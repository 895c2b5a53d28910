import type { NodeId } from "#lib/sim";
import type { RaftConfig } from "#protocol/12-raft";

/** For so long, a design may gather messages and delay Apply (see `onPropose`). */
export const gatherMs = 10;

/** Some of these names begin with another one, which finds careless comparisons. */
const names: readonly NodeId[] = ["n1", "n10", "n2", "n20", "n21", "n3", "n30"];

/** The names of `count` servers. `from` is 1 for the first server. */
export function servers(count: number, from = 1): NodeId[] {
  return names.slice(from - 1, from - 1 + count);
}

/** n1, n2, n3 …: names for the runs in the text, and for those that follow a figure of the paper. */
export function numbered(count: number, from = 1): NodeId[] {
  return Array.from({ length: count }, (_, i) => `n${from + i}`);
}

export const three = servers(3);
export const five = servers(5);

export const config: RaftConfig = {
  members: three,
  electionMinMs: 150,
  electionMaxMs: 300,
  heartbeatMs: 50,
  maxEntries: 1_000,
  preVote: false,
};

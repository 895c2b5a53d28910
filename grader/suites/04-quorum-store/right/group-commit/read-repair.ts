/** Read repair sends the newest row, unchanged, to whoever lacks it. */
import type { ReadResponse, Repair } from "#protocol/04-quorum-store";
import { isNewer, newest } from "./quorum.ts";

export function planRepairs(responses: readonly ReadResponse[]): Repair[] {
  const winner = newest(responses.map(({ row }) => row));
  if (!winner) return [];
  return responses
    .filter(({ row }) => isNewer(winner.version, row?.version ?? null))
    .map(({ node }) => ({ to: node, row: winner }));
}

import { type Choices, fail } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import type { MemberUpdate } from "#protocol/17-failures-and-rebalancing";
import { anomalies } from "../rules.ts";

export const statuses = ["alive", "suspect", "dead"] as const;

/** Returns an update's position in the total order of invariant 5. */
export const getRank = ({ status, incarnation }: MemberUpdate): number =>
  statuses.length * incarnation + statuses.indexOf(status);

/** Formats an update as in "n3 suspect 4". It tolerates anything that a submission may return instead. */
export const formatUpdate = (update: MemberUpdate | null | undefined): string =>
  update ? `"${update.node} ${update.status} ${update.incarnation}"` : String(update);

export const formatUpdates = (updates: readonly MemberUpdate[]): string =>
  formatList(updates.map(formatUpdate)) || "no updates";

export const formatNodes = (nodes: readonly NodeId[]): string => formatList(nodes) || "no node";

function formatList(items: readonly string[]): string {
  return items.length > 16
    ? `${items.slice(0, 8).join(", ")} and ${items.length - 8} more`
    : items.join(", ");
}

/** Draws an update that is usually close to the known incarnation, so that it may be older, tied or newer. */
export function drawUpdate(random: Choices, node: NodeId, knownIncarnation: number): MemberUpdate {
  const step = random.chance(0.15) ? random.size(2, 2_000) : random.pick([0, 0, 1, 1, -1, -2]);
  return { node, status: random.pick(statuses), incarnation: Math.max(0, knownIncarnation + step) };
}

/** Checks the form of the gossip on one message and, if `maxPiggybacked` is given, its size. */
export function checkUpdates(updates: readonly MemberUpdate[], to: NodeId, maxPiggybacked?: number): void {
  if (!Array.isArray(updates) || updates.some((update) => !update))
    fail(
      anomalies.malformedMessage.of(to),
      `the updates for a message to ${to} are ${JSON.stringify(updates)}. Expected an array of updates`,
    );
  if (maxPiggybacked === undefined) return;
  if (updates.length > maxPiggybacked)
    fail(
      anomalies.oversizedMessage.of(to),
      `a message to ${to} carries ${formatUpdates(updates)}. Expected at most maxPiggybacked, which is ${maxPiggybacked}`,
    );
  if (updates.some(({ node }, i) => updates.findIndex((other) => other.node === node) < i))
    fail(
      anomalies.repeatedUpdate.of(to),
      `a message to ${to} carries ${formatUpdates(updates)}. Expected no member to appear twice`,
    );
}

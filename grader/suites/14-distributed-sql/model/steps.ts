import type { Choices } from "#engine/testkit/index.ts";
import type { InteractiveOptions, Timestamp } from "#protocol/14-distributed-sql";
import type { GatewayPeers } from "./gateway-peers.ts";

/** The options that an interactive transaction has used so far, which its later steps must repeat. */
export type OpenTxn = InteractiveOptions & { readonly startTs: Timestamp };

/**
 * Draws a step of an interactive transaction from `statements`, or returns undefined for an ordinary request. The step
 * starts a transaction, continues one that another gateway started, or continues one in `openTxns` and removes it.
 */
export function drawStep(
  random: Choices,
  levels: readonly InteractiveOptions["isolation"][],
  statements: readonly string[],
  world: GatewayPeers,
  openTxns: OpenTxn[],
): { readonly statements: readonly string[]; readonly interactive: InteractiveOptions } | undefined {
  if (random.chance(0.1)) return undefined;
  const isolation = random.pick(levels);
  const reads = statements.filter((statement) => statement.startsWith("SELECT"));
  if (random.chance(openTxns.length > 0 ? 0.2 : 0.5))
    return { statements: random.chance(0.5) ? statements : reads, interactive: { isolation } };
  const open = openTxns.shift();
  const startTs = open?.startTs ?? world.issueTimestamp();
  // A transaction that has failed before is older than its snapshot. No rival's priority has this fraction.
  const priorityTs = random.chance(0.5) ? random.between(1, startTs - 1) + 0.125 : startTs;
  return {
    statements: random.chance(0.2) ? reads : statements,
    interactive: { isolation, startTs, priorityTs, ...open },
  };
}

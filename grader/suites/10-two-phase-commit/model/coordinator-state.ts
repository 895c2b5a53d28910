import type { Json, NodeId } from "#lib/sim";
import type { Outcome, Submit, TransactionId } from "#protocol/10-two-phase-commit";

/** The messages that the coordinator has exchanged with one participant of a transaction. */
export class Exchange {
  isPrepareSent = false;
  yes: { readonly result: Json } | undefined;
  hasVotedNo = false;
  /** The number of Commits or Aborts sent. */
  outcomeCount = 0;
  lastCommitMs: number | undefined;
  lastVoteOrInquiryMs = Number.NEGATIVE_INFINITY;
  ackCount = 0;
  /** When the current incarnation first received an Ack. */
  ackMs: number | undefined;

  get hasAcked(): boolean {
    return this.ackCount > 0;
  }
}

/** One submitted transaction. Its ID and outcome are whatever the coordinator's messages first say they are. */
export interface CoordinatorTransaction {
  readonly submit: Submit;
  readonly submitMs: number;
  readonly incarnation: number;
  readonly exchanges: ReadonlyMap<NodeId, Exchange>;
  id?: TransactionId;
  unanimousMs?: number;
  hasInquiry?: boolean;
  outcome?: Outcome;
  decisionMs?: number;
  isReported?: boolean;
}

/** Lists a transaction's participants, or those whose exchange satisfies a predicate. */
export function listPeers(
  { exchanges }: CoordinatorTransaction,
  predicate = (_: Exchange) => true,
): NodeId[] {
  const peers: NodeId[] = [];
  for (const [peer, exchange] of exchanges) if (predicate(exchange)) peers.push(peer);
  return peers;
}

export function collectResults({ exchanges }: CoordinatorTransaction): { [participant: NodeId]: Json } {
  return Object.fromEntries([...exchanges].map(([peer, { yes }]) => [peer, yes?.result ?? null]));
}

const maxListedVoters = 5;

/** Returns one participant whose yes vote is missing, if there are too many of them to list. */
export function findExampleVoter(txn: CoordinatorTransaction): NodeId | undefined {
  const missing = listPeers(txn, ({ yes }) => !yes);
  return missing.length > maxListedVoters ? missing[0] : undefined;
}

export function describeVotes(txn: CoordinatorTransaction): string {
  const missing = listPeers(txn, ({ yes }) => !yes);
  const example = findExampleVoter(txn);
  if (example)
    return `${txn.id} has no yes vote from ${missing.length} of its ${txn.exchanges.size} participants, such as ${example}`;
  return `${txn.id} has ${missing.length > 0 ? `no yes vote from ${missing.join(", ")}` : "all its votes"}`;
}

/** Returns whether the coordinator has a reason to abort before the timeout. */
export function canAbortEarly(txn: CoordinatorTransaction): boolean {
  return txn.hasInquiry === true || listPeers(txn, ({ hasVotedNo }) => hasVotedNo).length > 0;
}

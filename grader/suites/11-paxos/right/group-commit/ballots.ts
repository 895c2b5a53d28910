/** The three judgments of Paxos, as pure functions. */
import { canonical, type Json, type NodeId } from "#lib/sim";
import type { Acceptance, Ballot, PromiseReply, Proposal } from "#protocol/11-paxos";

/** Orders ballots by round, and then by proposer. */
export function isHigher(ballot: Ballot, other: Ballot): boolean {
  if (ballot.round !== other.round) return ballot.round > other.round;
  return ballot.proposer > other.proposer;
}

/** Returns false if there is no `other`, as between a proposer's ballots. */
export function isSameBallot(ballot: Ballot, other: Ballot | undefined): boolean {
  return ballot.round === other?.round && ballot.proposer === other.proposer;
}

/** Returns the values that a majority accepted in a single ballot. */
export function chosenValues(acceptors: readonly NodeId[], acceptances: readonly Acceptance[]): Json[] {
  const votersByBallot = new Map<string, Set<NodeId>>();
  const chosen = new Map<string, Json>();
  for (const { acceptor, ballot, value } of acceptances) {
    if (!acceptors.includes(acceptor)) continue;
    const key = `${ballot.round}.${ballot.proposer}`;
    const voters = votersByBallot.get(key) ?? new Set<NodeId>();
    votersByBallot.set(key, voters.add(acceptor));
    if (voters.size > acceptors.length / 2) chosen.set(canonical(value), value);
  }
  return [...chosen.values()];
}

/** Returns the value of the slot's highest report, or else `ownValue`. */
export function selectValue(slot: number, promises: readonly PromiseReply[], ownValue: Json): Json {
  let highest: Proposal | undefined;
  for (const report of promises.flatMap(({ accepted }) => accepted)) {
    if (report.slot !== slot) continue;
    if (!highest || isHigher(report.ballot, highest.ballot)) highest = report;
  }
  return highest ? highest.value : ownValue;
}

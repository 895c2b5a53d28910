/*
 * PreVote and CheckQuorum. Neither changes anything on disk, so their messages
 * wait only when this server's term hasn't been synced yet.
 */
import type { NodeId } from "#lib/sim";
import type { PreVote, PreVoteReply } from "#protocol/12-raft";
import { isQuorum, isUpToDate, lastEntry, resetElectionTimer, startElection, stepDown } from "./election.ts";
import { otherMembers } from "./membership.ts";
import type { Ctx, Raft } from "./raft.ts";
import { sendWhenDurable } from "./storage.ts";

export function hasLiveLeader(raft: Raft): boolean {
  if (!raft.config.preVote) return false;
  return raft.role === "leader" || raft.hasLeaderContact;
}

export function noteLeaderContact(raft: Raft, ctx: Ctx): void {
  if (!raft.config.preVote) return;
  raft.hasLeaderContact = true;
  raft.preVotes = null;
  ctx.setTimer("quorum", raft.config.electionMinMs);
}

/** Asks the members whether they would elect this server in the next term. */
export function startPreVote(raft: Raft, ctx: Ctx): void {
  stepDown(raft, ctx, raft.term);
  raft.hasLeaderContact = false;
  raft.preVotes = [ctx.self];
  if (isQuorum(raft.preVotes, raft.members)) return startElection(raft, ctx);
  const term = raft.term + 1;
  const request: PreVote = { type: "PreVote", term, ...lastEntry(ctx) };
  for (const member of otherMembers(raft, ctx)) sendWhenDurable(raft, ctx, member, request);
}

export function onPreVote(raft: Raft, ctx: Ctx, from: NodeId, message: PreVote): void {
  const voteGranted = message.term > raft.term && isUpToDate(message, lastEntry(ctx)) && !hasLiveLeader(raft);
  const term = voteGranted ? message.term : raft.term;
  sendWhenDurable(raft, ctx, from, { type: "PreVoteReply", term, voteGranted });
}

export function onPreVoteReply(
  raft: Raft,
  ctx: Ctx,
  from: NodeId,
  { term, voteGranted }: PreVoteReply,
): void {
  if (!voteGranted && term > raft.term) return stepDown(raft, ctx, term);
  if (!voteGranted || term !== raft.term + 1 || raft.preVotes === null) return;
  if (!raft.preVotes.includes(from)) raft.preVotes.push(from);
  if (!isQuorum(raft.preVotes, raft.members)) return;
  resetElectionTimer(raft, ctx);
  startElection(raft, ctx);
}

/** Starts a period in which a majority must reply to the leader. */
export function startQuorumCheck(raft: Raft, ctx: Ctx): void {
  if (!raft.config.preVote) return;
  raft.responders = [ctx.self];
  ctx.setTimer("quorum", raft.config.electionMaxMs);
}

export function noteResponder(raft: Raft, member: NodeId): void {
  if (raft.config.preVote && !raft.responders.includes(member)) raft.responders.push(member);
}

export function onQuorumTimeout(raft: Raft, ctx: Ctx): void {
  if (raft.role !== "leader") raft.hasLeaderContact = false;
  else if (isQuorum(raft.responders, raft.members)) startQuorumCheck(raft, ctx);
  else stepDown(raft, ctx, raft.term);
}

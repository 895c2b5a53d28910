/*
 * Leader election. A new term or vote takes effect in memory at once, but no
 * other server hears of it, and no election is won with it, until it is synced.
 */
import { app, type NodeId } from "#lib/sim";
import type { LastEntry, RequestVote, RequestVoteReply } from "#protocol/12-raft";
import { lastIndex, termAt } from "./log.ts";
import { otherMembers } from "./membership.ts";
import { hasLiveLeader, startPreVote, startQuorumCheck } from "./pre-vote.ts";
import type { Ctx, Raft } from "./raft.ts";
import { startReplication } from "./replication.ts";
import { isVoteSynced, joinBatch, sendWhenDurable } from "./storage.ts";

/** Returns whether `votes` includes more than half of `members`. */
export function isQuorum(votes: readonly NodeId[], members: readonly NodeId[]): boolean {
  const voters = members.filter((member) => votes.includes(member));
  return voters.length > members.length / 2;
}

/** Returns whether the candidate's log is at least as recent as the voter's. */
export function isUpToDate(candidate: LastEntry, voter: LastEntry): boolean {
  return candidate.lastLogTerm === voter.lastLogTerm
    ? candidate.lastLogIndex >= voter.lastLogIndex
    : candidate.lastLogTerm > voter.lastLogTerm;
}

/** Describes the end of the log, including the entries that aren't synced. */
export function lastEntry(ctx: Ctx): LastEntry {
  const lastLogIndex = lastIndex(ctx.disk);
  return { lastLogIndex, lastLogTerm: termAt(ctx.disk, lastLogIndex) ?? 0 };
}

export function resetElectionTimer(raft: Raft, ctx: Ctx): void {
  const { electionMinMs, electionMaxMs } = raft.config;
  ctx.setTimer("election", ctx.random.between(electionMinMs, electionMaxMs));
}

/** Makes this server a follower in `term`, which is at least its own. */
export function stepDown(raft: Raft, ctx: Ctx, term: number): void {
  if (term > raft.term) enterTerm(raft, ctx, term);
  if (raft.role === "leader") {
    ctx.cancelTimer("heartbeat");
    resetElectionTimer(raft, ctx);
  }
  raft.role = "follower";
  raft.votes = [];
}

function enterTerm(raft: Raft, ctx: Ctx, term: number): void {
  raft.term = term;
  raft.votedFor = null;
  raft.preVotes = null;
  joinBatch(raft, ctx);
}

export function onElectionTimeout(raft: Raft, ctx: Ctx): void {
  if (raft.role === "leader") return;
  resetElectionTimer(raft, ctx);
  if (raft.members.length === 0) return;
  if (raft.config.preVote) startPreVote(raft, ctx);
  else startElection(raft, ctx);
}

export function startElection(raft: Raft, ctx: Ctx): void {
  enterTerm(raft, ctx, raft.term + 1);
  raft.role = "candidate";
  raft.votedFor = ctx.self;
  raft.votes = [ctx.self];
  const request = {
    type: "RequestVote",
    term: raft.term,
    ...lastEntry(ctx),
  } satisfies RequestVote;
  for (const member of otherMembers(raft, ctx)) sendWhenDurable(raft, ctx, member, request);
}

export function onRequestVote(raft: Raft, ctx: Ctx, from: NodeId, message: RequestVote): void {
  if (hasLiveLeader(raft)) return;
  if (message.term > raft.term) stepDown(raft, ctx, message.term);
  const isRepeat = raft.votedFor === from;
  const voteGranted =
    message.term === raft.term && (raft.votedFor === null || isRepeat) && isUpToDate(message, lastEntry(ctx));
  if (voteGranted) resetElectionTimer(raft, ctx);
  if (voteGranted && !isRepeat) {
    raft.votedFor = from;
    joinBatch(raft, ctx);
  }
  const reply: RequestVoteReply = {
    type: "RequestVoteReply",
    term: raft.term,
    voteGranted,
  };
  sendWhenDurable(raft, ctx, from, reply);
}

export function onRequestVoteReply(raft: Raft, ctx: Ctx, from: NodeId, message: RequestVoteReply): void {
  if (message.term > raft.term) return stepDown(raft, ctx, message.term);
  if (raft.role !== "candidate" || message.term < raft.term) return;
  if (message.voteGranted && !raft.votes.includes(from)) raft.votes.push(from);
  leadIfElected(raft, ctx);
}

/** Takes office if a majority has voted, and this server's vote is durable. */
export function leadIfElected(raft: Raft, ctx: Ctx): void {
  if (raft.role !== "candidate" || !isVoteSynced(raft)) return;
  if (!isQuorum(raft.votes, raft.members)) return;
  raft.role = "leader";
  raft.votes = [];
  ctx.cancelTimer("election");
  ctx.send(app, { type: "BecameLeader", term: raft.term });
  startQuorumCheck(raft, ctx);
  startReplication(raft, ctx);
}

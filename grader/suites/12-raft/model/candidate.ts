import { fail, maxBatchMs } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import type { PreVote, PreVoteReply, RaftMessage, RequestVote, RequestVoteReply } from "#protocol/12-raft";
import { anomalies } from "../rules.ts";
import { readSenderTerm } from "../scenarios/invariants.ts";
import {
  compareLogs,
  describeLastEntry,
  findConfiguration,
  getLastEntry,
  isMajority,
  listIds,
  type WholeLog,
} from "./logs.ts";
import { lagMs, self } from "./setup.ts";
import type { LogVersion, ServerInput, ServerState } from "./state.ts";

/** An election, or the rounds of PreVote for one term. */
interface Poll {
  readonly term: number;
  readonly log: LogVersion;
  readonly asked: Set<NodeId>;
  /** The time of each server's latest grant. */
  readonly grants: Map<NodeId, number>;
  /** The servers whose pre-vote has arrived since the latest request, which the server must therefore have counted. */
  readonly counted: Set<NodeId>;
  readonly denials: Set<NodeId>;
  lastAskedMs: number;
}

function createPoll(term: number, log: LogVersion, lastAskedMs: number): Poll {
  return {
    term,
    log,
    asked: new Set(),
    grants: new Map(),
    counted: new Set(),
    denials: new Set(),
    lastAskedMs,
  };
}

/** Returns whether a message makes a candidate for `term` step down. */
export function endsCandidacy(message: RaftMessage, term: number): boolean {
  const isFromLeader = message.type === "AppendEntries" || message.type === "InstallSnapshot";
  return (readSenderTerm(message) ?? 0) >= (isFromLeader ? term : term + 1);
}

/** The rules for the election timer, and for starting and winning elections. */
export class CandidateRules {
  election: Poll | undefined;
  preVote: Poll | undefined;
  /** The time at which each election, or first round of PreVote, started. */
  readonly startTimes: number[] = [];
  readonly #state: ServerState;
  /** The election timer was last reset between these two times. */
  #earliestReset = { atMs: 0, cause: "" };
  #latestReset = { atMs: 0, cause: "", isVote: false };
  /** The last time at which the timer may have been reset without starting a round of PreVote, as by a vote. */
  #extendedMs = 0;
  /** A round of PreVote that may have begun while its requests are held. A grant from an earlier round can count in it. */
  #unseenPreVote: Poll | undefined;

  constructor(state: ServerState) {
    this.#state = state;
  }

  onStart(): void {
    this.election = undefined;
    this.preVote = undefined;
    this.#unseenPreVote = undefined;
    this.#earliestReset = { atMs: this.#state.node.nowMs, cause: "started" };
    this.allowReset("started");
  }

  /** Records that the server may have reset its election timer just now. */
  allowReset(cause: string, isVote = false): void {
    this.#extendedMs = this.#state.node.nowMs;
    this.#latestReset = { atMs: this.#extendedMs, cause, isVote };
  }

  onSettled({ didResetTimer, atMs, from, message }: ServerInput): void {
    if (!didResetTimer || !("term" in message)) return;
    const isVote = message.type === "RequestVote";
    if (!isVote) this.#state.contact = { atMs, term: message.term };
    const cause = isVote ? `voted for ${from}` : `got ${message.type} from its leader`;
    if (atMs > this.#earliestReset.atMs) this.#earliestReset = { atMs, cause };
  }

  checkTimeout(): void {
    const state = this.#state;
    if (state.mayBeLeading) this.allowReset("stopped leading");
    const { electionMaxMs } = state.config;
    const { atMs, cause } = this.#latestReset;
    const elapsedMs = state.node.nowMs - atMs;
    if (elapsedMs <= electionMaxMs + lagMs + maxBatchMs || !this.#mustCampaign()) return;
    // A sole member asks nobody for a vote, so its elections can't be seen unless it wins one.
    if (cause === "started" && !state.setup.has.replication && state.members.length === 1)
      fail(
        anomalies.noLeader.of(self),
        `${self} never became the leader, although its election timeout (at most ${electionMaxMs} ` +
          "ms) has passed. It is the cluster's only member, so its own vote is a majority, " +
          `and no reply will ever arrive. Expected BecameLeader, got none in ${elapsedMs} ms`,
      );
    const round = state.config.preVote ? "a round of PreVote" : "a RequestVote for a new term";
    const expected =
      state.members.length === 1 && state.members[0] === self
        ? "it to elect itself, as the cluster's only member,"
        : round;
    fail(
      anomalies.missedTimeout.of(self),
      `${self} ${cause} at ${atMs} ms, and has had no reason to reset its election timer since. ` +
        `Expected ${expected} within electionMaxMs = ${electionMaxMs} ms, got nothing in ${elapsedMs} ms`,
    );
  }

  /** Returns whether the server is a member, or is being removed by a change that isn't committed. */
  #mustCampaign(): boolean {
    const { log, config, cluster } = this.#state;
    const { members, index } = log.configuration;
    if (members.includes(self)) return true;
    if (index <= cluster.committed.length) return false;
    return findConfiguration(log.entries, config.members, index - 1).members.includes(self);
  }

  #checkTimerExpired(action: string): void {
    const state = this.#state;
    const { nowMs } = state.node;
    const { atMs, cause } = this.#earliestReset;
    const { electionMinMs } = state.config;
    if (nowMs - atMs < electionMinMs) {
      fail(
        anomalies.prematureElection.of(self),
        `${self} ${cause}, and ${action} only ${nowMs - atMs} ms later. ` +
          `Expected it to restart its election timer, and so wait at least electionMinMs = ${electionMinMs} ms`,
      );
    }
    this.#earliestReset = { atMs: nowMs - maxBatchMs, cause: action };
    this.startTimes.push(nowMs);
  }

  /** Checks that the server may ask for votes or pre-votes for `term`, and returns the new poll. */
  #startPoll(term: number, action: string, log: LogVersion): Poll {
    const state = this.#state;
    if (state.isLeading)
      fail(
        anomalies.needlessElection.of(self),
        `${self} is the leader of term ${state.ownTerm?.term}, but it ${action}. ` +
          "Expected a leader that hears from a majority to stay in office, with no election timeout",
      );
    if (state.ownTerm) state.ownTerm.isOver = true;
    const isNextTerm = term > state.minTerm ? term <= state.maxTerm + 1 : state.hasJustLeft(term - 1);
    if (!isNextTerm) {
      const mistake =
        term > state.minTerm || term <= state.sentTerm ? anomalies.wrongTerm : anomalies.ignoredTerm;
      fail(
        (term < state.sentTerm ? anomalies.termRegression : mistake).of(self),
        `${self} ${action}, but it was in term ${term > state.minTerm ? state.maxTerm : state.minTerm}. Expected the next term`,
      );
    }
    if (log.configuration.members.length === 0)
      fail(
        anomalies.needlessElection.of(self),
        `${self} ${action}, but its configuration is empty. Expected it to wait until it is added`,
      );
    return createPoll(term, log, state.node.nowMs);
  }

  #startElection(term: number, log: LogVersion): Poll {
    const state = this.#state;
    const action = `started an election for term ${term}`;
    const election = this.#startPoll(term, action, log);
    const { members } = log.configuration;
    if (!state.config.preVote || isMajority(members, (id) => id === self)) this.#checkTimerExpired(action);
    else {
      const poll = this.#getOpenPreVote(term);
      const granters = members.filter(
        (id) => id === self || (poll?.grants.get(id) ?? -1) >= (state.contact?.atMs ?? 0),
      );
      if (!isMajority(members, (id) => granters.includes(id))) {
        const since = state.contact ? " and since it last heard from a leader" : "";
        fail(
          anomalies.disruptiveElection.of(...new Set([self, ...granters])),
          `${self} ${action}, with pre-votes for that term from only ${listIds(granters)} in this ` +
            `round${since}. Expected it to wait for a majority of the members ${listIds(members)}`,
        );
      }
    }
    this.allowReset(action);
    state.allowTerm(term);
    this.preVote = undefined;
    this.election = election;
    return election;
  }

  /** Returns whether the server may have started an election for `term`, and still be holding all of its requests. */
  mayHaveJustStarted(term: number): boolean {
    const state = this.#state;
    const { node, config } = state;
    if (!node.mayBeHoldingMessages || state.isLeading || state.votes.has(term)) return false;
    if (term <= state.minTerm || term > state.maxTerm + 1) return false;
    if (config.preVote && this.#getOpenPreVote(term) !== undefined) return true;
    // A sole member has nobody to ask for a pre-vote.
    if (config.preVote && !isMajority(state.members, (id) => id === self)) return false;
    return node.nowMs - this.#earliestReset.atMs >= config.electionMinMs;
  }

  /** Returns whether the election timer may have just started a round of PreVote, none of whose requests has left. */
  mayBeHoldingPreVotes(): boolean {
    const { node, config, isLeading } = this.#state;
    if (!config.preVote || isLeading || !node.mayBeHoldingMessages) return false;
    return node.nowMs + maxBatchMs - this.#earliestReset.atMs >= config.electionMinMs;
  }

  /** Returns whether a recent input may have ended a candidacy for `term`. Requests that are still held may then be dropped. */
  mayHaveLost(term: number): boolean {
    return (
      this.#state.maxTerm > term || this.#state.recent.some(({ message }) => endsCandidacy(message, term))
    );
  }

  /** Returns the PreVote that is or may be in progress for `term`, unless a leader has interrupted it. */
  #getOpenPreVote(term: number): Poll | undefined {
    const { contact, node } = this.#state;
    const unseen = this.#unseenPreVote;
    const polls = [this.preVote, unseen && node.nowMs - unseen.lastAskedMs <= lagMs ? unseen : undefined];
    return polls.find((poll) => poll?.term === term && poll.lastAskedMs >= (contact?.atMs ?? 0));
  }

  onRequest(to: NodeId, request: RequestVote | PreVote): void {
    const state = this.#state;
    const { type, term } = request;
    // A PreVote changes nothing, so there is nothing to learn from one that a later term has overtaken.
    if (type === "PreVote" && state.hasJustLeft(term - 1)) return;
    const log = state.logs.findLast(({ entries }) => compareLogs(request, getLastEntry(entries)) === 0);
    if (!log) {
      const isOverstated = state.logs.every(({ entries }) => compareLogs(request, getLastEntry(entries)) > 0);
      fail(
        (isOverstated && type === "RequestVote" ? anomalies.overstatedLog : anomalies.wrongLastEntry).of(
          self,
        ),
        `${self}'s log ${describeLastEntry(getLastEntry(state.log.entries))}. Expected its ${type} to say ` +
          `so, got lastLogIndex ${request.lastLogIndex} and lastLogTerm ${request.lastLogTerm}`,
      );
    }
    const poll = type === "PreVote" ? this.#continuePreVote(term, log) : this.#continueElection(term, log);
    const { members } = poll.log.configuration;
    if (to === self || (!members.includes(to) && state.setup.gradesMinorRules))
      fail(
        (to === self ? anomalies.misdirectedMessage : anomalies.requestToNonMember).of(self, to),
        `${self} sent ${type} to ${to}. Expected it to ask only the other members of its latest configuration, ${listIds(members)}`,
      );
    poll.lastAskedMs = state.node.nowMs;
    poll.counted.clear();
    poll.asked.add(to);
    if (poll.asked.size > 1) return;
    const listMissing = () => members.filter((id) => id !== self && !poll.asked.has(id));
    const senderTerm = type === "PreVote" ? term - 1 : term;
    state.expectSoon(
      () => listMissing().length === 0 || this.mayHaveLost(senderTerm) || state.mayBeLeading,
      () => anomalies.omittedMember.of(self, ...listMissing()),
      () =>
        `the latest configuration in ${self}'s log is ${listIds(members)}. Expected it to send ` +
        `every other member ${type} for term ${term}, but it left out ${listIds(listMissing())}`,
    );
  }

  #continueElection(term: number, log: LogVersion): Poll {
    return this.election?.term === term ? this.election : this.#startElection(term, log);
  }

  #continuePreVote(term: number, log: LogVersion): Poll {
    const action = `sent PreVote for term ${term}`;
    if (!this.#state.config.preVote)
      fail(
        anomalies.wrongPreVote.of(self),
        `${self} ${action}, but config.preVote is false. Expected RequestVote`,
      );
    // The timer may have ended an election whose requests were still being held, so that nobody saw it.
    if (this.#hasWonUnseen(term - 1)) this.#startElection(term - 1, log);
    const open = this.#getOpenPreVote(term);
    const fresh = this.#startPoll(term, action, log);
    // A new round for the same term looks just like a retransmission.
    if (!open || open === this.#unseenPreVote) this.#checkTimerExpired(action);
    this.#unseenPreVote = undefined;
    this.#latestReset = { atMs: fresh.lastAskedMs, cause: action, isVote: false };
    if (open) this.#discardOldGrants(open);
    this.preVote =
      open?.log.entries === log.entries ? open : { ...fresh, grants: open?.grants ?? fresh.grants };
    return this.preVote;
  }

  /** Returns whether the server has just won the PreVote for `term`, and hasn't yet been seen in that term. */
  #hasWonUnseen(term: number): boolean {
    const poll = this.#getOpenPreVote(term);
    if (!poll || term <= this.#state.maxTerm) return false;
    const sinceMs = this.#state.node.nowMs - maxBatchMs;
    return (
      [...poll.grants.values()].some((grantedMs) => grantedMs >= sinceMs) &&
      isMajority(poll.log.configuration.members, (id) => id === self || poll.grants.has(id))
    );
  }

  /** Discards the pre-votes that arrived so long ago that the election timer must have started a new round since. */
  #discardOldGrants({ grants }: Poll): void {
    const { node, config } = this.#state;
    const expiredMs = node.nowMs - config.electionMaxMs - 2 * lagMs;
    for (const [id, grantedMs] of grants)
      if (Math.max(grantedMs, this.#extendedMs) < expiredMs) grants.delete(id);
  }

  onVote(from: NodeId, { term, voteGranted }: RequestVoteReply): void {
    const state = this.#state;
    const { election } = this;
    if (election?.term !== term) return;
    if (voteGranted) election.grants.set(from, state.node.nowMs);
    else election.denials.add(from);
    const { members } = election.log.configuration;
    const hasVoted = (id: NodeId) => id === self || (election.grants.has(id) && !election.denials.has(id));
    const mayHaveGivenUp = () =>
      state.maxTerm > term ||
      this.preVote !== undefined ||
      state.cluster.rivalTerms.some((rival) => rival.term === term);
    state.expectSoon(
      () => !isMajority(members, hasVoted) || state.ownTerm?.term === term || mayHaveGivenUp(),
      anomalies.noLeader.of(self),
      () =>
        `${self} has a majority in term ${term}, but never became the leader. Counting its own, ` +
        `it has the votes of ${listIds(members.filter(hasVoted))}, and the members are ${listIds(members)}`,
    );
  }

  onPreVote(from: NodeId, { term, voteGranted }: PreVoteReply): void {
    const state = this.#state;
    if (!voteGranted) return;
    this.#allowUnseenPreVote(from, term);
    const poll = this.preVote;
    if (poll?.term !== term) return;
    poll.grants.set(from, state.node.nowMs);
    poll.counted.add(from);
    const { members } = poll.log.configuration;
    const askedMs = poll.lastAskedMs;
    const granters = members.filter((id) => id === self || poll.counted.has(id));
    if (!isMajority(members, (id) => granters.includes(id))) return;
    state.expectSoon(
      () =>
        state.maxTerm >= term ||
        state.maybeContactMs >= askedMs - lagMs ||
        this.#latestReset.atMs > askedMs ||
        this.#latestReset.isVote,
      anomalies.missedQuorum.of(self),
      () =>
        `${self} has pre-votes for term ${term} from ${listIds(granters)}, which are ` +
        `a majority of the members ${listIds(members)}. Expected it to start the election, but it didn't`,
    );
  }

  /** Records a grant that arrives outside any round that has been seen, if the election timer may have just started one. */
  #allowUnseenPreVote(from: NodeId, term: number): void {
    const { node, log, minTerm } = this.#state;
    const open = this.#getOpenPreVote(term);
    if ((open && open === this.preVote) || term <= minTerm || !this.mayBeHoldingPreVotes()) return;
    this.#unseenPreVote = open ?? createPoll(term, log, node.nowMs);
    this.#unseenPreVote.lastAskedMs = node.nowMs;
    this.#unseenPreVote.grants.set(from, node.nowMs);
  }

  /** Checks the first sign that the server leads `term`, and returns the log with which it won. */
  onWin(term: number): WholeLog {
    const state = this.#state;
    const soleLog = state.logs.findLast(({ configuration }) =>
      isMajority(configuration.members, (id) => id === self),
    );
    const isNew = this.election?.term !== term;
    const election = isNew && soleLog ? this.#startElection(term, soleLog) : this.election;
    const summary = `${self} is acting as the leader of term ${term}`;
    if (election?.term !== term)
      fail(
        anomalies.unelectedLeader.of(self),
        `${summary}, but it hasn't been a candidate in that term since it started`,
      );
    const { members } = election.log.configuration;
    const voters = members.filter((id) => id === self || election.grants.has(id));
    if (!isMajority(members, (id) => voters.includes(id))) {
      fail(
        anomalies.splitBrain.of(...new Set([self, ...voters])),
        `${summary}, with votes in that term from only the members ${listIds(voters)}. ` +
          `Expected it to wait for a majority of ${listIds(members)}`,
      );
    }
    if (state.contact?.term === term)
      fail(
        anomalies.unconcededElection.of(self),
        `${summary}, but it has already accepted another leader of that term. Expected it to have stopped being a candidate`,
      );
    this.preVote = undefined;
    return election.log.entries;
  }
}

import { AssertionFailure, fail } from "#engine/testkit/index.ts";
import { app, type Effect, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { RaftMessage } from "#protocol/12-raft";
import { anomalies } from "../rules.ts";
import { readSenderTerm } from "../scenarios/invariants.ts";
import { ApplicationRules } from "./application.ts";
import { CandidateRules, endsCandidacy } from "./candidate.ts";
import { DiskRules } from "./disk.ts";
import { FollowerRules } from "./follower.ts";
import { LeaderRules } from "./leader.ts";
import { self } from "./setup.ts";
import type { ServerState } from "./state.ts";
import { VoterRules } from "./voter.ts";

const reportTypes = ["Refused", "BecameLeader", "Apply", "ApplyConfiguration", "Restore"];

const isReply = (type: RaftMessage["type"]) => type.endsWith("Reply");

/** The contract of a Raft server. It hands everything that happens to the rules for the role concerned. */
export class RaftContract {
  readonly candidate: CandidateRules;
  /** The latest term that the server has won since it started. */
  leader: LeaderRules | undefined;
  readonly #state: ServerState;
  readonly #voter: VoterRules;
  readonly #follower: FollowerRules;
  readonly #application: ApplicationRules;
  readonly #disk: DiskRules;

  constructor(state: ServerState) {
    this.#state = state;
    this.candidate = new CandidateRules(state);
    this.#voter = new VoterRules(state);
    this.#follower = new FollowerRules(state);
    this.#application = new ApplicationRules(state);
    this.#disk = new DiskRules(state, (index, entry) => this.#getLeader(entry.term).onEntry(index, entry));
  }

  /** Brings the bounds up to date with the time, and checks the deadlines that depend on them. */
  update(): void {
    const state = this.#state;
    if (state.mayBeLeading) this.candidate.allowReset("stopped leading");
    for (const input of state.settle()) {
      this.candidate.onSettled(input);
      this.leader?.onSettled(input);
    }
    this.leader?.update();
    this.candidate.checkTimeout();
    this.#application.update();
  }

  /** Returns the rules for `term`. With batching, the first sign of a victory may be a log entry. */
  #getLeader(term: number): LeaderRules {
    if (this.leader?.term === term) return this.leader;
    const state = this.#state;
    const log = this.candidate.onWin(term);
    const leader: LeaderRules = new LeaderRules(state, term, log, (entry) =>
      this.#application.onNewEntry(leader, entry),
    );
    this.leader = leader;
    state.ownTerm = leader;
    for (const { from, message } of [
      ...state.listRecent("AppendEntriesReply"),
      ...state.listRecent("InstallSnapshotReply"),
    ])
      leader.onReply(from, message);
    leader.update();
    state.expectSoon(
      () => leader.isAnnounced,
      anomalies.missingBecameLeader.of(self),
      () =>
        `${self} won the election for term ${term}. Expected it to send its application BecameLeader, but it didn't`,
    );
    return leader;
  }

  onStart(): void {
    this.#state.changedMs = this.#state.node.nowMs;
    this.candidate.onStart();
    this.#application.onStart();
  }

  onCrash(): void {
    this.#voter.onCrash();
    this.#state.crash();
    this.#disk.onCrash();
    this.leader = undefined;
  }

  onDiskEffect(effect: Extract<Effect, { effect: "write" | "sync" }>): void {
    this.update();
    if (effect.effect === "sync") this.#disk.onSync();
    else this.#disk.onWrite(effect.change);
    this.leader?.updateMaxCommit();
  }

  onDeliver(from: NodeId, message: RaftMessage): void {
    this.update();
    this.#allowLostElections(message);
    const input = this.#state.receive(from, message);
    this.#disk.onDeliver(input);
    switch (message.type) {
      case "RequestVote":
      case "PreVote":
        return this.#voter.onRequest(Object.assign(input, { message }));
      case "AppendEntries":
      case "InstallSnapshot":
        if (message.term >= input.minTerm) this.candidate.allowReset(`got ${message.type} from its leader`);
        return this.#follower.onRequest(Object.assign(input, { message }));
      case "RequestVoteReply":
        return this.candidate.onVote(from, message);
      case "PreVoteReply":
        return this.candidate.onPreVote(from, message);
      case "AppendEntriesReply":
      case "InstallSnapshotReply":
        return this.leader?.onReply(from, message);
      case "Compact":
        return this.#application.onCompact(message);
      case "Propose":
      case "AddServer":
      case "RemoveServer":
        return this.#application.onRequest(Object.assign(input, { message }));
    }
  }

  /** An election or a round of PreVote is never seen if a message ends it while all of its requests are waiting in a batch. */
  #allowLostElections(message: RaftMessage): void {
    const { minTerm, maxTerm } = this.#state;
    if (endsCandidacy(message, minTerm) && this.candidate.mayBeHoldingPreVotes())
      this.candidate.allowReset("may have started a round of PreVote");
    for (let term = minTerm + 1; term <= maxTerm + 1 && endsCandidacy(message, term); term++) {
      if (!this.candidate.mayHaveJustStarted(term)) continue;
      this.#voter.allowUnsentVote(term, self);
      this.candidate.allowReset("may have started an election");
    }
  }

  onSend(to: NodeId, message: RaftMessage): void {
    this.update();
    if (reportTypes.includes(message?.type) !== (to === app))
      fail(
        anomalies.misdirectedMessage.of(self),
        `${self} sent ${formatValue(message)} to ${to === app ? "its application" : to}. ` +
          "Expected reports to go to the application, and RPCs to other servers",
      );
    // An election must be recorded before its term can be accepted.
    if (message.type === "RequestVote" || message.type === "PreVote") this.candidate.onRequest(to, message);
    if (message.type === "BecameLeader") this.#onBecameLeader(message.term);
    try {
      this.#checkSend(to, message);
    } catch (error) {
      if (!(error instanceof AssertionFailure) || !this.#tryUnseenElection(to, message, error)) throw error;
    }
  }

  #checkSend(to: NodeId, message: RaftMessage): void {
    const state = this.#state;
    const term = readSenderTerm(message);
    if (term === undefined) return this.#checkMessage(to, message);
    const isOvertaken = this.#isOvertaken(to, message, term);
    if (term < state.minTerm && !isOvertaken) state.revealTerm(message.type, term);
    this.#checkMessage(to, message);
    if (!isOvertaken) state.revealTerm(message.type, term);
  }

  /** Returns whether a message may have been waiting in a batch while one from a later term left. */
  #isOvertaken(to: NodeId, { type }: RaftMessage, term: number): boolean {
    const state = this.#state;
    if (!state.hasJustLeft(term)) return false;
    // A request that arrived after the later term had shown must be answered in that term.
    return !isReply(type) || state.recent.some(({ from, minTerm }) => from === to && minTerm <= term);
  }

  /**
   * Returns whether a reply is right if the server has just become a candidate, and the reply has overtaken its
   * RequestVotes. Unless one of those follows in time, or the election is lost first, `failure` is reported after all.
   */
  #tryUnseenElection(to: NodeId, reply: RaftMessage, failure: AssertionFailure): boolean {
    const state = this.#state;
    const term = readSenderTerm(reply);
    if (term === undefined || !isReply(reply.type) || !this.candidate.mayHaveJustStarted(term)) return false;
    state.allowTerm(term);
    this.#voter.castVote(term, self);
    try {
      this.#checkSend(to, reply);
    } catch {
      return false;
    }
    this.candidate.allowReset("may have started an election");
    const isExplained = () => this.candidate.election?.term === term || this.candidate.mayHaveLost(term);
    state.expectSoon(isExplained, failure.anomaly, () => failure.details.description ?? failure.message);
    return true;
  }

  #onBecameLeader(term: number): void {
    const leader = this.#getLeader(term);
    if (leader.isAnnounced && this.#state.setup.gradesMinorRules)
      fail(
        anomalies.repeatedBecameLeader.of(self),
        `${self} sent BecameLeader for term ${term} twice. Expected it once per election won`,
      );
    leader.isAnnounced = true;
    this.#voter.castVote(term, self);
  }

  #checkMessage(to: NodeId, message: RaftMessage): void {
    switch (message.type) {
      case "RequestVote":
        return this.#voter.castVote(message.term, self);
      case "RequestVoteReply":
        if (message.voteGranted) this.candidate.allowReset(`voted for ${to}`, true);
        return this.#voter.onVoteReply(to, message);
      case "PreVoteReply":
        return this.#voter.onPreVoteReply(to, message);
      case "AppendEntries":
      case "InstallSnapshot":
        return this.#getLeader(message.term).onRequest(to, message);
      case "AppendEntriesReply":
        return this.#follower.onAppendReply(to, message);
      case "InstallSnapshotReply":
        return this.#follower.onSnapshotReply(to, message);
      case "Refused":
        return this.#application.onRefused(message, this.leader);
      case "Apply":
      case "ApplyConfiguration":
        this.leader?.updateMaxCommit();
        return this.#application.onApply(message, this.leader);
      case "Restore":
        return this.#application.onRestore(message, this.#disk.hasSnapshot(message.lastIncludedIndex));
    }
  }
}

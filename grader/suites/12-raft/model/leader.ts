import { assertEqual, fail } from "#engine/testkit/index.ts";
import { canonical, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { AppendEntries, Entry, InstallSnapshot } from "#protocol/12-raft";
import { anomalies } from "../rules.ts";
import {
  describeAppend,
  describeLog,
  findConfiguration,
  findMajorityValue,
  getEndIndex,
  getTerm,
  listIds,
  sortMembers,
  type WholeLog,
} from "./logs.ts";
import { FollowerProgress, type FollowerReply } from "./progress.ts";
import { lagMs, self } from "./setup.ts";
import type { OwnTerm, ServerInput, ServerState } from "./state.ts";

/** The rules for a term that the server has won: what it sends, what it commits, and when it steps down. */
export class LeaderRules implements OwnTerm {
  readonly term: number;
  /** The leader's log, which may be ahead of its disk. */
  readonly log: Entry[];
  isOver = false;
  mayBeOver = false;
  isAnnounced = false;
  /** Says why the server must have stepped down, if it must have. */
  endReason = "";
  members: readonly NodeId[] = [];
  readonly #state: ServerState;
  readonly #onNewEntry: (entry: Entry) => void;
  readonly #followers: ReadonlyMap<NodeId, FollowerProgress>;
  /** The times at which the entries after `#settledIndex` were appended. */
  readonly #appendTimes: number[] = [];
  #settledIndex: number;
  #configurationIndex: number;
  #configuredMs = 0;
  #updatedMs = -1;
  /** The last times at which CheckQuorum allowed the leader to step down, and at which it showed that it hadn't. */
  #doubtMs = Number.NEGATIVE_INFINITY;
  #lastSendMs: number;
  /** The time at which the latest such doubt began. */
  #quorumEndMs = Number.NEGATIVE_INFINITY;
  /** Until this time the replies so far rule out a doubt, which saves looking for one. */
  #quorumHoldsUntilMs = Number.NEGATIVE_INFINITY;

  constructor(state: ServerState, term: number, log: WholeLog, onNewEntry: (entry: Entry) => void) {
    this.#state = state;
    this.#onNewEntry = onNewEntry;
    this.term = term;
    this.log = [...log];
    this.#settledIndex = log.length;
    this.#lastSendMs = state.node.nowMs;
    this.#followers = new Map(state.setup.peerIds.map((id) => [id, new FollowerProgress(id, state)]));
    const { members, index } = findConfiguration(log, state.config.members);
    this.#configurationIndex = index;
    this.#configure(members, "it won the election");
    for (const [id, follower] of this.#followers)
      if (!members.includes(id)) follower.rememberedMs = Number.NEGATIVE_INFINITY;
  }

  /** Whether the term is over, and the server can't still be holding anything from it in a batch. */
  get hasEnded(): boolean {
    return this.isOver && !this.#state.hasJustLeft(this.term);
  }

  /** Whether the server is the leader, or could have stepped down for lack of replies but is still sending requests. */
  get isActive(): boolean {
    const { isLeading, maxTerm, node, config } = this.#state;
    const isSending = node.nowMs - this.#lastSendMs <= config.heartbeatMs + lagMs;
    return !this.isOver && maxTerm <= this.term && (isLeading || isSending);
  }

  #getFollower(id: NodeId): FollowerProgress {
    return this.#followers.get(id) as FollowerProgress;
  }

  #configure(members: readonly NodeId[], cause: string): void {
    for (const [id, follower] of this.#followers) {
      if (members.includes(id) && !this.members.includes(id)) follower.join(this.log.length, cause);
      if (!members.includes(id) && this.members.includes(id)) follower.leave();
    }
    this.members = members;
    this.#quorumHoldsUntilMs = Number.NEGATIVE_INFINITY;
    this.#configuredMs = this.#state.node.nowMs;
  }

  /** Records an entry that the leader has written or sent. */
  onEntry(index: number, entry: Entry): void {
    if (index <= this.log.length) {
      const known = this.log[index - 1];
      if (known === entry || canonical(known) === canonical(entry)) return;
      fail(
        anomalies.divergedLog.of(self),
        `entry ${index} in the log of ${self}, the leader of term ${this.term}, is ${formatValue(known)}. ` +
          `Expected it to send or store the same entry there, got ${formatValue(entry)}`,
      );
    }
    if (entry?.term !== this.term)
      fail(
        anomalies.divergedLog.of(self),
        `${self} leads term ${this.term}. Expected its new entry ${index} to be from that term, got ${formatValue(entry)}`,
      );
    this.#onNewEntry(entry);
    if ("members" in entry) {
      this.#configurationIndex = index;
      this.#configure(entry.members, `it changed the configuration to ${listIds(entry.members)}`);
    }
    this.log.push(entry);
    this.#appendTimes.push(this.#state.node.nowMs);
    for (const follower of this.#followers.values()) follower.onNewEntry(index);
  }

  onRequest(to: NodeId, request: AppendEntries | InstallSnapshot): void {
    const state = this.#state;
    if (this.hasEnded)
      fail(
        anomalies.missedStepDown.of(self),
        `${self} is still sending ${request.type} for term ${this.term}. Expected it to have stepped down, because ${this.endReason}`,
      );
    if (request.type === "AppendEntries") this.#checkAppend(to, request);
    else this.#checkSnapshot(request);
    const follower = this.#followers.get(to);
    const wasMember = () => state.logs.some(({ configuration }) => configuration.members.includes(to));
    // A removed member's late reply may still be answered.
    const isWanted = () =>
      this.members.includes(to) || wasMember() || state.recent.some(({ from }) => from === to);
    if (!follower || (state.setup.gradesMinorRules && !isWanted()))
      fail(
        (follower ? anomalies.requestToNonMember : anomalies.misdirectedMessage).of(self, to),
        `${self} sent ${request.type} to ${to}. ` +
          `Expected it to send only to the other members of its latest configuration, ${listIds(this.members)}`,
      );
    follower.onRequest(request);
    this.#lastSendMs = state.node.nowMs;
  }

  #checkAppend(to: NodeId, request: AppendEntries): void {
    const state = this.#state;
    const { prevLogIndex, prevLogTerm, entries, leaderCommit } = request;
    if (!Array.isArray(entries))
      fail(
        anomalies.malformedMessage.of(self),
        `expected the entries in ${self}'s AppendEntries to be an array, got ${formatValue(entries)}`,
      );
    if (prevLogTerm === undefined || getTerm(this.log, prevLogIndex) !== prevLogTerm) {
      // The mistake is harmful if it gets the request past the follower's consistency check.
      const peerLog = state.cluster.getPeer(to)?.log ?? [];
      const wouldPass = prevLogTerm !== undefined && getTerm(peerLog, prevLogIndex) === prevLogTerm;
      fail(
        (wouldPass ? anomalies.divergedLog : anomalies.wrongPreviousEntry).of(self, to),
        `${self} has ${describeLog(this.log)}, and sent ${describeAppend(request)}. ` +
          "Expected prevLogIndex and prevLogTerm to identify an entry of its log",
      );
    }
    const { maxEntries } = state.config;
    if (entries.length > maxEntries && state.setup.gradesFlowControl)
      fail(
        anomalies.oversizedBatch.of(self, to),
        `${self} sent ${describeAppend(request)}. Expected at most maxEntries = ${maxEntries} entries, got ${entries.length}`,
      );
    for (const [i, entry] of entries.entries()) this.onEntry(prevLogIndex + 1 + i, entry);
    if (leaderCommit > state.maxCommit) this.updateMaxCommit();
    if (leaderCommit > state.maxCommit)
      fail(
        anomalies.prematureCommit.of(self),
        `${self} sent leaderCommit ${leaderCommit}, but ${this.describeReplicas(leaderCommit)}. Expected at most ${state.maxCommit}`,
      );
    if (!this.isOver && !(leaderCommit >= Math.min(state.minCommit, getEndIndex(request))))
      fail(
        anomalies.staleCommitIndex.of(self),
        this.#storedIndex < state.minCommit
          ? `${self} leads term ${this.term}, and hasn't synced entry ${state.minCommit}. ` +
              `Expected it to do so within ${lagMs} ms, and then to report it as committed, got leaderCommit ${leaderCommit}`
          : `${self} leads term ${this.term}, and knows that entry ${state.minCommit} is committed. ` +
              `Expected its AppendEntries to say so, got leaderCommit ${leaderCommit}`,
      );
  }

  #checkSnapshot({ snapshot }: InstallSnapshot): void {
    const { logs, log, config, setup, cluster } = this.#state;
    const last = snapshot?.lastIncludedIndex;
    if (!logs.some(({ base }) => base > 0 && base === last))
      fail(
        (last > cluster.committed.length ? anomalies.wrongSnapshot : anomalies.malformedMessage).of(self),
        `${self} sent a snapshot through entry ${last}, ` +
          `but ${log.base > 0 ? `it has compacted its log through entry ${log.base}` : "it has never compacted its log"}`,
      );
    const summary = `${self} has compacted its log through entry ${last}`;
    assertEqual(
      { lastIncludedTerm: snapshot.lastIncludedTerm, data: snapshot.data },
      { lastIncludedTerm: getTerm(this.log, last), data: setup.getState(last) },
      anomalies.wrongSnapshot.of(self),
      `${summary}. The snapshot that it sent`,
    );
    const { members, index } = findConfiguration(this.log, config.members, last);
    // A snapshot from a server that started with no configuration has none either.
    if (index === 0 && snapshot.members?.length === 0) return;
    assertEqual(
      sortMembers(snapshot.members),
      sortMembers(members),
      anomalies.wrongConfiguration.of(self),
      `${summary}. The members in the snapshot that it sent`,
    );
  }

  onReply(from: NodeId, reply: FollowerReply): void {
    if (reply.term !== this.term) return;
    const isUseful = this.#getFollower(from).onReply(reply, this.#settledIndex);
    // Any progress may advance the commit index, which the leader may announce to everyone.
    if (isUseful || !this.#state.setup.has.batching)
      for (const follower of this.#followers.values()) follower.markBusy();
    this.updateMaxCommit();
  }

  onSettled({ from, message, atMs, wasLeading }: ServerInput): void {
    const isAck =
      message.type === "InstallSnapshotReply" || (message.type === "AppendEntriesReply" && message.success);
    if (!isAck || message.term !== this.term || !wasLeading) return;
    const follower = this.#getFollower(from);
    if (follower.joinedMs !== undefined && follower.joinedMs < atMs)
      follower.minMatch = Math.max(follower.minMatch ?? 0, message.matchIndex);
  }

  /** Raises the highest index that the leader may consider committed. */
  updateMaxCommit(): void {
    const state = this.#state;
    if (state.maxCommit >= this.log.length || state.minTerm > this.term) return;
    const getMatch = (id: NodeId) => (id === self ? this.#storedIndex : this.#getFollower(id).maxMatch);
    // A server that is storing a later leader's entries must not have its old replies counted in that leader's configuration.
    const ownLogs = state.logs.filter(({ entries }) => (entries.at(-1)?.term ?? 0) <= this.term);
    for (const members of new Set([
      this.members,
      ...ownLogs.map(({ configuration }) => configuration.members),
    ])) {
      const index = findMajorityValue(members, getMatch);
      if (index <= state.maxCommit || getTerm(this.log, index) !== this.term) continue;
      state.maxCommit = index;
      state.cluster.commit(this.log, index);
    }
  }

  get #storedIndex(): number {
    const { setup, durableIndex } = this.#state;
    return setup.has.persistence ? Math.min(durableIndex, this.log.length) : this.log.length;
  }

  /** Explains why an entry isn't committed. */
  describeReplicas(index: number): string {
    const term = getTerm(this.log, index);
    if (term === undefined) return `its log ends at entry ${this.log.length}`;
    const holders = this.members.filter(
      (id) => (id === self ? this.#storedIndex : this.#getFollower(id).maxMatch) >= index,
    );
    const verb = this.#state.setup.has.persistence ? "durable" : "stored";
    const only = 2 * holders.length > this.members.length ? "" : "only ";
    const where =
      `it knows entry ${index} to be ${verb} on ${only}${holders.length} of the ` +
      `${this.members.length} members${holders.length > 0 ? ` (${holders.join(", ")})` : ""}`;
    if (term === this.term) return where;
    // If the leader's own unsynced copy would make a majority for a later entry, that is likelier to be the mistake than Figure 8.
    const getMatch = (id: NodeId) => (id === self ? this.log.length : this.#getFollower(id).maxMatch);
    const later = findMajorityValue(this.members, getMatch);
    const unsynced = later > this.#storedIndex && getTerm(this.log, later) === this.term;
    return (
      `${where}, and that entry is from term ${term}, with nothing from term ${this.term} committed after it` +
      (unsynced ? `. Entry ${later} has a majority only with ${self}'s own copy, which isn't synced yet` : "")
    );
  }

  /** Brings the bounds up to date, and checks the deadlines that depend on them. */
  update(): void {
    if (this.isOver) return;
    const state = this.#state;
    const { nowMs } = state.node;
    state.maybeContactMs = nowMs;
    for (; (this.#appendTimes[0] ?? nowMs) < nowMs - lagMs; this.#appendTimes.shift()) this.#settledIndex++;
    if (state.minTerm > this.term) return this.#end(`it has seen term ${state.minTerm}`);
    // The deadlines and the settled replies change only with the time.
    const isLater = nowMs > this.#updatedMs;
    this.#updatedMs = nowMs;
    if (isLater && (state.config.preVote || nowMs > this.#quorumHoldsUntilMs)) this.#checkQuorum();
    const mayLackQuorum = this.#doubtMs + lagMs >= this.#lastSendMs;
    const isLeaving = !this.members.includes(self);
    const mayHaveLeft = isLeaving && state.maxCommit >= this.#configurationIndex;
    this.mayBeOver = mayLackQuorum || mayHaveLeft;
    if (!isLater) return;
    if (!mayLackQuorum && state.maxTerm <= this.term) this.#updateMinCommit(isLeaving);
    // The server was certainly the leader until it could have stepped down, and whenever it has sent a request since.
    const sureMs = mayLackQuorum ? Math.max(this.#quorumEndMs, this.#lastSendMs - lagMs) : nowMs;
    if (this.isOver || mayHaveLeft || state.maxTerm > this.term) return;
    for (const follower of this.#followers.values()) follower.checkDue(this, sureMs);
  }

  #updateMinCommit(isLeaving: boolean): void {
    const state = this.#state;
    const configurationIndex = this.#configurationIndex;
    if (state.minCommit >= this.#settledIndex || configurationIndex > this.#settledIndex) return;
    if (isLeaving && state.minCommit >= configurationIndex) return;
    const getMatch = (id: NodeId) =>
      id === self ? this.#settledIndex : (this.#getFollower(id).minMatch ?? 0);
    const index = findMajorityValue(this.members, getMatch);
    if (index < configurationIndex || getTerm(this.log, index) !== this.term) return;
    state.minCommit = Math.max(state.minCommit, isLeaving ? configurationIndex : index);
    if (isLeaving) this.#end(`entry ${configurationIndex}, which removes it from the cluster, is committed`);
  }

  #checkQuorum(): void {
    const { node, config, logs } = this.#state;
    const { nowMs } = node;
    const findQuorumMs = (members: readonly NodeId[], field: "repliedMs" | "rememberedMs") =>
      findMajorityValue(members, (id) => (id === self ? nowMs : this.#getFollower(id)[field]));
    // Part 12.7 prescribes the timeout. Without it, a leader that steps down may use any election timeout.
    const timeoutMs = (config.preVote ? config.electionMaxMs : config.electionMinMs) - lagMs;
    let endMs = findQuorumMs(this.members, "rememberedMs") + timeoutMs;
    for (const { configuration } of logs) {
      if (configuration.members !== this.members)
        endMs = Math.min(endMs, findQuorumMs(configuration.members, "rememberedMs") + timeoutMs);
    }
    this.#quorumHoldsUntilMs = endMs;
    if (nowMs > endMs) {
      const wasInDoubt = this.#doubtMs + lagMs >= this.#lastSendMs;
      this.#quorumEndMs = wasInDoubt ? Math.min(this.#quorumEndMs, endMs) : endMs;
      this.#doubtMs = nowMs;
    }
    if (!config.preVote) return;
    const silentMs = nowMs - Math.max(this.#configuredMs, findQuorumMs(this.members, "repliedMs"));
    if (silentMs > 2 * config.electionMaxMs + lagMs)
      this.#end(
        `no majority of the members ${listIds(this.members)} replied for ${silentMs} ms, and electionMaxMs is ${config.electionMaxMs}`,
      );
  }

  #end(reason: string): void {
    this.isOver = true;
    this.endReason = reason;
  }
}

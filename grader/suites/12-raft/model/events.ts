import { type Choices, drawJson, fail, type ModelEvent, type NodeDriver } from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import type { RaftMessage } from "#protocol/12-raft";
import { anomalies } from "../rules.ts";
import type { RaftContract } from "./contract.ts";
import { compareLogs, getLastEntry, getTerm } from "./logs.ts";
import type { RivalTerm } from "./peers.ts";
import type { RivalActions } from "./rivals.ts";
import { lagMs, self } from "./setup.ts";
import type { ServerState } from "./state.ts";

/** The factors by which a test favors the events that keep the server in one role. */
const roleFactors = {
  any: { follow: 1, campaign: 1, lead: 1 },
  follower: { follow: 3, campaign: 0.5, lead: 0.1 },
  candidate: { follow: 0.5, campaign: 4, lead: 0.3 },
  leader: { follow: 0.4, campaign: 0.3, lead: 3 },
};

/** The events of a run. Many take several steps, so that short runs still reach every role with interesting logs. */
export class RaftEvents {
  /** The last message that the server received from a peer. */
  lastInput: { readonly from: NodeId; readonly message: RaftMessage } | undefined;
  readonly #state: ServerState;
  readonly #contract: RaftContract;
  readonly #node: NodeDriver<RaftMessage>;
  readonly #random: Choices;
  readonly #rivals: RivalActions;

  constructor(state: ServerState, contract: RaftContract, rivals: RivalActions, random: Choices) {
    this.#state = state;
    this.#contract = contract;
    this.#node = state.node;
    this.#random = random;
    this.#rivals = rivals;
  }

  list(): { readonly [name: string]: ModelEvent } {
    const state = this.#state;
    const rivals = this.#rivals;
    const { has, role = "any", withoutCrashes } = state.setup;
    const { follow, campaign, lead } = roleFactors[role];
    const event = (weight: number, run: () => void, isEnabled = () => true) => ({ weight, run, isEnabled });
    const hasRival = () => state.cluster.rivalTerms.length > 0;
    const isLeader = () => state.mayBeLeading;
    const isNotLeader = () => !state.mayBeLeading;
    const count = (isOn: boolean) => Number(isOn);
    return {
      askForVote: event(follow * (has.replication ? 2 : 4), () => rivals.askForVote("RequestVote")),
      askForPreVote: event(count(state.config.preVote) * (1 + 2 * follow), () =>
        rivals.askForVote("PreVote"),
      ),
      takeOver: event(1.5 * follow, () => this.takeOver()),
      sendEntries: event(4 * follow, () => rivals.sendEntries(this.#pickRival()), hasRival),
      sendSnapshot: event(
        count(has.compaction) * 2 * follow,
        () => rivals.sendSnapshot(this.#pickRival()),
        hasRival,
      ),
      timeOut: event(
        1.5 * campaign,
        () => (has.membership && this.#random.chance(0.5) ? this.pollMinority() : this.timeOut()),
        isNotLeader,
      ),
      loseElection: event(0.6 * campaign, () => this.loseElection(), isNotLeader),
      becomeLeader: event(1 + 2 * lead, () => this.becomeLeader(), isNotLeader),
      exchange: event(
        2 * (campaign + lead),
        () => this.exchange(),
        () => this.#node.network.inFlight.length > 0,
      ),
      propose: event(count(has.replication) * 2.5 * lead, () => this.propose(), isLeader),
      proposeAnyway: event(count(has.replication) * 0.4, () => this.propose(), isNotLeader),
      catchUp: event(lead, () => this.catchUp(), isLeader),
      compact: event(
        count(has.compaction) * 2,
        () => this.compact(),
        () => state.log.entries.length > 0,
      ),
      changeMembers: event(count(has.membership) * 2.5 * lead, () => this.changeMembers(), isLeader),
      changeMembersAnyway: event(count(has.membership) * 0.2, () => this.changeMembers(), isNotLeader),
      repeat: event(
        1.5,
        () => this.#repeat(),
        () => this.lastInput !== undefined,
      ),
      intrude: event(
        count(!has.membership) * 0.7,
        () => this.#intrude(),
        () => state.sentTerm > 0,
      ),
      crashAndAsk: event(count(has.persistence && !withoutCrashes), () => this.crashAndAsk()),
    };
  }

  /** Lets every recent input settle. */
  pause(): void {
    this.#node.advance(lagMs + 1);
    this.#contract.update();
  }

  /** Picks a leader, usually the latest, and lets it add to its log if it is still in office. */
  #pickRival(): RivalTerm {
    const { cluster } = this.#state;
    const random = this.#random;
    const active = cluster.activeRival;
    if (active && random.chance(0.4)) this.#rivals.extendLog(active);
    return random.pick(cluster.rivalTerms.slice(random.chance(0.2) ? -3 : -1));
  }

  takeOver(): void {
    const rival = this.#rivals.takeOver();
    if (!rival) return;
    if (this.#random.chance(0.8)) this.#rivals.extendLog(rival);
    if (this.#state.setup.has.compaction && this.#random.chance(0.4)) this.#rivals.sendSnapshot(rival);
    else if (this.#random.chance(0.85)) this.#rivals.sendEntries(rival);
  }

  /** Waits in silence until the server asks for votes or pre-votes, or for as long as that may take. */
  timeOut(): void {
    const node = this.#node;
    const untilMs = node.nowMs + this.#state.config.electionMaxMs + 2 * lagMs;
    const { candidate } = this.#contract;
    const getAskedMs = () => (candidate.preVote ?? candidate.election)?.lastAskedMs;
    for (const before = getAskedMs(); getAskedMs() === before && node.nowMs < untilMs;)
      node.advance(Math.max(0, Math.min(untilMs, node.harness.nextTimerMs) - node.nowMs));
    this.#contract.update();
  }

  /**
   * Lets the server time out, and hear from any non-members that it asks and from one member too few. That is enough
   * only for a server with the wrong configuration.
   */
  pollMinority(): void {
    this.timeOut();
    const { members } = this.#state;
    const asked = [...(this.#contract.candidate.election?.asked ?? [])];
    const count = Math.floor(members.length / 2) - Number(members.includes(self));
    const minority = asked.filter((id) => members.includes(id)).slice(0, Math.max(0, count));
    for (const id of asked) if (!members.includes(id) || minority.includes(id)) this.exchange(id);
  }

  /** Lets the server time out, and by default lets it through its round of PreVote, if it has one. */
  campaign(passesPreVote = true): void {
    this.timeOut();
    if (!this.#state.config.preVote || !passesPreVote) return;
    this.#node.settle();
    for (const id of this.#state.members) if (this.#contract.candidate.preVote) this.exchange(id);
  }

  /**
   * Has a peer win the term in which the server is a candidate, and then sends the server votes for that term anyway.
   * Correct peers wouldn't, but nothing else can show whether a candidate has conceded.
   */
  loseElection(): void {
    const state = this.#state;
    this.campaign();
    const rival = this.#rivals.takeOver(0.4, 0);
    if (!rival) return;
    this.#rivals.extendLog(rival, 1);
    if (state.setup.has.compaction && this.#random.chance(0.7)) this.#rivals.sendSnapshot(rival);
    else this.#rivals.sendEntries(rival);
    this.pause();
    const term = state.contact?.term;
    if (term === undefined || term !== this.#contract.candidate.election?.term) return;
    for (const id of state.members)
      if (id !== self) this.#node.deliver(id, { type: "RequestVoteReply", term, voteGranted: true });
  }

  /** Brings the server's log up to date if necessary, and then lets it campaign on a healthy network. */
  becomeLeader(): void {
    const state = this.#state;
    const node = this.#node;
    const own = getLastEntry(state.log.entries);
    const isBehind = state.cluster.peers.some(({ log }) => compareLogs(getLastEntry(log), own) > 0);
    const wantsLog = state.setup.has.replication && own.lastLogIndex === 0 && this.#random.chance(0.6);
    if (isBehind || wantsLog || !state.members.includes(self)) this.#rivals.lead();
    node.network.inFlight.splice(0, node.network.inFlight.length - 4);
    node.runHealthy(3 * state.config.electionMaxMs, () => state.mayBeLeading);
  }

  /** Delivers the server's latest request to one peer, and the reply right back. */
  exchange(id?: NodeId): void {
    const { inFlight } = this.#node.network;
    const recipients = [...new Set(inFlight.map(({ to }) => to))].filter((to) => to !== self);
    if (recipients.length === 0) return;
    const peer = id ?? this.#random.pick(recipients);
    const position = inFlight.findLastIndex(({ to }) => to === peer && peer !== self);
    if (position < 0) return;
    const [request] = inFlight.splice(position, 1);
    const count = inFlight.length;
    if (request) this.#node.transmit(request);
    for (const reply of inFlight.splice(count)) this.#node.transmit(reply);
  }

  propose(maxCount = this.#state.mayBeLeading ? Math.min(20, this.#state.setup.maxBurst) : 1): void {
    const random = this.#random;
    this.#node.advance(0);
    random.list(
      1,
      maxCount,
      () => this.#node.deliver(app, { type: "Propose", command: drawJson(random) }),
      "logarithmic",
    );
  }

  /** Keeps the network healthy until a leader has brought every member's log up to date. */
  catchUp(): void {
    const state = this.#state;
    const { leader } = this.#contract;
    if (!leader) return;
    const { log } = leader;
    const findLagging = () =>
      leader.members.find(
        (id) =>
          id !== self && getTerm(state.cluster.getPeer(id).log, log.length) !== getTerm(log, log.length),
      );
    // This is enough to back up and then advance by a single entry per round trip, or per heartbeat if a delay is no fault.
    const heartbeatCount = 4 + (state.setup.gradesFlowControl ? 0 : 2 * Math.min(log.length, 150));
    const limitMs = heartbeatCount * state.config.heartbeatMs + 4 * lagMs * log.length;
    const { inFlight } = this.#node.network;
    this.#node.runHealthy(
      limitMs,
      () => !state.mayBeLeading || (inFlight.length === 0 && findLagging() === undefined),
    );
    this.#contract.update();
    const lagging = findLagging();
    if (lagging === undefined || !state.isLeading || this.#contract.leader !== leader) return;
    fail(
      anomalies.stalledReplication.of(self, lagging),
      `${self} leads term ${leader.term}, and the network has delivered every message for ${limitMs} ms. ` +
        `Expected ${lagging} to have its log through entry ${log.length} by now, but it doesn't`,
    );
  }

  compact(): void {
    const { applied, setup, log } = this.#state;
    const random = this.#random;
    const choices = [
      applied,
      applied,
      applied,
      applied - 1,
      random.between(0, applied),
      applied + 1,
      log.entries.length,
    ];
    const index = Math.max(1, random.pick(choices));
    this.#node.deliver(app, { type: "Compact", lastIncludedIndex: index, data: setup.getState(index) });
  }

  /** Has a leader commit a command on every member. */
  commitCommand(): void {
    this.catchUp();
    this.propose(1);
    this.#node.settle();
    this.catchUp();
    this.pause();
  }

  /** Asks the server to add or remove a server. Now and then, the change would have no effect. */
  changeMembers(server = this.#random.pick([...this.#state.setup.peerIds, self])): void {
    const state = this.#state;
    const random = this.#random;
    const { leader } = this.#contract;
    if (leader && getTerm(leader.log, state.minCommit) !== leader.term && random.chance(0.6))
      this.commitCommand();
    const isAdding = state.members.includes(server) === random.chance(0.12);
    this.#node.advance(0);
    this.#node.deliver(app, { type: isAdding ? "AddServer" : "RemoveServer", server });
  }

  /** Duplicates the last message many times, either at once or for longer than any timeout. */
  #repeat(): void {
    const { config, setup } = this.#state;
    const { from, message } = this.lastInput as NonNullable<RaftEvents["lastInput"]>;
    const isBurst = setup.has.batching && message.type.endsWith("Reply") && this.#random.chance(0.7);
    const gapMs = isBurst ? 0 : Math.floor(config.electionMinMs * 0.7);
    const count = isBurst ? 12 : Math.ceil(((config.preVote ? 2 : 1) * config.electionMaxMs) / gapMs) + 1;
    this.pause();
    for (let i = 0; i < count; i++) {
      this.#node.deliver(from, message);
      this.#node.advance(gapMs);
    }
  }

  /** Sends a vote or an acknowledgment from each server outside the configuration, which must not count. */
  #intrude(): void {
    const { setup, sentTerm: term, log, mayBeLeading } = this.#state;
    const matchIndex = log.entries.length;
    const reply: RaftMessage = mayBeLeading
      ? { type: "AppendEntriesReply", term, success: true, matchIndex, hintIndex: 0 }
      : { type: "RequestVoteReply", term, voteGranted: true };
    for (const id of setup.peerIds) if (!setup.founders.includes(id)) this.#node.deliver(id, reply);
  }

  /** Crashes the server, and then asks for its vote in what should still be its term, or the one before. */
  crashAndAsk(): void {
    this.#node.crash();
    this.#rivals.askForVote("RequestVote", this.#random.pick([0, 0, -1]));
  }
}

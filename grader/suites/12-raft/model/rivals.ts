import { type Choices, drawJson } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import type { AppendEntries, Entry, InstallSnapshot, LastEntry, RaftMessage } from "#protocol/12-raft";
import { compareLogs, findConfiguration, getLastEntry, getTerm } from "./logs.ts";
import type { RivalTerm, SimulatedPeer } from "./peers.ts";
import { self } from "./setup.ts";
import type { ServerState } from "./state.ts";

/** The things that other servers do of their own accord: campaign, lead, and send the server under test requests. */
export class RivalActions {
  readonly #state: ServerState;
  readonly #random: Choices;
  /** The term of the first election, if a peer starts it. Some runs cross from 9 to 10, where strings sort differently. */
  readonly #firstTerm: number;

  constructor(state: ServerState, random: Choices) {
    this.#state = state;
    this.#random = random;
    this.#firstTerm = random.pick([1, 1, 7, 97]);
  }

  /** Delivers a request now, or leaves it to the network. */
  #send(from: NodeId, message: RaftMessage): void {
    if (this.#random.chance(0.15)) this.#state.node.enqueue(from, message);
    else this.#state.node.deliver(from, message);
  }

  /** Has a peer ask for a vote or pre-vote in an election that it won't win, in a term close to the server's. */
  askForVote(type: "RequestVote" | "PreVote", termOffset = this.#random.pick([0, 0, 1, 1, 1, 2, -1])): void {
    const { cluster, sentTerm, minTerm } = this.#state;
    const term = Math.max(1, Math.max(sentTerm, minTerm) + termOffset);
    const isFree = ({ id, votes }: SimulatedPeer) => (votes.get(term) ?? id) === id;
    const candidates = cluster.peers.filter(
      (peer) =>
        isFree(peer) && !cluster.rivalTerms.some((rival) => rival.term === term && rival.leader === peer),
    );
    if (candidates.length === 0) return;
    const peer = this.#random.pick(candidates);
    const last = this.#drawLastEntry(term);
    if (type === "PreVote") return this.#send(peer.id, { type, term, ...last });
    peer.term = Math.max(peer.term, term);
    peer.votes.set(term, peer.id);
    this.#send(peer.id, cluster.requestVote(peer.id, term, last));
  }

  /** Draws a candidate's last entry, which is close to the server's, but from before the election's term. */
  #drawLastEntry(term: number): LastEntry {
    const random = this.#random;
    const own = getLastEntry(this.#state.log.entries);
    const isClose = this.#state.setup.has.replication && random.chance(0.6);
    const lastLogTerm = Math.min(term - 1, own.lastLogTerm + (isClose ? random.pick([0, 0, 1, -1]) : 0));
    const lastLogIndex = own.lastLogIndex + (isClose ? random.pick([0, 1, -1, -1, 1000]) : 0);
    return lastLogTerm > 0 && lastLogIndex > 0
      ? { lastLogIndex, lastLogTerm }
      : { lastLogIndex: 0, lastLogTerm: 0 };
  }

  /** Has a peer win an election if one can, asking the server for its vote sometimes, or when it must. */
  takeOver(askProbability = 0.4, termOffset = this.#random.pick([0, 0, 1, 1, 2])): RivalTerm | undefined {
    const { cluster, node, log, votes, minTerm } = this.#state;
    const random = this.#random;
    const electable = cluster.listElectable(log.entries);
    if (electable.length === 0) return undefined;
    // The most out-of-date winner overwrites the most.
    electable.sort((a, b) => compareLogs(getLastEntry(a.log), getLastEntry(b.log)));
    const peer = random.pick(random.chance(0.5) ? electable : electable.slice(0, 1));
    const peerTerms = cluster.getMembers(peer.log).map((id) => (id === self ? 0 : cluster.getPeer(id).term));
    const term = Math.max(Math.max(...peerTerms) + 1, minTerm === 0 ? this.#firstTerm : minTerm + termOffset);
    const request = cluster.campaign(peer, term);
    let rival = cluster.tryToLead(peer, false);
    if (!rival || random.chance(askProbability)) node.deliver(peer.id, request);
    if (!rival) {
      node.settle();
      rival = cluster.tryToLead(peer, votes.get(term) === peer.id);
    }
    if (rival) node.note(peer.id, `wins the election for term ${term}`);
    return rival;
  }

  /** Holds elections until a peer other than `excluded` wins one, but no more than a few. */
  takeOverExcept(excluded: NodeId): RivalTerm | undefined {
    let rival = this.takeOver();
    for (let tries = 0; tries < 5 && rival?.leader.id === excluded; tries++) rival = this.takeOver();
    return rival;
  }

  /** Has a peer win an election, usually append some entries, and send the server its whole log. */
  lead(): RivalTerm | undefined {
    const rival = this.takeOver();
    if (rival && this.#random.chance(0.8)) this.extendLog(rival);
    if (rival) this.sendLog(rival);
    return rival;
  }

  /** Has a leader send the server everything that it is missing, or else a heartbeat. */
  sendLog(rival: RivalTerm): void {
    const { node, config } = this.#state;
    let index = this.findMatchIndex(rival);
    do {
      node.deliver(rival.leader.id, this.createAppend(rival, index));
      index += config.maxEntries;
    } while (index < rival.log.length);
  }

  /** Has a leader append entries, and replicate its log to some of the other peers. */
  extendLog(rival: RivalTerm, share = this.#random.pick([1, 1, 0.5, 0])): void {
    const { setup } = this.#state;
    const random = this.#random;
    if (!setup.has.replication) return;
    random.list(1, setup.maxBurst, () => rival.log.push(this.#drawEntry(rival.term)));
    this.replicate(rival, share);
    if (!setup.has.membership || !random.chance(0.6)) return;
    random.list(1, 3, () => {
      const isOutside = !this.#state.cluster.getMembers(rival.log).includes(self);
      this.changeMembers(
        rival,
        random.chance(isOutside ? 0.8 : 0.2) ? self : random.pick(setup.peerIds),
        share,
      );
    });
  }

  /** Has a leader append entries that don't change the configuration, and replicate them to all the other peers. */
  commitNoOps(rival: RivalTerm, count: number): void {
    for (let i = 0; i < count; i++) rival.log.push({ type: "NoOp", term: rival.term });
    this.replicate(rival, 1);
  }

  /** Has a leader copy its log to each of the other peers with probability `share`. */
  replicate(rival: RivalTerm, share: number): void {
    const { cluster } = this.#state;
    cluster.replicate(rival, rival.leader, rival.log.length);
    for (const id of cluster.getMembers(rival.log))
      if (id !== self && this.#random.chance(share))
        cluster.replicate(rival, cluster.getPeer(id), rival.log.length);
  }

  #drawEntry(term: number): Entry {
    const random = this.#random;
    return random.chance(0.12)
      ? { type: "NoOp", term }
      : { type: "Command", term, command: drawJson(random) };
  }

  /** Has a leader add or remove a server, if the rules allow a change. */
  changeMembers(rival: RivalTerm, server: NodeId, share = 1): void {
    const { setup, cluster } = this.#state;
    const { log, term, commitIndex } = rival;
    const { members, index } = findConfiguration(log, setup.founders);
    if (cluster.activeRival !== rival || index > commitIndex || getTerm(log, commitIndex) !== term) return;
    const changed = members.includes(server) ? members.filter((id) => id !== server) : [...members, server];
    if (changed.length > 0) log.push({ type: "Configuration", term, members: changed });
    this.replicate(rival, share);
  }

  /** Returns the last index at which the server's log matches a leader's. */
  findMatchIndex({ log }: RivalTerm): number {
    const { entries } = this.#state.log;
    let index = Math.min(log.length, entries.length);
    while (getTerm(log, index) !== getTerm(entries, index)) index--;
    return index;
  }

  /** Builds the request that carries a leader's entries after `prevLogIndex`. */
  createAppend(
    { term, log, commitIndex }: RivalTerm,
    prevLogIndex: number,
    count = log.length,
  ): AppendEntries {
    const entries = log.slice(prevLogIndex, prevLogIndex + Math.min(count, this.#state.config.maxEntries));
    const prevLogTerm = getTerm(log, prevLogIndex) ?? 0;
    return { type: "AppendEntries", term, prevLogIndex, prevLogTerm, leaderCommit: commitIndex, entries };
  }

  /** Has a leader send entries, most often from about where the logs diverge. */
  sendEntries(rival: RivalTerm): void {
    const random = this.#random;
    const { length } = rival.log;
    const match = this.findMatchIndex(rival);
    const guess = random.pick([
      match,
      match,
      match + 1,
      match + 1,
      match - 1,
      length,
      random.between(0, length),
    ]);
    const count = random.pick([length, length, length, 0, 1, 2]);
    this.#send(rival.leader.id, this.createAppend(rival, Math.max(0, Math.min(guess, length)), count));
  }

  sendSnapshot(rival: RivalTerm): void {
    const { leader, commitIndex } = rival;
    const { setup, config, applied } = this.#state;
    const random = this.#random;
    if (commitIndex === 0) return;
    const guess = random.pick([
      commitIndex,
      commitIndex,
      applied,
      applied + 1,
      random.between(1, commitIndex),
    ]);
    const last = Math.max(1, Math.min(guess, commitIndex));
    const initial = setup.has.membership && random.chance(0.5) ? [] : config.members;
    this.#send(leader.id, this.createSnapshot(rival, last, initial));
  }

  /** Builds the request that carries a leader's snapshot through entry `last`. */
  createSnapshot(
    { term, log }: RivalTerm,
    last: number,
    initial = this.#state.config.members,
  ): InstallSnapshot {
    const { setup } = this.#state;
    return {
      type: "InstallSnapshot",
      term,
      snapshot: {
        lastIncludedIndex: last,
        lastIncludedTerm: getTerm(log, last) ?? 0,
        members: findConfiguration(log, initial, last).members,
        data: setup.getState(last),
      },
    };
  }
}

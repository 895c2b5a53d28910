import type { Choices } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import type { AppendEntries, Entry, LastEntry, RaftMessage, RequestVote, Rpc } from "#protocol/12-raft";
import {
  compareLogs,
  findConfiguration,
  findMajorityValue,
  findTermStart,
  getEndIndex,
  getLastEntry,
  getTerm,
  isMajority,
  type WholeLog,
} from "./logs.ts";
import { type RaftSetup, self } from "./setup.ts";

/** Another server. It never crashes, although the network can make it look that way. */
export interface SimulatedPeer {
  readonly id: NodeId;
  term: number;
  log: WholeLog;
  /** Its vote in each term. */
  readonly votes: Map<number, NodeId>;
}

/** A term that a peer has won. Messages from it may still arrive after it has ended. */
export interface RivalTerm {
  readonly leader: SimulatedPeer;
  readonly term: number;
  readonly log: Entry[];
  readonly matches: Map<NodeId, number>;
  commitIndex: number;
}

/**
 * The rest of the cluster. The peers follow Raft's rules among themselves in atomic steps, and count only the votes
 * and acknowledgments that the server under test really sent. Whatever they tell it could happen in a real cluster.
 */
export class PeerCluster {
  readonly peers: readonly SimulatedPeer[];
  readonly rivalTerms: RivalTerm[] = [];
  /** Every entry that is committed, whether or not the server under test knows it. */
  committed: WholeLog = [];
  /** The request of each candidacy, by candidate and term. */
  readonly #voteRequests = new Map<string, RequestVote>();
  readonly #setup: RaftSetup;
  readonly #random: Choices;
  readonly #skipsTerms: boolean;

  constructor(setup: RaftSetup, random: Choices) {
    this.#setup = setup;
    this.#random = random;
    this.peers = setup.peerIds.map((id) => ({ id, term: 0, log: [], votes: new Map() }));
    this.#skipsTerms = random.chance(0.5);
  }

  getPeer(id: NodeId): SimulatedPeer {
    return this.peers.find((peer) => peer.id === id) as SimulatedPeer;
  }

  getMembers(log: WholeLog): readonly NodeId[] {
    return findConfiguration(log, this.#setup.founders).members;
  }

  commit(log: WholeLog, index: number): void {
    if (index > this.committed.length) this.committed = log.slice(0, index);
  }

  /** Returns the peers that could win an election, given the log of the server under test. */
  listElectable(serverLog: WholeLog): SimulatedPeer[] {
    return this.peers.filter(({ id, log }) => {
      const members = this.getMembers(log);
      const wouldVote = (voter: NodeId) =>
        isAtLeast(getLastEntry(log), voter === self ? serverLog : this.getPeer(voter).log);
      return members.includes(id) && isMajority(members, wouldVote);
    });
  }

  /** Returns a peer's request for votes. Its log can't change during a candidacy, so a term's first `last` stands. */
  requestVote(id: NodeId, term: number, last: LastEntry): RequestVote {
    const request = this.#voteRequests.get(`${id} ${term}`) ?? { type: "RequestVote", term, ...last };
    this.#voteRequests.set(`${id} ${term}`, request);
    return request;
  }

  /** Starts a candidacy, and asks other peers until it has a majority. Returns its request. */
  campaign(candidate: SimulatedPeer, term: number): RequestVote {
    const request: RequestVote = { type: "RequestVote", term, ...getLastEntry(candidate.log) };
    this.#voteRequests.set(`${candidate.id} ${term}`, request);
    candidate.term = term;
    candidate.votes.set(term, candidate.id);
    for (const id of this.#random.shuffle(this.getMembers(candidate.log))) {
      if (id !== self && !this.#hasWon(candidate, false)) this.respond(id, candidate.id, request);
    }
    return request;
  }

  /** Makes a candidate the leader if it has a majority, and returns its term. */
  tryToLead(leader: SimulatedPeer, hasServerVote: boolean): RivalTerm | undefined {
    if (!this.#hasWon(leader, hasServerVote)) return undefined;
    const commitIndex = this.#random.chance(0.3) ? 0 : this.committed.length;
    this.rivalTerms.push({
      leader,
      term: leader.term,
      log: [...leader.log],
      matches: new Map(),
      commitIndex,
    });
    return this.rivalTerms.at(-1);
  }

  #hasWon({ id, term, log }: SimulatedPeer, hasServerVote: boolean): boolean {
    const hasVoted = (voter: NodeId) =>
      voter === self ? hasServerVote : this.getPeer(voter).votes.get(term) === id;
    return isMajority(this.getMembers(log), hasVoted);
  }

  /** Returns the latest peer to win an election, if it still believes that it is the leader. */
  get activeRival(): RivalTerm | undefined {
    const rival = this.rivalTerms.at(-1);
    if (!rival || rival.leader.term !== rival.term) return undefined;
    const { members, index } = findConfiguration(rival.log, this.#setup.founders);
    return members.includes(rival.leader.id) || index > rival.commitIndex ? rival : undefined;
  }

  /** Has a leader copy its log through `index` to a peer. */
  replicate(rival: RivalTerm, peer: SimulatedPeer, index: number): void {
    if (peer.term > rival.term) return;
    peer.term = rival.term;
    peer.log = extendLog(peer.log, rival.log.slice(0, index));
    this.acknowledge(rival, peer.id, index);
  }

  acknowledge(rival: RivalTerm, id: NodeId, index: number): void {
    const { log, matches } = rival;
    matches.set(id, Math.max(index, matches.get(id) ?? 0));
    const reached = findMajorityValue(this.getMembers(log), (member) => matches.get(member) ?? 0);
    if (reached <= rival.commitIndex || getTerm(log, reached) !== rival.term) return;
    rival.commitIndex = reached;
    this.commit(log, reached);
  }

  /** Has a peer handle a message, and returns its reply if the message is a request. */
  respond(id: NodeId, from: NodeId, message: RaftMessage): Rpc | undefined {
    const peer = this.getPeer(id);
    if (message.type === "PreVote") {
      const voteGranted = message.term > peer.term && isAtLeast(message, peer.log);
      return { type: "PreVoteReply", term: voteGranted ? message.term : peer.term, voteGranted };
    }
    if (!("term" in message) || message.type === "PreVoteReply") return undefined;
    const term = Math.max(peer.term, message.term);
    const isCurrent = term === message.term;
    peer.term = term;
    if (message.type === "RequestVote") {
      const voteGranted =
        isCurrent && (peer.votes.get(term) ?? from) === from && isAtLeast(message, peer.log);
      if (voteGranted) peer.votes.set(term, from);
      return { type: "RequestVoteReply", term, voteGranted };
    }
    if (message.type === "InstallSnapshot") {
      const matchIndex = isCurrent ? message.snapshot.lastIncludedIndex : 0;
      peer.log = extendLog(peer.log, this.committed.slice(0, matchIndex));
      return { type: "InstallSnapshotReply", term, matchIndex };
    }
    return message.type === "AppendEntries" ? this.#append(peer, message) : undefined;
  }

  #append(peer: SimulatedPeer, request: AppendEntries): Rpc {
    const { log, term } = peer;
    const { prevLogIndex } = request;
    const rejection = {
      type: "AppendEntriesReply",
      term,
      success: false,
      matchIndex: 0,
      hintIndex: 0,
    } as const;
    if (request.term < term) return rejection;
    if (getTerm(log, prevLogIndex) !== request.prevLogTerm) {
      if (!this.#skipsTerms && prevLogIndex < log.length + 4)
        return { ...rejection, hintIndex: prevLogIndex - 1 };
      return {
        ...rejection,
        hintIndex: prevLogIndex > log.length ? log.length : findTermStart(log, prevLogIndex),
      };
    }
    if (request.entries.length > 0)
      peer.log = extendLog(log, log.slice(0, prevLogIndex).concat(request.entries));
    return { ...rejection, success: true, matchIndex: getEndIndex(request) };
  }
}

function isAtLeast(candidate: LastEntry, log: WholeLog): boolean {
  return compareLogs(candidate, getLastEntry(log)) >= 0;
}

/** Returns a follower's log after it has accepted a prefix of its leader's. */
function extendLog(log: WholeLog, prefix: WholeLog): WholeLog {
  return getTerm(log, prefix.length) === getTerm(prefix, prefix.length) ? log : prefix;
}

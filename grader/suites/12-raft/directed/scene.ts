import { type NodeDriver, type RunContext, varyNumber } from "#engine/testkit/index.ts";
import { app, type Json, type NodeId } from "#lib/sim";
import type { Exercise, LastEntry, RaftMessage } from "#protocol/12-raft";
import { compareLogs, getLastEntry } from "../model/logs.ts";
import type { RivalTerm } from "../model/peers.ts";
import { RaftServerModel } from "../model/server.ts";
import {
  createDistinctValue,
  fiveMembers,
  lagMs,
  type RaftFeature,
  type RaftSetup,
  self,
} from "../model/setup.ts";
import type { ServerState } from "../model/state.ts";
import { slowTiming } from "./elections.ts";

/** The member that no other leader reaches, and that therefore needs the server's whole log or its snapshot. */
export const straggler = "n5";

/** The servers outside the initial configuration. */
export const outsiders = ["n6", "n7"] as const;

/** A script may leave a leader without replies for several heartbeats, which must not be a reason for it to step down. */
const patientElections = { electionMinMs: 1500, electionMaxMs: 2100 };

/** The ways in which a run can differ from the usual one, which has five members and checks no costs. */
export interface RaftSceneOptions {
  readonly members?: readonly NodeId[];
  readonly gradesFlowControl?: boolean;
  readonly checksDiskUse?: boolean;
}

/** A server, usually in a cluster of five, and the moves that directed runs make around it. The model's rules judge them. */
export class RaftScene {
  readonly run: RunContext;
  readonly model: RaftServerModel;
  readonly node: NodeDriver<RaftMessage>;
  readonly state: ServerState;
  readonly has: RaftSetup["has"];
  /** The replies that a script has kept from the server, by name. */
  readonly held = new Map<string, { readonly from: NodeId; readonly message: RaftMessage }>();
  #commandCount = 0;

  constructor(
    work: Exercise,
    through: RaftFeature,
    run: RunContext,
    { members = fiveMembers, gradesFlowControl = false, checksDiskUse = false }: RaftSceneOptions = {},
  ) {
    const options = {
      through,
      config: { members, ...slowTiming, ...(through !== "preVote" && patientElections) },
      hasDistinctStates: true,
      gradesFlowControl,
      checksDiskUse,
    };
    const { model, node } = run.startNode<RaftMessage, RaftServerModel>(
      (random, driver) => new RaftServerModel(work, options, random, driver),
    );
    this.run = run;
    this.model = model;
    this.node = node;
    this.state = model.state;
    this.has = model.state.setup.has;
  }

  /** The latest term that a peer has won. */
  get rival(): RivalTerm {
    return this.state.cluster.rivalTerms.at(-1) as RivalTerm;
  }

  pause(): void {
    this.model.actions.pause();
  }

  /** Waits until the server must have applied whatever its inputs so far have committed. */
  awaitReports(): void {
    for (let i = 0; i < 3; i++) this.pause();
  }

  /** Waits until a leader must have sent every member another request. */
  awaitHeartbeat(): void {
    this.node.advance(this.state.config.heartbeatMs);
    this.pause();
  }

  /** Has the most up-to-date of the `candidates` win `term` if it can, and otherwise a term that is new to everyone. */
  elect(candidates: readonly NodeId[] = ["n3", "n2", "n4"], term?: number): RivalTerm {
    const { cluster, maxTerm } = this.state;
    const [peer] = candidates
      .map((id) => cluster.getPeer(id))
      .filter(({ id, log }) => cluster.getMembers(log).includes(id))
      .sort((a, b) => compareLogs(getLastEntry(b.log), getLastEntry(a.log)));
    if (!peer) throw new Error(`None of ${candidates} is a member. This is a bug in the test`);
    const lastTerm = Math.max(varyNumber(1, 1, 500), maxTerm, ...cluster.peers.map((each) => each.term));
    const isOpen = term !== undefined && peer.term <= term && !peer.votes.has(term);
    for (const attempt of isOpen ? [term, lastTerm + 1] : [lastTerm + 1]) {
      cluster.campaign(peer, attempt);
      const rival = cluster.tryToLead(peer, false);
      if (!rival) continue;
      this.node.note(peer.id, `wins the election for term ${attempt}`);
      return rival;
    }
    throw new Error(`${peer.id} can't win an election. This is a bug in the test`);
  }

  /** Returns a leader that the server must accept. It leads the server's own term, if a peer can. */
  findLeader(): RivalTerm {
    const { cluster, maxTerm } = this.state;
    const rival = cluster.activeRival;
    return rival && rival.term >= maxTerm ? rival : this.elect(undefined, maxTerm);
  }

  /** Has a leader append commands. Unless they are `isPrivate`, it commits them without the server and the straggler. */
  extend(rival: RivalTerm, count: number, isPrivate = false): void {
    for (let i = 0; i < count; i++)
      rival.log.push({ type: "Command", term: rival.term, command: this.#createCommand() });
    this.#replicate(rival, isPrivate);
  }

  /** Has a leader add or remove a server. Before 12.6 it appends a command instead, which keeps the indexes the same. */
  reconfigure(rival: RivalTerm, server: NodeId, isPrivate = false): void {
    if (!this.has.membership) return this.extend(rival, 1, isPrivate);
    this.model.rivals.changeMembers(rival, server, 0);
    this.#replicate(rival, isPrivate);
  }

  #replicate(rival: RivalTerm, isPrivate: boolean): void {
    const { cluster } = this.state;
    for (const id of isPrivate ? [rival.leader.id] : cluster.getMembers(rival.log))
      if (id !== self && id !== straggler) cluster.replicate(rival, cluster.getPeer(id), rival.log.length);
  }

  #createCommand(): Json {
    return createDistinctValue("v", ++this.#commandCount);
  }

  /** Sends the server a leader's entries after `prevLogIndex` and through `lastIndex`, in as many batches as it takes. */
  sendEntries(
    rival: RivalTerm,
    prevLogIndex: number,
    lastIndex = rival.log.length,
    leaderCommit = rival.commitIndex,
  ): void {
    let index = prevLogIndex;
    do {
      const request = this.model.rivals.createAppend(rival, index, lastIndex - index);
      this.node.deliver(rival.leader.id, { ...request, leaderCommit });
      index += this.state.config.maxEntries;
    } while (index < lastIndex);
  }

  sendSnapshot(rival: RivalTerm, lastIndex: number): void {
    this.node.deliver(rival.leader.id, this.model.rivals.createSnapshot(rival, lastIndex));
  }

  compact(lastIncludedIndex = this.state.applied): void {
    if (lastIncludedIndex === 0) return;
    const data = this.state.setup.getState(lastIncludedIndex);
    this.node.deliver(app, { type: "Compact", lastIncludedIndex, data });
  }

  propose(): void {
    this.node.deliver(app, { type: "Propose", command: this.#createCommand() });
  }

  changeMembers(type: "AddServer" | "RemoveServer", server: NodeId): void {
    this.node.deliver(app, { type, server });
  }

  /** Lets the server time out, and pass its round of PreVote if it has one. Returns whether it started an election. */
  campaign(): boolean {
    const { actions, contract } = this.model;
    const before = contract.candidate.election;
    const { inFlight } = this.node.network;
    inFlight.length = 0;
    actions.timeOut();
    // Only its first request need have left.
    const isAsked = (id: NodeId) => id === self || inFlight.some(({ to }) => to === id);
    if (!this.state.members.every(isAsked)) this.node.settle();
    const { preVote } = contract.candidate;
    if (preVote) {
      for (const id of this.state.members)
        if (id !== self)
          this.node.deliver(id, { type: "PreVoteReply", term: preVote.term, voteGranted: true });
      this.pause();
    }
    return contract.candidate.election !== before;
  }

  /** Has the server win an election. No member has heard from it as the leader yet. */
  win(): void {
    // A server that has lost its term in a crash learns the current one from the first attempt.
    for (let attempt = 0; attempt < 2 && !this.state.isLeading; attempt++) {
      this.campaign();
      const { inFlight } = this.node.network;
      const requests = inFlight.splice(0).filter(({ message }) => message.type === "RequestVote");
      for (const request of requests) if (request.to !== straggler) this.node.transmit(request);
      for (const reply of inFlight.splice(0)) this.node.transmit(reply);
      this.pause();
    }
  }

  /** Lets the leader bring a member up to date, but keeps the last reply from it, under the member's ID. */
  holdAck(id: NodeId): void {
    const { node, state } = this;
    const { inFlight } = node.network;
    const lastIndex = state.log.entries.length;
    for (let round = 0; round < 2 * lastIndex + 2 && state.isLeading; round++) {
      if (!inFlight.some(({ to }) => to === id)) node.advance(state.config.heartbeatMs + lagMs);
      const request = inFlight.findLast(({ to }) => to === id);
      inFlight.splice(0, inFlight.length, ...inFlight.filter(({ to }) => to !== id));
      if (!request) return;
      const message = state.cluster.respond(id, self, request.message) as RaftMessage;
      this.held.set(id, { from: id, message });
      if (message.type === "InstallSnapshotReply") return;
      if (message.type === "AppendEntriesReply" && message.matchIndex >= lastIndex) return;
      this.release(id);
      this.pause();
    }
  }

  /** Delivers the replies that were kept under these names. They can be delivered again. */
  release(...names: string[]): void {
    for (const name of names) {
      const reply = this.held.get(name);
      if (reply) this.node.deliver(reply.from, reply.message);
    }
  }

  /** Lets the leader bring these members up to date, one after the other. */
  replicateTo(...ids: NodeId[]): void {
    for (const id of ids) {
      this.holdAck(id);
      this.release(id);
      this.pause();
    }
  }

  /** Has the leader append a command and send it to every member but the straggler. */
  commitCommand(): void {
    this.propose();
    this.pause();
    this.replicateTo(...this.state.members.filter((id) => id !== self && id !== straggler));
  }

  /** Has a new or current leader commit one more command, and send the server all that it lacks. */
  catchUp(): void {
    const rival = this.findLeader();
    this.run.step(`${rival.leader.id} sent it the rest of its log`);
    if (this.has.replication) this.extend(rival, 1);
    this.sendEntries(rival, this.model.rivals.findMatchIndex(rival));
    this.pause();
  }

  crash(): void {
    this.run.step("it crashed and restarted");
    this.node.crash();
    this.pause();
  }

  /** Sends, without letting time pass, the messages whose answers would give away a term or an entry that isn't durable yet. */
  query(): void {
    const { node, state } = this;
    const { inFlight } = node.network;
    // The server's own requests are answered first, and then those answers arrive.
    for (let round = 0; round < 2; round++)
      for (const envelope of inFlight.splice(0)) node.transmit(envelope);
    const { rivalTerms } = state.cluster;
    const deposed = rivalTerms.find(({ term }) => term < state.maxTerm);
    if (deposed) this.sendEntries(deposed, 0, 0);
    if (state.maxTerm > 1) this.askForVote(straggler, state.maxTerm - 1);
    const current = rivalTerms.find(({ term }) => term === state.maxTerm);
    if (!current) return;
    this.sendEntries(current, current.log.length);
    if (this.has.compaction && current.commitIndex > 0) this.sendSnapshot(current, current.commitIndex);
  }

  /** Has a peer ask for a vote. By default, it has all of the server's entries that a candidate of that term can have. */
  askForVote(from: NodeId, term: number, last?: LastEntry): void {
    const { cluster, log } = this.state;
    const earlier = log.entries.filter((entry) => entry.term < term);
    this.node.deliver(from, cluster.requestVote(from, term, last ?? getLastEntry(earlier)));
  }

  /** Asks for every vote that the server must deny: in a past term, a second one in its term, and for outdated logs. */
  askForVotes(): void {
    const { node, state } = this;
    if (state.config.preVote && !state.mayBeLeading) node.advance(state.config.electionMinMs + 2 * lagMs);
    this.run.step("candidates asked for its vote");
    const ask = (from: NodeId, term: number, last?: LastEntry) => {
      this.askForVote(from, term, last);
      this.pause();
    };
    const term = state.sentTerm;
    const { entries } = state.log;
    if (term > 1) ask(straggler, term - 1);
    if (term > 0) ask(straggler, term);
    if (state.votes.get(term) === straggler) ask("n4", term);
    if (entries.length === 0) return;
    const { lastLogIndex, lastLogTerm } = getLastEntry(entries);
    // A crash can keep new entries and lose the term that came with them.
    const nextTerm = Math.max(state.maxTerm, lastLogTerm) + 1;
    ask(straggler, nextTerm, getLastEntry(entries.slice(0, -1)));
    if (lastLogTerm > 1)
      ask("n4", nextTerm, { lastLogIndex: lastLogIndex + 5, lastLogTerm: lastLogTerm - 1 });
  }

  /** Has the server campaign, and gives it the votes of every non-member and of one member too few. */
  pollMinority(): void {
    const { state } = this;
    if (state.mayBeLeading) return;
    const votes = state.members.length > 1 ? "all non-members and of too few members" : "non-members";
    this.run.step(`it timed out, and got the votes of ${votes}`);
    if (!this.campaign()) return;
    const { members, setup } = state;
    const count = Math.floor(members.length / 2) - Number(members.includes(self));
    const minority = setup.peerIds.filter((id) => members.includes(id)).slice(0, count);
    for (const id of [...setup.peerIds.filter((peer) => !members.includes(peer)), ...minority]) {
      // A peer that has voted for the server can't go on to win the same term.
      state.cluster.getPeer(id).votes.set(state.sentTerm, self);
      this.node.deliver(id, { type: "RequestVoteReply", term: state.sentTerm, voteGranted: true });
    }
    this.pause();
  }

  /** Has the server win, and send the straggler its log, which reveals its snapshot too. */
  lead(): void {
    this.run.step(`it won an election, and ${straggler} needed its whole log`);
    this.win();
    this.replicateTo(straggler);
  }
}

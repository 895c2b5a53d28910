import type { CrashSuspicion, DurabilityWatcher } from "#lib/harness";
import {
  app,
  type DiskImage,
  type DiskWrite,
  type Effect,
  earlySendMark as mark,
  type NodeId,
} from "#lib/sim";
import type {
  AppendEntries,
  AppendEntriesReply,
  InstallSnapshotReply,
  RaftMessage,
  RequestVote,
} from "#protocol/12-raft";
import { anomalies } from "../rules.ts";
import { readSenderTerm } from "./invariants.ts";

type RaftSuspicion = CrashSuspicion<RaftMessage>;

/**
 * Points out where a server seems to rely on a term, a vote, entries or a snapshot that it hasn't persisted. It doesn't
 * know which disk keys the server uses, so it goes by whether any were saved in time. A crash experiment then decides.
 */
export class RaftDurabilityWatcher implements DurabilityWatcher<RaftMessage> {
  readonly #self: NodeId;
  /** At least two other servers, in whose names the test can ask. */
  readonly #askers: readonly NodeId[];
  readonly #mayConflict: (index: number) => boolean;
  /** The number of syncs that have made writes to keys durable. */
  #saveCount = 0;
  #hasUnsyncedKeys = false;
  #log = { first: 0, end: 0, durableEnd: 0 };
  #sentTerm = 0;
  /** The highest term that the server has sent or received, and the `saveCount` when it last did either for a new one. */
  #term = { number: 0, saveCount: 0 };
  /** The requests for votes, by candidate and term. A `saveCount` is from the first arrival, or -1 once it is granted. */
  readonly #voteRequests = new Map<string, { readonly request: RequestVote; saveCount: number }>();
  /** The `saveCount` when each snapshot arrived, by its last index. */
  readonly #snapshots = new Map<number, number>();
  /** For each index at which a request ended, the term of that request and of the entry. */
  readonly #verified = new Map<number, { readonly term: number; readonly entryTerm: number }>();

  /** @param mayConflict Returns whether a recent AppendEntries could be the reason for truncating the log at an index. */
  constructor(self: NodeId, peers: readonly NodeId[], mayConflict = (_index: number) => true) {
    this.#mayConflict = mayConflict;
    this.#self = self;
    this.#askers = peers;
  }

  onStart({ first, entries }: DiskImage): void {
    const end = first + entries.length;
    this.#log = { first, end, durableEnd: end };
    this.#hasUnsyncedKeys = false;
    this.#term = { number: this.#sentTerm, saveCount: this.#saveCount };
    this.#snapshots.clear();
  }

  onReceive(from: NodeId, message: RaftMessage): void {
    const saveCount = this.#saveCount;
    const term = readSenderTerm(message) ?? this.#term.number;
    if (term < this.#term.number) return;
    if (term > this.#term.number) this.#term = { number: term, saveCount };
    switch (message.type) {
      case "RequestVote":
        if (!this.#voteRequests.has(`${from} ${term}`))
          this.#voteRequests.set(`${from} ${term}`, { request: message, saveCount });
        break;
      case "AppendEntries": {
        const entryTerm = message.entries.at(-1)?.term ?? message.prevLogTerm;
        this.#verified.set(message.prevLogIndex + message.entries.length, { term, entryTerm });
        break;
      }
      case "InstallSnapshot": {
        const { lastIncludedIndex: last, lastIncludedTerm: entryTerm } = message.snapshot;
        this.#verified.set(last, { term, entryTerm });
        this.#onSnapshot(last);
        break;
      }
      case "Compact":
        this.#onSnapshot(message.lastIncludedIndex);
    }
  }

  #onSnapshot(index: number): void {
    if (index >= this.#log.first) this.#snapshots.set(index, this.#saveCount);
  }

  #isUnsaved(snapshotIndex: number): boolean {
    return this.#snapshots.get(snapshotIndex) === this.#saveCount;
  }

  onEffect(effect: Effect): RaftSuspicion[] | undefined {
    if (effect.effect === "write") return this.#onWrite(effect.change);
    if (effect.effect === "send" && effect.message)
      return this.#onSend(effect.to, effect.message as RaftMessage);
    if (effect.effect !== "sync") return undefined;
    if (this.#hasUnsyncedKeys) this.#saveCount++;
    this.#hasUnsyncedKeys = false;
    this.#log.durableEnd = this.#log.end;
    return undefined;
  }

  #onWrite(change: DiskWrite): RaftSuspicion[] | undefined {
    const log = this.#log;
    if (change.write === "append") log.end++;
    else if (change.write === "truncate") {
      const index = Math.max(log.first, change.index);
      if (index >= log.end) return undefined;
      log.end = index;
      log.durableEnd = Math.min(log.durableEnd, index);
      const pending = [...this.#snapshots.keys()].filter((last) => last >= log.first);
      if (pending.length > 0 && pending.every((last) => this.#isUnsaved(last)) && !this.#mayConflict(index))
        return [this.#suspectSnapshot("discarded its log to make way for a snapshot", Math.min(...pending))];
    } else if (change.write !== "dropHead") this.#hasUnsyncedKeys = true;
    else if (change.index > log.first) {
      const { index } = change;
      this.#log = {
        first: index,
        end: Math.max(log.end, index),
        durableEnd: Math.max(log.durableEnd, index),
      };
      if (this.#isUnsaved(index - 1))
        return [this.#suspectSnapshot(`discarded its log through entry ${index - 1}`, index - 1)];
    }
    return undefined;
  }

  #onSend(to: NodeId, message: RaftMessage): RaftSuspicion[] {
    const suspicions: RaftSuspicion[] = [];
    const term = readSenderTerm(message) ?? 0;
    if (term > this.#sentTerm) {
      if (this.#term.saveCount === this.#saveCount) {
        if (message.type === "RequestVote") suspicions.push(this.#suspectVote(this.#self, message));
        suspicions.push(this.#suspectTerm(to, message.type, term));
      }
      this.#sentTerm = term;
      this.#term = { number: Math.max(term, this.#term.number), saveCount: this.#saveCount };
    }
    if (message.type === "RequestVoteReply" && message.voteGranted) {
      const vote = this.#voteRequests.get(`${to} ${term}`);
      if (vote?.saveCount === this.#saveCount) suspicions.push(this.#suspectVote(to, vote.request));
      if (vote) vote.saveCount = -1;
    } else if (message.type === "AppendEntriesReply" && message.success) {
      suspicions.unshift(...this.#suspectAck(to, message));
    } else if (message.type === "InstallSnapshotReply") {
      if (this.#hasUnsyncedKeys || this.#isUnsaved(message.matchIndex))
        suspicions.unshift(...this.#suspectAck(to, message));
    } else if (message.type === "Restore" && this.#isUnsaved(message.lastIncludedIndex)) {
      const index = message.lastIncludedIndex;
      suspicions.push(this.#suspectSnapshot(`sent Restore for a snapshot through entry ${index}`, index));
    }
    return suspicions;
  }

  /** A server that remembers its term rejects a heartbeat from the one before. */
  #suspectTerm(to: NodeId, type: string, term: number): RaftSuspicion {
    const self = this.#self;
    const from = this.#pickPeer(to);
    return {
      anomaly: anomalies.termNotDurable
        .citing({ receiver: self, term }, { sender: self, type, term, mark })
        .of(self),
      action: `${self} sent ${to === app ? "its application" : to} ${type} for term ${term}`,
      describeLoss(node) {
        const reply = node.ask(from, createHeartbeat(term - 1, 0, 0), { type: "AppendEntriesReply" });
        return reply && reply.term < term
          ? `it had forgotten that term, and answered a heartbeat in term ${reply.term}. Expected a write and a sync before the ${type}`
          : undefined;
      },
    };
  }

  /** A server that remembers its vote denies the same request from a rival. */
  #suspectVote(candidate: NodeId, request: RequestVote): RaftSuspicion {
    const self = this.#self;
    const { term } = request;
    const from = this.#pickPeer(candidate);
    const isOwn = candidate === self;
    const type = isOwn ? "RequestVote" : "RequestVoteReply";
    return {
      anomaly: (isOwn ? anomalies.doubleVote : anomalies.voteNotDurable)
        .citing({ sender: self, type, term, mark, ...(!isOwn && { voteGranted: true }) })
        .of(self, candidate, from),
      action: `${self} voted for ${isOwn ? "itself" : candidate} in term ${term}`,
      describeLoss: (node) =>
        node.ask(from, request, { type: "RequestVoteReply" })?.voteGranted
          ? `it voted for ${from} in the same term. Expected a write and a sync before the ${type}`
          : undefined,
    };
  }

  /** A server that still has an entry, in its log or in a snapshot, accepts a request that follows it. */
  #suspectAck(
    to: NodeId,
    { type, term, matchIndex }: AppendEntriesReply | InstallSnapshotReply,
  ): RaftSuspicion[] {
    const verified = this.#verified.get(matchIndex);
    if (matchIndex < this.#log.durableEnd || verified?.term !== term) return [];
    const self = this.#self;
    const isSnapshot = type === "InstallSnapshotReply";
    const suspicion: RaftSuspicion = {
      anomaly: (isSnapshot ? anomalies.snapshotNotDurable : anomalies.entriesNotDurable)
        .citing({ sender: self, type, term, matchIndex, mark })
        .of(self, to),
      action: `${self} acknowledged ${isSnapshot ? "a snapshot" : "the entries"} through index ${matchIndex} to ${to}`,
      describeLoss(node) {
        const heartbeat = createHeartbeat(term, matchIndex, verified.entryTerm);
        const reply = node.ask(to, heartbeat, { type: "AppendEntriesReply" });
        return reply && !reply.success && reply.term === term
          ? `it no longer had entry ${matchIndex}, and rejected a heartbeat that follows it. Expected a sync before the ${type}`
          : undefined;
      },
    };
    return [suspicion];
  }

  /** A server that has a snapshot restores it when it restarts. */
  #suspectSnapshot(action: string, index: number): RaftSuspicion {
    return {
      anomaly: anomalies.snapshotNotDurable.of(this.#self),
      action: `${this.#self} ${action}`,
      keeps: "log",
      describeLoss: (node) =>
        (node.awaitMessage({ type: "Restore" })?.lastIncludedIndex ?? -1) >= index
          ? undefined
          : `it restored no snapshot that covers entry ${index}. Expected it to write and sync the snapshot first`,
    };
  }

  #pickPeer(except: NodeId): NodeId {
    return this.#askers.find((id) => id !== except) as NodeId;
  }
}

function createHeartbeat(term: number, prevLogIndex: number, prevLogTerm: number): AppendEntries {
  return { type: "AppendEntries", term, prevLogIndex, prevLogTerm, entries: [], leaderCommit: 0 };
}

import type { NodeId } from "#lib/sim";
import type { Entry, RaftMessage } from "#protocol/12-raft";

/** A follower that the test plays. It answers a leader as the protocol says. */
export class HonestFollower {
  readonly id: NodeId;
  /** The entries after `base`. */
  log: Entry[];
  term: number;
  /** The last index that its snapshot covers, or 0. */
  base = 0;
  commitIndex = 0;
  /** How many messages have told it something new. */
  newsCount = 0;
  /** Every prevLogIndex that it refused, in order. */
  readonly refused: number[] = [];

  constructor(id: NodeId, log: readonly Entry[] = [], term = log.at(-1)?.term ?? 0) {
    this.id = id;
    this.log = [...log];
    this.term = term;
  }

  /** Its answer, or undefined if the message needs none. */
  answer(message: RaftMessage): RaftMessage | undefined {
    if (message.type !== "AppendEntries" && message.type !== "InstallSnapshot") return undefined;
    const isOld = message.term < this.term;
    this.term = Math.max(this.term, message.term);
    if (message.type === "InstallSnapshot") {
      const { lastIncludedIndex } = message.snapshot;
      if (!isOld && lastIncludedIndex > this.commitIndex) {
        this.newsCount++;
        this.log = this.log.slice(lastIncludedIndex - this.base);
        this.base = this.commitIndex = lastIncludedIndex;
      }
      return { type: "InstallSnapshotReply", term: this.term, matchIndex: isOld ? 0 : lastIncludedIndex };
    }
    const { prevLogIndex, prevLogTerm, entries, leaderCommit } = message;
    const reply = { type: "AppendEntriesReply", term: this.term } as const;
    if (isOld) return { ...reply, success: false, matchIndex: 0, hintIndex: 0 };
    if (prevLogIndex > this.base && this.log[prevLogIndex - this.base - 1]?.term !== prevLogTerm) {
      this.newsCount++;
      this.refused.push(prevLogIndex);
      return { ...reply, success: false, matchIndex: 0, hintIndex: prevLogIndex - 1 };
    }
    let at = prevLogIndex - this.base - 1;
    for (const entry of entries) {
      at++;
      if (at < 0 || this.log[at]?.term === entry.term) continue;
      this.newsCount++;
      this.log.length = at;
      this.log.push(entry);
    }
    const end = prevLogIndex + entries.length;
    this.commitIndex = Math.max(this.commitIndex, Math.min(leaderCommit, end));
    return { ...reply, success: true, matchIndex: end, hintIndex: 0 };
  }
}

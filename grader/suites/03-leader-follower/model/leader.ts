import {
  type Choices,
  drawKeys,
  drawNodeIds,
  fail,
  ModelBase,
  maxBatchMs,
  type NodeDriver,
  type NodeModel,
  vary,
} from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { pluralize } from "#lib/text";
import { formatMessage } from "#lib/trace";
import type {
  Entries,
  Exercise,
  LeaderConfig,
  Lsn,
  Read,
  ReadReply,
  Snapshot,
  StreamMessage,
  Write,
  WriteAck,
} from "#protocol/03-leader-follower";
import { anomalies } from "../rules.ts";
import { Watermark } from "../scenarios/watermark.ts";
import {
  checkReadValue,
  checkRecoveredLog,
  checkRetention,
  checkShippedEntries,
  checkSnapshotRows,
  crashInWrite,
} from "./leader-disk.ts";
import { loseReplies, ReplicationStream } from "./replication-stream.ts";
import { drawEntry, type FaultWeights, formatRange, uncertainMs } from "./shared.ts";

export interface LeaderModelOptions {
  readonly faultWeights: FaultWeights;
  /** Whether `retainedEntries` is small enough for the log to need compaction. */
  readonly compacts: boolean;
  /** Whether to check that the log holds between `retainedEntries` and twice as many entries. */
  readonly checksLogSize?: true;
  readonly isLarge?: true;
  /**
   * Limits the contract to the early steps, in which WriteAcks are ignored. With `logging`, the followers are silent,
   * and with `requests`, they send only StartReplication and expect only its reply.
   */
  readonly stage?: "logging" | "requests" | "shipping";
  /** Overrides the random setting. It may be 0 or 1. */
  readonly syncFollowers?: number;
  /** Overrides the random setting. */
  readonly entriesPerMessage?: number;
}

interface ReceivedWrite extends Write {
  readonly client: NodeId;
  isAcknowledged: boolean;
}

const clients = ["c1", "c11"] as const;

/**
 * The contract of the leader.
 *
 * Writes get their LSNs in order of arrival. The stub fixes where the log is stored, so after a crash the model reads
 * from the disk how many of them survived.
 */
export class LeaderModel
  extends ModelBase<Exercise, StreamMessage, LeaderModelOptions>
  implements NodeModel<StreamMessage>
{
  readonly self = "n1";
  readonly peers: readonly NodeId[];
  readonly timeScaleMs = 100;
  readonly faultWeights: FaultWeights;
  readonly events = {
    write: { weight: 6, run: () => this.#write() },
    writeMany: { weight: 1, run: () => this.random.list(1, this.#maxBurst, () => this.#write()) },
    startReplication: { weight: 4, run: () => this.#startReplication(this.random.pick(this.#streams)) },
    reconnect: { weight: 1, isEnabled: () => this.faultWeights.drop !== 0, run: () => this.#reconnect() },
    crashInWrite: {
      weight: 2,
      isEnabled: () => this.faultWeights.crash !== 0,
      run: () => crashInWrite(this.random, this.node, () => this.#write()),
    },
    read: { weight: 1, run: () => this.#read(this.random.pick(this.#keys)) },
  };
  readonly #config: LeaderConfig;
  readonly #keys: readonly string[];
  readonly #maxBurst: number;
  readonly #streams: readonly ReplicationStream[];
  readonly #log: ReceivedWrite[] = [];
  #logEnd = new Watermark();
  /** The highest LSN whose entry another node has learned of. */
  #revealedLsn = 0;
  /** The LSN up to which every WriteAck has a deadline, or was excused by a crash. */
  #dueLsn = 0;
  #reads: { readonly read: Read; readonly minLsn: Lsn }[] = [];
  /** Each client numbers its own requests, so their IDs collide. */
  readonly #nextIds = { c1: 0, c11: 0 };

  constructor(work: Exercise, random: Choices, node: NodeDriver<StreamMessage>, options: LeaderModelOptions) {
    super(work, random, node, options);
    const followers = drawNodeIds(random, random.between(1, 4), "f");
    const { isLarge } = options;
    this.peers = [...followers, ...clients];
    this.faultWeights = { healthyPeriod: 50, ...options.faultWeights };
    this.#streams = followers.map((id) => new ReplicationStream(id, node));
    this.#keys = drawKeys(random, isLarge ? 60 : 4, { allowUnusual: true });
    this.#maxBurst = isLarge ? 70 : 8;
    this.#config = {
      syncFollowers: options.syncFollowers ?? random.between(isLarge ? 1 : 0, followers.length),
      retainedEntries: options.compacts ? random.between(1, isLarge ? 40 : 4) : 100_000,
      entriesPerMessage: options.entriesPerMessage ?? random.between(1, isLarge ? 40 : 5),
    };
  }

  createNode() {
    return new this.work.Leader(this.#config);
  }

  #write(keys = this.#keys): void {
    const client = this.random.pick(clients);
    const entry = drawEntry(this.random, keys, this.#log.length + 1);
    this.node.deliver(client, { type: "Write", id: this.#nextIds[client]++, ...entry });
  }

  #read(key: string): void {
    this.node.deliver("c1", { type: "Read", id: this.#nextIds.c1++, key, minLsn: this.#revealedLsn });
  }

  #startReplication({ follower, lsn }: ReplicationStream): void {
    if (this.options.stage === "logging") return;
    const isDelayed = this.faultWeights.duplicate !== 0 && this.random.chance(0.3);
    this.node.deliver(follower, {
      type: "StartReplication",
      after: isDelayed ? this.random.int(lsn + 1) : lsn,
    });
  }

  /** Loses the followers' acknowledgments while the log moves on, so that only StartReplication reports them. */
  #reconnect(): void {
    this.#write();
    for (const stream of this.#streams) this.#startReplication(stream);
    loseReplies(this.node);
    this.random.list(0, this.#maxBurst, () => this.#write());
    for (const stream of this.#streams) this.#startReplication(stream);
  }

  /** Delivers the same Write twice, ID and all. */
  repeatWrite(): void {
    const write: Write = { type: "Write", id: this.#nextIds.c1++, key: this.#keys[0]!, value: vary("v") };
    for (let i = 0; i < 2; i++) {
      this.node.deliver("c1", write);
      this.node.runHealthy(this.timeScaleMs);
    }
  }

  /** Restarts the leader, which then gets a delayed Status from each follower, and has an entry to ship to it. */
  resumeAfterCrash(): void {
    this.#write();
    this.catchUp();
    this.node.crash();
    for (const { follower, lsn } of this.#streams)
      this.node.deliver(follower, { type: "Status", flushed: lsn });
    this.#write();
    this.node.runHealthy(this.timeScaleMs);
  }

  /** Delivers a delayed request for the oldest entry that must be retained, at every point between two compactions. */
  requestOldestEntries(): void {
    const stream = this.#streams[0]!;
    for (let i = 0; i < 20; i++) {
      this.#write();
      this.node.settle();
      const after = Math.max(0, this.#log.length - this.#config.retainedEntries);
      this.node.deliver(stream.follower, { type: "StartReplication", after: Math.min(after, stream.lsn) });
      this.node.runHealthy(this.timeScaleMs);
    }
  }

  /** Reveals entries in every way: by a read before any follower has connected, by shipping, and by a snapshot. */
  revealEntries(): void {
    const [first, ...others] = this.#keys as [string, ...string[]];
    this.#write([first]);
    this.#read(first);
    this.node.settle();
    for (const key of others) this.#write([key]);
    this.catchUp();
    this.#write([first]);
    this.#write([first]);
    this.catchUp();
  }

  /** Writes twice, so that the log has a durable entry while the second one waits for its sync. */
  writeTwice(): void {
    for (let i = 0; i < 2; i++) {
      this.#write();
      this.node.settle();
    }
  }

  /** Has a follower that has nothing ask for the log, which takes a snapshot if the log has been compacted. */
  requestWholeLog(): void {
    this.node.deliver(this.#streams[0]!.follower, { type: "StartReplication", after: 0 });
  }

  /** Reads every key, and lets every follower catch up. */
  catchUp(): void {
    for (const key of this.#keys) this.#read(key);
    for (const stream of this.#streams) this.#startReplication(stream);
    this.node.runHealthy(this.timeScaleMs);
  }

  #findStream(id: NodeId): ReplicationStream | undefined {
    return this.#streams.find(({ follower }) => follower === id);
  }

  onPeerReceive(peer: NodeId, message: StreamMessage): void {
    const stream = this.#findStream(peer);
    if (!stream) return;
    const before = stream.lsn;
    if (message.type === "Snapshot") stream.lsn = Math.max(before, message.lsn);
    if (message.type === "Entries" && message.after <= before)
      stream.lsn = Math.max(before, message.after + message.entries.length);
    if (this.options.stage === "requests") return;
    if (stream.lsn > before) this.node.enqueue(peer, { type: "Status", flushed: stream.lsn });
  }

  onDeliver(from: NodeId, message: StreamMessage): void {
    const settledEnd = this.#logEnd.getValueAt(this.node.nowMs - maxBatchMs);
    const stream = this.#findStream(from);
    if (message.type === "Write") this.#onWrite(from, message);
    if (message.type === "StartReplication")
      stream?.onStartReplication(message.after, this.#log.length, settledEnd);
    if (message.type === "Status") stream?.onStatus(message.flushed, this.#log.length);
    if (message.type === "Read") this.#onRead(message, settledEnd);
    if (!this.options.stage) this.#expectWriteAcks();
  }

  #onRead(read: Read, minLsn: Lsn): void {
    const open = { read, minLsn };
    this.#reads.push(open);
    const describe = () => `n1 got ${formatMessage(read)}. Expected a ReadReply, got none`;
    this.node.expectWithin(
      0,
      () => !this.#reads.includes(open),
      anomalies.missingReply.of(read.key),
      describe,
    );
  }

  #onWrite(client: NodeId, write: Write): void {
    const lsn = this.#log.push({ ...write, client, isAcknowledged: false });
    this.#logEnd.raise(lsn, this.node.nowMs);
    if (this.options.stage === "logging") return this.#expectAppend(lsn);
    if (this.options.stage === "requests") return;
    for (const stream of this.#streams) if (stream.heardLsn === lsn - 1) stream.expectEntry(lsn);
    const { retainedEntries } = this.#config;
    if (!this.options.checksLogSize || lsn <= 2 * retainedEntries) return;
    const countEntries = () => this.node.harness.bufferedDisk.entries.length;
    this.node.expectWithin(
      0,
      () => countEntries() <= 2 * retainedEntries,
      anomalies.unboundedLog,
      () =>
        `retainedEntries is ${retainedEntries}. After the write at LSN ${lsn}, ` +
        `expected at most ${2 * retainedEntries} entries in n1's log, got ${countEntries()}`,
    );
  }

  #expectAppend(lsn: Lsn): void {
    const countEntries = () => this.node.harness.bufferedDisk.entries.length;
    this.node.expectWithin(
      0,
      () => countEntries() >= lsn,
      anomalies.wrongLsn,
      () => `n1 got ${pluralize(lsn, "write")}. Expected as many entries in its log, got ${countEntries()}`,
    );
  }

  #expectWriteAcks(): void {
    const syncFollowers = this.#config.syncFollowers;
    const lsns = [this.#log.length, ...this.#streams.map(({ heardLsn }) => heardLsn).sort((a, b) => b - a)];
    if (lsns[syncFollowers]! <= this.#dueLsn) return;
    const writes = this.#log.slice(this.#dueLsn, lsns[syncFollowers]);
    this.#dueLsn += writes.length;
    const findWaiting = () => writes.find(({ isAcknowledged }) => !isAcknowledged);
    const describe = (write: ReceivedWrite) =>
      `syncFollowers is ${syncFollowers}, and ${write.client}'s write ${write.id} at LSN ` +
      `${this.#log.indexOf(write) + 1} has enough followers. Expected a WriteAck, got none`;
    this.node.expectWithin(
      0,
      () => !findWaiting(),
      anomalies.missingAck,
      () => describe(findWaiting()!),
    );
  }

  onCrash(): void {
    const end = checkRecoveredLog(this.node.harness.disk, this.#revealedLsn);
    this.#log.splice(end);
    this.#logEnd = new Watermark(this.#log.length);
    this.#dueLsn = this.#log.length;
    this.#reads = [];
    for (const stream of this.#streams) stream.onCrash();
  }

  check(): void {
    if (this.options.checksLogSize) checkRetention(this.node.harness.disk, this.#config.retainedEntries);
  }

  onSend(to: NodeId, message: StreamMessage): void {
    const stream = this.#findStream(to);
    if (message.type === "WriteAck") return this.#checkWriteAck(to, message);
    if (message.type === "ReadReply") return this.#checkReadReply(message);
    if (stream && message.type === "Entries") return this.#checkEntries(stream, message);
    if (stream && message.type === "Snapshot") return this.#checkSnapshot(stream, message);
    fail(
      anomalies.unexpectedMessage.of(to),
      `n1 sent ${to} ${formatMessage(message)}. Expected only followers to get the log, and clients replies`,
    );
  }

  #reveal(lsn: Lsn): void {
    if (!(lsn <= this.#log.length))
      fail(
        typeof lsn === "number" ? anomalies.wrongLsn : anomalies.malformedMessage,
        `n1 sent a message about LSN ${lsn}, but has received only ${pluralize(this.#log.length, "write")}`,
      );
    this.#revealedLsn = Math.max(this.#revealedLsn, lsn);
  }

  #checkWriteAck(client: NodeId, { id, lsn }: WriteAck): void {
    if (this.options.stage) return;
    const write = this.#log[lsn - 1];
    const summary = `n1 acknowledged ${client}'s write ${id} at LSN ${lsn}`;
    if (write?.client !== client || write.id !== id) {
      const owner = write ? `${write.client}'s write ${write.id}` : "no write";
      fail(
        typeof lsn === "number" ? anomalies.wrongLsn.of(client, id) : anomalies.malformedMessage,
        `${summary}. Expected each Write to get the next LSN, which gives this one to ${owner}`,
      );
    }
    if (write.isAcknowledged && this.node.gradesMinorRules)
      fail(
        anomalies.duplicateAck.of(client, id),
        `${summary} twice. Expected exactly one WriteAck per write`,
      );
    const holders = this.#streams.filter(({ ackedLsn }) => ackedLsn >= lsn).map(({ follower }) => follower);
    if (holders.length < this.#config.syncFollowers) {
      fail(
        anomalies.earlyAck.of(client, id),
        `${summary}. Expected ${pluralize(this.#config.syncFollowers, "follower")} to have ` +
          `acknowledged it first, got ${holders.length === 0 ? "none" : `only ${holders.join(" and ")}`}`,
      );
    }
    write.isAcknowledged = true;
    this.#reveal(lsn);
  }

  #checkEntries(stream: ReplicationStream, message: Entries): void {
    const { after, entries, logEnd } = message;
    const { entriesPerMessage } = this.#config;
    if (entries.length > entriesPerMessage && this.node.gradesMinorRules)
      fail(
        anomalies.oversizedMessage.of(stream.follower),
        `entriesPerMessage is ${entriesPerMessage}, but n1 sent ${stream.follower} ${entries.length} entries at once`,
      );
    this.#reveal(after + entries.length);
    checkShippedEntries(this.#log, stream.follower, message);
    const minEnd = Math.max(
      after + entries.length,
      this.#logEnd.getValueAt(this.node.nowMs - uncertainMs - 1),
    );
    if (!(logEnd >= minEnd && logEnd <= this.#log.length))
      fail(
        anomalies.wrongLogEnd.of(stream.follower),
        `n1 sent ${stream.follower} Entries after LSN ${after}. Expected logEnd to be its last LSN, ${this.#log.length}, got ${logEnd}`,
      );
    stream.checkEntries(message);
  }

  #checkSnapshot(stream: ReplicationStream, snapshot: Snapshot): void {
    this.#reveal(snapshot.lsn);
    checkSnapshotRows(this.#log, stream.follower, snapshot);
    stream.checkSnapshot(snapshot, Math.max(0, this.#log.length - this.#config.retainedEntries));
  }

  #checkReadReply(reply: ReadReply): void {
    const { id, behind, lsn, logEnd } = reply;
    const index = this.#reads.findIndex(({ read }) => read.id === id);
    if (index < 0)
      fail(
        anomalies.unexpectedMessage.of(id),
        `n1 sent ${formatMessage(reply)}, but has no such read to answer`,
      );
    const { read, minLsn } = this.#reads.splice(index, 1)[0]!;
    if (behind !== false || !(lsn >= minLsn && logEnd >= lsn && logEnd <= this.#log.length))
      fail(
        (!behind && lsn < read.minLsn ? anomalies.staleRead : anomalies.malformedMessage).of(read.key),
        `expected n1 to serve a read at LSN ${formatRange(minLsn, this.#log.length)}, got ${formatMessage(reply)}`,
      );
    this.#reveal(lsn);
    checkReadValue(this.#log, read.key, reply);
  }

  /** Lets every follower catch up, which makes the remaining writes due and reveals the whole log. */
  finish(): void {
    if (this.faultWeights.crash !== 0) this.node.crash();
    if (this.#maxBurst > 8) this.random.list(130, 130, () => this.#write());
    for (const stream of this.#streams) this.#startReplication(stream);
    this.node.runHealthy(this.timeScaleMs);
    this.#read(this.#keys[0]!);
  }
}

import {
  type Choices,
  drawKeys,
  fail,
  ModelBase,
  maxBatchMs,
  type NodeDriver,
  type NodeModel,
} from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { formatMessage } from "#lib/trace";
import type {
  Entries,
  Entry,
  Exercise,
  Lsn,
  Read,
  ReadReply,
  StreamMessage,
} from "#protocol/03-leader-follower";
import { anomalies } from "../rules.ts";
import { Watermark } from "../scenarios/watermark.ts";
import { appendBulkLoad, createSnapshot } from "./follower-log.ts";
import { checkReadResult, checkReportedLsn, type OpenRead } from "./follower-reads.ts";
import {
  drawCrash,
  drawEntry,
  drawSurvivors,
  type FaultWeights,
  longOutageRetries,
  uncertainMs,
} from "./shared.ts";

export interface FollowerModelOptions {
  readonly faultWeights: FaultWeights;
  readonly hasSnapshots: boolean;
  readonly isLarge?: true;
  /** Sends no reads, so that only the follower's LSN is checked. */
  readonly skipsReads?: true;
}

const leaders = ["n1", "n3"];
const clients = ["c1", "c11"];

/**
 * The contract of a follower.
 *
 * Its LSN lies in a range. It must have applied whatever arrived in order, and it may also have kept entries that
 * arrived early. A crash lowers the minimum to what it has acknowledged.
 */
export class FollowerModel
  extends ModelBase<Exercise, StreamMessage, FollowerModelOptions>
  implements NodeModel<StreamMessage>
{
  readonly self = "n2";
  readonly peers = [...leaders, ...clients];
  readonly timeScaleMs: number;
  readonly faultWeights: FaultWeights;
  readonly busyEvents = ["read", "shipOldEntries"];
  readonly events = {
    append: { weight: 4, run: () => this.#append() },
    shipAnyEntries: { weight: 3, run: () => this.#shipAnyEntries() },
    // This is rare in a mix, but a steady stream of it must not put off a retry.
    shipOldEntries: { weight: 0.01, run: () => this.#shipOldEntries() },
    shipSnapshot: {
      weight: 1.5,
      isEnabled: () => this.options.hasSnapshots,
      run: () => this.#shipSnapshot(),
    },
    read: { weight: 3, run: () => this.#read(this.random.pick(this.#keys), this.#drawNearbyLsn()) },
    readAll: { weight: 1, run: () => this.readAll() },
    crashInApply: {
      weight: 4,
      isEnabled: () => this.faultWeights.crash !== 0,
      run: () => this.#crashInApply(),
    },
    failover: { weight: 0.3, isEnabled: () => this.faultWeights.crash !== 0, run: () => this.#failOver() },
  };

  readonly #keys: readonly string[];
  readonly #maxBurst: number;
  #leader = "n1";
  readonly #log: Entry[] = [];
  /** The LSNs of all the entries that have reached the follower. */
  readonly #received = new Set<Lsn>();
  /** The messages that the current leader has put in flight. */
  readonly #shipped: Entries[] = [];
  #minLsn = new Watermark();
  #maxLsn = 0;
  #minLogEnd = new Watermark();
  #maxLogEnd = 0;
  /** The highest LSN that the follower has acknowledged in any way, and the same as of its last crash. */
  #ackedLsn = 0;
  #durableLsn = 0;
  /** The highest LSN in a Status or in the first StartReplication since the restart, or -1 before that. */
  #statusLsn = -1;
  #retryCount = 0;
  #hasStarted = false;
  #reads: OpenRead[] = [];
  #readCount = 0;

  constructor(
    work: Exercise,
    random: Choices,
    node: NodeDriver<StreamMessage>,
    options: FollowerModelOptions,
  ) {
    super(work, random, node, options);
    const { isLarge } = options;
    this.#keys = drawKeys(random, isLarge ? 60 : 4, { allowUnusual: true });
    this.#maxBurst = isLarge ? 150 : 5;
    this.timeScaleMs = random.pick([100, 40, 1000]);
    this.faultWeights = { deliver: 150, wait: 35, clockJump: 15, ...options.faultWeights };
  }

  createNode() {
    return new this.work.Follower({ leader: this.#leader, retryMs: this.timeScaleMs });
  }

  #createEntries(after: Lsn): Entries {
    const count = this.random.between(1, this.#maxBurst);
    return {
      type: "Entries",
      after,
      entries: this.#log.slice(after, after + count),
      logEnd: this.#log.length,
    };
  }

  #ship(leader: NodeId, after: Lsn): void {
    const message = this.#createEntries(after);
    this.#shipped.push(message);
    this.node.enqueue(leader, message);
  }

  #append(): void {
    const log = this.#log;
    this.random.list(1, this.#maxBurst, () => log.push(drawEntry(this.random, this.#keys, log.length + 1)));
    if (this.random.chance(0.7)) this.#ship(this.#leader, this.#ackedLsn);
  }

  #drawNearbyLsn(): Lsn {
    const offset = this.random.pick([1, -1]) * this.random.size(0, 2 * this.#maxBurst);
    return Math.max(0, Math.min(this.#log.length, this.#minLsn.value + offset));
  }

  #shipOldEntries(): void {
    const after = this.#ackedLsn - 1;
    if (after < 0 || after >= this.#log.length) return;
    this.node.deliver(this.#leader, {
      ...this.#createEntries(after),
      entries: this.#log.slice(after, after + 1),
    });
  }

  /** Delivers what a pipelining leader or a delayed message could: entries that overlap, repeat or leave a gap. */
  #shipAnyEntries(): void {
    const lsn = this.#drawNearbyLsn();
    // Only a follower that has acknowledged the whole log can get an empty message.
    const message = this.#createEntries(lsn === this.#log.length && lsn > this.#ackedLsn ? lsn - 1 : lsn);
    const logEnd = this.random.pick([message.logEnd, message.after + message.entries.length]);
    this.node.deliver(this.#leader, { ...message, logEnd });
  }

  #shipSnapshot(): void {
    if (this.random.chance(0.15)) this.#log.push(...this.#keys.map((key) => ({ key, value: null })));
    const lsn = this.random.chance(0.5) ? this.#drawNearbyLsn() : this.#log.length;
    this.node.deliver(this.#leader, createSnapshot(this.#log, lsn));
  }

  #read(key: string, minLsn: Lsn): void {
    if (this.options.skipsReads) return;
    this.node.deliver(this.random.pick(clients), { type: "Read", id: this.#readCount++, key, minLsn });
  }

  readAll(): void {
    for (const key of this.#keys) this.#read(key, 0);
  }

  /** Ships a batch that changes a row and changes it back, and then one that leaves a gap, with reads after each. */
  restoreRowAndSkipEntry(): void {
    const key = this.#keys[0] as string;
    const log = this.#log;
    const ship = (after: Lsn, values: readonly string[]) => {
      log.push(...values.map((value) => ({ key, value })));
      this.node.deliver(this.#leader, {
        type: "Entries",
        after,
        entries: log.slice(after),
        logEnd: log.length,
      });
      this.node.advance(uncertainMs + 1);
      this.#read(key, 0);
      this.node.advance(uncertainMs + 1);
    };
    ship(0, ["v1"]);
    ship(1, ["v2", "v1"]);
    ship(4, ["v4", "v5"]);
  }

  /** Inserts, overwrites and deletes rows, first with entries and then with snapshots, of which the last is empty. */
  changeEveryRow(): void {
    const [a, b, c, d] = this.#keys as [string, string, string, string];
    const ship = (type: "Entries" | "Snapshot", written: readonly string[], deleted: readonly string[]) => {
      const log = this.#log;
      for (const key of written) log.push(drawEntry(this.random, [key], log.length + 1));
      for (const key of deleted) log.push({ key, value: null });
      const after = this.#minLsn.value;
      const entries: Entries = { type: "Entries", after, entries: log.slice(after), logEnd: log.length };
      this.node.deliver(this.#leader, type === "Snapshot" ? createSnapshot(log, log.length) : entries);
    };
    const settleAndRead = () => {
      this.node.settle();
      this.readAll();
    };
    ship("Entries", [a, b, c], []);
    settleAndRead();
    ship("Entries", [a], [b]);
    settleAndRead();
    ship("Snapshot", [a, d], [c]);
    settleAndRead();
    // A follower that batches its work gets these three in one batch.
    ship("Entries", [b], []);
    ship("Snapshot", [c], [b]);
    ship("Entries", [c], [a]);
    settleAndRead();
    ship("Snapshot", [], this.#keys);
  }

  /** Crashes the follower in or after a burst of updates, some of which it may not have synced. */
  #crashInApply(): void {
    const random = this.random;
    const node = this.node;
    const isInHandler = random.chance(0.6);
    if (isInHandler) node.plannedCrash = drawCrash(random);
    random.list(isInHandler ? 1 : 2, 3, () => {
      this.#append();
      if (random.chance(0.3)) this.#shipSnapshot();
      else node.deliver(this.#leader, this.#createEntries(this.#minLsn.value));
    });
    if (!isInHandler) node.crash(drawSurvivors(random));
    this.readAll();
  }

  /** Crashes the follower while it applies one message with more rows than it may want to write at once. */
  #crashInBulkLoad(isSnapshot: boolean): void {
    const log = this.#log;
    const after = this.#minLsn.value;
    const keys = appendBulkLoad(this.random, log);
    const entries: Entries = { type: "Entries", after, entries: log.slice(after), logEnd: log.length };
    this.node.plannedCrash = drawCrash(this.random);
    this.node.deliver(this.#leader, isSnapshot ? createSnapshot(log, log.length) : entries);
    this.node.settle();
    for (const key of keys) this.#read(key, 0);
  }

  /** Restarts the follower under a new leader, which reuses the LSNs that never reached the follower. */
  #failOver(): void {
    const { network } = this.node;
    this.#leader = leaders.find((id) => id !== this.#leader)!;
    // A message that has left the network may have been held back, and arrive after the failover.
    const inFlight = new Set(network.inFlight.map(({ message }) => message));
    const ends = this.#shipped
      .splice(0)
      .map((message) => (inFlight.has(message) ? 0 : message.after + message.entries.length));
    this.#log.splice(Math.max(this.#maxLsn, ...this.#received, ...ends));
    this.node.note(this.#leader, `takes over at LSN ${this.#log.length}`);
    network.inFlight.length = 0;
    network.delivered.length = 0;
    this.node.crash();
  }

  onPeerReceive(peer: NodeId, message: StreamMessage): void {
    if (message.type === "StartReplication") this.#ship(peer, message.after);
    if (message.type === "Status" && message.flushed < this.#log.length) this.#ship(peer, message.flushed);
  }

  onStart(): void {
    this.node.expectWithin(
      0,
      () => this.#hasStarted,
      anomalies.missingRetry,
      () => "n2 has started. Expected StartReplication, got none",
    );
  }

  onCrash(): void {
    this.#durableLsn = this.#ackedLsn;
    this.#minLsn = new Watermark(this.#ackedLsn);
    this.#minLogEnd = new Watermark();
    this.#statusLsn = -1;
    this.#hasStarted = false;
    this.#reads = [];
  }

  onDeliver(from: NodeId, message: StreamMessage): void {
    if (message.type === "Read") this.#onRead(from, message);
    if (message.type === "Snapshot") {
      this.#maxLsn = Math.max(this.#maxLsn, message.lsn);
      this.#expectStatus(message.lsn, `a snapshot at LSN ${message.lsn}`);
    }
    if (message.type === "Entries") this.#onEntries(from, message);
    while (this.#received.has(this.#maxLsn + 1)) this.#maxLsn++;
  }

  #onEntries(from: NodeId, { after, entries, logEnd }: Entries): void {
    const end = entries.length + after;
    for (let lsn = after + 1; lsn <= end; lsn++) this.#received.add(lsn);
    this.#maxLogEnd = Math.max(this.#maxLogEnd, logEnd);
    // A follower may ignore its previous leader.
    if (from !== this.#leader) return;
    this.#minLogEnd.raise(logEnd, this.node.nowMs);
    if (after <= this.#minLsn.value) this.#expectStatus(end, `the entries after LSN ${after}, up to ${end}`);
  }

  #onRead(client: NodeId, read: Read): void {
    const settledMs = this.node.nowMs - maxBatchMs;
    const minLsn = this.#minLsn.getValueAt(settledMs);
    const minLogEnd = this.#minLogEnd.getValueAt(settledMs);
    const open = { client, read, minLsn, minLogEnd };
    this.#reads.push(open);
    this.node.expectWithin(
      0,
      () => !this.#reads.includes(open),
      anomalies.missingReply.of(client, read.key),
      () => `n2 got ${formatMessage(read)}. Expected an immediate ReadReply, got none`,
    );
  }

  #expectStatus(lsn: Lsn, description: string): void {
    const before = this.#minLsn.value;
    if (lsn <= before) return;
    this.#minLsn.raise(lsn, this.node.nowMs);
    this.node.expectWithin(
      0,
      () => this.#statusLsn >= lsn,
      anomalies.stalledReplication,
      () => `n2 was at LSN ${before}, and got ${description}. Expected a Status for LSN ${lsn}, got none`,
    );
    this.#expectRetry(2);
  }

  /** Replaces the deadline for StartReplication. After progress, a periodic timer needs two periods to see a stall. */
  #expectRetry(periods: number): void {
    const count = ++this.#retryCount;
    const ms = periods * this.timeScaleMs;
    this.node.expectAtPace(
      ms,
      () => this.#retryCount > count,
      anomalies.missingRetry,
      () =>
        `retryMs is ${this.timeScaleMs}, and n2 has been at LSN ${this.#minLsn.value} for at least ${ms} ms. ` +
        "Expected it to retransmit StartReplication, but it didn't",
    );
  }

  onSend(to: NodeId, message: StreamMessage): void {
    if (message.type === "ReadReply") return this.#checkReadReply(to, message);
    if (to !== this.#leader || (message.type !== "Status" && message.type !== "StartReplication"))
      fail(
        anomalies.unexpectedMessage.of(to),
        `n2 sent ${to} ${formatMessage(message)}. Expected StartReplication or Status, to its leader ${this.#leader}`,
      );
    const lsn = message.type === "Status" ? message.flushed : message.after;
    const minLsn = this.#minLsn.getValueAt(this.node.nowMs - uncertainMs - 1);
    checkReportedLsn(message.type, lsn, minLsn, this.#maxLsn, this.#durableLsn);
    if (message.type === "StartReplication") this.#expectRetry(1);
    else if (lsn > this.#statusLsn) this.#expectRetry(2);
    if (message.type === "Status" || !this.#hasStarted) this.#statusLsn = Math.max(this.#statusLsn, lsn);
    this.#hasStarted ||= message.type === "StartReplication";
    this.#ackedLsn = Math.max(this.#ackedLsn, lsn);
    this.#minLsn.raise(lsn, this.node.nowMs);
  }

  #checkReadReply(to: NodeId, reply: ReadReply): void {
    const index = this.#reads.findIndex(({ client, read }) => client === to && read.id === reply.id);
    if (index < 0)
      fail(
        anomalies.unexpectedMessage.of(to),
        `n2 sent ${to} ${formatMessage(reply)}, but has no such read to answer`,
      );
    const open = this.#reads.splice(index, 1)[0]!;
    checkReportedLsn("ReadReply", reply.lsn, open.minLsn, this.#maxLsn, this.#durableLsn);
    checkReadResult(open, reply, this.#log, Math.max(this.#maxLsn, this.#maxLogEnd));
  }

  finish(): void {
    if (this.random.chance(0.04)) this.node.runOutage(longOutageRetries * this.timeScaleMs);
    this.readAll();
    if (this.faultWeights.crash === 0) return;
    this.node.crash();
    this.readAll();
    if (this.#maxBurst > 5) for (const isSnapshot of [true, false, true]) this.#crashInBulkLoad(isSnapshot);
  }
}

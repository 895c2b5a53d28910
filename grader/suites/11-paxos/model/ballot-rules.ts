import { fail, maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import { canonical, type Json, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Accept, Ballot, LeaderMessage, ProposerConfig } from "#protocol/11-paxos";
import { anomalies } from "../rules.ts";
import { formatBallot, isHigher } from "../scenarios/invariants.ts";
import { type AcceptedSlots, Acceptors, findHighest } from "./acceptors.ts";

/** One phase of a ballot: the Prepare, or the Accept for one slot. */
export interface Phase {
  /** The acceptors whose positive reply has been delivered. */
  readonly repliers: Set<NodeId>;
  /** When the reply that completed the quorum was delivered. */
  quorumMs?: number;
}

/** What has happened in one of the node's ballots. */
export interface BallotRecord extends Phase {
  readonly ballot: Ballot;
  readonly incarnation: number;
  readonly startMs: number;
  readonly proposals: Map<number, Phase & { readonly value: Json }>;
  nack?: { readonly promised: Ballot; readonly atMs: number };
}

/** What a reply changed about the node's current ballot. */
export type ReplyEffect = "nothing" | "progress" | "phase 1 done" | "slot chosen" | "preempted";

/** The safety rules that proposers and leaders share. Their models report every message here. */
export class BallotRules {
  readonly acceptors: Acceptors;
  /** The values that the node has evidence for, by slot. It may have kept them across crashes. */
  readonly learnable = new Map<number, Json>();
  readonly #self: NodeId;
  readonly #config: ProposerConfig;
  readonly #node: NodeDriver<LeaderMessage>;
  readonly #records = new Map<string, BallotRecord>();
  #latest: BallotRecord | undefined;
  /** The recent ballots, which may have overtaken a lower one in a batch, each with the highest ballot before it. */
  #overtaking: { readonly previous: Ballot | undefined; readonly record: BallotRecord }[] = [];

  constructor(self: NodeId, config: ProposerConfig, node: NodeDriver<LeaderMessage>) {
    this.#self = self;
    this.#config = config;
    this.#node = node;
    this.acceptors = new Acceptors(config);
  }

  /** The latest ballot of this incarnation, even if it has been preempted. */
  get latest(): BallotRecord | undefined {
    return this.#latest?.incarnation === this.#node.incarnation ? this.#latest : undefined;
  }

  /** Whether a quorum has promised the latest ballot, and no Nack has ended it. */
  get isLeading(): boolean {
    return this.isActive(this.latest) && this.latest.quorumMs !== undefined;
  }

  /** Returns whether a ballot is still in progress. */
  isActive(record: BallotRecord | undefined): record is BallotRecord {
    return record !== undefined && record === this.latest && !record.nack;
  }

  /** Returns whether the node must have acted on something that was delivered at `ms`, even if it batches. */
  isSettled(ms: number | undefined): boolean {
    return ms !== undefined && ms + maxBatchMs < this.#node.nowMs;
  }

  onPeerReceive(peer: NodeId, message: LeaderMessage): void {
    if (message.type !== "Accept" && message.type !== "Prepare") return;
    if (this.#config.acceptors.includes(peer) && !this.acceptors.unreachable.includes(peer))
      this.#node.enqueue(peer, this.acceptors.handle(peer, message));
  }

  onDeliver(from: NodeId, reply: LeaderMessage): ReplyEffect {
    const record = "ballot" in reply ? this.#records.get(formatBallot(reply.ballot)) : undefined;
    if (!record) return "nothing";
    const wasActive: boolean = this.isActive(record);
    if (reply.type === "Nack") {
      record.nack ??= { promised: reply.promised, atMs: this.#node.nowMs };
      return wasActive ? "preempted" : "nothing";
    }
    const proposal = reply.type === "Accepted" ? record.proposals.get(reply.slot) : undefined;
    const phase = proposal ?? record;
    if (phase.repliers.has(from)) return "nothing";
    phase.repliers.add(from);
    const isQuorum =
      phase.repliers.size === (proposal ? this.#config.phase2Quorum : this.#config.phase1Quorum);
    if (isQuorum) phase.quorumMs = this.#node.nowMs;
    if (isQuorum && proposal && reply.type === "Accepted") this.learnable.set(reply.slot, proposal.value);
    if (!wasActive) return "nothing";
    return isQuorum ? (proposal ? "slot chosen" : "phase 1 done") : "progress";
  }

  /** Returns whether the node has sent a Prepare for a ballot. */
  hasPrepared(ballot: Ballot): boolean {
    return this.#records.has(formatBallot(ballot));
  }

  /** Checks a Prepare's ballot, and returns its record. */
  onPrepare(ballot: Ballot): BallotRecord {
    const self = this.#self;
    const name = formatBallot(ballot);
    const latest = this.#latest;
    const known = this.#records.get(name);
    if (known?.incarnation === this.#node.incarnation) return this.#assertNotPreempted(known, "Prepare");
    if (known)
      fail(
        anomalies.reusedBallot.of(self, name),
        `${self} prepared ballot ${name}, which it had used before a crash. That ballot could now propose two values`,
      );
    if (ballot.proposer !== self)
      fail(
        anomalies.reusedBallot.of(self, name),
        `${self} prepared ballot ${name}. Expected its own ID in the ballot, which keeps ballots unique`,
      );
    const { incarnation, nowMs } = this.#node;
    this.#overtaking = this.#overtaking.filter(
      ({ record }) => record.incarnation === incarnation && !this.isSettled(record.startMs),
    );
    const floor = this.#overtaking[0] ? this.#overtaking[0].previous : latest?.ballot;
    if (floor && !isHigher(ballot, floor))
      fail(
        anomalies.lowBallot.of(self, name),
        `${self} prepared ballot ${name} after using ${formatBallot(floor)}. Expected a higher ballot, even after a crash`,
      );
    const nack = this.latest?.nack;
    if (nack && this.isSettled(nack.atMs) && !isHigher(ballot, nack.promised))
      fail(
        anomalies.lowBallot.of(self, name),
        `${self} prepared ballot ${name}, after a Nack that reported ${formatBallot(nack.promised)}. ` +
          "Expected it to jump past the competing ballot",
      );
    const record: BallotRecord = {
      ballot,
      incarnation,
      startMs: nowMs,
      repliers: new Set(),
      proposals: new Map(),
    };
    this.#records.set(name, record);
    if (!latest || isHigher(ballot, latest.ballot)) this.#latest = record;
    if (this.#node.mayBeHoldingMessages) this.#overtaking.push({ previous: latest?.ballot, record });
    else this.#overtaking = [];
    return record;
  }

  /**
   * Checks an Accept. For the first one in a slot, it says whether the promises forced that value (`isAdopted`), and
   * whether a quorum left the slot free for a value of the node's own (`isFree`). At least one of them is true.
   */
  onAccept({ ballot, slot, value }: Accept): {
    record: BallotRecord;
    first?: { isAdopted: boolean; isFree: boolean };
  } {
    const record = this.#records.get(formatBallot(ballot));
    const describe = () =>
      `${this.#self} proposed ${formatValue(value)} for slot ${slot} in ballot ${formatBallot(ballot)}`;
    if (record?.quorumMs === undefined)
      fail(
        anomalies.prematureAccept.of(this.#self, formatBallot(ballot)),
        `Phase 1 incomplete: ${describe()}. Expected promises for ` +
          `that ballot from ${this.#config.phase1Quorum} distinct acceptors, got ${record?.repliers.size ?? 0}`,
      );
    const earlier = record.proposals.get(slot);
    if (earlier && canonical(earlier.value) !== canonical(value))
      fail(
        anomalies.twoValues.of(this.#self, formatBallot(ballot)),
        `${describe()}, where it had already proposed ${formatValue(earlier.value)}`,
      );
    this.#assertNotPreempted(record, "Accept");
    if (earlier) return { record };
    record.proposals.set(slot, { value, repliers: new Set() });
    // Any quorum of the promises that have arrived will do, and not only the first.
    const reports = this.listSnapshots(record).map((accepted) => accepted.get(slot));
    const countUpTo = (limit?: Ballot) =>
      reports.filter((other) => !other || (limit && !isHigher(other.ballot, limit))).length;
    const isFree = countUpTo() >= this.#config.phase1Quorum;
    const isAdopted =
      (this.learnable.has(slot) && canonical(this.learnable.get(slot)) === canonical(value)) ||
      reports.some(
        (report) =>
          report &&
          canonical(report.value) === canonical(value) &&
          countUpTo(report.ballot) >= this.#config.phase1Quorum,
      );
    if (isFree || isAdopted) return { record, first: { isAdopted, isFree } };
    const highest = findHighest(reports)!;
    fail(
      anomalies.overwrittenValue.of(this.#self, formatBallot(ballot), formatBallot(highest.ballot)),
      `${describe()}. Expected ${formatValue(highest.value)}, which an acceptor in its ` +
        `quorum accepted in ballot ${formatBallot(highest.ballot)}, and which may be chosen`,
    );
  }

  /** Returns what the acceptors whose promises have arrived had accepted, in order of arrival. */
  listSnapshots({ ballot, repliers }: BallotRecord): AcceptedSlots[] {
    return [...repliers].map((id) => this.acceptors.getSnapshot(id, ballot));
  }

  /** Checks a message in which the node claims that a value is chosen. */
  assertLearnable(slot: number, value: Json): void {
    const isKnown = this.learnable.has(slot);
    if (isKnown && canonical(this.learnable.get(slot)) === canonical(value)) return;
    const claim = `${this.#self} reported ${formatValue(value)} as chosen for slot ${slot}`;
    if (isKnown)
      fail(
        anomalies.wrongValue.of(this.#self),
        `${claim}. Expected ${formatValue(this.learnable.get(slot))}, which is the chosen one`,
      );
    const count = this.latest?.proposals.get(slot)?.repliers.size ?? 0;
    fail(
      anomalies.unchosenValue.of(this.#self),
      `${claim}. Expected Accepted from ${this.#config.phase2Quorum} distinct acceptors in a single ballot, ` +
        `got ${count} in the current one`,
    );
  }

  #assertNotPreempted(record: BallotRecord, type: string): BallotRecord {
    if (!this.isSettled(record.nack?.atMs)) return record;
    fail(
      anomalies.ignoredNack.of(this.#self, formatBallot(record.ballot)),
      `${this.#self} sent ${type} for ballot ${formatBallot(record.ballot)}, ` +
        `which had got a Nack at ${record.nack?.atMs} ms. Expected it to abandon that ballot`,
    );
  }
}

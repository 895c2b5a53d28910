import { fail, maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import type { Entries, Lsn, Snapshot, StreamMessage } from "#protocol/03-leader-follower";
import { anomalies } from "../rules.ts";
import { uncertainMs } from "./shared.ts";

/** A StartReplication that has no reply yet. */
interface OpenRequest {
  readonly after: Lsn;
  /** Whether the log certainly went beyond `after`, so that an empty reply won't do. */
  readonly needsEntries: boolean;
}

/**
 * What the leader must ship to one follower, and what it may.
 *
 * Each message must start either where a request asked, or where an earlier message ended, and uses that position up.
 * This allows pipelining as well as one message at a time, but not shipping an entry again unasked.
 */
export class ReplicationStream {
  readonly follower: NodeId;
  /** The follower's true LSN. */
  lsn = 0;
  /** The highest acknowledgment that ever reached the leader, which it may or may not remember after a crash. */
  ackedLsn = 0;
  /** The highest acknowledgment since the leader's last restart, or -1. */
  heardLsn = -1;
  readonly #node: NodeDriver<StreamMessage>;
  #heardMs = 0;
  #shippedLsn = 0;
  #open: OpenRequest[] = [];
  /** The unused positions from StartReplication, each of which allows a reply of its own. */
  #requested: Lsn[] = [];
  /** The unused positions from a Status or from the end of a message. */
  #cursors = new Set<Lsn>();
  /** The starts of the messages that may have overtaken their predecessors, which must then end there. */
  #unexplained: Lsn[] = [];
  /** The requests that new entries have used up, although their own empty reply may still be waiting in a batch. */
  #overtaken: { readonly after: Lsn; readonly atMs: number }[] = [];

  constructor(follower: NodeId, node: NodeDriver<StreamMessage>) {
    this.follower = follower;
    this.#node = node;
  }

  onStartReplication(after: Lsn, logEnd: Lsn, settledEnd: Lsn): void {
    const request = { after, needsEntries: after < settledEnd };
    this.#open.push(request);
    this.#requested.push(after);
    // An old request may make the leader start over from the last acknowledgment, which the rule allows.
    if (after < this.heardLsn) this.#cursors.add(this.heardLsn);
    this.#node.expectWithin(
      0,
      () => !this.#open.includes(request),
      anomalies.stalledReplication.of(this.follower),
      () =>
        `n1 is at LSN ${logEnd}, and got StartReplication after LSN ${after} from ${this.follower}. Expected ` +
        `${request.needsEntries ? `a reply that includes entry ${after + 1}` : "Entries in reply, even if empty"}, got none`,
    );
    if (after >= this.ackedLsn && after < logEnd) this.expectEntry(after + 1);
    this.#recordAck(after);
  }

  onStatus(flushed: Lsn, logEnd: Lsn): void {
    if (flushed > this.ackedLsn && flushed < logEnd) this.expectEntry(flushed + 1);
    const isProgress = flushed > this.heardLsn;
    this.#recordAck(flushed);
    if (isProgress) this.#cursors.add(flushed);
  }

  #recordAck(lsn: Lsn): void {
    const { nowMs } = this.#node;
    if (nowMs - this.#heardMs > uncertainMs) {
      for (const cursor of this.#cursors) if (cursor < this.heardLsn) this.#cursors.delete(cursor);
    }
    if (lsn > this.heardLsn) {
      this.heardLsn = lsn;
      this.#heardMs = nowMs;
    }
    this.ackedLsn = Math.max(this.ackedLsn, lsn);
  }

  expectEntry(lsn: Lsn): void {
    this.#node.expectWithin(
      0,
      () => Math.max(this.#shippedLsn, this.ackedLsn) >= lsn,
      anomalies.stalledReplication.of(this.follower),
      () =>
        `${this.follower} has acknowledged LSN ${lsn - 1}, and n1 has entry ${lsn}. Expected n1 to ship it immediately, but it didn't`,
    );
  }

  onCrash(): void {
    this.heardLsn = -1;
    this.#shippedLsn = 0;
    this.#open = [];
    this.#requested = [];
    this.#cursors = new Set([this.ackedLsn]);
    this.#unexplained = [];
    this.#overtaken = [];
  }

  checkEntries({ after, entries }: Entries): void {
    const isEmpty = entries.length === 0;
    const { gradesMinorRules, mayBeHoldingMessages, nowMs } = this.#node;
    const isRequested = this.#requested.includes(after);
    this.#overtaken = this.#overtaken.filter(({ atMs }) => nowMs <= atMs + maxBatchMs);
    const index = this.#overtaken.findIndex((request) => request.after === after);
    if (isEmpty && !isRequested && index >= 0) return void this.#overtaken.splice(index, 1);
    if (!isEmpty && isRequested && mayBeHoldingMessages) this.#overtaken.push({ after, atMs: nowMs });
    if (gradesMinorRules && isEmpty && !isRequested) {
      fail(
        anomalies.needlessShipping.of(this.follower),
        `n1 sent ${this.follower} an empty Entries after LSN ${after}. Expected one only in reply to a StartReplication with that LSN`,
      );
    }
    if (!this.#usePosition(after) && gradesMinorRules) this.#expectPredecessor(after);
    this.#open = this.#open.filter((open) => open.after !== after || (isEmpty && open.needsEntries));
    this.#recordShipment(after + entries.length);
  }

  /** Rejects a message that starts at no allowed position, unless the one before it is still waiting in a batch. */
  #expectPredecessor(after: Lsn): void {
    const anomaly = anomalies.needlessShipping.of(this.follower);
    const text =
      `${this.follower} has acknowledged LSN ${this.ackedLsn}, ` +
      `and was already sent the log up to LSN ${this.#shippedLsn}. Expected n1 to continue from there ` +
      `or answer a new request, but it shipped the entries after LSN ${after}`;
    if (!this.#node.mayBeHoldingMessages) fail(anomaly, text);
    this.#unexplained.push(after);
    this.#node.expectWithin(
      0,
      () => !this.#unexplained.includes(after),
      anomaly,
      () => text,
    );
  }

  /** @param retainedAfter The LSN after which the leader must still have every entry. */
  checkSnapshot({ lsn }: Snapshot, retainedAfter: Lsn): void {
    const after = Math.min(...this.#requested, ...this.#cursors);
    const { gradesMinorRules } = this.#node;
    if (gradesMinorRules && after >= retainedAfter) {
      fail(
        anomalies.needlessSnapshot.of(this.follower),
        `${this.follower} has acknowledged LSN ${this.ackedLsn}, ` +
          `and n1 must retain every entry after LSN ${retainedAfter}. ` +
          `Expected a Snapshot only in reply to a new request for older entries, got one at LSN ${lsn}`,
      );
    }
    this.#usePosition(after);
    // A needless snapshot is wasteful, but it does answer a request.
    const answeredBelow = gradesMinorRules ? Math.min(lsn, retainedAfter) : lsn;
    this.#open = this.#open.filter((open) => open.after >= answeredBelow);
    this.#recordShipment(lsn);
  }

  #usePosition(after: Lsn): boolean {
    const index = this.#requested.indexOf(after);
    if (index < 0) return this.#cursors.delete(after);
    this.#requested.splice(index, 1);
    return true;
  }

  #recordShipment(end: Lsn): void {
    const index = this.#unexplained.indexOf(end);
    if (index < 0) this.#cursors.add(end);
    else this.#unexplained.splice(index, 1);
    this.#shippedLsn = Math.max(this.#shippedLsn, end);
  }
}

/** Delivers what the leader has sent, and loses every message to it. */
export function loseReplies(node: NodeDriver<StreamMessage>): void {
  const { inFlight } = node.network;
  node.settle();
  for (const envelope of inFlight.splice(0)) if (envelope.to !== "n1") node.transmit(envelope);
  inFlight.length = 0;
}

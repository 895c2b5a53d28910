import { fail, maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import { app, type Effect, earlySendMark, type NodeId } from "#lib/sim";
import { formatMessage, formatValue } from "#lib/trace";
import type {
  Outcome,
  ParticipantConfig,
  ParticipantMessage,
  Vote,
  WorkResult,
} from "#protocol/10-two-phase-commit";
import { anomalies } from "../rules.ts";
import { Ledger } from "./ledger.ts";
import type { ParticipantTransaction } from "./participant-state.ts";

/** A participant may try its coordinator alone for a few rounds before it asks the others. */
export const maxRoundsWithoutPeers = 6;

/** Judges every message of the participant p1, and sets the deadlines for those that it owes. */
export class ParticipantContract {
  readonly ledger: Ledger;
  readonly #config: ParticipantConfig;
  readonly #node: NodeDriver<ParticipantMessage>;
  /** Whether p1 must ask about the transactions that it is in doubt about. */
  readonly #inquires: boolean;
  /** The transactions that were in doubt across a restart, and whose Commit no disk write has followed yet. */
  readonly #unapplied = new Set<ParticipantTransaction>();
  /** The transactions whose Abort has arrived since the last sync. */
  readonly #unsyncedAborts = new Set<ParticipantTransaction>();

  constructor(config: ParticipantConfig, node: NodeDriver<ParticipantMessage>, inquires: boolean) {
    this.#inquires = inquires;
    this.#config = config;
    this.#node = node;
    this.ledger = new Ledger(config, node);
  }

  onDeliver(from: NodeId, { type, id }: ParticipantMessage): void {
    const txn = this.ledger.transactions.get(id) as ParticipantTransaction;
    if (type === "Inquire") return this.#onInquire(txn, from);
    txn.busyUntilMs = this.#node.nowMs + maxBatchMs;
    if (type === "Prepare") this.#onPrepare(txn);
    else this.#onOutcome(txn, from, type === "Commit" ? "commit" : "abort");
  }

  #onPrepare(txn: ParticipantTransaction): void {
    const { voteCount } = txn;
    txn.prepareTimes.push(this.#node.nowMs);
    txn.unansweredPrepares++;
    this.#node.expectWithin(
      0,
      () => txn.voteCount > voteCount || txn.hasReceivedCommit || (txn.hasReceivedAbort && !txn.isRefused),
      anomalies.missingVote.of(txn.id),
      () => `p1 received a Prepare for ${txn.describe()}. Expected a vote, got no reply`,
    );
  }

  #onOutcome(txn: ParticipantTransaction, from: NodeId, outcome: Outcome): void {
    const ackCount = txn.ackCount;
    const reportCount = txn.reportCounts[outcome];
    const type = outcome === "commit" ? "Commit" : "Abort";
    if (txn.doubt === "yes") {
      const hasRestarted = txn.firstYes?.incarnation !== this.#node.incarnation;
      const hasChanges = outcome === "commit" && txn.work.some(({ op }) => op === "add");
      if (hasRestarted && hasChanges) this.#unapplied.add(txn);
      this.#node.expectWithin(
        0,
        () => txn.reportCounts[outcome] > reportCount,
        anomalies.missingDecided.of(txn.id),
        () =>
          `p1 voted yes on ${txn.describe()}${hasRestarted ? ", restarted," : ""} ` +
          `and received ${type} from ${from}. Expected it to send Decided to its application, got nothing`,
      );
    }
    txn.doubt = "no";
    if (outcome === "abort") {
      txn.lastAbortMs = this.#node.nowMs;
      txn.isSilentAfterCrash = false;
      if (txn.abortRecord === "none") this.#unsyncedAborts.add(txn);
      return;
    }
    if (!txn.hasReceivedCommit) this.ledger.apply(txn);
    const message = txn.hasReceivedCommit ? "another Commit" : "Commit";
    txn.hasReceivedCommit = true;
    this.#node.expectWithin(
      0,
      () => txn.ackCount > ackCount || from !== txn.coordinator,
      anomalies.missingAck.of(txn.id, from),
      () => `p1 received ${message} for ${txn.id} from its coordinator, ${from}. Expected an Ack, got none`,
    );
  }

  #onInquire(txn: ParticipantTransaction, from: NodeId): void {
    const answerCount = txn.answerCounts.get(from) ?? 0;
    const prepareCount = txn.prepareTimes.length;
    txn.answerCounts.set(from, answerCount);
    if (txn.doubt !== "no" || txn.busyUntilMs > this.#node.nowMs) return;
    this.#node.expectWithin(
      0,
      () => txn.answerCounts.get(from) !== answerCount || txn.prepareTimes.length > prepareCount,
      anomalies.unansweredInquiry.of(txn.id, from),
      () =>
        `${from} inquired about ${txn.id}, and p1 isn't in doubt about it. ` +
        `Expected ${txn.hasReceivedCommit ? "Commit" : "Abort"}, got no reply`,
    );
  }

  onDiskEffect(effect: Extract<Effect, { effect: "write" | "sync" }>): void {
    this.#unapplied.clear();
    for (const txn of this.#unsyncedAborts) {
      if (effect.effect === "write" && JSON.stringify(effect.change).includes(txn.id))
        txn.abortRecord = "written";
      if (effect.effect === "sync" && txn.abortRecord === "written") txn.abortRecord = "synced";
    }
    if (effect.effect === "sync") this.#unsyncedAborts.clear();
  }

  onCrash(): void {
    for (const txn of this.#unsyncedAborts) txn.abortRecord = "none";
    this.#unsyncedAborts.clear();
    this.ledger.recordCrash();
  }

  onSend(to: NodeId, message: ParticipantMessage): void {
    const txn = this.ledger.transactions.get(message?.id);
    if (!txn)
      fail(
        anomalies.malformedMessage.of(to),
        `p1 sent ${to} ${formatMessage(message)}, but no transaction has that ID`,
      );
    const isToCoordinator = to === txn.coordinator;
    const isToPeer = this.#config.cooperativeTermination && txn.others.includes(to);
    const { type } = message;
    if (type === "Vote" && isToCoordinator && txn.prepareTimes.length > 0) this.#checkVote(txn, message);
    else if (type === "Decided" && to === app) this.#checkDecided(txn, message.outcome);
    else if (type === "Ack" && (isToCoordinator || isToPeer)) this.#checkAck(txn, to);
    else if (type === "Inquire" && (isToCoordinator || isToPeer)) this.#checkInquire(txn, to);
    else if ((type === "Commit" || type === "Abort") && isToPeer) this.#checkAnswer(txn, to, type);
    else {
      const reason = this.#config.cooperativeTermination
        ? `its other participants are ${formatValue(txn.others)}`
        : "cooperative termination is off";
      fail(
        anomalies.misdirectedMessage.of(txn.id, to),
        `p1 sent ${type} for ${txn.id} to ${to}. Its coordinator is ${txn.coordinator}, and ${reason}`,
      );
    }
  }

  #checkVote(txn: ParticipantTransaction, { yes, result }: Vote<WorkResult>): void {
    const { nowMs, incarnation } = this.#node;
    txn.voteCount++;
    txn.unansweredPrepares = Math.max(0, txn.unansweredPrepares - 1);
    // The coordinator has decided, so it ignores the vote.
    if (txn.hasReceivedCommit) return;
    if (!yes) return this.ledger.checkNo(txn);
    if (txn.isRefused)
      fail(
        anomalies.reversedAbort.of(txn.id),
        `p1 had told another participant to abort ${txn.id}, and then received its Prepare. Expected a no vote, got a yes`,
      );
    if (!txn.hasReceivedAbort) this.ledger.checkYes(txn, result);
    txn.firstYes ??= { result, incarnation };
    txn.mayHavePrepareRecord = true;
    txn.abortReportsLeft++;
    const mayPrecedeAbort =
      txn.lastAbortMs !== undefined && txn.lastAbortMs + maxBatchMs > txn.findPrepareMs(nowMs);
    txn.doubt = mayPrecedeAbort ? "maybe" : "yes";
    this.restartInquiries(txn);
  }

  #checkDecided(txn: ParticipantTransaction, outcome: Outcome): void {
    if (outcome !== "commit" && outcome !== "abort")
      fail(
        anomalies.malformedMessage.of(txn.id),
        `the outcome in p1's Decided for ${txn.id}: expected "commit" or "abort", got ${formatValue(outcome)}`,
      );
    const report = `reported "${outcome}" to its application`;
    const hasVoted = txn.firstYes || txn.mayHavePrepareRecord || txn.unansweredPrepares > 0;
    if (!hasVoted && this.#node.gradesMinorRules)
      fail(
        anomalies.strayDecided.of(txn.id),
        `p1 never voted yes on ${txn.id}, but ${report}. Expected no Decided`,
      );
    if (!hasVoted && outcome === "abort" && !txn.hasReceivedCommit) return;
    if (outcome === "abort" && txn.hasReceivedCommit)
      fail(
        anomalies.reversedCommit
          .citing({ sender: "p1", type: "Ack", id: txn.id, mark: earlySendMark })
          .of(txn.id),
        `p1 had received Commit for ${txn.describe()}${this.#describeAck(txn)}, but ${report}`,
      );
    if (!(outcome === "commit" ? txn.hasReceivedCommit : txn.hasReceivedAbort))
      fail(
        anomalies.unilateralDecision.of(txn.id),
        `nobody has told p1 to ${outcome} ${txn.id}, but it ${report}`,
      );
    const isRepeat =
      outcome === "commit" ? txn.reportCounts.commit > 0 : txn.abortReportsLeft + txn.unansweredPrepares <= 0;
    if (isRepeat) this.#checkRepeatedReport(txn, outcome);
    txn.reportCounts[outcome]++;
    txn.abortReportsLeft--;
  }

  #checkRepeatedReport(txn: ParticipantTransaction, outcome: Outcome): void {
    const history = `${txn.describe()}${this.#describeAck(txn)}`;
    const hasWritten = this.#node.harness.effects.some(({ effect }) => effect === "write");
    if (txn.ackCount > 0 && hasWritten)
      fail(
        anomalies.repeatedCommit.of(txn.id),
        `p1 had committed ${history}, but has committed it again. Expected a commit to be durable before the Ack, and remembered forever`,
      );
    if (this.#node.gradesMinorRules)
      fail(
        anomalies.strayDecided.of(txn.id),
        `p1 had already reported the ${outcome} of ${history}, but reported it again. ` +
          `Expected one report${outcome === "commit" ? ", after the commit is durable" : ""}`,
      );
  }

  #describeAck({ ackedBy }: ParticipantTransaction): string {
    if (ackedBy === undefined) return "";
    return ackedBy === this.#node.incarnation
      ? " and acknowledged it"
      : " and acknowledged it before a crash";
  }

  #checkAck(txn: ParticipantTransaction, to: NodeId): void {
    if (!txn.hasReceivedCommit) {
      // Acknowledging an Abort wastes a message, but any other Ack could make the coordinator forget a commit.
      if (txn.hasReceivedAbort && !this.#node.gradesMinorRules) return;
      fail(
        (txn.hasReceivedAbort ? anomalies.extraMessage : anomalies.prematureAck).of(txn.id, to),
        `p1 sent ${to} an Ack for ${txn.id}, but has received no Commit for it. Only a Commit is acknowledged`,
      );
    }
    if (this.#unapplied.has(txn))
      fail(
        anomalies.lostVote.of(txn.id),
        `p1 voted yes on ${txn.describe()}, restarted, and received Commit. ` +
          "Expected it to apply the work, but it sent an Ack without writing to its disk",
      );
    txn.ackCount++;
    txn.ackedBy ??= this.#node.incarnation;
  }

  #checkInquire(txn: ParticipantTransaction, to: NodeId): void {
    const { nowMs } = this.#node;
    if (this.#node.gradesMinorRules && txn.doubt === "no" && nowMs > txn.busyUntilMs + maxBatchMs) {
      const history = txn.firstYes
        ? `learned the outcome of ${txn.id}${this.#describeAck(txn)}`
        : `never voted yes on ${txn.id}`;
      fail(
        anomalies.extraMessage.of(txn.id, to),
        `p1 ${history}, but sent ${to} an Inquire about it. Expected inquiries only while it is in doubt`,
      );
    }
    txn.lastInquiryMs.set(to, nowMs);
    this.#expectInquiry(txn, to);
  }

  #checkAnswer(txn: ParticipantTransaction, to: NodeId, type: "Commit" | "Abort"): void {
    const answer = `it sent ${to} ${type}`;
    if (txn.firstYes && !txn.hasReceivedCommit && !txn.hasReceivedAbort)
      fail(
        anomalies.unilateralDecision.of(txn.id),
        `p1 voted yes on ${txn.id} and hasn't learned the outcome, but ${answer}. Expected no reply`,
      );
    if (txn.hasReceivedCommit !== (type === "Commit"))
      fail(
        anomalies.conflictingOutcomes.of(txn.id, to),
        `p1 has ${txn.hasReceivedCommit ? "" : "never "}received Commit for ${txn.id}, but ${answer}`,
      );
    txn.answerCounts.set(to, (txn.answerCounts.get(to) ?? 0) + 1);
    if (type === "Commit") return;
    txn.outcome = "abort";
    txn.isRefused ||= !txn.hasReceivedAbort || txn.prepareTimes.length === 0;
  }

  /** Starts the wait for p1's next inquiries about a transaction, as a yes vote or a restart does. */
  restartInquiries(txn: ParticipantTransaction): void {
    txn.timerStartMs = this.#node.nowMs;
    this.#expectInquiry(txn, txn.coordinator);
    if (this.#config.cooperativeTermination) for (const peer of txn.others) this.#expectInquiry(txn, peer);
  }

  #expectInquiry(txn: ParticipantTransaction, to: NodeId): void {
    if (txn.doubt !== "yes" || !this.#inquires) return;
    const { retryMs } = this.#config;
    const sinceMs = this.#node.nowMs;
    const restart = txn.firstYes?.incarnation === this.#node.incarnation ? "" : ", restarted,";
    const role = to === txn.coordinator ? "its coordinator" : "the participant";
    this.#node.expectAtPace(
      retryMs * (to === txn.coordinator ? 1 : maxRoundsWithoutPeers),
      () => txn.doubt !== "yes" || Math.max(txn.timerStartMs, txn.lastInquiryMs.get(to) ?? 0) > sinceMs,
      anomalies.missingInquiry.of(txn.id, to),
      () =>
        `p1 voted yes on ${txn.id}${restart} and hasn't learned the outcome, but sent ${role} ${to} ` +
        `no Inquire for ${this.#node.nowMs - sinceMs} ms. Expected one every ${retryMs} ms`,
    );
  }
}

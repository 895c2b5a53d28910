import { fail, maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import { parse } from "#lib/sql";
import { pluralize } from "#lib/text";
import { formatMessage, formatValue } from "#lib/trace";
import type {
  Command,
  Execute,
  Executed,
  GatewayMessage,
  Key,
  ReplyMessage,
  SerializationFailure,
  Timestamp,
} from "#protocol/14-distributed-sql";
import { anomalies } from "../rules.ts";
import { Attempt, type ClientTxn } from "./attempt.ts";
import { CommitRules } from "./commit-rules.ts";
import type { GatewayPeers } from "./gateway-peers.ts";
import { LockRules } from "./lock-rules.ts";
import { checkFailure, checkReportedSnapshot, checkStepStart } from "./step-rules.ts";
import { describeCommand } from "./store.ts";

/**
 * No command names its client request. So that the model can tell concurrent transactions apart, each of them reads the
 * row of this table that has its request ID.
 */
export const tagTable = "tags";

import type { OpenTxn } from "./steps.ts";

const commandTypes = ["Get", "Prewrite", "Commit", "Rollback"];

/** Follows a gateway's messages, attributes each to an attempt, and applies the rules and deadlines. */
export class GatewayContract {
  /** The transactions that the gateway has got since it last started. */
  txns: ClientTxn[] = [];
  /** The options for the next step of the interactive transactions that are between two steps. They outlive a crash. */
  readonly openTxns: OpenTxn[] = [];
  readonly commitRules: CommitRules;
  /** Counts messages, to order those within one millisecond. */
  step = 0;
  readonly #node: NodeDriver<GatewayMessage>;
  readonly #peers: GatewayPeers;
  readonly #lockRules: LockRules;
  readonly #attempts = new Map<Timestamp, Attempt>();
  /** The step at which each timestamp last reached the gateway. */
  readonly #arrivalSteps = new Map<Timestamp, number>();
  #oracleRequestStep = 0;
  /** When the gateway last got something that could end its wait for a timestamp. */
  #oracleNewsMs = Number.NEGATIVE_INFINITY;

  constructor(node: NodeDriver<GatewayMessage>, peers: GatewayPeers, mustWound: boolean) {
    this.#node = node;
    this.#peers = peers;
    this.commitRules = new CommitRules(peers);
    this.#lockRules = new LockRules(node, peers, mustWound);
  }

  get active(): ClientTxn[] {
    return this.txns.filter(({ isAcknowledged }) => !isAcknowledged);
  }

  onCrash(): void {
    this.txns = [];
    for (const attempt of this.#attempts.values()) attempt.hasCrashed = true;
  }

  onDeliver(message: GatewayMessage): void {
    this.step++;
    const { type } = message;
    if (type === "TimestampReply") {
      this.#oracleNewsMs = this.#node.nowMs;
      this.#arrivalSteps.set(message.ts, this.step);
    } else if (type === "Execute") this.#onExecute(message);
    else this.#onReply(message as ReplyMessage);
  }

  #onExecute(message: Execute): void {
    const [sql, statements] =
      typeof message.sql === "string"
        ? [message.sql, parse(message.sql)]
        : [formatValue(message.sql, 400), message.sql];
    const txn: ClientTxn = {
      ...message,
      sql,
      statements,
      step: this.step,
      attempts: [],
      isAcknowledged: false,
    };
    this.txns.push(txn);
    const startTs = message.interactive?.startTs;
    if (startTs === undefined) return;
    // From now on, messages with this start timestamp belong to this step instead of the one before.
    const attempt = new Attempt(startTs);
    attempt.txn = txn;
    txn.attempts.push(attempt);
    this.#attempts.set(startTs, attempt);
  }

  #onReply(reply: ReplyMessage): void {
    const { key, startTs, type } = reply;
    if (type === "Committed" || type === "Aborted") this.#lockRules.onOutcome(startTs, key, type);
    const attempt = this.#attempts.get(startTs);
    if (!attempt || attempt.hasCrashed) return;
    if (type === "Locked") this.#lockRules.onLocked(attempt, key, reply.intent);
    if (type === "Value") attempt.done.Get.add(key);
    if (type === "Prewritten" && !attempt.done.Prewrite.has(key)) attempt.lockedStep = this.step;
    if (type === "Prewritten") attempt.done.Prewrite.add(key);
    if (type === "Aborted") attempt.done.Rollback.add(key);
    if (type === "Aborted" || type === "WriteConflict") {
      attempt.hasFailed = true;
      this.#oracleNewsMs = this.#node.nowMs;
    }
    if (type !== "Committed") return;
    attempt.done.Commit.add(key);
    if (key !== this.#peers.primaries.get(startTs) || !this.#node.gradesMinorRules) return;
    this.#node.expectWithin(
      0,
      () => attempt.txn?.isAcknowledged === true,
      anomalies.lateAcknowledgment.of(key, startTs),
      () =>
        `the primary of ${attempt.name} replied Committed. Expected Executed without waiting for the secondaries, got none`,
    );
  }

  onSend(to: NodeId, message: GatewayMessage): void {
    this.step++;
    const { oracle, shards } = this.#peers.config;
    const isCommand = commandTypes.includes(message?.type) && typeof (message as Command).key === "string";
    const owner = isCommand && shards.filter(([from]) => from <= (message as Command).key).at(-1)?.[1];
    const isResult = message?.type === "Executed" || message?.type === "SerializationFailure";
    const recipient = isResult ? app : message?.type === "GetTimestamp" ? oracle : owner;
    const describeRanges = () => (isCommand ? `, since config.shards is ${JSON.stringify(shards)}` : "");
    if (to !== recipient)
      fail(
        anomalies.misdirectedMessage.of(to),
        `g1 sent ${to} ${formatMessage(message)}. Expected ` +
          (recipient
            ? `it to go to ${recipient}${describeRanges()}`
            : "a command with a key, a GetTimestamp or an Executed"),
      );
    if (isResult) this.#onResult(message);
    else if (message.type === "GetTimestamp") this.#onOracleRequest();
    else this.#onCommand(message as Command);
  }

  #onResult(message: Executed | SerializationFailure): void {
    const txn = this.active.find(({ requestId }) => requestId === message.requestId);
    if (!txn)
      fail(
        anomalies.strayMessage.of(message.requestId),
        `g1 sent ${message.type} for ${message.requestId}, which isn't waiting for one. Expected exactly one per request`,
      );
    txn.isAcknowledged = true;
    if (message.type === "SerializationFailure")
      return checkFailure(txn, this.#peers.getOutcome(txn.attempts.at(-1)?.startTs ?? 0));
    this.commitRules.checkExecuted(txn, message);
    if (!txn.interactive) return;
    checkReportedSnapshot(txn, message, this.commitRules.requestSteps);
    if (!this.commitRules.hasWrites(txn))
      this.openTxns.push({ ...txn.interactive, startTs: message.startTs as Timestamp });
  }

  /** Request IDs are the gateway's own business, so any later request counts as a retransmission. */
  #onOracleRequest(): void {
    const step = this.step;
    const sentMs = this.#node.nowMs;
    this.#oracleRequestStep = step;
    const isSettled = () => this.#oracleRequestStep > step || this.#oracleNewsMs >= sentMs - 2 * maxBatchMs;
    this.#expectRetransmission(isSettled, () => "a GetTimestamp");
  }

  #onCommand(command: Command): void {
    const { type, startTs, key } = command;
    if (type === "Get" || type === "Prewrite") this.#attribute(command);
    const attempt = this.#attempts.get(startTs);
    if (type === "Prewrite") this.commitRules.checkPrewrite(attempt as Attempt, command);
    if (type === "Commit") this.commitRules.checkCommit(attempt, command);
    if (type === "Rollback") this.#lockRules.checkRollback(attempt, command);
    this.#lockRules.onSend(command);
    if (!attempt) return;
    const { step } = this;
    attempt.sent[type].set(key, step);
    // A Rollback may be sent only once, and so may a Commit that rolls another transaction forward.
    const isSecondary = type === "Commit" && key !== this.#peers.primaries.get(startTs);
    if (type === "Rollback" || (isSecondary && !attempt.txn?.isAcknowledged)) return;
    const isSettled = () =>
      attempt.sent[type].get(key) !== step ||
      attempt.done[type].has(key) ||
      !attempt.isLive ||
      this.#lockRules.isResolving(attempt, key);
    this.#expectRetransmission(isSettled, () => describeCommand(command), key, startTs);
  }

  #attribute(command: Command): void {
    const { type, startTs, key } = command;
    const attempt = this.#attempts.get(startTs) ?? new Attempt(startTs);
    this.#attempts.set(startTs, attempt);
    const { active } = this;
    const tagged = active.find(({ requestId }) => key === `${tagTable}/${requestId}`);
    if (attempt.hasCrashed || (tagged && attempt.txn && attempt.txn !== tagged))
      fail(
        anomalies.reusedTimestamp.of(key, startTs),
        `g1 sent ${describeCommand(command)}, but ${attempt.name} is a different transaction. Expected a fresh timestamp`,
      );
    if (type === "Get" && attempt.hasFailed && attempt.sent.Prewrite.size > 0)
      fail(
        anomalies.staleRetry.of(key, startTs),
        `${attempt.name} failed. Expected it to retry with a new start timestamp, but it read ${key} at the old one`,
      );
    const txn = tagged ?? (active.length === 1 ? active[0] : undefined);
    const hasArrivedAgain = txn?.attempts.length === 0 && (this.#arrivalSteps.get(startTs) ?? 0) > txn.step;
    if (attempt.txn?.isAcknowledged && hasArrivedAgain)
      fail(
        anomalies.reusedTimestamp.of(key, startTs),
        `${txn.requestId} was waiting for a timestamp, and g1 got a duplicate of the one for ${attempt.name}, which ` +
          `has finished. Expected it to ignore that reply, but it sent ${describeCommand(command)}`,
      );
    if (attempt.txn || !txn) return;
    checkStepStart(txn, attempt);
    this.commitRules.checkStart(txn, attempt);
    attempt.txn = txn;
    txn.attempts.push(attempt);
  }

  /** Allows twice `retryMs`, for a gateway that looks for overdue requests from one periodic timer. */
  #expectRetransmission(
    isSettled: () => boolean,
    describe: () => string,
    ...subjects: (Key | Timestamp)[]
  ): void {
    const { retryMs } = this.#peers.config;
    this.#node.expectAtPace(
      2 * retryMs,
      isSettled,
      anomalies.missingRetransmission.of(...subjects),
      () =>
        `g1 sent ${describe()}, which hasn't succeeded. ` +
        `Expected a retransmission after retryMs = ${retryMs} ms, got none in ${2 * retryMs} ms`,
    );
  }

  /** Describes something that the gateway still has to do, if there is anything. */
  findUnfinishedWork(): { text: string; lock?: { startTs: number; key: string } } | undefined {
    const [txn] = this.active;
    if (txn)
      return {
        text: `${txn.requestId} is unacknowledged after ${pluralize(txn.attempts.length, "attempt")}`,
      };
    for (const attempt of this.txns.flatMap(({ attempts }) => attempts)) {
      const hasCommitted = this.#peers.getOutcome(attempt.startTs)?.type === "Committed";
      const type = hasCommitted ? "Commit" : "Rollback";
      const key = [...attempt.done.Prewrite].find(
        (each) => !attempt.sent[type].has(each) && !attempt.done[type].has(each),
      );
      if (key !== undefined)
        return {
          text: `${attempt.name} locked ${key} and ${hasCommitted ? "committed" : "failed"}, but g1 never sent that key a ${type}`,
          lock: { startTs: attempt.startTs, key },
        };
    }
    return undefined;
  }
}

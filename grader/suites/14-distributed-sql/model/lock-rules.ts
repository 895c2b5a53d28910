import type { DeclaredAnomaly } from "#engine/course/rules.ts";
import { fail, maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import type { Command, GatewayMessage, Intent, Key, Rollback, Timestamp } from "#protocol/14-distributed-sql";
import { anomalies } from "../rules.ts";
import { type Attempt, getPriority } from "./attempt.ts";
import type { GatewayPeers } from "./gateway-peers.ts";

/** One request's wait for one lock. From "due" on, each stage ends with a message that the gateway owes. */
interface Wait {
  readonly attempt: Attempt;
  readonly type: "Get" | "Prewrite";
  readonly key: Key;
  readonly holder: Intent;
  readonly sinceMs: number;
  stage: "waiting" | "due" | "decided" | "resolved" | "over";
  /** Whether the request has been resent ahead of the command that resolves the lock, which may be in a batch. */
  isResent?: boolean;
}

/** The rules of 14.5 and 14.6: when a gateway may abort a transaction, when it must, and what it does next. */
export class LockRules {
  readonly #node: NodeDriver<GatewayMessage>;
  readonly #peers: GatewayPeers;
  /** Whether an older transaction must wound a younger one (14.6), or only may. */
  readonly #mustWound: boolean;
  #waits: Wait[] = [];
  /** For each holder, when the gateway first saw any of its locks, and the attempts that they have blocked. */
  readonly #sightings = new Map<Timestamp, { holder: Intent; firstMs: number; blocked: Set<Attempt> }>();
  /** When the gateway last sent a Rollback to each transaction's primary. */
  readonly #challengedMs = new Map<Timestamp, number>();
  readonly #knownOutcomes = new Set<Timestamp>();

  constructor(node: NodeDriver<GatewayMessage>, peers: GatewayPeers, mustWound: boolean) {
    this.#node = node;
    this.#peers = peers;
    this.#mustWound = mustWound;
  }

  onLocked(attempt: Attempt, key: Key, holder: Intent): void {
    const { nowMs } = this.#node;
    const { lockTtlMs, retryMs } = this.#peers.config;
    const sighting = this.#sightings.get(holder.startTs) ?? { holder, firstMs: nowMs, blocked: new Set() };
    this.#sightings.set(holder.startTs, sighting);
    sighting.blocked.add(attempt);
    const type = attempt.findPending(key);
    if (!type || !attempt.isLive) return;
    this.#waits = this.#waits.filter((each) => this.#isBlocked(each));
    let wait = this.#waits.find((each) => each.attempt === attempt && each.key === key);
    if (wait?.holder.startTs !== holder.startTs) {
      if (wait) wait.stage = "over";
      wait = { attempt, type, key, holder, sinceMs: nowMs, stage: "waiting" };
      this.#waits.push(wait);
    }
    const priorityTs = getPriority(attempt.txn) ?? Number.POSITIVE_INFINITY;
    const hasExpired = nowMs - wait.sinceMs >= lockTtlMs + maxBatchMs;
    if (!hasExpired && !(this.#mustWound && priorityTs < holder.priorityTs)) return;
    if (wait.stage === "waiting") wait.stage = "due";
    const isChallenged = () =>
      this.#knownOutcomes.has(holder.startTs) ||
      (this.#challengedMs.get(holder.startTs) ?? Number.NEGATIVE_INFINITY) >=
        nowMs - 2 * retryMs - maxBatchMs;
    const reason = hasExpired
      ? `It has waited ${nowMs - wait.sinceMs} ms, and the lock TTL is ${lockTtlMs} ms`
      : `It is older than the holder, with priorityTs ${priorityTs} against ${holder.priorityTs}`;
    const complaint = `${reason}. Expected a Rollback to the primary, ${holder.primary}, got none`;
    this.#expect(
      wait,
      isChallenged,
      hasExpired ? anomalies.ignoredTtl : anomalies.missedWound.citing({ priorityTs }),
      complaint,
    );
  }

  /** Handles a Committed or Aborted reply from `key`. */
  onOutcome(startTs: Timestamp, key: Key, outcome: string): void {
    const isNews = !this.#knownOutcomes.has(startTs) && this.#challengedMs.has(startTs);
    this.#knownOutcomes.add(startTs);
    for (const wait of this.#waits.filter(({ holder }) => holder.startTs === startTs)) {
      if (isNews && wait.stage === "due" && key === wait.holder.primary) {
        wait.stage = key === wait.key ? "resolved" : "decided";
        const command = outcome === "Committed" ? "Commit" : "Rollback";
        const complaint = `The holder's primary replied ${outcome}. Expected a ${command} to resolve the lock, got none`;
        this.#expect(wait, () => wait.stage !== "decided", anomalies.unresolvedLock, complaint);
      }
      if (wait.stage !== "resolved" || key !== wait.key || !this.#node.gradesMinorRules) continue;
      const complaint = `The lock has been resolved. Expected g1 to resend the ${wait.type} at once, but it didn't`;
      this.#expect(wait, () => wait.stage !== "resolved", anomalies.slowResend, complaint);
    }
  }

  onSend({ type, startTs, key }: Command): void {
    for (const wait of this.#waits) {
      if (wait.key !== key) continue;
      const isRequest = startTs === wait.attempt.startTs && type === wait.type;
      if (wait.stage === "decided" && isRequest) wait.isResent = true;
      if (wait.stage === "decided" && startTs === wait.holder.startTs)
        wait.stage = wait.isResent ? "over" : "resolved";
      if (wait.stage === "resolved" && isRequest) wait.stage = "over";
    }
  }

  /** Whether the gateway is trying to abort whatever blocks `key`, in which case it needn't poll the key too. */
  isResolving(attempt: Attempt, key: Key): boolean {
    const wait = this.#waits.find((each) => each.attempt === attempt && each.key === key);
    return wait !== undefined && this.#isBlocked(wait) && this.#challengedMs.has(wait.holder.startTs);
  }

  /** Checks any Rollback. `victim` is undefined if the transaction is another gateway's. */
  checkRollback(victim: Attempt | undefined, { startTs, key }: Rollback): void {
    const primary = this.#peers.primaries.get(startTs);
    const outcome = this.#peers.getOutcome(startTs)?.type;
    if (key === primary) this.#challengedMs.set(startTs, this.#node.nowMs);
    else if (outcome === "Aborted" || victim?.isAbandoned) return;
    else if (victim && !victim.hasCrashed && victim.commitTs === undefined) victim.isAbandoned = true;
    else
      fail(
        anomalies.partialRollback.of(key, primary, startTs),
        `g1 sent a Rollback to ${key} for transaction ${startTs}. Expected its primary, ` +
          `${primary}, to abort first, but it ${outcome ? "has committed" : "can still commit"}`,
      );
    if (victim?.hasFailed || this.#knownOutcomes.has(startTs)) return;
    const sighting = this.#sightings.get(startTs);
    if (!sighting)
      fail(
        anomalies.needlessAbort.of(key, startTs),
        `g1 sent a Rollback for transaction ${startTs}, which has neither failed nor blocked another`,
      );
    const waitedMs = this.#node.nowMs - sighting.firstMs;
    const { lockTtlMs } = this.#peers.config;
    const priorityTs = Math.min(...[...sighting.blocked].map(({ txn }) => getPriority(txn) ?? 0));
    if (waitedMs < lockTtlMs && priorityTs > sighting.holder.priorityTs)
      fail(
        anomalies.prematureAbort.of(key, startTs),
        `a transaction with priorityTs ${priorityTs} rolled back the older ` +
          `transaction ${startTs} (priorityTs ${sighting.holder.priorityTs}). ` +
          `Expected it to wait for the lock TTL of ${lockTtlMs} ms, but it waited ${waitedMs} ms for that holder`,
      );
  }

  #isBlocked({ attempt, type, key, stage }: Wait): boolean {
    return stage !== "over" && attempt.isLive && attempt.findPending(key) === type;
  }

  #expect(wait: Wait, isMet: () => boolean, anomaly: DeclaredAnomaly, complaint: string): void {
    this.#node.expectWithin(
      0,
      () => isMet() || !this.#isBlocked(wait),
      anomaly.of(wait.key, wait.attempt.startTs, wait.holder.startTs),
      () =>
        `${wait.attempt.name} is blocked on ${wait.key} by transaction ${wait.holder.startTs}. ${complaint}`,
    );
  }
}

import { fail, failPace } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import type { Request, Row, Version } from "#protocol/04-quorum-store";
import { anomalies } from "../rules.ts";
import { formatEntry, formatRow, isNewerThan, isOlder, versionsEqual } from "../scenarios/rows.ts";
import type { LocalStore } from "./local-store.ts";
import {
  type ClientOperation,
  formatRequest,
  type OperationLog,
  type ReadPhase,
  type WritePhase,
} from "./operations.ts";
import { type RunSetup, slackMs } from "./setup.ts";

const never = Number.POSITIVE_INFINITY;

/**
 * The rules for what a coordinator must have done by now.
 *
 * Each phase may contact any replicas first, so it can take until its first retry to reach the rest, including the
 * node itself. An operation here times out after a few periods of `retryMs`, which a node that backs off may spend without a
 * retry. So a missing retry is only a matter of pace, and directed runs with a long timeout check that retries happen.
 */
export class ProgressRules {
  readonly #setup: RunSetup;
  readonly #store: LocalStore;
  readonly #log: OperationLog;
  #lastCheckMs = 0;

  constructor(setup: RunSetup, store: LocalStore, log: OperationLog) {
    this.#setup = setup;
    this.#store = store;
    this.#log = log;
  }

  /** Checks the time since the last call. Call it before recording anything new. */
  check(): void {
    const { node, config } = this.#setup;
    const isActive = ({ hasCrashed, deadlineMs }: ClientOperation) =>
      !hasCrashed && deadlineMs > this.#lastCheckMs;
    for (const { operations, writes } of this.#log.records.values()) {
      for (const operation of operations) {
        if (!isActive(operation)) continue;
        const nowMs = Math.min(node.nowMs, operation.deadlineMs);
        const isWriting = writes.some(({ candidates }) => candidates.includes(operation));
        if (!operation.reply && !isWriting) this.#checkReadPhase(operation, nowMs);
        if (config.readRepair && !config.writeBack) this.#checkRepairs(operation, nowMs);
      }
      for (const write of writes) {
        if (!write.candidates.every(isActive)) continue;
        this.#checkWritePhase(
          write,
          Math.min(node.nowMs, ...write.candidates.map(({ deadlineMs }) => deadlineMs)),
        );
      }
    }
    this.#lastCheckMs = node.nowMs;
  }

  /** The stretch parts prescribe what each retry sends to fallback nodes and in a write-back. */
  get #isPacePrescribed(): boolean {
    const { config } = this.#setup;
    return config.fallbacks.length > 0 || config.writeBack;
  }

  /** Returns the time by which a phase must have had `size` responses, given when the other nodes' and its own arrived. */
  #findQuorumMs(responseTimes: readonly number[], size: number, ownMs: number): number {
    const times = this.#setup.isReplica ? [...responseTimes, ownMs] : [...responseTimes];
    return times.sort((a, b) => a - b)[size - 1] ?? never;
  }

  #findReadQuorumMs({ ownPhase, phases, startMs }: ClientOperation, ownMs: number): number {
    const { r, retryMs } = this.#setup.config;
    const find = (phase?: ReadPhase) => {
      const times = [...(phase?.responses.values() ?? [])].map(({ atMs }) => atMs);
      return this.#findQuorumMs(times, r, ownMs);
    };
    if (ownPhase || phases.length === 0) return find(ownPhase);
    return Math.max(startMs + retryMs, ...phases.map(find));
  }

  /**
   * Returns how to report a phase that `isLate` if the node's own response comes with a punctual retry. That retry is a pace,
   * so a main test objects only if the phase is late without that response too.
   */
  #chooseFailure(isLate: (ownMs: number) => boolean): typeof failPace | undefined {
    if (this.#isPacePrescribed || isLate(never)) return fail;
    return this.#setup.node.gradesMinorRules ? failPace : undefined;
  }

  /** Returns whether a message that was last sent at `lastMs` should have been retried by now. */
  #isOverdue(lastMs: number, nowMs: number): boolean {
    return nowMs - lastMs > this.#setup.config.retryMs + slackMs;
  }

  #reportLateRetry(
    situation: string,
    message: string,
    peer: NodeId,
    silentMs: number,
    request?: Request,
  ): void {
    const { node, config } = this.#setup;
    const isPrescribed = this.#isPacePrescribed;
    if (!isPrescribed && !node.gradesMinorRules) return;
    (isPrescribed ? fail : failPace)(
      anomalies.missingRetry.citing(...(request ? [{ ...request, isLast: true } as const] : [])).of(peer),
      `${situation}. Expected ${message} to ${peer} every ${config.retryMs} ms, got none for ${silentMs} ms`,
    );
  }

  #checkReadPhase(operation: ClientOperation, nowMs: number): void {
    const { self, config } = this.#setup;
    if (nowMs <= operation.startMs + slackMs) return;
    if (!this.#log.hasReadQuorum(operation)) return this.#checkReadRetries(operation, nowMs);
    const quorumMs = this.#findReadQuorumMs(operation, operation.startMs + config.retryMs);
    const isGet = operation.request.type === "Get";
    const allowanceMs = slackMs + (isGet && !config.writeBack ? 0 : config.retryMs);
    if (nowMs <= quorumMs + allowanceMs) return;
    const oldest = isGet && config.writeBack ? this.#findOldestResult(operation) : undefined;
    if (oldest) return this.#checkWriteBack(operation, oldest, nowMs);
    this.#chooseFailure((ownMs) => nowMs > this.#findReadQuorumMs(operation, ownMs) + allowanceMs)?.(
      anomalies.stalledOperation.of(operation.request.key),
      `${this.#log.describeResponses(operation)}. That is a quorum. ` +
        `Expected ${self} to ${isGet ? "reply" : "send the write"}, but it hasn't after ${nowMs - quorumMs} ms`,
    );
  }

  #checkReadRetries(operation: ClientOperation, nowMs: number): void {
    const { config, otherReplicas } = this.#setup;
    const { phases, startMs } = operation;
    if (!this.#isOverdue(startMs, nowMs)) return;
    const hasResponded = (peer: NodeId) => phases.some(({ responses }) => responses.has(peer));
    const findLastMs = (peer: NodeId) =>
      Math.max(startMs, ...phases.map(({ lastSentMs }) => lastSentMs.get(peer) ?? 0));
    const silent = otherReplicas.filter((peer) => !hasResponded(peer));
    for (const peer of silent) {
      if (!this.#isOverdue(findLastMs(peer), nowMs)) continue;
      this.#reportLateRetry(
        this.#log.describeResponses(operation),
        "a ReplicaRead",
        peer,
        nowMs - findLastMs(peer),
        operation.request,
      );
    }
    if (!config.sloppy || !this.#isOverdue(startMs + config.retryMs, nowMs)) return;
    const asked = config.fallbacks.filter(
      (peer) => hasResponded(peer) || !this.#isOverdue(findLastMs(peer), nowMs),
    );
    const expected = Math.min(silent.length, config.fallbacks.length);
    if (asked.length < expected)
      fail(
        anomalies.missingFallbackRead.of(operation.request.key),
        `${this.#log.describeResponses(operation)}. The quorum is sloppy, and ${nowMs - startMs} ` +
          `ms have passed. Expected reads from ${expected} of the fallback nodes, got ${asked.length}`,
      );
  }

  /** Returns the oldest row that a Get could be writing back. */
  #findOldestResult(get: ClientOperation): Row | undefined {
    let oldest: Row | undefined;
    for (const row of this.#store.listKnown(get.request.key)) {
      if ((!oldest || isOlder(row.version, oldest.version)) && this.#log.couldBeNewest(get, row))
        oldest = row;
    }
    return oldest;
  }

  /** Checks that a Get that hasn't replied keeps writing to every replica that may lack its row. */
  #checkWriteBack(get: ClientOperation, oldest: Row, nowMs: number): void {
    const { sent } = this.#log.get(oldest.key);
    for (const peer of this.#setup.otherReplicas) {
      if (this.#log.isHolder(peer, oldest)) continue;
      const lastMs = Math.max(get.startMs, sent.findLast(({ to }) => to === peer)?.atMs ?? 0);
      if (!this.#isOverdue(lastMs, nowMs)) continue;
      const situation = `${this.#log.describeResponses(get)}. The Get hasn't replied`;
      this.#reportLateRetry(situation, "a write-back", peer, nowMs - lastMs, get.request);
    }
  }

  #checkWritePhase(write: WritePhase, nowMs: number): void {
    const { self, config, otherMembers, otherReplicas, isPurging } = this.#setup;
    const { row, startMs, ackMs } = write;
    if (nowMs <= startMs + slackMs) return;
    const findAckedMs = (nodes: readonly NodeId[], size: number, ownMs = startMs + config.retryMs) =>
      this.#findQuorumMs(
        nodes.map((peer) => ackMs.get(peer) ?? never),
        size,
        ownMs,
      );
    const isLate = (ownMs?: number) => nowMs > findAckedMs(otherMembers, config.w, ownMs) + slackMs;
    if (!write.isReported && isLate())
      this.#chooseFailure(isLate)?.(
        anomalies.stalledOperation.of(row.key),
        `${this.#log.describeHolders(row)}. That is a quorum, but ${this.#setup.self} is still waiting. ` +
          'Expected it to reply with the outcome "ok"',
      );
    const hasHints = row.value !== null && config.fallbacks.length > 0;
    if (write.isReported && row.value !== null && !hasHints) return;
    const silent = otherReplicas.filter((peer) => !this.#log.isHolder(peer, row));
    for (const peer of silent) {
      const last = this.#log
        .get(row.key)
        .sent.findLast((sent) => sent.to === peer && versionsEqual(sent.row.version, row.version));
      const lastMs = last?.atMs ?? startMs;
      if (!this.#isOverdue(lastMs, nowMs)) continue;
      const situation =
        `${peer} hasn't acknowledged ` +
        `${formatEntry(row)}${write.isReported ? `, which ${self} must keep retrying after its reply` : ""}`;
      this.#reportLateRetry(situation, "a ReplicaWrite", peer, nowMs - lastMs);
    }
    if (hasHints) this.#checkHints(write, silent, nowMs);
    if (!isPurging || !this.#setup.gradesPurges || row.value !== null) return;
    const missed = otherReplicas.find((peer) => !write.purged.has(peer));
    const dueMs = findAckedMs(otherReplicas, config.replicas.length) + this.#setup.purgeDelayMs;
    if (missed !== undefined && nowMs > dueMs + slackMs)
      fail(
        anomalies.missingPurge.of(row.key, missed),
        `every other replica acknowledged ${formatEntry(row)} before the timeout. ` +
          `Expected ${self} to send ${missed} PurgeTombstone, got none`,
      );
  }

  #checkHints({ row, startMs, hints }: WritePhase, silent: readonly NodeId[], nowMs: number): void {
    const { fallbacks, retryMs } = this.#setup.config;
    // A replica that was first contacted by a retry needs a hint only from the next retry on.
    if (!this.#isOverdue(startMs + retryMs, nowMs)) return;
    const recent = hints.filter(({ atMs }) => !this.#isOverdue(atMs, nowMs));
    const expected = Math.min(silent.length, fallbacks.length);
    const count = Math.min(
      new Set(recent.map(({ to }) => to)).size,
      new Set(recent.map(({ intendedReplica }) => intendedReplica)).size,
    );
    if (count < expected)
      fail(
        anomalies.missingHint.of(row.key, ...silent),
        `${formatEntry(row)} hasn't been acknowledged by ${silent.join(" or ")}, ` +
          `and the fallback nodes are ${fallbacks.join(", ")}. Expected every retry to send ` +
          `Hints for ${expected} of the replicas, each to a different node, got ${count}`,
      );
  }

  #checkRepairs(get: ClientOperation, nowMs: number): void {
    const { self, config, otherReplicas } = this.#setup;
    const { reply, ownPhase, request } = get;
    if (
      reply?.message.type !== "ReadReply" ||
      reply.message.outcome !== "ok" ||
      nowMs <= reply.atMs + slackMs
    )
      return;
    const responders = otherReplicas.filter(
      (peer) => (ownPhase?.responses.get(peer)?.atMs ?? never) + slackMs < nowMs,
    );
    const { value, version } = reply.message;
    // In a sloppy quorum, the reply may have come from a hint, which needn't be used for repairs.
    let newest: Row | null = version && !config.sloppy ? { key: request.key, version, value } : null;
    for (const peer of responders) {
      const row = findOldest(ownPhase?.responses.get(peer)?.rows ?? []);
      if (isNewerThan(row?.version, newest?.version)) newest = row;
    }
    if (!newest) return;
    const row = newest;
    for (const peer of responders) {
      if (this.#log.isHolder(peer, row) || this.#hasSentSince(get, peer, row.version)) continue;
      fail(
        anomalies.missingRepair.of(row.key, ...responders),
        `${this.#log.describeResponses(get)}. Expected ${self} to send ${peer} ${formatRow(row)}, got no such ReplicaWrite`,
      );
    }
    if (!reply.includesSelf) return;
    const describe = () =>
      `${self} was in the read quorum of its own ${formatRequest(request)}, which found ${formatRow(row)}`;
    this.#store.expect({ row, describe, anomaly: anomalies.missingRepair, survivesCrash: false });
  }

  #hasSentSince({ request, startMs }: ClientOperation, peer: NodeId, version: Version): boolean {
    const { sent } = this.#log.get(request.key);
    return sent.some(({ to, row, atMs }) => to === peer && atMs >= startMs && !isOlder(row.version, version));
  }
}

function findOldest(rows: readonly (Row | null)[]): Row | null {
  return rows.reduce((a, b) => (isNewerThan(a?.version, b?.version) ? b : a), rows[0] ?? null);
}

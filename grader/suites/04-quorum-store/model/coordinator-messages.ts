import type { NodeId } from "#lib/sim";
import type { Hint, PurgeTombstone, ReplicaRead, Row } from "#protocol/04-quorum-store";
import { formatEntry, formatVersion, isOlder, quoteIfAmbiguous, versionsEqual } from "../cluster/rows.ts";
import type { LocalStore } from "./local-store.ts";
import { type ClientOperation, getWrittenValue, type OperationLog, type ReadPhase } from "./operations.ts";
import { fail, lagMs, type RunSetup } from "./setup.ts";
import type { VersionRules } from "./versions.ts";

/** The rules for what a coordinator may send to other nodes. */
export class MessageRules {
  readonly #setup: RunSetup;
  readonly #store: LocalStore;
  readonly #log: OperationLog;
  readonly #versions: VersionRules;

  constructor(setup: RunSetup, store: LocalStore, log: OperationLog, versions: VersionRules) {
    [this.#setup, this.#store, this.#log, this.#versions] = [setup, store, log, versions];
  }

  checkRead(to: NodeId, { opId, key }: ReplicaRead): void {
    const { node, self, config, otherReplicas, otherMembers } = this.#setup;
    const live = this.#log.listLive(key);
    if (live.length === 0) this.#failAfterTimeout(to, `a ReplicaRead for ${quoteIfAmbiguous(key)}`);
    const phase = this.#log.phases.get(opId) ?? this.#addPhase(opId, key, live);
    const owners = live.filter(({ phases }) => phases.includes(phase));
    if (owners.length === 0)
      fail(
        `opId reused: ${self} sent a ReplicaRead for ${quoteIfAmbiguous(key)} with the ID ${opId}, which belongs to an earlier operation${phase.incarnation === node.incarnation ? "" : " from before a crash"}. A delayed response to one could be counted for the other (invariant 4)`,
      );
    phase.lastSentMs.set(to, node.nowMs);
    if (!otherMembers.includes(to))
      fail(
        `${self} sent a ReplicaRead to ${to}, which isn't a replica. Only a sloppy quorum reads from fallback nodes`,
      );
    if (otherReplicas.includes(to)) {
      this.#checkRetryIsNeeded(
        to,
        `a ReplicaRead for ${quoteIfAmbiguous(key)}`,
        phase.responses.get(to)?.atMs,
      );
      return;
    }
    const ageMs = this.#findMaxAgeMs(owners);
    if (ageMs < config.retryMs)
      fail(
        `${self} read ${quoteIfAmbiguous(key)} from the fallback node ${to} only ${ageMs} ms after the request. Expected it to give the replicas a full retryMs (${config.retryMs} ms) first`,
      );
  }

  #addPhase(opId: string, key: string, live: readonly ClientOperation[]): ReadPhase {
    const { incarnation } = this.#setup.node;
    const phase: ReadPhase = { key, incarnation, responses: new Map(), lastSentMs: new Map() };
    this.#log.phases.set(opId, phase);
    const unassigned = live.filter(({ ownPhase }) => !ownPhase);
    for (const operation of live) {
      operation.phases.push(phase);
      // If every operation already has an ID, this node uses several for one, so none of them is certain.
      if (unassigned.length === 0) operation.ownPhase = undefined;
    }
    if (unassigned.length === 1) (unassigned[0] as ClientOperation).ownPhase = phase;
    return phase;
  }

  checkWrite(to: NodeId, row: Row): void {
    const { node, self, config, otherReplicas } = this.#setup;
    const write = this.#versions.identify(row, true);
    this.#log.get(row.key).sent.push({ to, row, atMs: node.nowMs });
    if (!otherReplicas.includes(to))
      fail(`${self} sent ${to} a ReplicaWrite of ${formatEntry(row)}, but ${to} isn't a replica`);
    const gets = this.#log.listWritingGets(row.key);
    if (write?.candidates.some((operation) => this.#log.isLive(operation))) {
      if (gets.length === 0) this.#checkRetryIsNeeded(to, formatEntry(row), write.ackMs.get(to));
      return;
    }
    if (config.writeBack && gets.some((get) => this.#log.couldBeNewest(get, row))) return;
    if (config.readRepair && gets.length > 0) this.#checkRepair(to, row, gets);
    else this.#failUnexplainedRow(to, row);
  }

  #checkRepair(to: NodeId, row: Row, gets: readonly ClientOperation[]): void {
    const { self } = this.#setup;
    const finders = gets.filter(
      (get) =>
        this.#log.couldFind(get, row) &&
        this.#log.listResponses(get, to).some((response) => isOlder(response?.version, row.version)),
    );
    if (finders.length === 0)
      fail(
        `Needless repair: ${this.#log.describeResponses(gets.at(-1) as ClientOperation)}. ${self} sent ${to} ${formatEntry(row)}. Expected a repair only for a replica that responded with an older row than another`,
      );
    const repair = `${to} ${formatVersion(row.version)}`;
    // Charging the Get that ends first leaves the most room for later repairs.
    const sender = finders.find(({ repairs }) => !repairs.has(repair));
    if (!sender)
      fail(
        `Duplicate repair: ${self} sent ${to} ${formatEntry(row)} again. Expected each Get to send a given repair at most once`,
      );
    sender.repairs.add(repair);
  }

  #failUnexplainedRow(to: NodeId, row: Row): never {
    const { self, config } = this.#setup;
    const live = this.#log.listLive(row.key);
    const hasMatchingWrite = live.some(({ request }) => getWrittenValue(request) === row.value);
    if (row.version.node === self && hasMatchingWrite)
      fail(
        `Version reused: ${self} sent ${to} ${formatEntry(row)}, but that version belongs to an earlier write, which has ended (invariant 5)`,
      );
    if (live.length === 0 || row.version.node === self) this.#failAfterTimeout(to, formatEntry(row));
    fail(
      `${self} sent ${to} ${formatEntry(row)}, which no operation in progress is writing. Only a Get may pass on a row that it found, and only as readRepair (${config.readRepair}) or writeBack (${config.writeBack}) requires`,
    );
  }

  checkHint(to: NodeId, hint: Hint): void {
    const { node, self, config } = this.#setup;
    const { intendedReplica } = hint;
    const write = this.#versions.identify(hint, true);
    if (!config.fallbacks.includes(to) || !config.replicas.includes(intendedReplica))
      fail(
        `${self} sent ${to} a Hint for ${intendedReplica}. Expected a hint to go to a fallback node (${config.fallbacks.join(", ")}), and to name a replica`,
      );
    const senders = write?.candidates.filter((operation) => this.#log.isLive(operation)) ?? [];
    if (!write || senders.length === 0) this.#failAfterTimeout(to, `a Hint of ${formatEntry(hint)}`);
    write.hints.push({ to, intendedReplica, atMs: node.nowMs });
    const ageMs = this.#findMaxAgeMs(senders);
    if (ageMs < config.retryMs)
      fail(
        `Needless hint: ${self} sent a Hint of ${formatEntry(hint)} only ${ageMs} ms after the request. Expected none before the first retry, at ${config.retryMs} ms`,
      );
    const ackAgeMs = node.nowMs - (write.ackMs.get(intendedReplica) ?? node.nowMs);
    if (ackAgeMs > lagMs)
      fail(
        `Needless hint: ${self} sent a Hint of ${formatEntry(hint)} for ${intendedReplica}, which acknowledged that row ${ackAgeMs} ms ago`,
      );
  }

  checkPurge(to: NodeId, { key, version }: PurgeTombstone): void {
    const { self, config, otherReplicas } = this.#setup;
    const summary = `${self} sent ${to} PurgeTombstone for ${quoteIfAmbiguous(key)} ${formatVersion(version)}`;
    if (config.graceMs === null) fail(`${summary}, but graceMs is null, which disables purging`);
    if (config.fallbacks.length > 0)
      fail(
        `Unsafe purge: ${summary}, but a fallback node could hold a hint of the deleted value (invariant 10)`,
      );
    const missing = otherReplicas.find((peer) => !this.#log.isHolder(peer, { key, version }));
    if (missing !== undefined)
      fail(
        `Premature purge: ${summary}, but ${missing} hasn't acknowledged that tombstone, and may still have the value (invariant 10)`,
      );
    const write = this.#log.get(key).writes.find(({ row }) => versionsEqual(row.version, version));
    if (write?.row.value !== null) fail(`${summary}, which isn't a tombstone from one of its own Deletes`);
    if (!write.candidates.some((operation) => this.#log.isLive(operation)))
      this.#failAfterTimeout(to, `PurgeTombstone for ${quoteIfAmbiguous(key)}`);
    write.purged.add(to);
    this.#store.requirePurge(write.row);
  }

  #findMaxAgeMs(operations: readonly ClientOperation[]): number {
    return this.#setup.node.nowMs - Math.min(...operations.map(({ startMs }) => startMs));
  }

  #checkRetryIsNeeded(to: NodeId, request: string, responseMs: number | undefined): void {
    const { node, self } = this.#setup;
    if (responseMs === undefined || node.nowMs <= responseMs + lagMs) return;
    fail(
      `Needless retry: ${self} sent ${to} ${request} again, ${node.nowMs - responseMs} ms after its response. Expected retries only to replicas that haven't responded`,
    );
  }

  #failAfterTimeout(to: NodeId, message: string): never {
    const { self, config } = this.#setup;
    fail(
      `${self} sent ${to} ${message}, but no operation that could send it is in progress. Expected nothing more after the ${config.timeoutMs} ms timeout, because the tombstone grace period relies on that`,
    );
  }
}

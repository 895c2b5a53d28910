import type { DeclaredAnomaly } from "#engine/course/rules.ts";
import { app, type Invariant, type NodeId, type SimEvent, type Violation } from "#lib/sim";
import { pluralize } from "#lib/text";
import type {
  HintAck,
  Message,
  ReadReply,
  ReplicaConfig,
  ReplicaRead,
  ReplicaReadReply,
  Row,
  Version,
  WriteReply,
} from "#protocol/04-quorum-store";
import { anomalies } from "../rules.ts";
import {
  formatAction,
  formatOutcome,
  formatValueOrNull,
  type KeyHistory,
  type KeyOperation,
} from "./key-history.ts";
import { formatVersion, isOlder, versionsEqual } from "./rows.ts";

/** Sloppy quorums needn't intersect, so they permit these. */
const sloppyAnomalies = [anomalies.staleRead, anomalies.resurrection, anomalies.lowVersion];

/** The newest version of a key that a replica has acknowledged or returned. */
interface ObservedRow {
  readonly version: Version;
  readonly value: string | null | undefined;
  readonly how: string;
  /** Whether the replica has crashed since it last showed this version. */
  hasCrashed: boolean;
  /** The older versions that it first acknowledged after that, and before any crash. */
  threats: Version[];
}

/**
 * Checks the safety invariants of a run. It infers each node's state from the messages alone, so it works
 * with any storage layout.
 */
export class InvariantMonitor {
  /** Every HintAck sent so far. */
  readonly ackedHints: HintAck[] = [];
  readonly #config: ReplicaConfig;
  readonly #history: KeyHistory;
  #violation: Violation | undefined;
  /** The value of every row sent so far, by key and version. */
  readonly #values = new Map<string, string | null>();
  readonly #versions = new Map<string, Version>();
  readonly #tombstones = new Map<string, Set<string>>();
  /** The nodes that have acknowledged each key and version. */
  readonly #holders = new Map<string, Set<NodeId>>();
  readonly #known = new Map<string, ObservedRow>();
  /**
   * What each replica had shown when each of its unanswered reads arrived, oldest first. A reply may wait in a batch while
   * the ack of a later write leaves, so it need only be as new as that.
   */
  readonly #openReads = new Map<string, (ObservedRow | undefined)[]>();

  constructor(config: ReplicaConfig, history: KeyHistory) {
    this.#config = config;
    this.#history = history;
  }

  /** Returns the invariant to check. Each of its violations names its own anomaly. */
  invariants(): Invariant[] {
    const onEvent = (event: SimEvent) => {
      this.#watch(event);
      return this.#violation;
    };
    return [{ anomaly: anomalies.staleRead, onEvent }];
  }

  #report(anomaly: DeclaredAnomaly, text: string, key: string, ...operations: number[]): void {
    if (this.#config.sloppy && sloppyAnomalies.includes(anomaly)) return;
    this.#violation ??= { anomaly: anomaly.of(key), text, operations };
  }

  #watch(event: SimEvent): void {
    if (event.inApp) return;
    if (event.kind === "restart") this.#onRestart(event.node);
    const received = event.message as Message | undefined;
    if (received?.type === "ReplicaRead") {
      const name = readKeyOf(event.node, event.from as NodeId, received);
      const known = this.#known.get(`${event.node} ${received.key}`);
      this.#openReads.set(name, [...(this.#openReads.get(name) ?? []), known]);
    }
    for (const effect of event.effects) {
      if (effect.effect !== "send") continue;
      const message = effect.message as Message;
      if (effect.to !== app) this.#onPeerMessage(event.node, effect.to, message);
      else if (message.type === "WriteReply" || message.type === "ReadReply") {
        this.#onClientReply(event.node, message);
      }
    }
  }

  #onRestart(node: NodeId): void {
    for (const [name, known] of this.#known) if (name.startsWith(`${node} `)) known.hasCrashed = true;
    for (const name of this.#openReads.keys()) if (name.startsWith(`${node} `)) this.#openReads.delete(name);
  }

  #onClientReply(node: NodeId, reply: WriteReply | ReadReply): void {
    const { input, outcome } = this.#history.operations[reply.id] as KeyOperation;
    if (reply.type === "WriteReply") this.#onWriteReply(node, reply);
    else this.#onReadReply(node, reply);
    if (this.#repliedIds.has(reply.id)) {
      const text =
        `${node} had already replied ${formatOutcome({ outcome })} to ${formatAction(input)}, ` +
        `and now replies "${reply.outcome}".`;
      this.#report(anomalies.secondReply, text, input.key, reply.id);
    }
    this.#repliedIds.add(reply.id);
  }

  #onPeerMessage(node: NodeId, to: NodeId, message: Message): void {
    switch (message.type) {
      case "ReplicaWrite":
      case "Hint":
        return this.#onRow(node, message);
      case "ReplicaReadReply":
        if (message.row) this.#onRow(node, message.row);
        return this.#onReadResponse(node, to, message);
      case "ReplicaWriteAck":
        return this.#onAck(node, message.key, message.version);
      case "HintAck":
        this.ackedHints.push(message);
        this.#holdersOf(message.key, message.version).add(node);
        return this.#recordHint(node, message.key, message.version);
      case "MerkleRows":
        for (const row of message.rows) this.#onRow(node, row);
        return;
      default:
        return;
    }
  }

  /** Checks that a row in a message has the version of the client write that created it. */
  #onRow(sender: NodeId, { key, version, value }: Row): void {
    const name = versionKeyOf(key, version);
    const known = this.#values.get(name);
    if (this.#values.has(name) && known === value) return;
    if (this.#values.has(name)) {
      const text =
        `${sender} sent ${key} = ${formatValueOrNull(value)} with version ${formatVersion(version)}, ` +
        `which belongs to ${key} = ${formatValueOrNull(known ?? null)}.`;
      return this.#report(anomalies.reusedVersion.citing({ key, version, value: known }), text, key);
    }
    this.#values.set(name, value);
    if (value === null) return this.#onTombstone(sender, key, version);
    const first = this.#versions.get(`${key} ${value}`);
    if (first) {
      const text = `${sender} changed the version of ${key} = ${value}. Expected ${formatVersion(first)}, got ${formatVersion(version)}.`;
      return this.#report(anomalies.changedVersion.citing({ key, version: first, value }), text, key);
    }
    this.#versions.set(`${key} ${value}`, version);
    const put = this.#history.operations.find(
      ({ input }) => input.op === "put" && input.key === key && input.value === value,
    );
    if (!put)
      this.#report(anomalies.inventedRow, `${sender} sent ${key} = ${value}, which no client wrote.`, key);
    if (put && this.#failed.has(put.id)) this.#reportFailedWrite(put, sender);
  }

  /** Checks that no coordinator creates more tombstones for a key than it received deletes. */
  #onTombstone(sender: NodeId, key: string, version: Version): void {
    if (isOlder(this.#newestTombstone.get(key), version)) this.#newestTombstone.set(key, version);
    const versions = this.#tombstones.get(`${key} ${version.node}`) ?? new Set();
    this.#tombstones.set(`${key} ${version.node}`, versions.add(formatVersion(version)));
    const deletes = this.#history.operations.filter(
      ({ process, input }) => input.op === "delete" && input.key === key && process === version.node,
    ).length;
    if (versions.size <= deletes) return;
    const text =
      `${sender} sent a tombstone for ${key} with version ${formatVersion(version)}. ` +
      `That makes ${pluralize(versions.size, "tombstone")} from ${version.node}, ` +
      `which coordinated ${pluralize(deletes, "delete")} of the key.`;
    this.#report(anomalies.inventedRow, text, key);
  }

  #holdersOf(key: string, version: Version): Set<NodeId> {
    const name = versionKeyOf(key, version);
    const holders = this.#holders.get(name) ?? new Set();
    this.#holders.set(name, holders);
    return holders;
  }

  /** Returns whether a node has told anyone that it has this version or a newer one. */
  #isHolder(node: NodeId, key: string, version: Version): boolean {
    const known = this.#known.get(`${node} ${key}`)?.version ?? this.#newestHints.get(`${node} ${key}`);
    return this.#holdersOf(key, version).has(node) || (known !== undefined && !isOlder(known, version));
  }

  #onAck(node: NodeId, key: string, version: Version): void {
    const holders = this.#holdersOf(key, version);
    if (!holders.has(node)) this.#recordRow(node, key, version, "acknowledged");
    holders.add(node);
  }

  #recordRow(node: NodeId, key: string, version: Version, how: string): void {
    const name = `${node} ${key}`;
    const known = this.#known.get(name);
    if (!known || isOlder(known.version, version)) {
      const value = this.#values.get(versionKeyOf(key, version));
      this.#known.set(name, { version, value, how, hasCrashed: false, threats: [] });
    } else if (how === "acknowledged") {
      if (!known.hasCrashed) known.threats.push(version);
    } else if (versionsEqual(known.version, version))
      Object.assign(known, { hasCrashed: false, threats: [] });
  }

  #recordHint(node: NodeId, key: string, version: Version): void {
    const name = `${node} ${key}`;
    if (isOlder(this.#newestHints.get(name), version)) this.#newestHints.set(name, version);
  }

  #onReadResponse(node: NodeId, to: NodeId, reply: ReplicaReadReply): void {
    const { key, row } = reply;
    if (!this.#config.replicas.includes(node)) {
      if (row) this.#recordHint(node, key, row.version);
      return;
    }
    // The replies to a read and its duplicates may leave in any order, so each counts for the latest that it satisfies.
    const open = this.#openReads.get(readKeyOf(node, to, reply)) ?? [];
    const index = open.findLastIndex((then) => !then || !isOlder(row?.version, then.version));
    const [known] = open.splice(Math.max(0, index), 1);
    if (known && isOlder(row?.version, known.version)) {
      if (row === null && this.#mayBePurged(key, known.version)) return;
      const now = row ? `${formatValueOrNull(row.value)}, version ${formatVersion(row.version)}` : "no row";
      const isLost = known.hasCrashed && !known.threats.some((threat) => versionsEqual(threat, row?.version));
      const text =
        `${node} had ${known.how} ${key} = ${formatValueOrNull(known.value ?? null)}, version ` +
        `${formatVersion(known.version)}, but ${isLost ? "has crashed since, and " : ""}now returns ${now}.`;
      const anomaly = isLost ? anomalies.lostWrite : anomalies.regressedReplica;
      return this.#report(anomaly.citing({ sender: node, key, version: known.version }), text, key);
    }
    if (row) this.#recordRow(node, key, row.version, "returned");
  }

  /** Returns whether a missing row could be explained by a purged tombstone that is at least this new. */
  #mayBePurged(key: string, version: Version): boolean {
    if (this.#config.graceMs === null) return false;
    return this.#newestTombstone.has(key) && !isOlder(this.#newestTombstone.get(key), version);
  }

  /** The newest version that each fallback node has acknowledged or returned. It may later hand that hint off and forget it. */
  readonly #newestHints = new Map<string, Version>();
  readonly #newestTombstone = new Map<string, Version>();
  readonly #failed = new Set<number>();
  readonly #repliedIds = new Set<number>();

  #onWriteReply(node: NodeId, { id, outcome, version }: WriteReply): void {
    const operation = this.#history.operations[id] as KeyOperation;
    const { input } = operation;
    const { key } = input;
    if (outcome === "fail") {
      this.#failed.add(id);
      if (this.#versions.has(`${key} ${input.value}`)) this.#reportFailedWrite(operation, node);
    }
    if (outcome !== "ok" || !version) return;
    const { replicas, fallbacks, sloppy, w } = this.#config;
    const members = sloppy ? [...replicas, ...fallbacks] : replicas;
    const holders = new Set(members.filter((node) => this.#isHolder(node, key, version)));
    if (holders.size < w && members.includes(node)) {
      // The coordinator must be counting its own local write, which needs no message.
      holders.add(node);
      if (replicas.includes(node)) this.#recordRow(node, key, version, "acknowledged");
    }
    if (holders.size < w) {
      const where = holders.size > 0 ? `only on ${[...holders].sort().join(" and ")}` : "on no node";
      const text =
        `${node} acknowledged ${formatAction(input)}, version ${formatVersion(version)}, ` +
        `with W = ${w}, but the write is known to be durable ${where}.`;
      this.#report(anomalies.writeWithoutQuorum, text, key, id);
    }
    const before = this.#acknowledgedBefore(operation).find(
      (operation) => !isOlder(operation.output?.version, version),
    );
    if (before) {
      const text =
        `${before.process}'s ${formatAction(before.input)} was acknowledged at ${before.returnedMs} ms ` +
        `with version ${formatVersion(before.output?.version)}. ${node}'s ${formatAction(input)} ` +
        `began at ${operation.invokedMs} ms. Expected a newer version, got ${formatVersion(version)}.`;
      this.#report(anomalies.lowVersion, text, key, before.id, id);
    }
  }

  #reportFailedWrite({ id, process, input }: KeyOperation, sender: NodeId): void {
    const text =
      `${process} reported that ${formatAction(input)} failed, ` +
      `but ${sender} has sent the value to another node, where a client could read it.`;
    this.#report(anomalies.falseFailure, text, input.key, id);
  }

  #acknowledgedBefore({ input, invokedAt }: KeyOperation): KeyOperation[] {
    return this.#history.operations.filter(
      (operation) =>
        operation.input.key === input.key &&
        operation.input.op !== "get" &&
        operation.outcome === "ok" &&
        (operation.returnedAt as number) < invokedAt,
    );
  }

  #onReadReply(node: NodeId, { id, outcome, value, version }: ReadReply): void {
    if (outcome !== "ok") return;
    const operation = this.#history.operations[id] as KeyOperation;
    const { key } = operation.input;
    const situation =
      `${node}'s get ${key} began at ${operation.invokedMs} ms and returned ${formatValueOrNull(value)}, ` +
      `version ${formatVersion(version)}.`;
    // The row may have come from the coordinator's own disk, and never have appeared in a message.
    if (version) this.#onRow(node, { key, version, value });
    for (const write of this.#acknowledgedBefore(operation)) {
      const before = write.output?.version;
      if (!before || versionsEqual(before, version) || !isOlder(version, before)) continue;
      if (version === null && this.#mayBePurged(key, before)) continue;
      const isResurrection = write.input.op === "delete" && value !== null;
      const text =
        `${write.process}'s ${formatAction(write.input)} was acknowledged at ${write.returnedMs} ms ` +
        `with version ${formatVersion(before)}, but ${situation}`;
      this.#report(isResurrection ? anomalies.resurrection : anomalies.staleRead, text, key, write.id, id);
    }
  }
}

function readKeyOf(replica: NodeId, reader: NodeId, { opId, key }: ReplicaRead | ReplicaReadReply): string {
  return `${replica} ${reader} ${opId} ${key}`;
}

function versionKeyOf(key: string, { counter, node }: Version): string {
  return `${key} ${counter} ${node}`;
}

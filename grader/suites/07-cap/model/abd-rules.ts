import { fail, maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import { canonical, type Json, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import {
  type CpMessage,
  isNewer,
  type Read,
  type Reply,
  type Version,
  type Versioned,
  type Write,
} from "#protocol/07-cap";
import { anomalies } from "../rules.ts";

/** A request from n1's application. */
export interface Operation {
  readonly request: Write | Read;
  readonly startMs: number;
  /** What n1 was known to store when the request arrived. */
  readonly ownStored: Version | undefined;
  /** What each peer reported, counting only reports that it made after the request arrived. */
  readonly reports: Map<NodeId, Version | undefined>;
  /** The version that n1 chose for a Write. */
  version?: Version;
  /** Whether n1 has sent a new opId since the request arrived. */
  hasNewOpId?: boolean;
  /** The opId of an ended request, if n1 has sent one since this request arrived. */
  endedOpId?: string;
  /** The time until which its messages may still leave, because its Reply has overtaken them in a batch. */
  heldUntilMs?: number;
  state: "pending" | "failed" | "finished" | "lost in a crash";
}

export function formatVersion(version: Version | undefined): string {
  return version ? `(${version.counter}, ${version.node})` : "nothing";
}

export function describe({ request }: Operation): string {
  return request.type === "Read" ? `read ${request.id}` : `write of ${formatValue(request.value)}`;
}

function isAtLeast(version: Version | undefined, other: Version | undefined): boolean {
  return other === undefined || !isNewer(other, version);
}

/**
 * The safety rules of ABD at n1. It may consult its own replica without messages, so a quorum is a majority that includes
 * n1, and whatever n1 counts itself as storing must later be there.
 */
export class AbdRules {
  readonly operations: Operation[] = [];
  /** Every write of the run, by version. */
  readonly writes = new Map<string, Versioned>();
  /** The newest version that n1 has claimed to store. */
  stored: Version | undefined;
  readonly #nodeCount: number;
  /** The newest version that n1 has been told each peer stores. */
  readonly #peerVersions = new Map<NodeId, Version>();
  /** For each opId, the operations that it can belong to. */
  readonly #opIds = new Map<string, readonly Operation[]>();

  constructor(nodeCount: number) {
    this.#nodeCount = nodeCount;
  }

  get majority(): number {
    return Math.floor(this.#nodeCount / 2) + 1;
  }

  get pending(): Operation[] {
    return this.operations.filter(({ state }) => state === "pending");
  }

  /** Lists the operations for which n1 may still send a message. */
  listActive(nowMs: number): Operation[] {
    return this.operations.filter(
      ({ state, heldUntilMs = -1 }) => state === "pending" || nowMs <= heldUntilMs,
    );
  }

  /** Records a query's opId, and returns whether it comes too late for its request. */
  onQuery(opId: string, nowMs: number): boolean {
    const { pending } = this;
    const active = this.listActive(nowMs);
    if (!this.#opIds.has(opId)) {
      this.#opIds.set(opId, active);
      for (const operation of pending) operation.hasNewOpId = true;
    }
    const owners = this.#opIds.get(opId) ?? [];
    if (owners.some(({ state }) => state === "pending")) return false;
    for (const operation of pending) operation.endedOpId = opId;
    return !owners.some((owner) => active.includes(owner));
  }

  /** An ended request's opId is only a late retransmission, unless it is all that a new request was sent with. */
  checkOpIds(nowMs: number): void {
    for (const operation of this.pending) {
      const { hasNewOpId, endedOpId, startMs } = operation;
      if (hasNewOpId || endedOpId === undefined || nowMs < startMs + maxBatchMs) continue;
      const isFromCrash = this.#opIds.get(endedOpId)?.some(({ state }) => state === "lost in a crash");
      const query = { type: "ReplicaRead", sender: "n1", opId: endedOpId };
      fail(
        anomalies.reusedOpId.citing(query, { ...query, isLast: true }).of("n1", endedOpId),
        `for its ${describe(operation)}, n1 sent a ReplicaRead with opId ${formatValue(endedOpId)}, ` +
          `whose request ${isFromCrash ? "was before a crash" : "has ended"}. ` +
          "A delayed reply to it could count toward the new one",
      );
    }
  }

  onPeerHas(peer: NodeId, version: Version | undefined): void {
    if (version && isNewer(version, this.#peerVersions.get(peer))) this.#peerVersions.set(peer, version);
  }

  onOwnClaim(version: Version | undefined): void {
    if (!isAtLeast(this.stored, version)) this.stored = version;
  }

  /** Checks a value that n1 sends under a version. If the version is new, it identifies the Write that it belongs to. */
  checkVersioned({ version, value }: Versioned): void {
    const name = formatVersion(version);
    const known = this.writes.get(formatVersion(version));
    if (known && canonical(known.value) === canonical(value)) return;
    if (known) {
      const anomaly = version.node === "n1" ? anomalies.reusedVersion : anomalies.tornWrite;
      fail(
        anomaly.citing({ version, value: known.value }).of("n1"),
        `n1 sent ${formatValue(value)} under version ${name}, which belongs to ${formatValue(known.value)}`,
      );
    }
    const write = this.operations.find(
      ({ request }) => request.type === "Write" && canonical(request.value) === canonical(value),
    );
    if (!write || version.node !== "n1")
      fail(
        anomalies.wrongVersion.of("n1", name),
        `n1 sent ${formatValue(value)} under version ${name}. Expected an existing version, or a new one of its own for a Write`,
      );
    if (write.state === "failed")
      fail(
        anomalies.falseFailure.of("n1", write.request.id),
        `n1 replied "fail" to its ${describe(write)}, and then sent that value`,
      );
    if (write.version)
      fail(
        anomalies.wrongVersion.of("n1", name),
        `n1 sent its ${describe(write)} under two versions. Expected ${formatVersion(write.version)} every time, got ${name}`,
      );
    if (
      write.state === "pending" &&
      !this.#hasQueryQuorum(write, (reported) => (reported?.counter ?? 0) < version.counter)
    )
      fail(
        anomalies.lowVersion.of("n1", name),
        `n1 chose version ${name} for its ${describe(write)}. ${this.#describeReports(write)} Expected a counter above those of a majority`,
      );
    write.version = version;
    this.writes.set(name, { version, value });
  }

  #hasQueryQuorum(
    { reports, ownStored }: Operation,
    isCovered: (reported: Version | undefined) => boolean,
  ): boolean {
    return [...reports.values(), ownStored].filter(isCovered).length >= this.majority;
  }

  #describeReports({ reports, ownStored }: Operation): string {
    const texts = [...reports].map(([peer, version]) => `${peer} has reported ${formatVersion(version)}`);
    return (
      `Of ${this.#nodeCount} nodes, n1 stored ${formatVersion(ownStored)}, ` +
      `and since the request arrived, ${texts.join(", ") || "no peer has answered a query"}.`
    );
  }

  #countPeersWith(version: Version | undefined): number {
    return version
      ? [...this.#peerVersions.values()].filter((known) => isAtLeast(known, version)).length
      : this.#nodeCount;
  }

  checkReply({ id, outcome, value }: Reply, node: NodeDriver<CpMessage>, deadlineMs: number): void {
    const { nowMs, gradesMinorRules, mayBeHoldingMessages } = node;
    const operation = this.pending.find(({ request }) => request.id === id);
    if (!operation)
      fail(
        anomalies.strayReply.of("n1", id),
        `n1 sent a Reply for request ${id}, which isn't in flight. Expected exactly one per request`,
      );
    const summary = `n1 ended its ${describe(operation)} with "${outcome}"`;
    if (gradesMinorRules && value !== null && (outcome !== "ok" || operation.request.type === "Write"))
      fail(
        anomalies.strayValue.of("n1", id),
        `${summary}. Only a successful read returns a value. Expected null, got ${formatValue(value)}`,
      );
    operation.state = outcome === "fail" ? "failed" : "finished";
    if (mayBeHoldingMessages) operation.heldUntilMs = nowMs + maxBatchMs;
    if (outcome === "ok") return this.#checkSuccess(operation, value);
    const ageMs = nowMs - operation.startMs;
    if (outcome === "fail" && operation.version)
      fail(
        anomalies.falseFailure.of("n1", id),
        `${summary}, but it had sent a ReplicaWrite, which may yet take effect. Expected "unknown"`,
      );
    if (ageMs < deadlineMs)
      fail(
        anomalies.prematureTimeout.of("n1", id),
        `${summary} after ${ageMs} ms. Expected it to keep trying for ${deadlineMs} ms`,
      );
    if (!gradesMinorRules || outcome === "fail") return;
    // The Reply may have overtaken the first ReplicaWrite.
    node.expectWithin(
      0,
      () => operation.version !== undefined,
      anomalies.needlessUnknown.of("n1", id),
      () => `${summary}, although it can't have written anything. Expected "fail"`,
    );
  }

  /** Checks that an operation may complete with `value`. */
  #checkSuccess(operation: Operation, value: Json): void {
    const candidates =
      operation.request.type === "Write" ? [operation.version] : this.#listReadVersions(operation, value);
    if (operation.request.type === "Write" && !operation.version)
      fail(
        anomalies.noQuorum.of("n1", operation.request.id),
        `n1 replied "ok" to its ${describe(operation)}, but never sent that value under a new version`,
      );
    const best = candidates.reduce((a, b) => (this.#countPeersWith(b) > this.#countPeersWith(a) ? b : a));
    const peerCount = this.#countPeersWith(best);
    if (peerCount + 1 < this.majority) {
      const [anomaly, result] =
        operation.request.type === "Read"
          ? [anomalies.missingWriteBack, `n1's ${describe(operation)} returned ${formatValue(value)}`]
          : [anomalies.noQuorum, `n1 replied "ok" to its ${describe(operation)}`];
      fail(
        anomaly.of("n1", operation.request.id),
        `${result}, at version ${formatVersion(best)}. Expected it to be on ${this.majority} ` +
          `of ${this.#nodeCount} nodes, but n1 knew of it on at most ${peerCount + 1}`,
      );
    }
    if (peerCount < this.majority) this.onOwnClaim(best);
  }

  /** Returns the versions that a read may have found, oldest first. Undefined stands for an empty register. */
  #listReadVersions(read: Operation, value: Json): (Version | undefined)[] {
    const written = [...this.writes.values()].filter((write) => canonical(write.value) === canonical(value));
    const versions = [
      ...(value === null ? [undefined] : []),
      ...written.map(({ version }) => version).sort((a, b) => (isNewer(a, b) ? 1 : -1)),
    ];
    const fresh = versions.filter((version) =>
      this.#hasQueryQuorum(read, (reported) => isAtLeast(version, reported)),
    );
    if (fresh.length > 0) return fresh;
    fail(
      anomalies.staleRead.of("n1", read.request.id),
      `n1's ${describe(read)} returned ${formatValue(value)}. ${this.#describeReports(read)} Expected the newest value of a majority`,
    );
  }
}

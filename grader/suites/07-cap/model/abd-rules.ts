import { canonical, type Json, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import { isNewer, type Read, type Reply, type Version, type Versioned, type Write } from "#protocol/07-cap";
import { AssertionFailure } from "../../../testkit/index.ts";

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
  state: "pending" | "failed" | "finished" | "lost in a crash";
}

export function formatVersion(version: Version | undefined): string {
  return version ? `(${version.counter}, ${version.node})` : "nothing";
}

export function describe({ request }: Operation): string {
  return request.type === "Read" ? `read ${request.id}` : `write of ${formatValue(request.value)}`;
}

export function fail(message: string): never {
  throw new AssertionFailure(message);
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

  checkOpId(opId: string): void {
    const owners = this.#opIds.get(opId) ?? this.pending;
    this.#opIds.set(opId, owners);
    if (owners.some(({ state }) => state === "pending")) return;
    const isReuse = owners.some(({ state }) => state === "lost in a crash");
    fail(
      `n1 sent a ReplicaRead with opId ${formatValue(opId)}, whose request ${isReuse ? "was before a crash" : "has ended"}. A delayed reply to it could count toward a newer one (invariant ${isReuse ? 1 : 2})`,
    );
  }

  onPeerHas(peer: NodeId, version: Version | undefined): void {
    if (version && isNewer(version, this.#peerVersions.get(peer))) this.#peerVersions.set(peer, version);
  }

  onOwnClaim(version: Version | undefined): void {
    if (!isAtLeast(this.stored, version)) this.stored = version;
  }

  /** Checks a value that n1 sends under a version. If the version is new, it identifies the Write that it belongs to. */
  checkVersioned({ version, value }: Versioned): void {
    const [name, known] = [formatVersion(version), this.writes.get(formatVersion(version))];
    if (known && canonical(known.value) === canonical(value)) return;
    if (known) {
      const anomaly = version.node === "n1" ? "Version reused" : "Torn write";
      fail(
        `${anomaly}: n1 sent ${formatValue(value)} under version ${name}, which belongs to ${formatValue(known.value)} (invariant 1)`,
      );
    }
    const write = this.operations.find(
      ({ request }) => request.type === "Write" && canonical(request.value) === canonical(value),
    );
    if (!write || version.node !== "n1")
      fail(
        `n1 sent ${formatValue(value)} under version ${name}. Expected an existing version, or a new one of its own for a Write (invariant 1)`,
      );
    if (write.state === "failed")
      fail(
        `A failed write took effect: n1 replied fail to its ${describe(write)}, and then sent that value (invariant 3)`,
      );
    if (write.version)
      fail(
        `n1 sent its ${describe(write)} under two versions. Expected ${formatVersion(write.version)} every time, got ${name} (invariant 1)`,
      );
    if (
      write.state === "pending" &&
      !this.#hasQueryQuorum(write, (reported) => (reported?.counter ?? 0) < version.counter)
    )
      fail(
        `n1 chose version ${name} for its ${describe(write)}. ${this.#describeReports(write)} Expected a counter above those of a majority (invariant 1)`,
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
    return `Of ${this.#nodeCount} nodes, n1 stored ${formatVersion(ownStored)}, and since the request arrived, ${texts.join(", ") || "no peer has answered a query"}.`;
  }

  #countPeersWith(version: Version | undefined): number {
    return version
      ? [...this.#peerVersions.values()].filter((known) => isAtLeast(known, version)).length
      : this.#nodeCount;
  }

  checkReply({ id, outcome, value }: Reply, nowMs: number, deadlineMs: number): void {
    const operation = this.pending.find(({ request }) => request.id === id);
    if (!operation)
      fail(
        `n1 sent a Reply for request ${id}, which isn't in flight. Expected exactly one per request (invariant 2)`,
      );
    const summary = `n1 ended its ${describe(operation)} with ${outcome}`;
    if (value !== null && (outcome !== "ok" || operation.request.type === "Write"))
      fail(`${summary}. Only a successful read returns a value. Expected null, got ${formatValue(value)}`);
    operation.state = outcome === "fail" ? "failed" : "finished";
    if (outcome === "ok") return this.#checkSuccess(operation, value);
    const ageMs = nowMs - operation.startMs;
    if (outcome === "fail" && operation.version)
      fail(
        `${summary}, but it had sent a ReplicaWrite, which may yet take effect. Expected unknown (invariant 3)`,
      );
    if (ageMs < deadlineMs)
      fail(
        `Premature timeout: ${summary} after ${ageMs} ms. Expected it to keep trying for ${deadlineMs} ms (invariant 4)`,
      );
    if (outcome !== "fail" && !operation.version)
      fail(`${summary}, although it can't have written anything. Expected fail (invariant 2)`);
  }

  /** Checks that an operation may complete with `value`. */
  #checkSuccess(operation: Operation, value: Json): void {
    const candidates =
      operation.request.type === "Write" ? [operation.version] : this.#listReadVersions(operation, value);
    if (operation.request.type === "Write" && !operation.version)
      fail(
        `n1 replied ok to its ${describe(operation)}, but never sent that value under a new version (invariant 1)`,
      );
    const best = candidates.reduce((a, b) => (this.#countPeersWith(b) > this.#countPeersWith(a) ? b : a));
    const peerCount = this.#countPeersWith(best);
    if (peerCount + 1 < this.majority) {
      const result =
        operation.request.type === "Read"
          ? `Missing write-back: n1's ${describe(operation)} returned ${formatValue(value)}`
          : `No quorum: n1 replied ok to its ${describe(operation)}`;
      fail(
        `${result}, at version ${formatVersion(best)}. Expected it to be on ${this.majority} of ${this.#nodeCount} nodes, but n1 knew of it on at most ${peerCount + 1} (invariant 1)`,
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
      `Possibly stale read: n1's ${describe(read)} returned ${formatValue(value)}. ${this.#describeReports(read)} Expected the newest value of a majority (invariant 1)`,
    );
  }
}

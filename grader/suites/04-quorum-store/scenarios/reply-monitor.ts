import { app, type Invariant, type NodeId, type SimEvent, type Violation } from "#lib/sim";
import type {
  Message,
  ReadReply,
  ReplicaConfig,
  Request,
  Row,
  Version,
  WriteReply,
} from "#protocol/04-quorum-store";
import { anomalies } from "../rules.ts";
import { formatEntry, formatRow, formatVersion, isOlder } from "./rows.ts";

/**
 * Checks what coordinators tell their applications, in a run whose request IDs are unique. Unlike `InvariantMonitor`, it
 * takes constant time for each message, which suits a heavy load.
 */
export class ReplyMonitor implements Invariant {
  readonly anomaly = anomalies.staleRead;
  readonly #config: ReplicaConfig;
  /** Each request, with the newest row of its key that had been acknowledged when it arrived. */
  readonly #requests = new Map<number, { readonly request: Request; readonly before: Row | undefined }>();
  readonly #acknowledged = new Map<string, Row>();
  /** The newest version that each replica has acknowledged or returned, by replica and key. */
  readonly #shown = new Map<string, Version>();
  /** The value of each row that has been sent, by key and version. */
  readonly #values = new Map<string, Row["value"]>();

  constructor(config: ReplicaConfig) {
    this.#config = config;
  }

  onEvent({ node, inApp, message, effects }: SimEvent): Violation | undefined {
    if (inApp) return undefined;
    const request = message as Message | undefined;
    if (request?.type === "Put" || request?.type === "Get")
      this.#requests.set(request.id, { request, before: this.#acknowledged.get(request.key) });
    for (const effect of effects) {
      const violation =
        effect.effect === "send" && this.#onSend(node, effect.to, effect.message as Message | null);
      if (violation) return violation;
    }
    return undefined;
  }

  #onSend(node: NodeId, to: NodeId, message: Message | null): Violation | undefined {
    if (message?.type === "ReplicaWrite") return this.#onRow(node, message);
    if (message?.type === "ReplicaWriteAck") this.#show(node, message.key, message.version);
    else if (message?.type === "ReplicaReadReply") this.#show(node, message.key, message.row?.version);
    else if (to !== app) return undefined;
    else if (message?.type === "WriteReply" && message.outcome === "ok") return this.#onWrite(node, message);
    else if (message?.type === "ReadReply" && message.outcome === "ok") return this.#onRead(node, message);
    return undefined;
  }

  #show(node: NodeId, key: string, version: Version | undefined): void {
    if (version && isOlder(this.#shown.get(`${node} ${key}`), version))
      this.#shown.set(`${node} ${key}`, version);
  }

  #onRow(node: NodeId, row: Row): Violation | undefined {
    const { key, version, value } = row;
    const name = `${key} ${formatVersion(version)}`;
    const first = this.#values.get(name) ?? value;
    this.#values.set(name, first);
    if (first === value) return undefined;
    const anomaly = anomalies.reusedVersion.citing({ key, version, value: first }).of(key);
    return {
      anomaly,
      text: `${node} sent ${formatEntry(row)}, but that version belongs to ${key} = ${first}.`,
    };
  }

  #onWrite(node: NodeId, { id, version }: WriteReply): Violation | undefined {
    const { request, before } = this.#requests.get(id) ?? {};
    if (request?.type !== "Put" || !version) return undefined;
    const { key, value } = request;
    const row = { key, version, value };
    const { replicas, w } = this.#config;
    // The coordinator's own disk needs no message, and a crash experiment checks that.
    const holders = replicas.filter(
      (each) => each === node || !isOlder(this.#shown.get(`${each} ${key}`), version),
    );
    const action = `${node} acknowledged ${formatEntry(row)}`;
    if (holders.length < w)
      return {
        anomaly: anomalies.writeWithoutQuorum.citing({ type: "WriteReply", id }).of(key),
        text: `${action}, with W = ${w}, but at most ${holders.join(" and ")} had it.`,
      };
    if (before && !isOlder(before.version, version))
      return {
        anomaly: anomalies.lowVersion.citing({ type: "WriteReply", version: before.version }).of(key),
        text: `${action}, but ${formatRow(before)} was acknowledged before that Put began. Expected a newer version.`,
      };
    if (isOlder(this.#acknowledged.get(key)?.version, version)) this.#acknowledged.set(key, row);
    return this.#onRow(node, row);
  }

  #onRead(node: NodeId, { id, version, value }: ReadReply): Violation | undefined {
    const { request, before } = this.#requests.get(id) ?? {};
    if (!request) return undefined;
    const { key } = request;
    const row = version && { key, version, value };
    if (!before || !isOlder(version, before.version)) return row ? this.#onRow(node, row) : undefined;
    return {
      anomaly: anomalies.staleRead
        .citing({ type: "WriteReply", version: before.version }, { type: "Get", id })
        .of(key),
      text: `${formatEntry(before)} was acknowledged before ${node}'s Get of ${key} began, but that returned ${formatRow(row)}.`,
    };
  }
}

import { type ClaimReader, checkClaims, type DurabilityClaim, type RestartedNode } from "#lib/harness";
import { app, type Invariant, earlySendMark as mark, type NodeId } from "#lib/sim";
import type {
  Message,
  ReplicaConfig,
  ReplicaRead,
  ReplicaWrite,
  Row,
  Version,
  WriteReply,
} from "#protocol/04-quorum-store";
import { anomalies } from "../rules.ts";
import { formatEntry, formatRow, formatVersion, isOlder, toRow } from "./rows.ts";

/** Returns the invariant that these replicas can lose no row, counter or opId that they have let anyone see. */
export function checkQuorumClaims(
  config: ReplicaConfig,
  nodes = config.replicas,
  others: NodeId[] = [],
): Invariant {
  const readers = Object.fromEntries(nodes.map((id) => [id, new ReplicaClaims(id, config)]));
  return checkClaims(anomalies.lostWrite, readers, [...config.replicas, ...others]);
}

class ReplicaClaims implements ClaimReader<Message> {
  readonly #self: NodeId;
  readonly #isReplica: boolean;
  readonly #w: number;
  readonly #otherReplicas: readonly NodeId[];
  /** The rows that the node has been sent or has created, by key and version. */
  readonly #rows = new Map<string, Row>();
  /** The newest row that each peer has acknowledged or returned, by peer and key. */
  readonly #peerRows = new Map<string, Row>();
  readonly #puts = new Map<number, Pick<Row, "key" | "value">>();
  readonly #opIds = new Set<string>();

  constructor(self: NodeId, { replicas, w }: ReplicaConfig) {
    this.#self = self;
    this.#isReplica = replicas.includes(self);
    this.#w = w;
    this.#otherReplicas = replicas.filter((id) => id !== self);
  }

  onReceive(from: NodeId, message: Message): void {
    if (message.type === "Put") this.#puts.set(message.id, message);
    else if (message.type === "ReplicaWrite" && from !== this.#self)
      this.#rows.set(nameRow(message), toRow(message));
    else if (message.type === "ReplicaReadReply") this.#onPeerRow(from, message.row);
    else if (message.type === "ReplicaWriteAck") this.#onPeerRow(from, this.#rows.get(nameRow(message)));
  }

  #onPeerRow(peer: NodeId, row: Row | null | undefined): void {
    if (row && !this.#isOnPeer(peer, row)) this.#peerRows.set(`${peer} ${row.key}`, row);
  }

  #isOnPeer(peer: NodeId, { key, version }: Row): boolean {
    return !isOlder(this.#peerRows.get(`${peer} ${key}`)?.version, version);
  }

  onSend(to: NodeId, message: Message): DurabilityClaim<Message> | undefined {
    switch (message.type) {
      case "ReplicaWriteAck":
        return this.#claimRow(this.#rows.get(nameRow(message)), "acknowledged", to, message);
      case "ReplicaReadReply":
        return this.#claimRow(message.row, "returned", to, message);
      case "WriteReply":
        return this.#onWriteReply(message);
      case "ReplicaWrite":
        return this.#claimCounter(to, message);
      case "ReplicaRead":
        return this.#claimOpId(to, message);
      default:
        return undefined;
    }
  }

  /** With one ack too few from its peers, a replica must be counting its own disk. `ReplyMonitor` reports any fewer. */
  #onWriteReply(reply: WriteReply): DurabilityClaim<Message> | undefined {
    const put = this.#puts.get(reply.id);
    if (!put || reply.outcome !== "ok" || !reply.version) return undefined;
    const row = { key: put.key, value: put.value, version: reply.version };
    const ackCount = this.#otherReplicas.filter((peer) => this.#isOnPeer(peer, row)).length;
    if (!this.#isReplica || ackCount !== this.#w - 1) return undefined;
    return this.#claimRow(row, "counted itself toward W, and acknowledged", "its application", reply);
  }

  #claimRow(
    row: Row | null | undefined,
    verb: string,
    to: string,
    sent: Message,
  ): DurabilityClaim<Message> | undefined {
    if (!row?.version) return undefined;
    const { key, version, value } = row;
    const self = this.#self;
    return {
      subject: key,
      clues: [key, String(value)],
      anomaly: anomalies.lostWrite.citing({ ...sent, sender: self, mark }).of(key, self),
      action: `${self} ${verb} ${formatEntry(row)} to ${to}`,
      describeLoss: (node) => {
        const read = { type: "ReplicaRead", opId: "audit", key } as const;
        const reply = node.ask(this.#otherReplicas[0] as NodeId, read, {
          type: "ReplicaReadReply",
          opId: "audit",
        });
        if (!reply || !isOlder(reply.row?.version, version)) return undefined;
        return `it answered a ReplicaRead of ${key} with ${formatRow(reply.row)}. Expected a write and a sync before the ${sent.type}`;
      },
    };
  }

  #claimCounter(to: NodeId, write: ReplicaWrite): DurabilityClaim<Message> | undefined {
    const { version, key } = write;
    const self = this.#self;
    if (version?.node !== self || this.#rows.has(nameRow(write))) return undefined;
    this.#rows.set(nameRow(write), toRow(write));
    return {
      subject: "the counter",
      clues: [],
      anomaly: anomalies.forgottenCounter.citing({ ...write, sender: self, mark }).of(key, self),
      action: `${self} sent ${to} ${formatEntry(write)}`,
      describeLoss: (node) => {
        const next = this.#put(node, key);
        if (!next || next.counter > version.counter) return undefined;
        return `it gave another write of ${key} the version ${formatVersion(next)}. Expected a counter above ${version.counter}`;
      },
    };
  }

  /** Returns the version of a new write, to which each peer reports the row that it has last shown. */
  #put(node: RestartedNode<Message>, key: string): Version | undefined {
    node.deliver(app, { type: "Put", id: 1, key, value: "audit" });
    for (const { to, message } of node.readMessages()) {
      if (message.type === "ReplicaWrite" && message.value === "audit") return message.version;
      if (message.type !== "ReplicaRead") continue;
      const row = this.#peerRows.get(`${to} ${message.key}`) ?? null;
      node.deliver(to, { type: "ReplicaReadReply", opId: message.opId, key: message.key, row });
    }
    return undefined;
  }

  #claimOpId(to: NodeId, { opId, key }: ReplicaRead): DurabilityClaim<Message> | undefined {
    if (this.#opIds.has(opId)) return undefined;
    this.#opIds.add(opId);
    const self = this.#self;
    return {
      subject: "the opIds",
      clues: [],
      anomaly: anomalies.reusedOpId.citing({ sender: self, type: "ReplicaRead", opId, key, mark }).of(self),
      action: `${self} sent ${to} a ReplicaRead with the opId ${opId}`,
      describeLoss: (node) => {
        const read = node.ask(
          app,
          { type: "Get", id: 1, key: "audit" },
          { type: "ReplicaRead", key: "audit" },
        );
        return read && this.#opIds.has(read.opId)
          ? `it gave a new Get the opId ${read.opId}, which it had already used`
          : undefined;
      },
    };
  }
}

function nameRow({ key, version }: Pick<Row, "key" | "version">): string {
  return `${key} ${formatVersion(version)}`;
}

import { app, type Node, type NodeId } from "#lib/sim";
import type {
  Message,
  PeerMessage,
  ReplicaConfig,
  ReplicaReadReply,
  Reply,
  Request,
  Row,
  Version,
} from "#protocol/04-quorum-store";
import { onMerkleHashes, onMerkleRows, scheduleAntiEntropy, startAntiEntropyRound } from "./anti-entropy.ts";
import { assignFallbacks, deleteHint, handOffHints, newestHint, storeHint } from "./hints.ts";
import { isQuorum, isSameVersion, newest } from "./quorum.ts";
import { planRepairs } from "./read-repair.ts";
import { loadMaxCounter, loadRow, type ReplicaContext, storeIfNewer, type Timer } from "./storage.ts";
import { endGracePeriod, purgeIfReplicated, startGracePeriod } from "./tombstones.ts";
import { rowToWriteBack } from "./write-back.ts";

/**
 * A client request in progress: a read phase that waits for R nodes, then possibly a write phase that waits
 * for W.
 */
interface Operation {
  readonly opId: string;
  readonly request: Request;
  readonly responses: Map<NodeId, Row | null>;
  /** The row being written or written back. It is null until the write phase starts. */
  row: Row | null;
  readonly ackedBy: Set<NodeId>;
  hasReplied: boolean;
}

export class Replica implements Node<Message, Timer> {
  readonly #config: ReplicaConfig;
  readonly #operations = new Map<string, Operation>();
  #incarnation = 0;
  #opCount = 0;

  constructor(config: ReplicaConfig) {
    this.#config = config;
  }

  onStart(ctx: ReplicaContext): void {
    // Responses from before a crash may still be in flight, so each incarnation needs fresh operation IDs.
    this.#incarnation = (ctx.disk.get<number>("incarnation") ?? 0) + 1;
    ctx.disk.set("incarnation", this.#incarnation);
    ctx.disk.sync();
    if (this.#config.antiEntropyMs !== null) scheduleAntiEntropy(ctx, this.#config);
    if (this.#config.fallbacks.length > 0) handOffHints(ctx, this.#config);
  }

  onMessage(ctx: ReplicaContext, from: NodeId, message: Message): void {
    switch (message.type) {
      case "Put":
      case "Delete":
      case "Get":
        return this.#onRequest(ctx, message);
      case "ReplicaRead": {
        const hinted = this.#config.sloppy ? newestHint(ctx, message.key) : null;
        const row = newest([loadRow(ctx, message.key), hinted]);
        return this.#send(ctx, from, { type: "ReplicaReadReply", opId: message.opId, key: message.key, row });
      }
      case "ReplicaReadReply":
        return this.#onReadReply(ctx, from, message);
      case "ReplicaWrite":
        storeIfNewer(ctx, message);
        return this.#send(ctx, from, { type: "ReplicaWriteAck", key: message.key, version: message.version });
      case "ReplicaWriteAck":
        if (this.#config.fallbacks.length > 0) deleteHint(ctx, from, message.key, message.version);
        return this.#onAck(ctx, from, message.key, message.version);
      case "PurgeTombstone":
        return startGracePeriod(ctx, this.#config, message);
      case "Hint":
        return storeHint(ctx, this.#config, from, message);
      case "HintAck":
        return this.#onAck(ctx, from, message.key, message.version);
      case "MerkleHashes":
        return onMerkleHashes(ctx, from, message);
      case "MerkleRows":
        return onMerkleRows(ctx, from, message);
      default:
        message satisfies Reply; // Replies go to the application, never to a node.
    }
  }

  onTimer(ctx: ReplicaContext, timer: Timer): void {
    switch (timer.type) {
      case "Retry":
        return this.#onRetry(ctx, timer.opId);
      case "Timeout":
        return this.#onTimeout(ctx, timer.opId);
      case "GraceExpired":
        return endGracePeriod(ctx, timer.key, timer.version);
      case "Handoff":
        return handOffHints(ctx, this.#config);
      case "AntiEntropy":
        return startAntiEntropyRound(ctx, this.#config);
    }
  }

  #onRequest(ctx: ReplicaContext, request: Request): void {
    const opId = `${this.#incarnation}.${++this.#opCount}`;
    const operation: Operation = {
      opId,
      request,
      responses: new Map(),
      row: null,
      ackedBy: new Set(),
      hasReplied: false,
    };
    this.#operations.set(opId, operation);
    ctx.setTimer({ type: "Retry", opId }, this.#config.retryMs);
    ctx.setTimer({ type: "Timeout", opId }, this.#config.timeoutMs);
    this.#sendToReplicas(ctx, operation);
  }

  /** Sends a message, bypassing the network if it is for this node. */
  #send(ctx: ReplicaContext, to: NodeId, message: PeerMessage): void {
    if (to === ctx.self) this.onMessage(ctx, to, message);
    else ctx.send(to, message);
  }

  /** Sends the current phase's request to every replica that hasn't responded to it. */
  #sendToReplicas(ctx: ReplicaContext, { opId, request: { key }, row, responses, ackedBy }: Operation): void {
    for (const to of this.#config.replicas) {
      if (row && !ackedBy.has(to)) this.#send(ctx, to, { type: "ReplicaWrite", ...row });
      if (!row && !responses.has(to)) this.#send(ctx, to, { type: "ReplicaRead", opId, key });
    }
  }

  #onRetry(ctx: ReplicaContext, opId: string): void {
    const operation = this.#operations.get(opId);
    if (!operation || (operation.hasReplied && !this.#needsAllReplicas(operation.request))) return;
    ctx.setTimer({ type: "Retry", opId }, this.#config.retryMs);
    this.#sendToReplicas(ctx, operation);
    this.#sendToFallbacks(ctx, operation);
  }

  /**
   * Returns whether to keep retrying after the reply: deletes do so to enable a purge, and puts to leave
   * hints.
   */
  #needsAllReplicas({ type }: Request): boolean {
    return type === "Delete" || (type === "Put" && this.#config.fallbacks.length > 0);
  }

  #sendToFallbacks(
    ctx: ReplicaContext,
    { opId, request: { key }, row, responses, ackedBy }: Operation,
  ): void {
    const { replicas, fallbacks, sloppy } = this.#config;
    if (fallbacks.length === 0) return;
    const responded = row ? ackedBy : responses.keys();
    for (const { fallback, intendedReplica } of assignFallbacks(replicas, [...responded], fallbacks)) {
      if (row) this.#send(ctx, fallback, { type: "Hint", ...row, intendedReplica });
      else if (sloppy) this.#send(ctx, fallback, { type: "ReplicaRead", opId, key });
    }
  }

  /** The nodes that count toward R and W. */
  get #members(): readonly NodeId[] {
    const { replicas, fallbacks, sloppy } = this.#config;
    return sloppy ? [...replicas, ...fallbacks] : replicas;
  }

  #onReadReply(ctx: ReplicaContext, from: NodeId, { opId, row }: ReplicaReadReply): void {
    const operation = this.#operations.get(opId);
    if (!operation) return; // A response to an earlier operation may be stale.
    if (operation.responses.has(from)) return; // Ignore duplicates.
    operation.responses.set(from, row);
    if (operation.hasReplied) return this.#repair(ctx, operation);
    if (operation.row || !isQuorum([...operation.responses.keys()], this.#members, this.#config.r)) return;
    if (operation.request.type === "Get") this.#finishRead(ctx, operation);
    else this.#startWrite(ctx, operation, operation.request);
  }

  #finishRead(ctx: ReplicaContext, operation: Operation): void {
    const responses = [...operation.responses].map(([node, row]) => ({ node, row }));
    operation.row = this.#config.writeBack ? rowToWriteBack(responses, this.#config.w) : null;
    if (operation.row) this.#sendToReplicas(ctx, operation);
    else this.#replyToRead(ctx, operation);
  }

  #replyToRead(ctx: ReplicaContext, operation: Operation): void {
    operation.hasReplied = true;
    const row = operation.row ?? newest([...operation.responses.values()]);
    const { id } = operation.request;
    const [value, version] = [row?.value ?? null, row?.version ?? null];
    ctx.send(app, { type: "ReadReply", id, outcome: "ok", value, version });
    this.#repair(ctx, operation);
  }

  #repair(ctx: ReplicaContext, { request, responses }: Operation): void {
    if (!this.#config.readRepair || request.type !== "Get") return;
    const { replicas } = this.#config;
    const replicaResponses = [...responses]
      .map(([node, row]) => ({ node, row }))
      .filter(({ node }) => replicas.includes(node));
    for (const { to, row } of planRepairs(replicaResponses)) {
      responses.set(to, row); // Repair only once. If this is lost, the next read will notice.
      this.#send(ctx, to, { type: "ReplicaWrite", ...row });
    }
  }

  #startWrite(ctx: ReplicaContext, operation: Operation, request: Exclude<Request, { type: "Get" }>): void {
    const maxRead = newest([...operation.responses.values()])?.version.counter ?? 0;
    // The durable counter distinguishes writes that read the same versions, even across a crash.
    const counter = Math.max(maxRead, loadMaxCounter(ctx)) + 1;
    ctx.disk.set("counter", counter);
    ctx.disk.sync();
    const version: Version = { counter, node: ctx.self };
    operation.row = { key: request.key, version, value: request.type === "Put" ? request.value : null };
    this.#sendToReplicas(ctx, operation);
  }

  /** Records an ack. Acks never go stale, so it doesn't matter which transmission this one is for. */
  #onAck(ctx: ReplicaContext, from: NodeId, key: string, version: Version): void {
    for (const operation of this.#operations.values()) {
      const { row, ackedBy, request } = operation;
      if (row?.key !== key || !isSameVersion(row.version, version)) continue;
      ackedBy.add(from);
      if (!operation.hasReplied && isQuorum([...ackedBy], this.#members, this.#config.w)) {
        if (request.type === "Get") this.#replyToRead(ctx, operation);
        else this.#replyToWrite(ctx, operation, row.version);
      }
      if (request.type === "Delete") purgeIfReplicated(ctx, this.#config, row, [...ackedBy]);
    }
  }

  #replyToWrite(ctx: ReplicaContext, operation: Operation, version: Version): void {
    operation.hasReplied = true;
    ctx.send(app, { type: "WriteReply", id: operation.request.id, outcome: "ok", version });
  }

  #onTimeout(ctx: ReplicaContext, opId: string): void {
    const operation = this.#operations.get(opId);
    this.#operations.delete(opId);
    if (!operation || operation.hasReplied) return;
    const { id, type } = operation.request;
    if (type === "Get") {
      ctx.send(app, { type: "ReadReply", id, outcome: "fail", value: null, version: null });
      return;
    }
    // A row that was sent may yet be read. Undoing it would take another write, just as uncertain as this
    // one.
    ctx.send(app, { type: "WriteReply", id, outcome: operation.row ? "unknown" : "fail", version: null });
  }
}

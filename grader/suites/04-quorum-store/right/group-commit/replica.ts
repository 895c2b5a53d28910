/**
 * A replica and coordinator with group commit. Acks and read responses wait for
 * the next sync only if their key has an unsynced row. A new write waits for
 * the same sync, which makes its counter durable, before its row goes out.
 */
import { app, type Node, type NodeId } from "#lib/sim";
import type {
  Message,
  ReadResponse,
  ReplicaConfig,
  ReplicaRead,
  ReplicaReadReply,
  ReplicaWrite,
  Reply,
  Request,
  Row,
  Version,
} from "#protocol/04-quorum-store";
import { onMerkleHashes, onMerkleRows, scheduleAntiEntropy, startAntiEntropyRound } from "./anti-entropy.ts";
import { assignFallbacks, deleteHint, handOffHints, hintDiskKey, loadHints, storeHint } from "./hints.ts";
import { isQuorum, isSameVersion, newest } from "./quorum.ts";
import { planRepairs } from "./read-repair.ts";
import {
  Batch,
  loadMaxCounter,
  loadRow,
  type ReplicaContext,
  rowDiskKey,
  storeIfNewer,
  type Timer,
  toRow,
} from "./storage.ts";
import { endGracePeriod, purgeIfReplicated, startGracePeriod } from "./tombstones.ts";
import { rowToWriteBack } from "./write-back.ts";

interface Operation {
  readonly opId: string;
  readonly request: Request;
  /** The newest row that each responder has returned, or has been sent. */
  readonly responses: Map<NodeId, Row | null>;
  /** The row to write, or null during the read phase. */
  row: Row | null;
  /** Whether a crash could still make this node issue the row's version again. */
  isCounterUnsynced: boolean;
  readonly ackedBy: Set<NodeId>;
  hasReplied: boolean;
}

function listResponses(op: Operation): ReadResponse[] {
  return [...op.responses].map(([node, row]) => ({ node, row }));
}

export class Replica implements Node<Message, Timer> {
  readonly #config: ReplicaConfig;
  /** The nodes that count toward R and W. */
  readonly #voters: readonly NodeId[];
  readonly #batch = new Batch();
  readonly #operations = new Map<string, Operation>();
  #incarnation = 0;
  #opCount = 0;

  constructor(config: ReplicaConfig) {
    const { replicas, fallbacks, sloppy } = config;
    this.#config = config;
    this.#voters = sloppy ? [...replicas, ...fallbacks] : replicas;
  }

  onStart(ctx: ReplicaContext): void {
    this.#incarnation = (ctx.disk.get<number>("incarnation") ?? 0) + 1;
    ctx.disk.set("incarnation", this.#incarnation);
    ctx.disk.sync();
    scheduleAntiEntropy(ctx, this.#config);
    handOffHints(ctx, this.#config);
  }

  onMessage(ctx: ReplicaContext, from: NodeId, message: Message): void {
    switch (message.type) {
      case "Put":
      case "Delete":
      case "Get":
        return this.#onRequest(ctx, message);
      case "ReplicaRead":
        return this.#onReplicaRead(ctx, from, message);
      case "ReplicaReadReply":
        return this.#onReadReply(ctx, from, message);
      case "ReplicaWrite":
        return this.#onReplicaWrite(ctx, from, message);
      case "ReplicaWriteAck":
        deleteHint(ctx, this.#batch, from, message.key, message.version);
        return this.#onAck(ctx, from, message.key, message.version);
      case "PurgeTombstone":
        return startGracePeriod(ctx, this.#config, message);
      case "Hint":
        return storeHint(ctx, this.#batch, this.#config, from, message);
      case "HintAck":
        return this.#onAck(ctx, from, message.key, message.version);
      case "MerkleHashes":
        return onMerkleHashes(ctx, this.#batch, from, message);
      case "MerkleRows":
        return onMerkleRows(ctx, this.#batch, from, message);
      default:
        // Replies go to the application, never to a node.
        message satisfies Reply;
    }
  }

  onTimer(ctx: ReplicaContext, timer: Timer): void {
    switch (timer.type) {
      case "Sync":
        return this.#sync(ctx);
      case "Retry":
        return this.#onRetry(ctx, timer.opId);
      case "Timeout":
        return this.#onTimeout(ctx, timer.opId);
      case "GraceExpired":
        return endGracePeriod(ctx, this.#batch, timer.key, timer.version);
      case "Handoff":
        return handOffHints(ctx, this.#config);
      case "AntiEntropy":
        return startAntiEntropyRound(ctx, this.#config);
    }
  }

  /** Syncs the batch, and starts the waiting writes that haven't timed out. */
  #sync(ctx: ReplicaContext): void {
    this.#batch.sync(ctx);
    for (const op of this.#operations.values()) {
      if (!op.isCounterUnsynced) continue;
      op.isCounterUnsynced = false;
      this.#sendPhase(ctx, op);
    }
  }

  #onReplicaRead(ctx: ReplicaContext, from: NodeId, { opId, key }: ReplicaRead): void {
    const hints = this.#config.sloppy ? loadHints(ctx).filter((hint) => hint.key === key) : [];
    const row = newest([loadRow(ctx, key), ...hints.map(toRow)]);
    const diskKeys = [rowDiskKey(key), ...hints.map((hint) => hintDiskKey(hint.intendedReplica, key))];
    const reply = { type: "ReplicaReadReply", opId, key, row } as const;
    this.#batch.sendWhenDurable(ctx, diskKeys, from, reply);
  }

  #onReplicaWrite(ctx: ReplicaContext, from: NodeId, write: ReplicaWrite): void {
    const { key, version } = write;
    const ack = { type: "ReplicaWriteAck", key, version } as const;
    storeIfNewer(ctx, this.#batch, write);
    // Even if this write stored nothing, its ack relies on the key's row.
    this.#batch.sendWhenDurable(ctx, [rowDiskKey(key)], from, ack);
  }

  #onRequest(ctx: ReplicaContext, request: Request): void {
    const opId = `${this.#incarnation}.${++this.#opCount}`;
    const op: Operation = {
      opId,
      request,
      responses: new Map(),
      row: null,
      isCounterUnsynced: false,
      ackedBy: new Set(),
      hasReplied: false,
    };
    this.#operations.set(opId, op);
    ctx.setTimer({ type: "Timeout", opId }, this.#config.timeoutMs);
    this.#sendPhase(ctx, op);
  }

  /** Sends the current phase's request to the replicas that owe an answer. */
  #sendPhase(ctx: ReplicaContext, op: Operation): void {
    const { opId, request, row } = op;
    for (const to of this.#config.replicas) {
      if ((row ? op.ackedBy : op.responses).has(to)) continue;
      if (row) ctx.send(to, { type: "ReplicaWrite", ...row });
      else ctx.send(to, { type: "ReplicaRead", opId, key: request.key });
    }
    ctx.setTimer({ type: "Retry", opId }, this.#config.retryMs);
  }

  #onReadReply(ctx: ReplicaContext, from: NodeId, reply: ReplicaReadReply): void {
    const op = this.#operations.get(reply.opId);
    if (!op || !this.#voters.includes(from)) return;
    op.responses.set(from, newest([op.responses.get(from) ?? null, reply.row]));
    const { request } = op;
    if (request.type === "Get" && op.hasReplied) return this.#repair(ctx, op);
    if (op.row || op.responses.size < this.#config.r) return;

    const found = newest([...op.responses.values()]);
    if (request.type !== "Get") {
      const value = request.type === "Put" ? request.value : null;
      return this.#chooseVersion(ctx, op, found, value);
    }
    if (this.#config.writeBack) op.row = rowToWriteBack(listResponses(op), this.#config.w);
    // A write-back issues no version, so it has no sync to wait for.
    if (op.row) this.#sendPhase(ctx, op);
    else this.#answerGet(ctx, op, found);
  }

  /** Gives a write its row. The next sync starts the write phase. */
  #chooseVersion(ctx: ReplicaContext, op: Operation, found: Row | null, value: string | null): void {
    const counter = Math.max(loadMaxCounter(ctx), found?.version.counter ?? 0) + 1;
    this.#batch.write(ctx, { counter });
    const version = { counter, node: ctx.self };
    op.row = { key: op.request.key, version, value };
    op.isCounterUnsynced = true;
  }

  #answerGet(ctx: ReplicaContext, op: Operation, row: Row | null): void {
    op.hasReplied = true;
    ctx.send(app, {
      type: "ReadReply",
      id: op.request.id,
      outcome: "ok",
      value: row?.value ?? null,
      version: row?.version ?? null,
    });
    if (!this.#config.readRepair) return this.#forget(ctx, op);
    ctx.cancelTimer({ type: "Retry", opId: op.opId });
    this.#repair(ctx, op);
  }

  #repair(ctx: ReplicaContext, op: Operation): void {
    for (const { to, row } of planRepairs(listResponses(op))) {
      if (!this.#config.replicas.includes(to)) continue;
      ctx.send(to, { type: "ReplicaWrite", ...row });
      op.responses.set(to, row);
    }
  }

  #onAck(ctx: ReplicaContext, from: NodeId, key: string, version: Version): void {
    for (const op of this.#operations.values()) {
      const { row } = op;
      if (row?.key !== key || !isSameVersion(row.version, version)) continue;
      op.ackedBy.add(from);
      if (!isQuorum([...op.ackedBy], this.#voters, this.#config.w)) continue;
      if (op.request.type !== "Get") this.#onWriteQuorum(ctx, op, row);
      else if (!op.hasReplied) this.#answerGet(ctx, op, row);
    }
  }

  /** Runs at the W-th ack of a Put or a Delete, and at each later one. */
  #onWriteQuorum(ctx: ReplicaContext, op: Operation, row: Row): void {
    const { id, type } = op.request;
    const { version } = row;
    if (!op.hasReplied) ctx.send(app, { type: "WriteReply", id, outcome: "ok", version });
    op.hasReplied = true;

    const { replicas, fallbacks } = this.#config;
    if (type === "Delete") purgeIfReplicated(ctx, this.#config, row, [...op.ackedBy]);
    const needsEveryAck = type === "Delete" || fallbacks.length > 0;
    if (!needsEveryAck || replicas.every((node) => op.ackedBy.has(node))) this.#forget(ctx, op);
  }

  #onRetry(ctx: ReplicaContext, opId: string): void {
    const op = this.#operations.get(opId);
    if (!op) return;
    // The sync will send the row, and restart this timer.
    if (op.isCounterUnsynced) return;
    this.#sendPhase(ctx, op);
    this.#turnToFallbacks(ctx, op);
  }

  #turnToFallbacks(ctx: ReplicaContext, op: Operation): void {
    const { replicas, fallbacks, sloppy } = this.#config;
    const { opId, request, row } = op;
    const answered = [...(row ? op.ackedBy : op.responses.keys())];
    const assignments = assignFallbacks(replicas, answered, fallbacks);
    for (const { fallback, intendedReplica } of assignments) {
      if (row && request.type === "Put") ctx.send(fallback, { type: "Hint", ...row, intendedReplica });
      else if (!row && sloppy) ctx.send(fallback, { type: "ReplicaRead", opId, key: request.key });
    }
  }

  #onTimeout(ctx: ReplicaContext, opId: string): void {
    const op = this.#operations.get(opId);
    if (!op) return;
    this.#forget(ctx, op);
    if (op.hasReplied) return;
    const { id, type } = op.request;
    const reply: Reply =
      type === "Get"
        ? { type: "ReadReply", id, outcome: "fail", value: null, version: null }
        : { type: "WriteReply", id, outcome: "unknown", version: null };
    ctx.send(app, reply);
  }

  #forget(ctx: ReplicaContext, { opId }: Operation): void {
    this.#operations.delete(opId);
    ctx.cancelTimer({ type: "Retry", opId });
    ctx.cancelTimer({ type: "Timeout", opId });
  }
}

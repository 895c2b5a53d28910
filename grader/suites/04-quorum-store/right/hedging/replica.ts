import { app, type Node, type NodeId } from "#lib/sim";
import type { Message, ReplicaConfig, Request, Row, Version } from "#protocol/04-quorum-store";
import { onMerkleHashes, onMerkleRows, scheduleAntiEntropy, startAntiEntropyRound } from "./anti-entropy.ts";
import { assignFallbacks, deleteHint, handOffHints, newestHint, storeHint } from "./hints.ts";
import { isNewer, isQuorum, isSameVersion, newest } from "./quorum.ts";
import { planRepairs } from "./read-repair.ts";
import { loadMaxCounter, loadRow, type ReplicaContext, storeIfNewer, type Timer } from "./storage.ts";
import { endGracePeriod, purgeIfReplicated, startGracePeriod } from "./tombstones.ts";

/** An operation as an explicit state machine, in plain data. */
interface Operation {
  readonly id: string;
  readonly request: Request;
  state: "reading" | "writing" | "replied";
  responses: { node: NodeId; row: Row | null }[];
  ackedBy: NodeId[];
  /** The replicas contacted in the current state. */
  contacted: NodeId[];
  row: Row | null;
}

/**
 * An alternative design that contacts a bare quorum, starting with itself, and the remaining replicas only on
 * a retry. It messages itself like any other replica.
 */
export class Replica implements Node<Message, Timer> {
  config: ReplicaConfig;
  operations: { [opId: string]: Operation } = {};

  constructor(config: ReplicaConfig) {
    this.config = config;
  }

  onStart(ctx: ReplicaContext): void {
    if (this.config.antiEntropyMs !== null) scheduleAntiEntropy(ctx, this.config);
    if (this.config.fallbacks.length > 0) handOffHints(ctx, this.config);
  }

  onMessage(ctx: ReplicaContext, from: NodeId, message: Message): void {
    if (message.type === "Put" || message.type === "Get" || message.type === "Delete")
      this.onRequest(ctx, message);
    if (message.type === "ReplicaRead") {
      const { key } = message;
      const hinted = this.config.sloppy ? newestHint(ctx, key) : null;
      ctx.send(from, {
        type: "ReplicaReadReply",
        opId: message.opId,
        key,
        row: newest([loadRow(ctx, key), hinted]),
      });
    }
    if (message.type === "ReplicaReadReply") this.onReadReply(ctx, from, message.opId, message.row);
    if (message.type === "ReplicaWrite") {
      storeIfNewer(ctx, message);
      ctx.send(from, { type: "ReplicaWriteAck", key: message.key, version: message.version });
    }
    if (message.type === "ReplicaWriteAck" && this.config.fallbacks.length > 0) {
      deleteHint(ctx, from, message.key, message.version);
    }
    if (message.type === "ReplicaWriteAck" || message.type === "HintAck") {
      for (const operation of Object.values(this.operations))
        this.onAck(ctx, operation, from, message.key, message.version);
    }
    if (message.type === "PurgeTombstone") startGracePeriod(ctx, this.config, message);
    if (message.type === "Hint") storeHint(ctx, this.config, from, message);
    if (message.type === "MerkleHashes") onMerkleHashes(ctx, from, message);
    if (message.type === "MerkleRows") onMerkleRows(ctx, from, message);
  }

  onTimer(ctx: ReplicaContext, timer: Timer): void {
    if (timer.type === "Retry") this.retry(ctx, timer.opId);
    if (timer.type === "Timeout") this.onTimeout(ctx, timer.opId);
    if (timer.type === "GraceExpired") endGracePeriod(ctx, timer.key, timer.version);
    if (timer.type === "Handoff") handOffHints(ctx, this.config);
    if (timer.type === "AntiEntropy") startAntiEntropyRound(ctx, this.config);
  }

  onRequest(ctx: ReplicaContext, request: Request): void {
    const opId = `${ctx.random.int(2 ** 48)}`;
    const operation: Operation = {
      id: opId,
      request,
      state: "reading",
      responses: [],
      ackedBy: [],
      contacted: [],
      row: null,
    };
    this.operations[opId] = operation;
    ctx.setTimer({ type: "Timeout", opId: opId }, this.config.timeoutMs);
    this.send(ctx, operation, this.config.r);
  }

  /** Returns the first `count` replicas in ring order, starting from this node. */
  nearestReplicas(ctx: ReplicaContext, count: number): NodeId[] {
    const { replicas } = this.config;
    const start = Math.max(0, replicas.indexOf(ctx.self));
    return [...replicas.slice(start), ...replicas.slice(0, start)].slice(0, count);
  }

  send(ctx: ReplicaContext, operation: Operation, count: number): void {
    ctx.setTimer({ type: "Retry", opId: operation.id }, this.config.retryMs);
    for (const to of this.nearestReplicas(ctx, count)) {
      if (!operation.contacted.includes(to)) operation.contacted.push(to);
      if (operation.row && !operation.ackedBy.includes(to))
        ctx.send(to, { type: "ReplicaWrite", ...operation.row });
      if (!operation.row && !operation.responses.some((response) => response.node === to)) {
        ctx.send(to, { type: "ReplicaRead", opId: operation.id, key: operation.request.key });
      }
    }
  }

  retry(ctx: ReplicaContext, opId: string): void {
    const operation = this.operations[opId];
    const needsAllReplicas =
      operation?.request.type === "Delete" ||
      (operation?.request.type === "Put" && this.config.fallbacks.length > 0);
    if (!operation || (operation.state === "replied" && !needsAllReplicas)) return;
    const { replicas, fallbacks, sloppy } = this.config;
    // A replica that was never contacted isn't unresponsive, so it needs no fallback node.
    const uncontacted = replicas.filter((node) => !operation.contacted.includes(node));
    this.send(ctx, operation, replicas.length);
    const excluded = [
      ...uncontacted,
      ...(operation.row ? operation.ackedBy : operation.responses.map((response) => response.node)),
    ];
    for (const { fallback, intendedReplica } of assignFallbacks(replicas, excluded, fallbacks)) {
      if (operation.row) ctx.send(fallback, { type: "Hint", ...operation.row, intendedReplica });
      else if (sloppy) ctx.send(fallback, { type: "ReplicaRead", opId: opId, key: operation.request.key });
    }
  }

  members(): readonly NodeId[] {
    const { replicas, fallbacks, sloppy } = this.config;
    return sloppy ? replicas.concat(fallbacks) : replicas;
  }

  onReadReply(ctx: ReplicaContext, from: NodeId, opId: string, row: Row | null): void {
    const operation = this.operations[opId];
    if (!operation || operation.state === "writing") return;
    if (operation.responses.some((response) => response.node === from)) return;
    operation.responses = [...operation.responses, { node: from, row }];
    if (operation.state === "replied") return this.repair(ctx, operation);
    const nodes = operation.responses.map((response) => response.node);
    if (!isQuorum(nodes, this.members(), this.config.r)) return;
    const latest = newest(operation.responses.map((response) => response.row));
    const { request } = operation;
    if (request.type !== "Get") {
      const counter = Math.max(loadMaxCounter(ctx), latest?.version.counter ?? 0) + 1;
      ctx.disk.set({ counter });
      ctx.disk.sync();
      const value = request.type === "Put" ? request.value : null;
      operation.row = { key: request.key, version: { counter, node: ctx.self }, value };
    } else if (this.config.writeBack) operation.row = latest;
    if (!operation.row) return this.replyToRead(ctx, operation, latest);
    operation.state = "writing";
    operation.contacted = [];
    this.send(ctx, operation, this.config.w);
  }

  replyToRead(ctx: ReplicaContext, operation: Operation, row: Row | null): void {
    operation.state = "replied";
    const { id } = operation.request;
    const [value, version] = row ? [row.value, row.version] : [null, null];
    ctx.send(app, { type: "ReadReply", id, outcome: "ok", value, version });
    this.repair(ctx, operation);
  }

  repair(ctx: ReplicaContext, operation: Operation): void {
    if (!this.config.readRepair || operation.request.type !== "Get") return;
    for (const { to, row } of planRepairs(
      operation.responses.filter((response) => this.config.replicas.includes(response.node)),
    )) {
      ctx.send(to, { type: "ReplicaWrite", ...row });
      operation.responses = operation.responses.map((response) =>
        response.node === to ? { node: to, row } : response,
      );
    }
  }

  onAck(ctx: ReplicaContext, operation: Operation, from: NodeId, key: string, version: Version): void {
    const { row, request } = operation;
    if (!row || row.key !== key || !isSameVersion(row.version, version) || isNewer(row.version, version))
      return;
    if (!operation.ackedBy.includes(from)) operation.ackedBy.push(from);
    if (operation.state === "writing" && isQuorum(operation.ackedBy, this.members(), this.config.w)) {
      if (request.type === "Get") this.replyToRead(ctx, operation, row);
      else {
        operation.state = "replied";
        ctx.send(app, { type: "WriteReply", id: request.id, outcome: "ok", version });
      }
    }
    if (request.type === "Delete") purgeIfReplicated(ctx, this.config, row, operation.ackedBy);
  }

  onTimeout(ctx: ReplicaContext, opId: string): void {
    const operation = this.operations[opId];
    delete this.operations[opId];
    if (!operation || operation.state === "replied") return;
    const { id, type } = operation.request;
    if (type === "Get") {
      ctx.send(app, { type: "ReadReply", id, outcome: "fail", value: null, version: null });
    } else ctx.send(app, { type: "WriteReply", id, outcome: "unknown", version: null });
  }
}

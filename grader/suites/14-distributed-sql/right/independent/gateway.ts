import { app, type Context, type Json, type Node, type NodeId } from "#lib/sim";
import { parse, type SqlRow, type Statement } from "#lib/sql";
import type {
  Command,
  GatewayConfig,
  GatewayMessage,
  Intent,
  Key,
  ReplyMessage,
  Timestamp,
  TimestampReply,
} from "#protocol/14-distributed-sql";
import { execute, keysOf } from "./statements.ts";
import { mayAbort } from "./wound-wait.ts";

type Phase = "getStartTs" | "read" | "prewrite" | "getCommitTs" | "commitPrimary" | "commitSecondaries";

/** One attempt to run a transaction. A retry replaces it with a new object. */
interface Attempt {
  readonly requestId: string;
  readonly statements: readonly Statement[];
  priorityTs: Timestamp | undefined;
  phase: Phase;
  timestampRequestId: string | undefined;
  startTs: Timestamp | undefined;
  commitTs: Timestamp;
  pending: Set<Key>;
  readonly reads: { [key: Key]: SqlRow | null };
  readonly writes: { [key: Key]: SqlRow };
  readonly results: Json[];
  primary: Key;
  readonly blocked: Map<Key, { readonly holder: Intent; readonly fromMs: number }>;
}

type GatewayContext = Context<GatewayMessage, string>;

export class Gateway implements Node<GatewayMessage, string> {
  readonly #config: GatewayConfig;
  readonly #active = new Map<string, Attempt>();
  #timestampRequestCount = 0;

  constructor(config: GatewayConfig) {
    this.#config = config;
  }

  onMessage(ctx: GatewayContext, _from: NodeId, message: GatewayMessage): void {
    switch (message.type) {
      case "Execute":
        return this.#startAttempt(ctx, message.requestId, parse(message.sql), undefined);
      case "TimestampReply":
        return this.#onTimestamp(ctx, message);
      case "Committed":
      case "Aborted":
        this.#resolveLocks(ctx, message);
        return this.#onReply(ctx, message);
      case "Value":
      case "Prewritten":
      case "Locked":
      case "WriteConflict":
        return this.#onReply(ctx, message);
    }
  }

  onTimer(ctx: GatewayContext, requestId: string): void {
    const attempt = this.#active.get(requestId);
    if (attempt) this.#sendPending(ctx, attempt);
  }

  #startAttempt(
    ctx: GatewayContext,
    requestId: string,
    statements: readonly Statement[],
    priorityTs: Timestamp | undefined,
  ): void {
    const attempt: Attempt = {
      requestId,
      statements,
      priorityTs,
      phase: "getStartTs",
      timestampRequestId: undefined,
      startTs: undefined,
      commitTs: 0,
      pending: new Set(),
      reads: {},
      writes: {},
      results: [],
      primary: "",
      blocked: new Map(),
    };
    this.#active.set(requestId, attempt);
    this.#enterPhase(ctx, attempt, "getStartTs", []);
  }

  #enterPhase(ctx: GatewayContext, attempt: Attempt, phase: Phase, keys: readonly Key[]): void {
    attempt.phase = phase;
    attempt.pending = new Set(keys);
    attempt.blocked.clear();
    attempt.timestampRequestId =
      phase === "getStartTs" || phase === "getCommitTs"
        ? `${attempt.requestId}#${++this.#timestampRequestCount}`
        : undefined;
    this.#sendPending(ctx, attempt);
  }

  #sendPending(ctx: GatewayContext, attempt: Attempt): void {
    if (attempt.timestampRequestId !== undefined)
      ctx.send(this.#config.oracle, { type: "GetTimestamp", requestId: attempt.timestampRequestId });
    for (const key of attempt.pending) this.#send(ctx, commandFor(attempt, key));
    ctx.setTimer(attempt.requestId, this.#config.retryMs);
  }

  #send(ctx: GatewayContext, command: Command): void {
    const [, shard] = this.#config.shards.findLast(([from]) => from <= command.key)!;
    ctx.send(shard, command);
  }

  #close(ctx: GatewayContext, attempt: Attempt): void {
    this.#active.delete(attempt.requestId);
    ctx.cancelTimer(attempt.requestId);
  }

  #onTimestamp(ctx: GatewayContext, { requestId, ts }: TimestampReply): void {
    const attempt = [...this.#active.values()].find(
      ({ timestampRequestId }) => timestampRequestId === requestId,
    );
    if (!attempt) return;
    if (attempt.phase === "getCommitTs") {
      attempt.commitTs = ts;
      return this.#enterPhase(ctx, attempt, "commitPrimary", [attempt.primary]);
    }
    attempt.startTs = ts;
    attempt.priorityTs ??= ts;
    this.#read(ctx, attempt);
  }

  #read(ctx: GatewayContext, attempt: Attempt): void {
    const missing = attempt.statements
      .flatMap((statement) => keysOf(statement, attempt.reads))
      .filter((key) => !(key in attempt.reads));
    if (missing.length > 0) return this.#enterPhase(ctx, attempt, "read", missing);
    for (const statement of attempt.statements) {
      const { result, writes } = execute(statement, { ...attempt.reads, ...attempt.writes });
      attempt.results.push(result);
      Object.assign(attempt.writes, writes);
    }
    const written = Object.keys(attempt.writes).sort();
    if (written.length === 0) {
      this.#acknowledge(ctx, attempt);
      return this.#close(ctx, attempt);
    }
    attempt.primary = written.at(-1)!;
    this.#enterPhase(ctx, attempt, "prewrite", Object.keys(attempt.reads));
  }

  #acknowledge(ctx: GatewayContext, { requestId, results }: Attempt): void {
    ctx.send(app, { type: "Executed", requestId, results });
  }

  #onReply(ctx: GatewayContext, reply: ReplyMessage): void {
    const attempt = [...this.#active.values()].find(({ startTs }) => startTs === reply.startTs);
    if (!attempt) return;
    const { key, type } = reply;
    if (type === "WriteConflict" && attempt.phase.startsWith("commit")) return;
    if (type === "Aborted" || (type === "WriteConflict" && attempt.pending.has(key)))
      return this.#retry(ctx, attempt);
    if (!attempt.pending.has(key)) return;
    if (type === "Locked") {
      if (attempt.phase === "read" || attempt.phase === "prewrite")
        this.#onLocked(ctx, attempt, key, reply.intent);
      return;
    }
    if (
      type !==
      (attempt.phase === "read" ? "Value" : attempt.phase === "prewrite" ? "Prewritten" : "Committed")
    )
      return;
    if (type === "Value") attempt.reads[key] = reply.row;
    attempt.pending.delete(key);
    attempt.blocked.delete(key);
    if (attempt.pending.size > 0) return;
    if (attempt.phase === "read") return this.#read(ctx, attempt);
    if (attempt.phase === "prewrite") return this.#enterPhase(ctx, attempt, "getCommitTs", []);
    if (attempt.phase === "commitSecondaries") return this.#close(ctx, attempt);
    this.#acknowledge(ctx, attempt);
    const secondaries = Object.keys(attempt.reads).filter((other) => other !== attempt.primary);
    if (secondaries.length > 0) this.#enterPhase(ctx, attempt, "commitSecondaries", secondaries);
    else this.#close(ctx, attempt);
  }

  #retry(ctx: GatewayContext, attempt: Attempt): void {
    for (const key of Object.keys(attempt.reads))
      this.#send(ctx, { type: "Rollback", startTs: attempt.startTs!, key });
    this.#startAttempt(ctx, attempt.requestId, attempt.statements, attempt.priorityTs);
  }

  #onLocked(ctx: GatewayContext, attempt: Attempt, key: Key, holder: Intent): void {
    if (attempt.blocked.get(key)?.holder.startTs !== holder.startTs)
      attempt.blocked.set(key, { holder, fromMs: ctx.now });
    const waitedMs = ctx.now - attempt.blocked.get(key)!.fromMs;
    if (mayAbort(attempt.priorityTs!, holder, waitedMs, this.#config.lockTtlMs)) {
      this.#send(ctx, { type: "Rollback", startTs: holder.startTs, key: holder.primary });
    }
  }

  #resolveLocks(
    ctx: GatewayContext,
    outcome: ReplyMessage & { readonly type: "Committed" | "Aborted" },
  ): void {
    const { startTs } = outcome;
    for (const attempt of this.#active.values()) {
      for (const [key, { holder }] of attempt.blocked) {
        if (holder.startTs !== startTs || holder.primary !== outcome.key) continue;
        attempt.blocked.delete(key);
        if (key !== outcome.key) {
          this.#send(
            ctx,
            outcome.type === "Committed"
              ? { type: "Commit", startTs, key, commitTs: outcome.commitTs }
              : { type: "Rollback", startTs, key },
          );
        }
        this.#send(ctx, commandFor(attempt, key));
      }
    }
  }
}

function commandFor(attempt: Attempt, key: Key): Command {
  const startTs = attempt.startTs!;
  if (attempt.phase === "read") return { type: "Get", startTs, key };
  if (attempt.phase !== "prewrite") return { type: "Commit", startTs, key, commitTs: attempt.commitTs };
  return {
    type: "Prewrite",
    startTs,
    key,
    priorityTs: attempt.priorityTs!,
    primary: attempt.primary,
    row: attempt.writes[key] ?? null,
  };
}

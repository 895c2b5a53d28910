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
} from "#protocol/14-distributed-sql";
import { execute, keysOf } from "./statements.ts";
import { mayAbort } from "./wound-wait.ts";

type Ctx = Context<GatewayMessage, "tick">;

/** A message that has no answer yet, and what to do with the answer. It's sent again until that says that it's done. */
interface Call {
  readonly to: NodeId;
  readonly message: GatewayMessage;
  readonly owner: Job | undefined;
  answered(ctx: Ctx, answer: GatewayMessage): boolean;
}

interface Job {
  readonly requestId: string;
  readonly statements: readonly Statement[];
  tries: number;
  priorityTs: Timestamp;
}

type Rows = { readonly [key: Key]: SqlRow | null };

/** Each message carries on with what comes next: there is no list of phases. All open messages share one timer. */
export class Gateway implements Node<GatewayMessage, "tick"> {
  readonly config: GatewayConfig;
  readonly calls = new Map<string, Call>();
  /** Since when a transaction of ours has waited for another one at a row. */
  readonly waits = new Map<string, number>();

  constructor(config: GatewayConfig) {
    this.config = config;
  }

  onMessage(ctx: Ctx, _from: NodeId, message: GatewayMessage): void {
    if (message.type === "Execute") {
      return this.begin(ctx, {
        requestId: message.requestId,
        statements: parse(message.sql),
        tries: 0,
        priorityTs: 0,
      });
    }
    if (message.type === "TimestampReply") return this.take(ctx, [`time ${message.requestId}`], message);
    const { startTs, key } = message as ReplyMessage;
    const kinds = {
      Value: ["Get"],
      Prewritten: ["Prewrite"],
      WriteConflict: ["Prewrite"],
      Locked: ["Get", "Prewrite"],
    };
    const kind = kinds[message.type as keyof typeof kinds] ?? ["Commit", "Rollback", "Prewrite"];
    this.take(
      ctx,
      kind.map((it) => `${it} ${startTs} ${key}`),
      message,
    );
  }

  onTimer(ctx: Ctx): void {
    for (const { to, message } of this.calls.values()) ctx.send(to, message);
    if (this.calls.size > 0) ctx.setTimer("tick", this.config.retryMs);
  }

  take(ctx: Ctx, names: readonly string[], answer: GatewayMessage): void {
    for (const name of names) {
      const call = this.calls.get(name);
      if (!call) continue;
      this.calls.delete(name);
      if (!call.answered(ctx, answer) && !this.calls.has(name)) this.calls.set(name, call);
    }
  }

  call(ctx: Ctx, name: string, call: Call): void {
    if (this.calls.size === 0) ctx.setTimer("tick", this.config.retryMs);
    this.calls.set(name, call);
    ctx.send(call.to, call.message);
  }

  command(ctx: Ctx, owner: Job | undefined, command: Command, answered: Call["answered"]): void {
    const [, to] = this.config.shards.findLast(([from]) => from <= command.key) as readonly [Key, NodeId];
    this.call(ctx, `${command.type} ${command.startTs} ${command.key}`, {
      to,
      message: command,
      owner,
      answered,
    });
  }

  time(ctx: Ctx, owner: Job, then: (ctx: Ctx, ts: Timestamp) => void): void {
    const requestId = `${owner.requestId}#${++owner.tries}`;
    const answered = (inner: Ctx, answer: GatewayMessage) => {
      if (answer.type === "TimestampReply") then(inner, answer.ts);
      return true;
    };
    this.call(ctx, `time ${requestId}`, {
      to: this.config.oracle,
      message: { type: "GetTimestamp", requestId },
      owner,
      answered,
    });
  }

  begin(ctx: Ctx, job: Job): void {
    for (const [name, { owner }] of this.calls) if (owner === job) this.calls.delete(name);
    this.time(ctx, job, (inner, startTs) => {
      job.priorityTs ||= startTs;
      this.read(inner, job, startTs, {});
    });
  }

  read(ctx: Ctx, job: Job, startTs: Timestamp, rows: Rows): void {
    const keys = [...new Set(job.statements.flatMap((it) => keysOf(it, rows)))];
    const missing = keys.filter((key) => rows[key] === undefined);
    if (missing.length === 0) return this.write(ctx, job, startTs, rows, keys);
    const found: { [key: Key]: SqlRow | null } = { ...rows };
    let left = missing.length;
    for (const key of missing) {
      this.command(ctx, job, { type: "Get", startTs, key }, (inner, answer) => {
        if (answer.type === "Locked") return this.wait(inner, job, startTs, key, answer.intent);
        if (answer.type !== "Value") return false;
        found[key] = answer.row;
        if (--left === 0) this.read(inner, job, startTs, found);
        return true;
      });
    }
  }

  write(ctx: Ctx, job: Job, startTs: Timestamp, rows: Rows, keys: readonly Key[]): void {
    const writes: { [key: Key]: SqlRow } = {};
    const results: Json[] = [];
    for (const statement of job.statements) {
      const outcome = execute(statement, { ...rows, ...writes });
      Object.assign(writes, outcome.writes);
      results.push(outcome.result);
    }
    const [written] = Object.keys(writes);
    const tell = (inner: Ctx) => inner.send(app, { type: "Executed", requestId: job.requestId, results });
    if (written === undefined) return tell(ctx);
    let left = keys.length;
    for (const key of keys) {
      const intent = { startTs, priorityTs: job.priorityTs, primary: written, row: writes[key] ?? null };
      this.command(ctx, job, { type: "Prewrite", key, ...intent }, (inner, answer) => {
        if (answer.type === "Locked") return this.wait(inner, job, startTs, key, answer.intent);
        if (answer.type !== "Prewritten") {
          this.undo(inner, startTs, keys);
          this.begin(inner, job);
          return true;
        }
        if (--left === 0) this.commit(inner, job, startTs, written, keys, tell);
        return true;
      });
    }
  }

  undo(ctx: Ctx, startTs: Timestamp, keys: readonly Key[]): void {
    for (const key of keys) this.command(ctx, undefined, { type: "Rollback", startTs, key }, () => true);
  }

  commit(
    ctx: Ctx,
    job: Job,
    startTs: Timestamp,
    primary: Key,
    keys: readonly Key[],
    tell: (ctx: Ctx) => void,
  ): void {
    this.time(ctx, job, (inner, commitTs) => {
      this.command(inner, job, { type: "Commit", startTs, key: primary, commitTs }, (last, { type }) => {
        if (type === "Aborted") {
          this.undo(last, startTs, keys);
          this.begin(last, job);
        }
        if (type !== "Committed") return type === "Aborted";
        tell(last);
        for (const key of keys) {
          if (key !== primary)
            this.command(last, undefined, { type: "Commit", startTs, key, commitTs }, () => true);
        }
        return true;
      });
    });
  }

  /** Leaves the call open, so that it's sent again. If the other one has to end, its primary row is asked first, and then told on. */
  wait(ctx: Ctx, job: Job, startTs: Timestamp, key: Key, holder: Intent): false {
    const name = `${startTs} ${key} ${holder.startTs}`;
    const fromMs = this.waits.get(name) ?? ctx.now;
    this.waits.set(name, fromMs);
    if (!mayAbort(job.priorityTs, holder, ctx.now - fromMs, this.config.lockTtlMs)) return false;
    this.command(
      ctx,
      undefined,
      { type: "Rollback", startTs: holder.startTs, key: holder.primary },
      (inner, answer) => {
        if (answer.type !== "Committed" && answer.type !== "Aborted") return false;
        if (key === holder.primary) {
          this.again(inner, startTs, key);
          return true;
        }
        const end: Command =
          answer.type === "Committed"
            ? { type: "Commit", startTs: holder.startTs, key, commitTs: answer.commitTs }
            : { type: "Rollback", startTs: holder.startTs, key };
        this.command(inner, undefined, end, () => true);
        this.again(inner, startTs, key);
        return true;
      },
    );
    return false;
  }

  /** The row is free, and a younger transaction may want it, too. So there is no time to wait for the timer. */
  again(ctx: Ctx, startTs: Timestamp, key: Key): void {
    for (const type of ["Get", "Prewrite"]) {
      const call = this.calls.get(`${type} ${startTs} ${key}`);
      if (call) ctx.send(call.to, call.message);
    }
  }
}

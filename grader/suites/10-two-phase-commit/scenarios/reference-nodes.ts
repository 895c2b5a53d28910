import { app, type Context, type Json, type NodeId } from "#lib/sim";
import type {
  CoordinatorConfig,
  ParticipantConfig,
  TransactionId,
  Work,
  WorkResult,
} from "#protocol/10-two-phase-commit";
import type { Message } from "./invariants.ts";

/*
 * A minimal coordinator and participant, for a single transaction and without locks. Each of the learner's classes is
 * model checked against these, so that a bug in one class doesn't fail the tests of the other.
 */

type ReferenceContext = Context<Message, string>;

/** Coordinates one transaction with presumed abort. */
export class ReferenceCoordinator {
  readonly config: CoordinatorConfig;
  requestId = "";
  work: { readonly [id: NodeId]: Json } = {};
  results: { [id: NodeId]: Json } = {};
  isUndecided = false;
  unacknowledged: readonly NodeId[] = [];

  constructor(config: CoordinatorConfig) {
    this.config = config;
  }

  onStart(ctx: ReferenceContext): void {
    this.unacknowledged = ctx.disk.get<NodeId[]>("commit") ?? [];
    this.sendCommits(ctx);
  }

  onMessage(ctx: ReferenceContext, from: NodeId, message: Message): void {
    switch (message.type) {
      case "Submit":
        this.requestId = message.requestId;
        this.work = message.work;
        this.isUndecided = true;
        for (const [to, work] of Object.entries(message.work)) {
          ctx.send(to, {
            type: "Prepare",
            id: "c-1",
            work: work as never,
            participants: Object.keys(message.work),
          });
        }
        ctx.setTimer("voteTimeout", this.config.voteTimeoutMs);
        return;
      case "Vote":
        if (this.isUndecided) this.onVote(ctx, from, message.yes, message.result as Json);
        return;
      case "Ack":
        return this.onAck(ctx, from);
      case "Inquire":
        if (!this.isUndecided)
          ctx.send(from, { type: this.unacknowledged.length > 0 ? "Commit" : "Abort", id: message.id });
        return;
    }
  }

  onTimer(ctx: ReferenceContext, timer: string): void {
    if (timer === "retransmit") this.sendCommits(ctx);
    else if (this.isUndecided) this.abort(ctx);
  }

  onVote(ctx: ReferenceContext, from: NodeId, yes: boolean, result: Json): void {
    if (!yes) return this.abort(ctx);
    this.results = Object.fromEntries(
      Object.entries({ ...this.results, [from]: result }).sort(([a], [b]) => (a < b ? -1 : 1)),
    );
    if (Object.keys(this.results).length < Object.keys(this.work).length) return;
    this.isUndecided = false;
    ctx.cancelTimer("voteTimeout");
    this.unacknowledged = Object.keys(this.work);
    ctx.disk.set("commit", this.unacknowledged);
    ctx.disk.sync();
    const reply = {
      type: "SubmitResult",
      requestId: this.requestId,
      id: "c-1",
      results: this.results,
    } as const;
    ctx.send(app, { ...reply, outcome: "commit" });
    this.sendCommits(ctx);
  }

  abort(ctx: ReferenceContext): void {
    this.isUndecided = false;
    ctx.cancelTimer("voteTimeout");
    for (const to of Object.keys(this.work)) ctx.send(to, { type: "Abort", id: "c-1" });
    ctx.send(app, {
      type: "SubmitResult",
      requestId: this.requestId,
      id: "c-1",
      outcome: "abort",
      results: null,
    });
  }

  sendCommits(ctx: ReferenceContext): void {
    for (const to of this.unacknowledged) ctx.send(to, { type: "Commit", id: "c-1" });
    if (this.unacknowledged.length > 0) ctx.setTimer("retransmit", this.config.retryMs);
  }

  onAck(ctx: ReferenceContext, from: NodeId): void {
    if (!this.unacknowledged.includes(from)) return;
    this.unacknowledged = this.unacknowledged.filter((id) => id !== from);
    if (this.unacknowledged.length > 0) return;
    ctx.disk.delete("commit");
    ctx.cancelTimer("retransmit");
  }
}

interface TransactionRecord {
  readonly state: "prepared" | "commit" | "abort";
  readonly coordinator: NodeId;
}

/** Votes yes unless the work debits 500 or more. */
export class ReferenceParticipant {
  readonly config: ParticipantConfig;

  constructor(config: ParticipantConfig) {
    this.config = config;
  }

  onStart(ctx: ReferenceContext): void {
    for (const id of ctx.disk.keys()) this.scheduleInquiry(ctx, id);
  }

  onMessage(ctx: ReferenceContext, from: NodeId, message: Message): void {
    if (message.type === "Prepare") this.vote(ctx, from, message.id, message.work as Work);
    if (message.type === "Commit" || message.type === "Abort") {
      this.finish(ctx, message.id, message.type === "Commit" ? "commit" : "abort");
      if (message.type === "Commit") ctx.send(from, { id: message.id, type: "Ack" });
    }
  }

  onTimer(ctx: ReferenceContext, id: string): void {
    const record = ctx.disk.get<TransactionRecord>(id);
    if (record === undefined || record.state !== "prepared") return;
    ctx.send(record.coordinator, { type: "Inquire", id });
    this.scheduleInquiry(ctx, id);
  }

  vote(ctx: ReferenceContext, from: NodeId, id: TransactionId, work: Work): void {
    const state = ctx.disk.get<TransactionRecord>(id)?.state;
    if (state === "commit") return;
    const canPrepare = work.every((action) => action.op === "read" || action.amount > -500);
    const yes = state === "prepared" || (state === undefined && canPrepare);
    if (yes && !state) {
      ctx.disk.set(id, { state: "prepared", coordinator: from });
      ctx.disk.sync();
      this.scheduleInquiry(ctx, id);
    }
    const result: WorkResult = work.map(({ account }) => ({ account, balance: 100, ref: null }));
    ctx.send(from, { type: "Vote", id, yes, result: yes ? result : null });
  }

  finish(ctx: ReferenceContext, id: TransactionId, state: "commit" | "abort"): void {
    const record = ctx.disk.get<TransactionRecord>(id);
    if (record === undefined || record.state !== "prepared") return;
    ctx.disk.set(id, { ...record, state });
    if (state === "commit") ctx.disk.sync();
    ctx.cancelTimer(id);
    ctx.send(app, { type: "Decided", id, outcome: state });
  }

  scheduleInquiry(ctx: ReferenceContext, id: TransactionId): void {
    const { retryMs } = this.config;
    if (ctx.disk.get<TransactionRecord>(id)?.state === "prepared") ctx.setTimer(id, retryMs);
  }
}

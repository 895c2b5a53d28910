import { app, type Context, type Json, type Node, type NodeId } from "#lib/sim";
import type { CoordinatorConfig, CoordinatorMessage, TransactionId } from "#protocol/10-two-phase-commit";

type NodeContext = Context<CoordinatorMessage, "tick" | VoteTimeout>;

/** The timer that ends the wait for a transaction's votes. */
interface VoteTimeout {
  readonly voteTimeout: TransactionId;
}

interface UndecidedTransaction {
  readonly id: TransactionId;
  readonly requestId: string;
  readonly work: { readonly [id: NodeId]: Json };
  results: [NodeId, Json][];
}

interface Commits {
  readonly [id: TransactionId]: readonly NodeId[];
}

const batch = 50;

/**
 * Reserves IDs in batches, stores all commit records under one key, and retransmits everything, including Prepares,
 * on one timer. An inquiry about an undecided transaction aborts it.
 */
export class Coordinator implements Node<CoordinatorMessage, "tick" | VoteTimeout> {
  readonly #config: CoordinatorConfig;
  #undecided: UndecidedTransaction[] = [];
  #waiting: Commits = {};
  #next = 0;
  #reserved = 0;

  constructor(config: CoordinatorConfig) {
    this.#config = config;
  }

  onStart(ctx: NodeContext): void {
    this.#next = ctx.disk.get<number>("reserved") ?? 0;
    this.#reserved = this.#next;
    this.#waiting = ctx.disk.get<Commits>("commits") ?? {};
    this.#tick(ctx);
  }

  onMessage(ctx: NodeContext, from: NodeId, message: CoordinatorMessage): void {
    if (message.type === "Submit") this.#begin(ctx, message.requestId, message.work);
    if (!("id" in message)) return;
    const { id } = message;
    const open = this.#undecided.find((participant) => participant.id === id);
    const commit = this.#waiting[id];
    switch (message.type) {
      case "Vote":
        if (open && message.yes) this.#onYesVote(ctx, open, from, message.result);
        else if (open) this.#abort(ctx, open, from);
        else if (!commit && message.yes) ctx.send(from, { type: "Abort", id });
        return;
      case "Inquire":
        if (open) this.#abort(ctx, open);
        else ctx.send(from, { type: commit ? "Commit" : "Abort", id });
        return;
      case "Ack":
        if (commit)
          this.#recordAck(
            ctx,
            id,
            commit.filter((other) => other !== from),
          );
        return;
    }
  }

  onTimer(ctx: NodeContext, timer: "tick" | VoteTimeout): void {
    if (timer === "tick") {
      for (const open of this.#undecided) this.#sendPrepares(ctx, open);
      return this.#tick(ctx);
    }
    const open = this.#undecided.find(({ id }) => id === timer.voteTimeout);
    if (open) this.#abort(ctx, open);
  }

  #tick(ctx: NodeContext): void {
    for (const [id, waiting] of Object.entries(this.#waiting)) {
      for (const to of waiting) ctx.send(to, { type: "Commit", id });
    }
    ctx.setTimer("tick", this.#config.retryMs);
  }

  #begin(ctx: NodeContext, requestId: string, work: { readonly [id: NodeId]: Json }): void {
    if (this.#next === this.#reserved) {
      this.#reserved += batch;
      ctx.disk.set("reserved", this.#reserved);
      ctx.disk.sync();
    }
    const id = `${ctx.self}#${this.#next++}`;
    const open: UndecidedTransaction = { id, requestId, work, results: [] };
    this.#undecided = [...this.#undecided, open];
    this.#sendPrepares(ctx, open);
    ctx.setTimer({ voteTimeout: id }, this.#config.voteTimeoutMs);
  }

  /** Sends Prepare to the participants that haven't voted. */
  #sendPrepares(ctx: NodeContext, { id, work, results }: UndecidedTransaction): void {
    const participants = Object.keys(work);
    for (const to of participants) {
      if (results.some(([voter]) => voter === to)) continue;
      ctx.send(to, { type: "Prepare", id, work: work[to]!, participants });
    }
  }

  #onYesVote(ctx: NodeContext, open: UndecidedTransaction, from: NodeId, result: Json): void {
    const others = open.results.filter(([voter]) => voter !== from);
    open.results = [...others, [from, result] as [NodeId, Json]].sort(([a], [b]) => (a < b ? -1 : 1));
    const participants = Object.keys(open.work);
    if (!participants.every((id) => open.results.some(([voter]) => voter === id))) return;
    const { id, requestId } = open;
    this.#undecided = this.#undecided.filter((participant) => participant.id !== id);
    this.#waiting = { ...this.#waiting, [id]: participants };
    ctx.disk.set("commits", this.#waiting);
    ctx.disk.sync();
    for (const to of participants) ctx.send(to, { type: "Commit", id });
    const results = Object.fromEntries(open.results.filter(([voter]) => participants.includes(voter)));
    ctx.send(app, { type: "SubmitResult", requestId, id, outcome: "commit", results });
  }

  #abort(ctx: NodeContext, { id, requestId, work }: UndecidedTransaction, noVoter?: NodeId): void {
    this.#undecided = this.#undecided.filter((participant) => participant.id !== id);
    ctx.send(app, { type: "SubmitResult", requestId, id, outcome: "abort", results: null });
    for (const to of Object.keys(work)) if (to !== noVoter) ctx.send(to, { type: "Abort", id });
  }

  /** Updates the record without syncing. If a crash undoes that, the participant just acknowledges again. */
  #recordAck(ctx: NodeContext, id: TransactionId, left: readonly NodeId[]): void {
    const { [id]: _, ...others } = this.#waiting;
    this.#waiting = left.length > 0 ? { ...others, [id]: left } : others;
    ctx.disk.set("commits", this.#waiting);
  }
}

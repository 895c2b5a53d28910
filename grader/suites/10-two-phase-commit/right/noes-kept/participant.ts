import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type {
  Account,
  Action,
  Outcome,
  ParticipantConfig,
  ParticipantMessage,
  Prepare,
  Result,
  TransactionId,
} from "#protocol/10-two-phase-commit";

type Ctx = Context<ParticipantMessage, "ask">;

/** What p1 has said of a transaction, and what it was told. Without a vote it has refused. */
interface Memo {
  readonly asker: NodeId;
  readonly all: readonly NodeId[];
  readonly actions: readonly Action[];
  readonly vote: Result | null;
  readonly outcome?: Outcome;
}

/**
 * Once no, always no: a refusal is kept, and made safe when another participant asks. An abort that it is told stays in memory, and
 * after a crash it asks again. One timer asks about all that is in doubt. Only the coordinator gets an Ack.
 */
export class Participant implements Node<ParticipantMessage, "ask"> {
  readonly #config: ParticipantConfig;
  readonly #memos = new Map<TransactionId, Memo>();

  constructor(config: ParticipantConfig) {
    this.#config = config;
  }

  onStart(ctx: Ctx): void {
    if (ctx.disk.get("opened") === undefined) {
      const opening = Object.entries(this.#config.accounts);
      const cells = opening.map(([name, balance]) => [`of ${name}`, { balance, ref: null }]);
      ctx.disk.set({ ...Object.fromEntries(cells), opened: true });
      ctx.disk.sync();
    }
    for (const cell of ctx.disk.keys("memo ")) this.#memos.set(cell.slice(5), ctx.disk.get<Memo>(cell)!);
    if (this.#doubts().length > 0) ctx.setTimer("ask", this.#config.retryMs);
  }

  onMessage(ctx: Ctx, from: NodeId, message: ParticipantMessage): void {
    const { id } = message;
    const memo = this.#memos.get(id);
    const isOpen = memo?.vote && !memo.outcome;
    switch (message.type) {
      case "Prepare":
        return this.#answer(ctx, from, message);
      case "Commit":
        if (isOpen) this.#book(ctx, id, memo);
        if (memo) ctx.send(memo.asker, { type: "Ack", id });
        return;
      case "Abort":
        if (!isOpen) return;
        this.#memos.set(id, { ...memo, outcome: "abort" });
        return ctx.send(app, { type: "Decided", id, outcome: "abort" });
      case "Inquire":
        if (!this.#config.asksOthers || isOpen) return;
        if (memo?.outcome === "commit") return ctx.send(from, { type: "Commit", id });
        this.#keep(ctx, id, memo ?? { asker: from, all: [], actions: [], vote: null });
        ctx.disk.sync();
        return ctx.send(from, { type: "Abort", id });
    }
  }

  onTimer(ctx: Ctx): void {
    for (const [id, { asker, all }] of this.#doubts()) {
      const others = this.#config.asksOthers ? all.filter((other) => other !== ctx.self) : [];
      for (const to of [...others, asker]) ctx.send(to, { type: "Inquire", id });
    }
    if (this.#doubts().length > 0) ctx.setTimer("ask", this.#config.retryMs);
  }

  #doubts(): [TransactionId, Memo][] {
    return [...this.#memos].filter(([, { vote, outcome }]) => vote && !outcome);
  }

  #answer(
    ctx: Ctx,
    asker: NodeId,
    { id, work: actions, participants: all }: Prepare<readonly Action[]>,
  ): void {
    if (!this.#memos.has(id)) {
      const isFirst = this.#doubts().length === 0;
      const vote = this.#find(ctx, actions);
      this.#keep(ctx, id, { asker, all, actions, vote });
      if (vote) ctx.disk.sync();
      if (vote && isFirst) ctx.setTimer("ask", this.#config.retryMs);
    }
    const { vote, outcome } = this.#memos.get(id)!;
    const result = outcome ? null : vote;
    ctx.send(asker, { type: "Vote", id, yes: result !== null, result });
  }

  #find(ctx: Ctx, actions: readonly Action[]): Result | null {
    const busy = new Set(this.#doubts().flatMap(([, memo]) => memo.actions.map(({ account }) => account)));
    const found = actions.flatMap((action) => {
      const account = ctx.disk.get<Account>(`of ${action.account}`);
      const isEnough = account && (action.op === "read" || account.balance >= -action.amount);
      return isEnough && !busy.has(action.account) ? [{ account: action.account, ...account }] : [];
    });
    return found.length === actions.length ? found : null;
  }

  #book(ctx: Ctx, id: TransactionId, memo: Memo): void {
    const cells: { [cell: string]: unknown } = {};
    for (const [i, action] of memo.actions.entries()) {
      if (action.op === "add")
        cells[`of ${action.account}`] = { balance: memo.vote![i]!.balance + action.amount, ref: action.ref };
    }
    this.#keep(ctx, id, { ...memo, outcome: "commit" }, cells);
    ctx.disk.sync();
    ctx.send(app, { type: "Decided", id, outcome: "commit" });
  }

  #keep(ctx: Ctx, id: TransactionId, memo: Memo, cells: { readonly [cell: string]: unknown } = {}): void {
    this.#memos.set(id, memo);
    ctx.disk.set({ ...cells, [`memo ${id}`]: memo });
  }
}

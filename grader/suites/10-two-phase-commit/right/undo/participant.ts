import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type {
  Account,
  Outcome,
  ParticipantConfig,
  ParticipantMessage,
  Prepare,
  Result,
  TransactionId,
  Work,
} from "#protocol/10-two-phase-commit";

type Ctx = Context<ParticipantMessage, TransactionId>;
type Accounts = readonly (readonly [name: string, account: Account])[];

interface Doubt {
  /** The coordinator, and others if they answer. */
  readonly asked: readonly NodeId[];
  readonly found: Result;
}

/** Undo, not redo: a yes writes the new balances at once, and keeps the old ones for an abort. Nobody is shown either of them. */
export class Participant implements Node<ParticipantMessage, TransactionId> {
  readonly #config: ParticipantConfig;
  readonly #accounts: Map<string, Account>;
  readonly #doubts = new Map<TransactionId, Doubt>();
  readonly #ended = new Map<TransactionId, Outcome>();
  /** An abort is not safe yet. What is written over its accounts must not survive without it. */
  #hasUnsafeAbort = false;

  constructor(config: ParticipantConfig) {
    this.#config = config;
    const opening = Object.entries(config.accounts).map(
      ([name, balance]) => [name, { balance, ref: null }] as const,
    );
    this.#accounts = new Map(opening);
  }

  onStart(ctx: Ctx): void {
    for (const cell of ctx.disk.keys("=")) this.#accounts.set(cell.slice(1), ctx.disk.get<Account>(cell)!);
    for (const cell of ctx.disk.keys("!")) this.#ended.set(cell.slice(1), ctx.disk.get<Outcome>(cell)!);
    for (const cell of ctx.disk.keys("?")) {
      this.#doubts.set(cell.slice(1), ctx.disk.get<Doubt>(cell)!);
      ctx.setTimer(cell.slice(1), this.#config.retryMs);
    }
  }

  onMessage(ctx: Ctx, from: NodeId, message: ParticipantMessage): void {
    const { id, type } = message;
    if (type === "Prepare") this.#vote(ctx, from, message);
    if (type === "Commit") {
      this.#end(ctx, id, "commit", []);
      ctx.send(from, { type: "Ack", id });
    }
    if (type === "Abort") {
      const found = this.#doubts.get(id)?.found ?? [];
      const old = found.map(({ account, balance, ref }) => [account, { balance, ref }] as const);
      this.#end(ctx, id, "abort", old);
    }
    if (type !== "Inquire" || !this.#config.asksOthers || this.#doubts.has(id)) return;
    if (!this.#ended.has(id)) {
      this.#ended.set(id, "abort");
      this.#write(ctx, [], { [`!${id}`]: "abort" });
    }
    ctx.disk.sync();
    ctx.send(from, { type: this.#ended.get(id) === "commit" ? "Commit" : "Abort", id });
  }

  onTimer(ctx: Ctx, id: TransactionId): void {
    const doubt = this.#doubts.get(id);
    if (!doubt) return;
    for (const to of doubt.asked) ctx.send(to, { type: "Inquire", id });
    ctx.setTimer(id, this.#config.retryMs);
  }

  #vote(ctx: Ctx, from: NodeId, { id, work, participants }: Prepare<Work>): void {
    const held = [...this.#doubts.values()].flatMap(({ found }) => found.map(({ account }) => account));
    const isPossible = work.every((action) => {
      const { balance = -1 } = this.#accounts.get(action.account) ?? {};
      const taken = action.op === "add" ? -action.amount : 0;
      return balance >= Math.max(0, taken) && !held.includes(action.account);
    });
    if (!this.#doubts.has(id) && !this.#ended.has(id) && isPossible) {
      if (this.#hasUnsafeAbort) ctx.disk.sync();
      this.#hasUnsafeAbort = false;
      const found = work.map(({ account }) => ({ account, ...this.#accounts.get(account)! }));
      const others = this.#config.asksOthers ? participants.filter((other) => other !== ctx.self) : [];
      const changed = work.flatMap((action) => {
        if (action.op === "read") return [];
        const balance = this.#accounts.get(action.account)!.balance + action.amount;
        return [[action.account, { balance, ref: action.ref }] as const];
      });
      this.#doubts.set(id, { asked: [from, ...others], found });
      this.#write(ctx, changed, { [`?${id}`]: this.#doubts.get(id) });
      ctx.disk.sync();
      ctx.setTimer(id, this.#config.retryMs);
    }
    const result = this.#doubts.get(id)?.found ?? null;
    ctx.send(from, { type: "Vote", id, yes: result !== null, result });
  }

  #end(ctx: Ctx, id: TransactionId, outcome: Outcome, accounts: Accounts): void {
    if (!this.#doubts.delete(id)) return;
    this.#ended.set(id, outcome);
    this.#write(ctx, accounts, { [`?${id}`]: undefined, [`!${id}`]: outcome });
    if (outcome === "commit") ctx.disk.sync();
    this.#hasUnsafeAbort = outcome === "abort";
    ctx.cancelTimer(id);
    ctx.send(app, { type: "Decided", id, outcome });
  }

  #write(ctx: Ctx, accounts: Accounts, notes: { readonly [cell: string]: unknown }): void {
    for (const [name, account] of accounts) this.#accounts.set(name, account);
    ctx.disk.set({
      ...Object.fromEntries(accounts.map(([name, account]) => [`=${name}`, account])),
      ...notes,
    });
  }
}

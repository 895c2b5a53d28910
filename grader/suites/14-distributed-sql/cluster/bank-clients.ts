import type { RegisterStep } from "#lib/check";
import type { History, Operation } from "#lib/history";
import type { Random } from "#lib/random";
import type { Application, Context, Json, SimEvent } from "#lib/sim";
import { parse, type SqlRow } from "#lib/sql";
import { formatValue } from "#lib/trace";
import type { Executed, GatewayMessage } from "#protocol/14-distributed-sql";

type Steps = readonly RegisterStep[];
export type BankHistory = History<Steps, Steps>;
type Wake = { readonly wake: "next"; readonly teller: number };
type TellerContext = Context<GatewayMessage, Wake>;

export interface TellerPlan {
  readonly name: string;
  /** The transaction that the teller wants next, as SQL, or undefined if it wants no more. `ref` is a name for what it writes. */
  next(index: number, ref: string, random: Random): string | undefined;
  /** The longest pause before each transaction. */
  readonly thinkMs: number;
  /** The shortest one; 1 ms unless told. */
  readonly pauseMs?: number;
  /** The first transaction isn't sent before. */
  readonly fromMs?: number;
  /** Its first transaction is sent when this other teller has heard of a commit. */
  readonly after?: string;
}

interface Teller extends TellerPlan {
  readonly random: Random;
  asks(index: number): boolean;
  index: number;
  isDone: boolean;
  open:
    | { readonly operation: Operation<Steps, Steps>; readonly requestId: string; readonly sql: string }
    | undefined;
}

export interface TellersOptions {
  readonly plans: readonly TellerPlan[];
  readonly history: BankHistory;
  /** The accounts, and the money in all of them together. */
  readonly ids: readonly string[];
  readonly total: number;
  random(name: string): Random;
  asks(name: string, index: number): boolean;
}

/** The tellers beside one gateway. Each has one transaction open at a time, and speaks SQL. */
export class Tellers implements Application<GatewayMessage, Wake> {
  committedCount = 0;
  /** The first audit that found too much or too little. */
  wrongTotal: string | undefined;
  readonly #options: TellersOptions;
  readonly #tellers: readonly Teller[];
  #isUp = true;

  constructor(options: TellersOptions) {
    this.#options = options;
    this.#tellers = options.plans.map((plan) => ({
      ...plan,
      random: options.random(plan.name),
      asks: (index) => options.asks(plan.name, index),
      index: 0,
      isDone: false,
      open: undefined,
    }));
  }

  /** What still has no answer, or undefined if all tellers are through. */
  get missing(): string | undefined {
    const teller = this.#tellers.find(({ isDone }) => !isDone);
    if (!teller) return undefined;
    const { name, open } = teller;
    if (!open) return `${name} hasn't finished its transactions.`;
    return `${name} has been waiting since ${open.operation.invokedMs} ms for this transaction to commit: ${open.sql}`;
  }

  /** What happens to the gateway: while it's down, there is no use in asking. */
  onEvent({ kind }: SimEvent): void {
    if (kind === "crash" || kind === "restart") this.#isUp = kind === "restart";
  }

  onStart(ctx: TellerContext): void {
    for (const [i, { fromMs = 0 }] of this.#tellers.entries()) this.#think(ctx, i, fromMs);
  }

  /** A transaction that was open may have been committed, or not. */
  onCrash(ctx: TellerContext): void {
    for (const [i, teller] of this.#tellers.entries()) {
      if (!teller.open) continue;
      this.#options.history.complete(teller.open.operation, "info", ctx.now);
      teller.open = undefined;
      this.#think(ctx, i);
    }
  }

  onTimer(ctx: TellerContext, { teller: i }: Wake): void {
    const teller = this.#tellers[i]!;
    if (!this.#isUp) return this.#think(ctx, i, 50);
    if (this.#isTooEarly(teller)) return this.#think(ctx, i, 10);
    const index = teller.index++;
    const requestId = `${teller.name}.${index + 1}`;
    const sql = teller.next(index, requestId, teller.random);
    teller.isDone = sql === undefined;
    if (sql === undefined) return;
    if (!teller.asks(index)) return this.#think(ctx, i);
    const operation = this.#options.history.invoke(teller.name, this.#stepsOf(sql), ctx.now);
    teller.open = { operation, requestId, sql };
    ctx.send(ctx.self, { type: "Execute", requestId, sql });
  }

  onMessage(ctx: TellerContext, _from: unknown, message: GatewayMessage): void {
    if (message.type !== "Executed") return;
    const i = this.#tellers.findIndex(({ open }) => open?.requestId === message.requestId);
    const teller = this.#tellers[i];
    if (!teller?.open) return;
    const { operation, sql } = teller.open;
    this.#options.history.complete(operation, "ok", ctx.now, this.#answeredSteps(sql, message));
    this.#checkTotal(sql, message);
    this.committedCount++;
    teller.open = undefined;
    this.#think(ctx, i);
  }

  #isTooEarly({ after }: Teller): boolean {
    const { operations } = this.#options.history;
    return after !== undefined && !operations.some((it) => it.process === after && it.outcome === "ok");
  }

  #think(ctx: TellerContext, i: number, atLeastMs = this.#tellers[i]?.pauseMs ?? 1): void {
    const { thinkMs, random } = this.#tellers[i]!;
    ctx.setTimer({ wake: "next", teller: i }, atLeastMs + random.int(thinkMs + 1));
  }

  /** What a transaction reads and writes, for the checker: of each account, the name of the last change. */
  #stepsOf(sql: string): Steps {
    return parse(sql).flatMap((statement): Steps => {
      if (statement.type === "Select" && statement.sum === undefined) {
        const ids = statement.id === undefined ? this.#options.ids : [statement.id];
        return ids.map((key) => ({ type: "read", key }));
      }
      if (statement.type !== "Update") return [];
      const ref = statement.set.find(({ column }) => column === "ref");
      return ref && "to" in ref ? [{ type: "write", key: statement.id, value: ref.to }] : [];
    });
  }

  #answeredSteps(sql: string, { results }: Executed): Steps {
    const rows = parse(sql).flatMap(({ type, ...it }, i) => {
      return type === "Select" && !("sum" in it) ? (results[i] as unknown as readonly SqlRow[]) : [];
    });
    const refOf = (key: string): Json => rows.find(({ id }) => id === key)?.ref ?? null;
    return this.#stepsOf(sql).map((it) => (it.type === "read" ? { ...it, value: refOf(it.key) } : it));
  }

  #checkTotal(sql: string, { requestId, results }: Executed): void {
    const { total } = this.#options;
    parse(sql).forEach((statement, i) => {
      if (statement.type !== "Select" || statement.sum !== "balance" || results[i] === total) return;
      const rows = results.find((it) => Array.isArray(it)) as readonly SqlRow[] | undefined;
      const all = rows?.map(({ id, balance }) => `${id} = ${formatValue(balance)}`).join(", ");
      this.wrongTotal ??= `Audit ${requestId} counted ${formatValue(results[i])}${all ? ` (${all})` : ""}, but the bank should hold ${total}.`;
    });
  }
}

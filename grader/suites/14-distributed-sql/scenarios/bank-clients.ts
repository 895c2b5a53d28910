import type { RegisterStep } from "#lib/check";
import type { History, Operation } from "#lib/history";
import type { Random } from "#lib/random";
import type { Application, Context, Json, SimEvent, Violation } from "#lib/sim";
import { parse, type SqlRow } from "#lib/sql";
import { formatValue } from "#lib/trace";
import type { Executed, GatewayMessage, InteractiveOptions, Timestamp } from "#protocol/14-distributed-sql";
import { InteractiveSession } from "./interactive-session.ts";

type Steps = readonly RegisterStep[];
export type BankHistory = History<Steps, Steps>;
type Wake = { readonly wake: "next"; readonly client: number };
type ClientContext = Context<GatewayMessage, Wake>;

export interface ClientPlan {
  readonly name: string;
  /**
   * Returns the SQL of the client's next transaction, or undefined when it has finished. `ref` is a unique
   * tag for the transaction's writes, which lets the checker tell whose write a read saw.
   */
  next(index: number, ref: string, random: Random): string | undefined;
  /** The maximum random think time before each transaction, on top of `pauseMs`. */
  readonly thinkMs: number;
  /** The minimum pause between transactions. Defaults to 1 ms. */
  readonly pauseMs?: number;
  /** The earliest time at which the client starts. */
  readonly fromMs?: number;
  /** The name of another client, which must have a commit acknowledged before this one starts. */
  readonly after?: string;
  /** If set, the client runs its transactions interactively, at this level, and moves on if one fails. */
  readonly isolation?: InteractiveOptions["isolation"];
}

interface BankClient extends ClientPlan {
  readonly random: Random;
  shouldIssue(index: number): boolean;
  index: number;
  isDone: boolean;
  /** The steps of the pending transaction, if it is interactive. */
  session?: InteractiveSession;
  /** The priority of the last transaction, if it failed. The next one stands in for its retry. */
  priorityTs?: Timestamp | undefined;
  pending:
    | { readonly operation: Operation<Steps, Steps>; readonly requestId: string; readonly sql: string }
    | undefined;
}

export interface BankClientsOptions {
  readonly plans: readonly ClientPlan[];
  readonly history: BankHistory;
  /** The account IDs, and the sum of their balances. */
  readonly ids: readonly string[];
  readonly total: number;
  random(name: string): Random;
  shouldIssue(name: string, index: number): boolean;
}

/** The SQL clients of one gateway. Each runs one transaction at a time, and records it in the history. */
export class BankClients implements Application<GatewayMessage, Wake> {
  committedCount = 0;
  /** Describes the first audit that found the wrong total, if any. */
  auditFailure: Violation | undefined;
  readonly #options: BankClientsOptions;
  readonly #clients: readonly BankClient[];
  #isUp = true;

  constructor(options: BankClientsOptions) {
    this.#options = options;
    this.#clients = options.plans.map((plan) => ({
      ...plan,
      random: options.random(plan.name),
      shouldIssue: (index) => options.shouldIssue(plan.name, index),
      index: 0,
      isDone: false,
      pending: undefined,
    }));
  }

  /** Describes a client that hasn't finished, or is undefined if they all have. */
  get unfinished(): Violation | undefined {
    const client = this.#clients.find(({ isDone }) => !isDone);
    if (!client) return undefined;
    const { name, pending } = client;
    if (!pending) return `${name} hasn't finished its transactions.`;
    return {
      text: `${name} has been waiting since ${pending.operation.invokedMs} ms for this transaction to commit: ${pending.sql}`,
      operations: [pending.operation.id],
    };
  }

  /** Tracks the gateway's crashes and restarts, so that clients send nothing while it is down. */
  onEvent({ kind }: SimEvent): void {
    if (kind === "crash" || kind === "restart") this.#isUp = kind === "restart";
  }

  onStart(ctx: ClientContext): void {
    for (const [i, { fromMs = 0 }] of this.#clients.entries()) this.#scheduleNext(ctx, i, fromMs);
  }

  /** Records each pending transaction's outcome as unknown, since it may or may not have committed. */
  onCrash(ctx: ClientContext): void {
    for (const [i, client] of this.#clients.entries()) {
      if (!client.pending) continue;
      this.#options.history.complete(client.pending.operation, "info", ctx.now);
      client.pending = undefined;
      this.#scheduleNext(ctx, i);
    }
  }

  onTimer(ctx: ClientContext, { client: i }: Wake): void {
    const client = this.#clients[i]!;
    if (!this.#isUp) return this.#scheduleNext(ctx, i, 50);
    if (this.#isWaitingForOther(client)) return this.#scheduleNext(ctx, i, 10);
    const index = client.index++;
    const requestId = `${client.name}.${index + 1}`;
    const sql = client.next(index, requestId, client.random);
    client.isDone = sql === undefined;
    if (sql === undefined) return;
    if (!client.shouldIssue(index)) return this.#scheduleNext(ctx, i);
    const operation = this.#options.history.invoke(client.name, this.#toSteps(sql), ctx.now);
    client.pending = { operation, requestId, sql };
    if (client.isolation)
      client.session = new InteractiveSession(requestId, sql, client.isolation, client.priorityTs);
    ctx.send(ctx.self, client.session?.request ?? { type: "Execute", requestId, sql });
  }

  onMessage(ctx: ClientContext, _from: unknown, message: GatewayMessage): void {
    if (message.type !== "Executed" && message.type !== "SerializationFailure") return;
    const i = this.#clients.findIndex(
      ({ pending, session }) => pending && (session?.request ?? pending).requestId === message.requestId,
    );
    const client = this.#clients[i];
    if (!client?.pending) return;
    const { session } = client;
    const { operation, requestId, sql } = client.pending;
    if (message.type === "Executed") {
      session?.onExecuted(message);
      if (session?.request) return ctx.send(ctx.self, session.request);
      const reply = { ...message, requestId, results: session?.results ?? message.results };
      this.#options.history.complete(operation, "ok", ctx.now, this.#toCompletedSteps(sql, reply));
      this.#checkTotal(sql, reply);
      this.committedCount++;
      client.priorityTs = undefined;
    } else {
      // A gateway must retry other requests, so this one stays pending and violates invariant 7.
      if (!session) return;
      this.#options.history.complete(operation, "fail", ctx.now);
      client.priorityTs = session.priorityTs;
    }
    client.pending = undefined;
    this.#scheduleNext(ctx, i);
  }

  #isWaitingForOther({ after }: BankClient): boolean {
    const { operations } = this.#options.history;
    return (
      after !== undefined && !operations.some(({ process, outcome }) => process === after && outcome === "ok")
    );
  }

  #scheduleNext(ctx: ClientContext, i: number, minDelayMs = this.#clients[i]?.pauseMs ?? 1): void {
    const { thinkMs, random } = this.#clients[i]!;
    ctx.setTimer({ wake: "next", client: i }, minDelayMs + random.int(thinkMs + 1));
  }

  /** Translates a transaction for the checker, which treats each account's `ref` column as a register. */
  #toSteps(sql: string): Steps {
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

  #toCompletedSteps(sql: string, { results }: Executed): Steps {
    const rows = parse(sql).flatMap(({ type, ...fields }, i) => {
      return type === "Select" && !("sum" in fields) ? (results[i] as unknown as readonly SqlRow[]) : [];
    });
    const readRef = (key: string): Json => rows.find(({ id }) => id === key)?.ref ?? null;
    return this.#toSteps(sql).map((step) =>
      step.type === "read" ? { ...step, value: readRef(step.key) } : step,
    );
  }

  #checkTotal(sql: string, { requestId, results }: Executed): void {
    const { total } = this.#options;
    parse(sql).forEach((statement, i) => {
      if (statement.type !== "Select" || statement.sum !== "balance" || results[i] === total) return;
      const rows = results.find((result) => Array.isArray(result)) as readonly SqlRow[] | undefined;
      const breakdown = rows?.map(({ id, balance }) => `${id} = ${formatValue(balance)}`).join(", ");
      this.auditFailure ??= {
        text:
          `audit ${requestId} counted ${formatValue(results[i])}${breakdown ? ` (${breakdown})` : ""}, ` +
          `but the bank should hold ${total}.`,
        about: [requestId],
      };
    });
  }
}

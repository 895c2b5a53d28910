import type { RegisterStep } from "#lib/check";
import type { History, Operation } from "#lib/history";
import type { Random } from "#lib/random";
import type { Application, Context, Json, NodeId, Violation } from "#lib/sim";
import type { Action, Placement, Posting, ReadResult, SubmitResult } from "#protocol/10-two-phase-commit";
import type { Message } from "./invariants.ts";

/** A client's request: a transfer, or an audit of some or all of the accounts. */
export type BankRequest = { readonly postings: readonly Posting[] } | { readonly audit: readonly string[] };

export interface ClientPlan {
  readonly name: string;
  /** Returns the request at `index`, or undefined if there are no more. */
  next(index: number, random: Random): BankRequest | undefined;
  /** The maximum pause before a request. */
  readonly thinkMs: number;
  /** The earliest time for a request. */
  readonly fromMs?: number;
  /** Whether to stop at the first commit, as the final audit does. */
  readonly retriesUntilCommit?: boolean;
  shouldIssue(index: number): boolean;
  readonly random: Random;
}

export type RegisterSteps = readonly RegisterStep[];
export type BankHistory = History<RegisterSteps, RegisterSteps>;

/** An account's state as a committed transaction read it, with the amount that the transaction added. */
export interface Observation extends ReadResult {
  readonly operation: Operation<RegisterSteps, RegisterSteps>;
  readonly amount: number;
  /** The `ref` of the transaction's `add`, or undefined if it only read the account. */
  readonly writeRef: string | undefined;
}

type ClientTimer = { readonly kind: "next" | "timeout"; readonly client: number; readonly index: number };

interface PendingRequest {
  readonly operation: Operation<RegisterSteps, RegisterSteps>;
  readonly request: BankRequest;
  readonly ref: string;
}

/** The application of one coordinator: a set of clients, each with at most one request in flight. */
export class BankClients implements Application<Message, ClientTimer> {
  readonly observations: Observation[] = [];
  committed = 0;
  /** A description of the first full audit with a wrong total. */
  wrongTotal: Violation | undefined;
  /** A description of the first commit whose results were incomplete. */
  missingResult: string | undefined;
  readonly #plans: readonly ClientPlan[];
  readonly #placement: Placement;
  readonly #total: number;
  readonly #history: BankHistory;
  readonly #index: number[];
  readonly #pendingRequests = new Map<number, PendingRequest>();
  readonly #done = new Set<number>();

  constructor(plans: readonly ClientPlan[], placement: Placement, total: number, history: BankHistory) {
    this.#plans = plans;
    this.#placement = placement;
    this.#total = total;
    this.#history = history;
    this.#index = plans.map(() => 0);
  }

  /** Describes the first client that hasn't finished, if there is one. */
  describeUnfinished(): string | undefined {
    const i = this.#plans.findIndex((_, client) => !this.#done.has(client));
    const plan = this.#plans[i];
    if (!plan) return undefined;
    if (!plan.retriesUntilCommit) return `${plan.name} never got through all of its transactions.`;
    const attempts = this.#index[i] as number;
    return `after the faults stopped, the final audit never committed (attempts: ${attempts}).`;
  }

  onStart(ctx: Context<Message, ClientTimer>): void {
    for (let i = 0; i < this.#plans.length; i++) this.#scheduleNext(ctx, i);
  }

  /** A request that was in flight when the coordinator crashed may or may not have committed. */
  onCrash(ctx: Context<Message, ClientTimer>): void {
    for (const client of [...this.#pendingRequests.keys()]) this.#complete(ctx, client, "info");
  }

  onTimer(ctx: Context<Message, ClientTimer>, { kind, client, index }: ClientTimer): void {
    if (index !== this.#index[client]) return;
    if (kind === "timeout" && this.#pendingRequests.has(client)) return this.#complete(ctx, client, "info");
    if (kind === "next" && !this.#pendingRequests.has(client)) this.#submit(ctx, client);
  }

  onMessage(ctx: Context<Message, ClientTimer>, _from: NodeId, message: Message): void {
    if (message.type !== "SubmitResult") return;
    const found = [...this.#pendingRequests].find(([, { ref }]) => ref === message.requestId);
    if (!found) return;
    const [client, pending] = found;
    if (message.outcome === "abort") this.#complete(ctx, client, "fail");
    else this.#onCommit(ctx, client, pending, message);
  }

  #scheduleNext(ctx: Context<Message, ClientTimer>, client: number): void {
    const { thinkMs, fromMs = 0, random } = this.#plans[client] as ClientPlan;
    const pauseMs = Math.max(random.int(thinkMs + 1), fromMs - ctx.now);
    ctx.setTimer({ kind: "next", client, index: this.#index[client] as number }, pauseMs);
  }

  #submit(ctx: Context<Message, ClientTimer>, client: number): void {
    const plan = this.#plans[client] as ClientPlan;
    const index = this.#index[client] as number;
    const request = plan.next(index, plan.random);
    if (!request) {
      this.#done.add(client);
      return;
    }
    if (!plan.shouldIssue(index)) {
      this.#index[client] = index + 1;
      return this.#scheduleNext(ctx, client);
    }
    const ref = `${plan.name}.${index + 1}`;
    const operation = this.#history.invoke(plan.name, toSteps(request, ref), ctx.now);
    this.#pendingRequests.set(client, { operation, request, ref });
    ctx.send(ctx.self, { type: "Submit", requestId: ref, work: this.#splitWork(request, ref) });
    ctx.setTimer({ kind: "timeout", client, index }, 2_000);
  }

  #splitWork(request: BankRequest, ref: string): { [participant: NodeId]: Json } {
    const parts: { [id: NodeId]: Action[] } = {};
    for (const action of toActions(request, ref)) {
      const id = this.#placement[action.account] as NodeId;
      parts[id] = [...(parts[id] ?? []), action];
    }
    return parts as unknown as { [id: NodeId]: Json };
  }

  #onCommit(
    ctx: Context<Message, ClientTimer>,
    client: number,
    { operation, request, ref }: PendingRequest,
    submitResult: SubmitResult,
  ): void {
    const reads = Object.values(submitResult.results ?? {}).flatMap((result) =>
      Array.isArray(result) ? result : [],
    ) as ReadResult[];
    const postings = "postings" in request ? request.postings : [];
    for (const read of reads) {
      const posting = postings.find(({ account }) => account === read.account);
      this.observations.push({
        ...read,
        operation,
        amount: posting?.amount ?? 0,
        writeRef: posting ? ref : undefined,
      });
    }
    this.committed++;
    const missing = operation.input.find(({ key }) => !reads.some(({ account }) => account === key));
    if (missing) {
      this.missingResult ??= `${ref} committed, but its SubmitResult has no result for ${missing.key}.`;
    }
    const output = operation.input.map((step): RegisterStep => {
      if (step.type === "write") return step;
      return { ...step, value: reads.find(({ account }) => account === step.key)?.ref ?? null };
    });
    const isFullAudit = "audit" in request && request.audit.length === Object.keys(this.#placement).length;
    const total = reads.reduce((sum, { balance }) => sum + balance, 0);
    if (isFullAudit && total !== this.#total)
      this.wrongTotal ??= {
        text: describeWrongTotal(ref, reads, total, this.#total),
        about: this.#findUnexplained(reads),
        operations: [operation.id],
      };
    this.#complete(ctx, client, "ok", output);
  }

  /** Returns the first account whose balance doesn't follow from the transfers that are known to have committed, and its node. */
  #findUnexplained(reads: readonly ReadResult[]): string[] {
    const initialBalance = this.#total / Object.keys(this.#placement).length;
    const wrong = reads.filter(({ account, balance }) => {
      const own = this.observations.filter((other) => other.account === account);
      return balance !== own.reduce((sum, { amount }) => sum + amount, initialBalance);
    });
    // A transfer whose outcome no client learned may account for the difference.
    const unknown = this.#history.operations.filter(
      ({ outcome }) => outcome === "info" || outcome === "open",
    );
    const isCertain = ({ account }: ReadResult) =>
      !unknown.some(({ input }) => input.some(({ type, key }) => type === "write" && key === account));
    const read = wrong.find(isCertain) ?? wrong[0];
    return read ? [read.account, this.#placement[read.account] as NodeId] : [];
  }

  #complete(
    ctx: Context<Message, ClientTimer>,
    client: number,
    outcome: "ok" | "fail" | "info",
    output?: RegisterSteps,
  ): void {
    const { operation } = this.#pendingRequests.get(client) as PendingRequest;
    this.#pendingRequests.delete(client);
    this.#history.complete(operation, outcome, ctx.now, output);
    const plan = this.#plans[client] as ClientPlan;
    this.#index[client] = (this.#index[client] as number) + 1;
    if (plan.retriesUntilCommit && outcome === "ok") this.#done.add(client);
    else this.#scheduleNext(ctx, client);
  }
}

function toActions(request: BankRequest, ref: string): Action[] {
  if ("audit" in request) return request.audit.map((account) => ({ op: "read", account }));
  return request.postings.map(({ account, amount }) => ({ op: "add", account, amount, ref }));
}

/** Converts a request for the serializability checker, to which an `add` reads the old `ref` and writes its own. */
function toSteps(request: BankRequest, ref: string): RegisterSteps {
  return toActions(request, ref).flatMap(({ op, account: key }): RegisterStep[] =>
    op === "read"
      ? [{ type: "read", key }]
      : [
          { type: "read", key },
          { type: "write", key, value: ref },
        ],
  );
}

function describeWrongTotal(
  ref: string,
  reads: readonly ReadResult[],
  total: number,
  expected: number,
): string {
  const balances = reads.map(({ account, balance }) => `${account} = ${balance}`).join(", ");
  return `audit ${ref} counted ${total}, but the bank should hold ${expected}. It read ${balances}.`;
}

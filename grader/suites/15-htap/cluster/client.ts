import type { ScenarioContext } from "#lib/nemesis";
import type { Query } from "#lib/query";
import type { Random } from "#lib/random";
import type { Application, Context, NodeId, SimEvent } from "#lib/sim";
import type { QueryRequest, QueryResult, Rows, Select } from "#protocol/15-htap";
import { pickQuery } from "./accounts.ts";
import type { RowStoreLog } from "./row-store-log.ts";

interface Timer {
  readonly next: number;
}

type ClientRequest = QueryRequest | Select;
type ClientContext = Context<ClientRequest | QueryResult | Rows, Timer>;

interface PendingQuery {
  readonly query: Query;
  /** A result from an earlier position than this is stale. */
  readonly minPosition: number;
  /** Whether the request was a Select, which carries `minPosition` itself. */
  readonly isSelect: boolean;
}

export interface ClientPlan {
  readonly self: NodeId;
  readonly count: number;
  readonly log: RowStoreLog;
  /** Returns the highest position that the row store has acknowledged to a client. */
  getAckedPosition(): number;
  buildRequest(seq: number, query: Query, minPosition: number, random: Random): ClientRequest;
}

/** The OLAP workload. It keeps up to two queries in flight at its node, and checks the results. */
export class QueryClient implements Application<ClientRequest | QueryResult | Rows, Timer> {
  answeredCount = 0;
  /** Descriptions of the first incorrect, stale and duplicate result. */
  wrong: string | undefined;
  stale: string | undefined;
  duplicate: string | undefined;
  readonly #plan: ClientPlan;
  readonly #random: Random;
  readonly #shouldIssue: (index: number) => boolean;
  readonly #inFlight = new Map<number, PendingQuery>();
  #seq = 0;
  #isDown = false;

  constructor(plan: ClientPlan, { random, shouldIssue }: ScenarioContext) {
    this.#plan = plan;
    this.#random = random(plan.self);
    this.#shouldIssue = (index) => shouldIssue(plan.self, index);
  }

  /** Describes the first unfinished piece of work, or returns true if there is none. */
  findUnfinished(): true | string {
    const { self, count } = this.#plan;
    const [first] = this.#inFlight.keys();
    if (first !== undefined) return `${self}'s application never received a result for query ${first}.`;
    return this.#seq >= count || `${self}'s application has issued only ${this.#seq} of ${count} queries.`;
  }

  onStart(ctx: ClientContext): void {
    for (const next of [0, 1]) this.#scheduleNext(ctx, next);
  }

  onTimer(ctx: ClientContext, timer: Timer): void {
    if (this.#isDown) return ctx.setTimer(timer, 50);
    const { self, count, getAckedPosition, buildRequest } = this.#plan;
    if (this.#seq >= count) return;
    const seq = ++this.#seq;
    const pending = { query: pickQuery(this.#random), minPosition: getAckedPosition() };
    const request = buildRequest(seq, pending.query, pending.minPosition, this.#random);
    if (!this.#shouldIssue(seq - 1)) return this.#scheduleNext(ctx, seq);
    this.#inFlight.set(seq, { ...pending, isSelect: request.type === "Select" });
    ctx.send(self, request);
  }

  onMessage(ctx: ClientContext, _from: NodeId, message: ClientRequest | QueryResult | Rows): void {
    if (message.type !== "QueryResult" && message.type !== "Rows") return;
    const { self, log } = this.#plan;
    const { seq, position } = message;
    const pending = this.#inFlight.get(seq);
    if (!pending) {
      this.duplicate ??= `${self} returned a result for query ${seq}, which had already completed or was never issued.`;
      return;
    }
    this.#inFlight.delete(seq);
    this.answeredCount++;
    this.wrong ??= log.findMismatch(self, pending.query, message);
    if (position < pending.minPosition)
      this.stale ??= pending.isSelect
        ? `${self} received Select ${seq} with minPosition = ${pending.minPosition}, but the result is from position ${position}.`
        : `entry ${pending.minPosition} was acknowledged before query ${seq} reached ${self}, but the result is from position ${position}.`;
    this.#scheduleNext(ctx, seq);
  }

  onCrash(ctx: ClientContext): void {
    for (const seq of this.#inFlight.keys()) this.#scheduleNext(ctx, seq);
    this.#inFlight.clear();
  }

  /** Tracks whether the node is down. It must be called with every simulator event. */
  observe({ kind, node }: SimEvent): void {
    if (node === this.#plan.self && (kind === "crash" || kind === "restart")) this.#isDown = kind === "crash";
  }

  #scheduleNext(ctx: ClientContext, next: number): void {
    ctx.setTimer({ next }, 1 + this.#random.int(100));
  }
}

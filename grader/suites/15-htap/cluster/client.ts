import type { ScenarioContext } from "#lib/nemesis";
import type { Query } from "#lib/query";
import type { Random } from "#lib/random";
import type { Application, Context, NodeId, SimEvent } from "#lib/sim";
import type { Answer, Ask, Rows, Select } from "#protocol/15-htap";
import { anyQuery } from "./accounts.ts";
import type { Ledger } from "./answer-history.ts";

interface Timer {
  readonly next: number;
}

type Wish = Ask | Select;
type CallerContext = Context<Wish | Answer | Rows, Timer>;

interface Question {
  readonly query: Query;
  /** The answer must be of this position or of a later one. */
  readonly after: number;
}

export interface CallerPlan {
  readonly self: NodeId;
  readonly count: number;
  readonly ledger: Ledger;
  /** The newest position of which a client has been told. */
  told(): number;
  ask(seq: number, query: Query, after: number, random: Random): Wish;
}

/** The application of a node: asks the node about the table, two questions at a time, and looks at the answers. */
export class Caller implements Application<Wish | Answer | Rows, Timer> {
  answeredCount = 0;
  /** The first answer that was wrong, old, or one too many. */
  wrong: string | undefined;
  stale: string | undefined;
  extra: string | undefined;
  readonly #plan: CallerPlan;
  readonly #random: Random;
  readonly #asks: (index: number) => boolean;
  readonly #asked = new Map<number, Question>();
  #seq = 0;
  #isDown = false;

  constructor(plan: CallerPlan, { random, shouldIssue: asks }: ScenarioContext) {
    this.#plan = plan;
    this.#random = random(plan.self);
    this.#asks = (index) => asks(plan.self, index);
  }

  /** True, or what is missing. */
  missing(): true | string {
    const { self, count } = this.#plan;
    const [first] = this.#asked.keys();
    if (first !== undefined) return `${self}'s application has had no answer to its question ${first}.`;
    return this.#seq >= count || `${self}'s application has asked ${this.#seq} of ${count} questions.`;
  }

  onStart(ctx: CallerContext): void {
    for (const next of [0, 1]) this.#rest(ctx, next);
  }

  onTimer(ctx: CallerContext, timer: Timer): void {
    if (this.#isDown) return ctx.setTimer(timer, 50);
    const { self, count, told, ask } = this.#plan;
    if (this.#seq >= count) return;
    const seq = ++this.#seq;
    const question = { query: anyQuery(this.#random), after: told() };
    const wish = ask(seq, question.query, question.after, this.#random);
    if (!this.#asks(seq - 1)) return this.#rest(ctx, seq);
    this.#asked.set(seq, question);
    ctx.send(self, wish);
  }

  onMessage(ctx: CallerContext, _from: NodeId, message: Wish | Answer | Rows): void {
    if (message.type !== "Answer" && message.type !== "Rows") return;
    const { self, ledger } = this.#plan;
    const { seq, position } = message;
    const question = this.#asked.get(seq);
    if (!question) {
      this.extra ??= `${self} has answered question ${seq} a second time, or was never asked this question.`;
      return;
    }
    this.#asked.delete(seq);
    this.answeredCount++;
    this.wrong ??= ledger.objection(self, question.query, message);
    if (position < question.after)
      this.stale ??= `A client had been told that its transaction is entry ${question.after}. Then ${self} was asked question ${seq}, but the answer is from position ${position}.`;
    this.#rest(ctx, seq);
  }

  onCrash(ctx: CallerContext): void {
    for (const seq of this.#asked.keys()) this.#rest(ctx, seq);
    this.#asked.clear();
  }

  /** To be told of every event, because only the run knows when a node is down. */
  see({ kind, node }: SimEvent): void {
    if (node === this.#plan.self && (kind === "crash" || kind === "restart")) this.#isDown = kind === "crash";
  }

  #rest(ctx: CallerContext, next: number): void {
    ctx.setTimer({ next }, 1 + this.#random.int(100));
  }
}

import type { Operation, OperationOutcome, SequentialClientOptions } from "#lib/history";
import type { ScenarioContext } from "#lib/nemesis";
import type { Random } from "#lib/random";
import type { Application, Context, NodeId } from "#lib/sim";
import { parseAnswer } from "./checks.ts";

/** What a node's application asks for, and when, however many callers it has. */
export type ClientPlan = Required<
  Pick<
    SequentialClientOptions<unknown, unknown, unknown>,
    "process" | "history" | "random" | "next" | "shouldIssue" | "getStartMs" | "thinkMs" | "timeoutMs"
  >
>;

type CallerTimer = { readonly wake: "next" | "timeout"; readonly id: number };
type CallerContext = Context<unknown, CallerTimer>;

/** Each run picks one of these as the number of callers on a node. More callers find more races. */
const callerCounts = [2, 4, 4];
/** Each run picks one of these as the longest gap within a burst, in ms: from a short `await` to a round trip. */
const burstGapsMs = [2, 8, 20];
/** The share of requests that come after an ordinary pause, which lets the node finish its work and show the damage. */
const pauseChance = 0.15;

/**
 * The application of a node with several callers. They take turns at one workload, so `index` and `unique` mean what they do
 * with one caller. A request may follow the previous one at once, unless every caller is waiting for an answer.
 *
 * The history names an operation after its node, as it does in `driveCluster` and `exploreCluster`. That suits linearizability,
 * which ignores who asked. The checkers of sessions and transactions in `#lib/check` refuse such a history.
 */
export class ConcurrentCallers implements Application<unknown, CallerTimer> {
  readonly #plan: ClientPlan;
  readonly #pauses: Random;
  readonly #callerCount: number;
  readonly #burstGapMs: number;
  readonly #pending = new Map<number, Operation<unknown, unknown>>();
  #index = 0;
  #isScheduled = false;
  #isExhausted = false;

  constructor(plan: ClientPlan, context: ScenarioContext) {
    this.#plan = plan;
    this.#pauses = context.random(`the pauses of ${plan.process}`);
    const shared = context.random("the callers");
    // Each further caller counts as an operation, so that the shrinker removes those that a failure doesn't need.
    const others = Array.from({ length: shared.pick(callerCounts) - 1 }, (_, i) =>
      context.shouldIssue(`${plan.process}.callers`, i),
    );
    this.#callerCount = 1 + others.filter(Boolean).length;
    this.#burstGapMs = shared.pick(burstGapsMs);
  }

  /** Whether the workload is exhausted and no operation is pending. */
  get isDone(): boolean {
    return this.#isExhausted && this.#pending.size === 0;
  }

  onStart(ctx: CallerContext): void {
    this.#scheduleNext(ctx);
  }

  onMessage(ctx: CallerContext, _from: NodeId, message: unknown): void {
    const answer = parseAnswer(message);
    if (answer) this.#complete(ctx, answer.id, answer.outcome, answer.output);
  }

  onTimer(ctx: CallerContext, { wake, id }: CallerTimer): void {
    if (wake === "next") this.#invoke(ctx);
    else this.#complete(ctx, id, "info");
  }

  onCrash(ctx: CallerContext): void {
    for (const id of this.#pending.keys()) this.#complete(ctx, id, "info");
  }

  #scheduleNext(ctx: CallerContext): void {
    if (this.#isScheduled || this.#isExhausted || this.#pending.size >= this.#callerCount) return;
    const { getStartMs, thinkMs } = this.#plan;
    const waitMs = Math.max(0, getStartMs(this.#index) - ctx.now);
    const maxPauseMs = this.#pauses.chance(pauseChance) ? thinkMs : this.#burstGapMs;
    ctx.setTimer({ wake: "next", id: this.#index }, waitMs + this.#pauses.int(maxPauseMs + 1));
    this.#isScheduled = true;
  }

  #invoke(ctx: CallerContext): void {
    const { process, history, random, next, shouldIssue, timeoutMs } = this.#plan;
    const index = this.#index++;
    const input = next(index, random, ctx.now);
    this.#isScheduled = false;
    this.#isExhausted = input === undefined;
    if (!this.#isExhausted && shouldIssue(index)) {
      const operation = history.invoke(process, input, ctx.now);
      const { id } = operation;
      this.#pending.set(id, operation);
      ctx.setTimer({ wake: "timeout", id }, timeoutMs);
      ctx.send(process, { type: "Request", id, input });
    }
    this.#scheduleNext(ctx);
  }

  #complete(ctx: CallerContext, id: number, outcome: OperationOutcome, output?: unknown): void {
    const operation = this.#pending.get(id);
    if (!operation) return;
    this.#pending.delete(id);
    this.#plan.history.complete(operation, outcome, ctx.now, output);
    this.#scheduleNext(ctx);
  }
}

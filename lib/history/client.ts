import type { Random } from "#lib/random";
import type { Application, Context, NodeId } from "#lib/sim";
import type { History, Operation, OperationOutcome } from "./history.ts";

/** The workload of a {@link SequentialClient}, and its mapping to a protocol's messages. */
export interface SequentialClientOptions<Input, Output, Message> {
  /** The client's name in the history. */
  readonly process: NodeId;
  /** The history in which operations are recorded. */
  readonly history: History<Input, Output>;
  /** The source of randomness for think times and for `next`. */
  readonly random: Random;
  /** Returns the input of operation number `index` (from 0), or `undefined` when the workload is finished. */
  next(index: number, random: Random, nowMs: number): Input | undefined;
  /**
   * Returns whether to issue operation number `index`. By default, all are issued. `next` is called either
   * way, so skipping an operation doesn't change later random choices.
   */
  shouldIssue?(index: number): boolean;
  /**
   * Returns the request for an operation and the node to send it to. `attempt` is 0 at first and grows with
   * each retry.
   */
  request(operation: Operation<Input, Output>, attempt: number): { to: NodeId; message: Message };
  /**
   * Interprets a message received while `operation` is pending. Returns the result to complete the operation,
   * `"retry"` to retry it immediately, or `undefined` to ignore the message.
   */
  response(
    message: Message,
    operation: Operation<Input, Output>,
    from: NodeId,
    nowMs: number,
  ): { outcome: OperationOutcome; output?: Output } | "retry" | undefined;
  /**
   * The maximum pause before each operation, in ms. The actual pause is drawn uniformly from 0 to this value.
   */
  readonly thinkMs: number;
  /** Returns the virtual time before which the pause for operation number `index` doesn't begin, in ms. */
  getStartMs?(index: number): number;
  /**
   * The time after which an operation is abandoned with the outcome `"info"`, in ms. By default, there is no
   * timeout.
   */
  readonly timeoutMs?: number;
  /** The time after which an unanswered request is resent, in ms. By default, requests aren't resent. */
  readonly retryMs?: number;
}

type ClientTimer = { readonly wake: "next" | "retry" | "timeout"; readonly id: number };

/**
 * A closed-loop client that issues one operation at a time and records each in a history. It can run as a
 * client on the network or as a node's local application.
 */
export class SequentialClient<Input, Output, Message> implements Application<Message, ClientTimer> {
  readonly #options: SequentialClientOptions<Input, Output, Message>;
  #index = 0;
  #attempt = 0;
  #pending: Operation<Input, Output> | undefined;
  #isDone = false;

  constructor(options: SequentialClientOptions<Input, Output, Message>) {
    this.#options = options;
  }

  /** Whether the workload is exhausted and no operation is pending. */
  get isDone(): boolean {
    return this.#isDone;
  }

  onStart(ctx: Context<Message, ClientTimer>): void {
    this.#scheduleNext(ctx);
  }

  onMessage(ctx: Context<Message, ClientTimer>, from: NodeId, message: Message): void {
    const operation = this.#pending;
    if (!operation) return;
    const result = this.#options.response(message, operation, from, ctx.now);
    if (result === undefined) return;
    if (result === "retry") {
      this.#attempt++;
      return this.#sendRequest(ctx, operation);
    }
    this.#complete(ctx, result.outcome, result.output);
  }

  onTimer(ctx: Context<Message, ClientTimer>, timer: ClientTimer): void {
    if (timer.wake === "next") return this.#invoke(ctx);
    if (this.#pending?.id !== timer.id) return;
    if (timer.wake === "timeout") return this.#complete(ctx, "info");
    this.#attempt++;
    this.#sendRequest(ctx, this.#pending);
  }

  /** Completes the pending operation with an unknown outcome when the local node crashes. */
  onCrash(ctx: Context<Message, ClientTimer>): void {
    if (this.#pending) this.#complete(ctx, "info");
  }

  #scheduleNext(ctx: Context<Message, ClientTimer>): void {
    const { random, thinkMs, getStartMs } = this.#options;
    const waitMs = getStartMs ? Math.max(0, getStartMs(this.#index) - ctx.now) : 0;
    ctx.setTimer({ wake: "next", id: this.#index }, waitMs + random.int(thinkMs + 1));
  }

  #invoke(ctx: Context<Message, ClientTimer>): void {
    const { history, process, random } = this.#options;
    const index = this.#index++;
    const input = this.#options.next(index, random, ctx.now);
    if (input === undefined) {
      this.#isDone = true;
      return;
    }
    if (this.#options.shouldIssue?.(index) === false) return this.#scheduleNext(ctx);
    const operation = history.invoke(process, input, ctx.now);
    this.#pending = operation;
    this.#attempt = 0;
    if (this.#options.timeoutMs !== undefined) {
      ctx.setTimer({ wake: "timeout", id: operation.id }, this.#options.timeoutMs);
    }
    this.#sendRequest(ctx, operation);
  }

  #sendRequest(ctx: Context<Message, ClientTimer>, operation: Operation<Input, Output>): void {
    const { to, message } = this.#options.request(operation, this.#attempt);
    ctx.send(to, message);
    if (this.#options.retryMs !== undefined)
      ctx.setTimer({ wake: "retry", id: operation.id }, this.#options.retryMs);
  }

  #complete(ctx: Context<Message, ClientTimer>, outcome: OperationOutcome, output?: Output): void {
    const operation = this.#pending as Operation<Input, Output>;
    this.#pending = undefined;
    this.#options.history.complete(operation, outcome, ctx.now, output);
    this.#scheduleNext(ctx);
  }
}

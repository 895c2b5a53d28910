import type { AnyApplication, Application, Context, NodeId } from "#lib/sim";
import type { SqlInput, StoreRequest, StoreResponse } from "./store.ts";

/** Retries a setup statement until the node responds, then starts the wrapped client. The SQL must be idempotent. */
export class SetupThenRun implements Application<unknown, unknown> {
  readonly #setupSql: SqlInput;
  readonly #retryMs: number;
  readonly #client: AnyApplication;
  #attempts = 0;
  #isDone = false;

  constructor(setupSql: SqlInput, retryMs: number, client: AnyApplication) {
    this.#setupSql = setupSql;
    this.#retryMs = retryMs;
    this.#client = client;
  }

  onStart(ctx: Context<unknown, unknown>): void {
    const request: StoreRequest = {
      type: "StoreRequest",
      client: `${ctx.self}/first`,
      seq: ++this.#attempts,
      input: this.#setupSql,
    };
    ctx.send(ctx.self, request);
    // Retry on a timer, because the request is lost if the node is down.
    ctx.setTimer("again", this.#retryMs);
  }

  onMessage(ctx: Context<unknown, unknown>, from: NodeId, message: unknown): void {
    if ((message as StoreResponse).client !== `${ctx.self}/first`)
      return this.#client.onMessage(ctx, from, message);
    if (this.#isDone) return;
    this.#isDone = true;
    this.#client.onStart?.(ctx);
  }

  onTimer(ctx: Context<unknown, unknown>, timer: unknown): void {
    if (timer !== "again") this.#client.onTimer?.(ctx, timer);
    else if (!this.#isDone) this.onStart(ctx);
  }

  onCrash(ctx: Context<unknown, unknown>): void {
    if (this.#isDone) this.#client.onCrash?.(ctx);
  }
}

import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type { OverloadMessage, SheddingConfig } from "#protocol/02-why-distribute";

type ServerContext = Context<OverloadMessage>;

interface Job {
  readonly client: NodeId;
  readonly id: number;
  readonly attempt: number;
  /** The last time at which the worker can start it and still be of use to the client. */
  readonly startByMs: number;
}

export class SheddingServer implements Node<OverloadMessage> {
  readonly #settings: SheddingConfig;
  /** The waiting attempts, oldest first. */
  #queue: Job[] = [];
  #running: Job | undefined;

  constructor(config: SheddingConfig) {
    this.#settings = config;
  }

  onMessage(ctx: ServerContext, from: NodeId, message: OverloadMessage): void {
    if (message.type === "Attempt") {
      const { id, attempt, timeoutMs } = message;
      const isSame = (job?: Job) => job?.client === from && job.id === id && job.attempt === attempt;
      if (isSame(this.#running) || this.#queue.some(isSame)) return;
      // Checking only that the deadline hasn't passed would start work that ends just too late.
      const startByMs = ctx.monotonicNow + timeoutMs - this.#settings.serviceMs - this.#settings.marginMs;
      this.#queue.push({ client: from, id, attempt, startByMs });
    } else {
      this.#reply(ctx, this.#running!, "Served");
      this.#running = undefined;
    }
    // The order matters. Neither an expired attempt nor one that can start now should cost another its place.
    this.#rejectExpired(ctx);
    if (!this.#running) this.#startNext(ctx);
    // The oldest attempt usually has the least time left, so it is the likeliest to expire anyway.
    if (this.#queue.length > this.#settings.maxQueue) this.#reply(ctx, this.#queue.shift()!, "Rejected");
  }

  /** Scans the whole queue, because timeouts differ, so attempts don't expire in the order of their arrival. */
  #rejectExpired(ctx: ServerContext): void {
    const viable: Job[] = [];
    for (const job of this.#queue) {
      if (ctx.monotonicNow <= job.startByMs) viable.push(job);
      else this.#reply(ctx, job, "Rejected");
    }
    this.#queue = viable;
  }

  #startNext(ctx: ServerContext): void {
    const job = this.#queue.shift();
    this.#running = job;
    if (job) ctx.send(app, { type: "Execute", client: job.client, id: job.id, attempt: job.attempt });
  }

  #reply(ctx: ServerContext, { client, id, attempt }: Job, type: "Served" | "Rejected"): void {
    ctx.send(client, { type, id, attempt });
  }
}

import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type { Read, ReaderConfig, ReaderMessage, Write } from "#protocol/03-leader-follower";

type ReaderContext = Context<ReaderMessage, { readonly id: number }>;

/** A request that is open, and the servers that it has not asked in this round, the next one first. */
interface Request {
  readonly message: Read | Write;
  asked: NodeId;
  left: NodeId[];
}

export class Reader implements Node<ReaderMessage, { readonly id: number }> {
  readonly #config: ReaderConfig;
  readonly #requests: Request[] = [];
  /** All positions that the application was told, and all ends of the log that this reader was told. */
  #told = 0;
  #heard = 0;

  constructor(config: ReaderConfig) {
    this.#config = config;
  }

  onMessage(ctx: ReaderContext, from: NodeId, message: ReaderMessage): void {
    switch (message.type) {
      case "Write":
        return this.#ask(ctx, { message, asked: "", left: [] });
      case "Get": {
        const { id, key, mostBehind } = message;
        const after = mostBehind === null ? this.#told : Math.max(this.#told, this.#heard - mostBehind);
        return this.#ask(ctx, { message: { type: "Read", id, key, after }, asked: "", left: [] });
      }
      case "Written":
        this.#heard = Math.max(this.#heard, message.at);
        if (!this.#take(message.id)) return;
        this.#told = Math.max(this.#told, message.at);
        ctx.send(app, message);
        return;
      case "ReadReply": {
        const { id, behind, value, at, end } = message;
        this.#heard = Math.max(this.#heard, at, end);
        if (behind) {
          const request = this.#requests.find((it) => it.message.id === id);
          if (request?.asked === from) this.#ask(ctx, request);
          return;
        }
        if (!this.#take(id)) return;
        this.#told = Math.max(this.#told, at);
        ctx.send(app, { type: "Got", id, value, at });
      }
    }
  }

  onTimer(ctx: ReaderContext, { id }: { readonly id: number }): void {
    const request = this.#requests.find((it) => it.message.id === id);
    if (request) this.#ask(ctx, request);
  }

  #ask(ctx: ReaderContext, request: Request): void {
    const { leader, followers, retryMs } = this.#config;
    if (!this.#requests.includes(request)) this.#requests.push(request);
    if (request.left.length === 0) {
      request.left = request.message.type === "Write" ? [leader] : [...followers, leader];
    }
    request.asked = request.left.shift()!;
    ctx.send(request.asked, request.message);
    ctx.setTimer({ id: request.message.id }, retryMs);
  }

  #take(id: number): boolean {
    const index = this.#requests.findIndex((it) => it.message.id === id);
    if (index < 0) return false;
    this.#requests.splice(index, 1);
    return true;
  }
}

/*
 * A stand-in for Redis, with just enough of it for the redlock package. See "A bug in a real package" in chapter 20.
 *
 * It is also an example of glue: code that gives a package the connections it expects, on top of ctx.send.
 */

import type { AppMessage, Context, Node, NodeId } from "#lib/testing";

type Command = "acquire" | "extend" | "release";

export type Message =
  | AppMessage<string, number>
  | { type: "Eval"; call: number; command: Command; key: string; owner: string; ttlMs: number }
  | { type: "Result"; call: number; count: number };

/** Stores keys that expire, and does what redlock's three Lua scripts do to one key. */
export class Redis implements Node<Message> {
  readonly locks = new Map<string, { owner: string; untilMs: number }>();

  onMessage(ctx: Context<Message>, from: NodeId, message: Message): void {
    if (message.type !== "Eval") return;
    const { call, command, key, owner, ttlMs } = message;
    const lock = this.locks.get(key);
    const holder = lock && ctx.now < lock.untilMs ? lock.owner : undefined;
    const isAllowed = holder === (command === "acquire" ? undefined : owner);
    if (isAllowed) this.locks.set(key, { owner, untilMs: ctx.now + ttlMs });
    ctx.send(from, { type: "Result", call, count: isAllowed ? 1 : 0 });
  }
}

/** A node with connections to the Redis servers r1, r2 and r3. Extend it, and write `onRequest`. */
export abstract class RedisUser implements Node<Message> {
  ctx!: Context<Message>;
  /** Each has the two methods of a Redis client that redlock calls. */
  readonly connections = ["r1", "r2", "r3"].map((server) => ({
    // This makes redlock send the script itself, whose text says which one it is.
    evalsha: () => Promise.reject(new Error("NOSCRIPT")),
    eval: (script: string, _keyCount: number, args: [string, string, number?]) =>
      this.#call(server, script, args),
  }));
  readonly #waiting = new Map<number, (count: number) => void>();

  /** Handles the request with this ID. */
  abstract onRequest(ctx: Context<Message>, id: number): Promise<void>;

  onStart(ctx: Context<Message>): void {
    this.ctx = ctx;
  }

  async onMessage(ctx: Context<Message>, _from: NodeId, message: Message): Promise<void> {
    if (message.type === "Request") await this.onRequest(ctx, message.id);
    if (message.type === "Result") this.#waiting.get(message.call)?.(message.count);
  }

  #call(server: NodeId, script: string, [key, owner, ttlMs = 0]: [string, string, number?]): Promise<number> {
    const command = script.includes('"exists"') ? "acquire" : script.includes('"del"') ? "release" : "extend";
    // A counter would start again after a crash, and match a result to the wrong call.
    const call = this.ctx.random.int(2 ** 30);
    this.ctx.send(server, { type: "Eval", call, command, key, owner, ttlMs });
    return new Promise((resolve) => this.#waiting.set(call, resolve));
  }
}

import { app, type Context, type Node } from "#lib/sim";
import { type IndexerConfig, type IndexMessage, shardOf } from "#protocol/06-cross-shard-queries";

type Ctx = Context<IndexMessage, number>;

/** A request as a list of steps: each handles one reply, and says what to ask next. */
interface Job {
  asked: IndexMessage;
  next(reply: IndexMessage): IndexMessage | undefined;
}

/** Asks one question at a time, also if a Find has several rows to read. A timer for each request sends its question again. */
export class Indexer implements Node<IndexMessage, number> {
  readonly #config: IndexerConfig;
  readonly #jobs = new Map<number, Job>();

  constructor(config: IndexerConfig) {
    this.#config = config;
  }

  onMessage(ctx: Ctx, _from: string, message: IndexMessage): void {
    const { seq } = message;
    if (message.type === "Save") {
      const { user, email } = message;
      let old: string | null = null;
      const read: IndexMessage = { type: "Read", seq, user };
      return this.#ask(ctx, {
        asked: read,
        next: (reply) => {
          if (reply.type === "User") {
            old = reply.email;
            const version = reply.version + (old === email ? 0 : 1);
            return { type: old === email ? "Write" : "Enter", seq, user, email, version };
          }
          if (reply.type === "Entered")
            return { type: "Write", seq, user, email, version: reply.version - 1 };
          if (reply.type !== "Written") return undefined;
          if (!reply.done) return read;
          if (old !== null && old !== email) {
            this.#send(ctx, { type: "Remove", seq, user, email: old, version: reply.version + 1 });
          }
          return { type: "Saved", seq };
        },
      });
    }
    if (message.type === "Find") {
      const found: string[] = [];
      const left: string[] = [];
      return this.#ask(ctx, {
        asked: { type: "Search", seq, email: message.email },
        next: (reply) => {
          if (reply.type === "Entries") left.push(...reply.users);
          if (reply.type === "User" && reply.email === message.email) found.push(reply.user);
          const user = left.pop();
          return user === undefined ? { type: "Found", seq, users: found } : { type: "Read", seq, user };
        },
      });
    }
    const job = this.#jobs.get(seq);
    if (!job || !fits(job.asked, message)) return;
    const next = job.next(message);
    if (next === undefined) return;
    if (next.type !== "Saved" && next.type !== "Found") return this.#ask(ctx, { ...job, asked: next });
    this.#jobs.delete(seq);
    ctx.cancelTimer(seq);
    ctx.send(app, next);
  }

  onTimer(ctx: Ctx, seq: number): void {
    const job = this.#jobs.get(seq);
    if (job) this.#ask(ctx, job);
  }

  #ask(ctx: Ctx, job: Job): void {
    const { seq } = job.asked;
    this.#jobs.set(seq, job);
    this.#send(ctx, job.asked);
    ctx.setTimer(seq, this.#config.retryMs);
  }

  #send(ctx: Ctx, message: IndexMessage): void {
    const isRow = message.type === "Read" || message.type === "Write";
    const key = isRow ? message.user : (message as { email: string }).email;
    ctx.send(shardOf(key, this.#config.shards), message);
  }
}

const replies: { readonly [question: string]: string } = {
  Read: "User",
  Enter: "Entered",
  Write: "Written",
  Search: "Entries",
};

function fits(asked: IndexMessage, reply: IndexMessage): boolean {
  if (replies[asked.type] !== reply.type) return false;
  if ("version" in asked && "version" in reply && reply.version !== asked.version) return false;
  return !("user" in asked) || !("user" in reply) || asked.user === reply.user;
}

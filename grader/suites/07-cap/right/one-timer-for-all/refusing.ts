import { app, type Context, type Json, type Node, type NodeId } from "#lib/sim";
import {
  type Copy,
  isNewer,
  type Outcome,
  type RefusingMessage,
  type RegisterConfig,
  type Version,
} from "#protocol/07-cap";

type Timer = "Tick" | { readonly late: number };
type RegisterContext = Context<RefusingMessage, Timer>;

/** What one node has said to one request: nothing, which copy it has, or that it has stored. */
type Word = { readonly copy: Copy | null; readonly stored: boolean };

/** One request. It knows what each node has said, and what should be asked next. */
class Request {
  readonly number: number;
  readonly id: number;
  /** Undefined for a Read. */
  readonly wanted: { readonly value: Json } | undefined;
  readonly words: { readonly node: NodeId; word: Word | undefined }[];
  target: Copy | undefined;

  constructor(
    number: number,
    id: number,
    wanted: { readonly value: Json } | undefined,
    nodes: readonly NodeId[],
  ) {
    this.number = number;
    this.id = id;
    this.wanted = wanted;
    this.words = nodes.map((node) => ({ node, word: undefined }));
  }

  ask(ctx: RegisterContext): void {
    for (const { node, word } of this.words) {
      if (this.target) {
        if (!word?.stored)
          ctx.send(node, { type: "Store", version: this.target.version, value: this.target.value });
      } else if (!word) ctx.send(node, { type: "Fetch", op: String(this.number) });
    }
  }

  hears(from: NodeId, word: Word): void {
    for (const entry of this.words) if (entry.node === from) entry.word = word;
  }

  most(count: (word: Word) => boolean): boolean {
    return this.words.filter(({ word }) => word && count(word)).length > this.words.length / 2;
  }

  newest(): Copy | null {
    return this.words
      .map(({ word }) => word?.copy ?? null)
      .reduce((best, copy) => (copy && isNewer(copy.version, best?.version) ? copy : best), null);
  }
}

/** Everything a node must not forget lies in one cell. One timer asks again for all requests. */
interface Memory {
  readonly copy: Copy | null;
  readonly requests: number;
  readonly counter: number;
}

export class RefusingRegister implements Node<RefusingMessage, Timer> {
  readonly #config: RegisterConfig;
  #open: Request[] = [];

  constructor(config: RegisterConfig) {
    this.#config = config;
  }

  onStart(ctx: RegisterContext): void {
    ctx.setTimer("Tick", this.#config.retryMs);
  }

  onTimer(ctx: RegisterContext, timer: Timer): void {
    if (timer === "Tick") {
      ctx.setTimer("Tick", this.#config.retryMs);
      for (const request of this.#open) request.ask(ctx);
      return;
    }
    const request = this.#open.find(({ number }) => number === timer.late);
    if (request) this.#finish(ctx, request, request.wanted && request.target ? "info" : "fail", null);
  }

  onMessage(ctx: RegisterContext, from: NodeId, message: RefusingMessage): void {
    const memory = remembered(ctx);
    if (message.type === "Read" || message.type === "Write") {
      const number = memory.requests + 1;
      remember(ctx, { ...memory, requests: number });
      const wanted = message.type === "Write" ? { value: message.value } : undefined;
      const request = new Request(number, message.id, wanted, this.#config.nodes);
      this.#open.push(request);
      request.ask(ctx);
      ctx.setTimer({ late: number }, this.#config.deadlineMs);
    } else if (message.type === "Fetch") {
      ctx.send(from, { type: "FetchReply", copy: memory.copy, op: message.op });
    } else if (message.type === "Store") {
      const copy: Copy = { version: message.version, value: message.value };
      if (isNewer(copy.version, memory.copy?.version)) remember(ctx, { ...memory, copy });
      ctx.send(from, { type: "StoreReply", version: copy.version });
    } else if (message.type === "FetchReply") {
      const request = this.#open.find(({ number }) => String(number) === message.op);
      if (!request || request.target) return;
      request.hears(from, { copy: message.copy, stored: false });
      if (request.most(() => true)) this.#choose(ctx, request);
    } else if (message.type === "StoreReply") {
      for (const request of [...this.#open]) {
        if (!request.target || !same(request.target.version, message.version)) continue;
        request.hears(from, { copy: request.target, stored: true });
        this.#finishIfStored(ctx, request);
      }
    }
  }

  #choose(ctx: RegisterContext, request: Request): void {
    const newest = request.newest();
    if (request.wanted) {
      const memory = remembered(ctx);
      const counter = 1 + Math.max(memory.counter, newest?.version.counter ?? 0);
      remember(ctx, { ...memory, counter });
      request.target = { version: { counter, node: ctx.self }, value: request.wanted.value };
    } else if (newest) {
      request.target = newest;
      // A node that has just shown this very copy has stored it already.
      for (const entry of request.words) {
        if (entry.word?.copy && same(entry.word.copy.version, newest.version))
          entry.word = { copy: newest, stored: true };
      }
      if (this.#finishIfStored(ctx, request)) return;
    } else return this.#finish(ctx, request, "ok", null);
    request.ask(ctx);
  }

  #finishIfStored(ctx: RegisterContext, request: Request): boolean {
    if (!request.most(({ stored }) => stored)) return false;
    this.#finish(ctx, request, "ok", request.wanted ? null : request.target!.value);
    return true;
  }

  #finish(ctx: RegisterContext, request: Request, outcome: Outcome, value: Json): void {
    this.#open = this.#open.filter((it) => it !== request);
    ctx.send(app, { type: "Reply", id: request.id, outcome, value });
  }
}

function same(a: Version, b: Version): boolean {
  return a.counter === b.counter && a.node === b.node;
}

function remembered(ctx: RegisterContext): Memory {
  return ctx.disk.get<Memory>("memory") ?? { copy: null, requests: 0, counter: 0 };
}

function remember(ctx: RegisterContext, memory: Memory): void {
  ctx.disk.set("memory", memory as unknown as Json);
  ctx.disk.sync();
}

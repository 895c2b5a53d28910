import type { Context, Json, Node, NodeId } from "#lib/sim";
import type { Found, Get, Name, Put, Stored, Vector } from "#protocol/09-consistency-models";

/** Replica → replica: send me your log from this place on. */
interface Pull {
  readonly type: "Pull";
  readonly at: number;
}

interface Log {
  readonly type: "Log";
  readonly at: number;
  readonly entries: readonly Entry[];
}

interface Entry {
  readonly name: Name;
  readonly time: number;
  readonly key: string;
  readonly value: Json;
  /** The Put that it comes from. */
  readonly op: string;
}

export type StoreMessage = Get | Put | Found | Stored | Pull | Log;
type StoreContext = Context<StoreMessage, "Pull">;

const mostEntries = 5;

/**
 * A replica that takes reads and writes, and lags behind the others. Replicas pass their logs on in the order in which they grew, so that a
 * replica that has a write also has everything that the writing replica had before it (as in Bayou: Terry et al., SOSP 1995).
 */
export class LaggingReplica implements Node<StoreMessage, "Pull"> {
  readonly #replicas: readonly NodeId[];
  readonly #lagMs: number;
  readonly #entries: Entry[] = [];
  readonly #newest = new Map<string, Entry>();
  #has: Vector = {};
  /** How far the logs of the others were read in this life. What is here already is skipped. */
  readonly #places = new Map<NodeId, number>();
  #waiting: { readonly from: NodeId; readonly request: Get | Put }[] = [];

  constructor(replicas: readonly NodeId[], lagMs: number) {
    this.#replicas = replicas;
    this.#lagMs = lagMs;
  }

  onStart(ctx: StoreContext): void {
    const { log } = ctx.disk;
    for (let index = log.first; index < log.end; index++) this.#remember(log.get<Entry>(index)!);
    this.#pullSoon(ctx);
  }

  onTimer(ctx: StoreContext): void {
    this.#pullSoon(ctx);
    for (const to of this.#replicas) {
      if (to !== ctx.self) ctx.send(to, { type: "Pull", at: this.#places.get(to) ?? 0 });
    }
  }

  onMessage(ctx: StoreContext, from: NodeId, message: StoreMessage): void {
    switch (message.type) {
      case "Get":
      case "Put":
        this.#waiting.push({ from, request: message });
        return this.#serve(ctx);
      case "Pull": {
        const entries = this.#entries.slice(message.at, message.at + mostEntries);
        return ctx.send(from, { type: "Log", at: message.at, entries });
      }
      case "Log": {
        if (message.at !== (this.#places.get(from) ?? 0)) return;
        this.#places.set(from, message.at + message.entries.length);
        for (const entry of message.entries) if (!this.#covers(entry.name)) this.#append(ctx, entry);
        return this.#serve(ctx);
      }
    }
  }

  #pullSoon(ctx: StoreContext): void {
    ctx.setTimer("Pull", 20 + ctx.random.int(this.#lagMs));
  }

  #covers({ node, count }: Name): boolean {
    return (this.#has[node] ?? 0) >= count;
  }

  #serve(ctx: StoreContext): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const { from, request } of waiting) {
      const hasAll = Object.entries(request.after).every(([node, count]) => this.#covers({ node, count }));
      if (!hasAll) this.#waiting.push({ from, request });
      else if (request.type === "Get") {
        const entry = this.#newest.get(request.key);
        const [value, write] = [entry?.value ?? null, entry?.name ?? null];
        ctx.send(from, { type: "Found", op: request.op, value, write });
      } else ctx.send(from, { type: "Stored", op: request.op, write: this.#write(ctx, request) });
    }
  }

  #write(ctx: StoreContext, { op, key, value }: Put): Name {
    const done = this.#entries.find((entry) => entry.op === op && entry.name.node === ctx.self);
    if (done) return done.name;
    const name = { node: ctx.self, count: (this.#has[ctx.self] ?? 0) + 1 };
    const time = Math.max(0, ...this.#entries.map((entry) => entry.time)) + 1;
    this.#append(ctx, { name, time, key, value, op });
    return name;
  }

  #append(ctx: StoreContext, entry: Entry): void {
    ctx.disk.log.append(entry);
    // After each entry, because a crash may keep the second of two unsynced ones and lose the first.
    ctx.disk.sync();
    this.#remember(entry);
  }

  #remember(entry: Entry): void {
    const { name, time, key } = entry;
    this.#entries.push(entry);
    this.#has = { ...this.#has, [name.node]: name.count };
    const newest = this.#newest.get(key);
    const wins = !newest || time > newest.time || (time === newest.time && name.node > newest.name.node);
    if (wins) this.#newest.set(key, entry);
  }
}

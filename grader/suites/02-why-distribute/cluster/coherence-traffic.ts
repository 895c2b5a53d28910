import {
  type AnyApplication,
  type AnyNode,
  type Context,
  type Node,
  type NodeId,
  Simulation,
} from "#lib/sim";

/** Client → node: a request. Node → node: forget your copy of what it changed; and the answer to that. */
type Message =
  | { readonly type: "Request" | "Done" | "Acquire" | "Granted" | "Release" }
  | { readonly type: "Forget" | "Forgotten" };

type AnyContext = Context<Message, "done">;

/** A node with a cache. Most requests are its own affair; some change a row that the other nodes may have in their caches, too. */
class CachingNode implements Node<Message, "done"> {
  readonly #others: readonly NodeId[];
  readonly #changeShare: number;
  readonly #queue: { readonly from: NodeId; readonly message: Message }[] = [];
  /** The clients whose changes wait for the lock, or for the others. */
  readonly #changing: NodeId[] = [];
  #told = 0;

  constructor(others: readonly NodeId[], changeShare: number) {
    this.#others = others;
    this.#changeShare = changeShare;
  }

  onMessage(ctx: AnyContext, from: NodeId, message: Message): void {
    if (message.type === "Granted" || message.type === "Forgotten") {
      this.#tellNext(ctx);
      return;
    }
    this.#queue.push({ from, message });
    if (this.#queue.length === 1) this.#begin(ctx);
  }

  onTimer(ctx: AnyContext): void {
    const done = this.#queue.shift();
    if (done) this.#finish(ctx, done.from, done.message);
    if (this.#queue.length > 0) this.#begin(ctx);
  }

  #begin(ctx: AnyContext): void {
    ctx.setTimer("done", this.#queue[0]?.message.type === "Forget" ? 1 : 8);
  }

  #finish(ctx: AnyContext, from: NodeId, { type }: Message): void {
    if (type === "Forget") {
      ctx.send(from, { type: "Forgotten" });
    } else if (this.#others.length > 0 && ctx.random.chance(this.#changeShare)) {
      this.#changing.push(from);
      ctx.send("lock", { type: "Acquire" });
    } else {
      ctx.send(from, { type: "Done" });
    }
  }

  /** With the lock, it tells one node after another. After the last one the change is made. */
  #tellNext(ctx: AnyContext): void {
    const next = this.#others[this.#told++];
    if (next !== undefined) {
      ctx.send(next, { type: "Forget" });
      return;
    }
    this.#told = 0;
    ctx.send("lock", { type: "Release" });
    const client = this.#changing.shift();
    if (client !== undefined) ctx.send(client, { type: "Done" });
  }
}

/** One node at a time has it, in the order of the asking. */
class Lock implements Node<Message> {
  readonly #waiting: NodeId[] = [];

  onMessage(ctx: Context<Message>, from: NodeId, { type }: Message): void {
    if (type === "Acquire") this.#waiting.push(from);
    else this.#waiting.shift();
    const isNew = type === "Release" || this.#waiting.length === 1;
    if (isNew && this.#waiting[0] !== undefined) ctx.send(this.#waiting[0], { type: "Granted" });
  }
}

/** Asks again as soon as it has its answer. */
class BusyClient implements Node<Message> {
  readonly #node: NodeId;
  answers = 0;

  constructor(node: NodeId) {
    this.#node = node;
  }

  onStart(ctx: Context<Message>): void {
    ctx.send(this.#node, { type: "Request" });
  }

  onMessage(ctx: Context<Message>): void {
    this.answers++;
    this.onStart(ctx);
  }
}

/** How many requests a second a cluster carries, with twelve clients for each node. */
export function carried(nodeCount: number, changeShare: number): number {
  const ids = Array.from({ length: nodeCount }, (_, i) => `n${i + 1}`);
  const clients = Array.from(
    { length: 12 * nodeCount },
    (_, i) => new BusyClient(ids[i % nodeCount] as string),
  );
  const nodes = ids.map((id) => {
    const others = ids.filter((it) => it !== id);
    return [id, () => new CachingNode(others, changeShare) as AnyNode];
  });
  const sim = new Simulation({
    seed: 1,
    delayMs: 1,
    nodes: { lock: () => new Lock() as AnyNode, ...Object.fromEntries(nodes) },
    applications: Object.fromEntries(clients.map((client, i) => [`c${i + 1}`, client as AnyApplication])),
  });
  const answers = () => clients.reduce((sum, client) => sum + client.answers, 0);
  // A large cluster needs some seconds until its queues are as long as they will be.
  sim.runUntil(10_000);
  const before = answers();
  sim.runUntil(30_000);
  return (answers() - before) / 20;
}

import { app, type Context, type Json, type Node, type NodeId } from "#lib/sim";
import type { Post, ReplicaConfig, ReplicaMessage, VersionVector } from "#protocol/09-consistency-models";

type Ctx = Context<ReplicaMessage, "Gossip">;

/**
 * An alternative design that pushes each new post immediately and retransmits only its own posts. It has no
 * hold-back queue, relying on retransmission instead, and `deps` lists only the nearest dependencies. Each post is
 * a separate record on disk, and only the peers' vectors are kept in memory.
 */
export class Replica implements Node<ReplicaMessage, "Gossip"> {
  readonly #config: ReplicaConfig;
  readonly #deliveredBy = new Map<NodeId, VersionVector>();

  constructor(config: ReplicaConfig) {
    this.#config = config;
  }

  onStart(ctx: Ctx): void {
    ctx.setTimer("Gossip", this.#config.gossipMs);
  }

  onMessage(ctx: Ctx, from: NodeId, message: ReplicaMessage): void {
    if (message.type === "LocalRead") {
      this.#reply(ctx, message.id, this.#winner(ctx, message.key)?.value ?? null);
    } else if (message.type === "LocalWrite") {
      const { key, value } = message;
      const all = this.#posts(ctx);
      const id = { node: ctx.self, seq: countFrom(all, ctx.self) + 1 };
      const lamport = Math.max(0, ...all.map((post) => post.lamport)) + 1;
      this.#persist(ctx, { id, lamport, key, value, deps: findNearestDeps(all) });
      this.#reply(ctx, message.id, null);
      this.#gossip(ctx);
    } else if (message.type === "Gossip") {
      this.#deliveredBy.set(from, message.delivered);
      let remaining = message.posts;
      for (let before = -1; before !== remaining.length;) {
        before = remaining.length;
        remaining = remaining.filter((post) => !this.#tryDeliver(ctx, post));
      }
    }
  }

  onTimer(ctx: Ctx): void {
    this.#gossip(ctx);
    ctx.setTimer("Gossip", this.#config.gossipMs);
  }

  #posts(ctx: Ctx): Post[] {
    return ctx.disk.keys("post ").map((key) => ctx.disk.get<Post>(key)!);
  }

  #persist(ctx: Ctx, post: Post): void {
    ctx.disk.set(`post ${post.id.seq} ${post.id.node}`, post);
    ctx.disk.sync();
  }

  /** Delivers the post if it is deliverable, and returns whether it was. */
  #tryDeliver(ctx: Ctx, post: Post): boolean {
    const all = this.#posts(ctx);
    const isNext = post.id.seq === countFrom(all, post.id.node) + 1;
    if (!isNext || Object.entries(post.deps).some(([node, seq]) => countFrom(all, node) < seq)) return false;
    this.#persist(ctx, post);
    return true;
  }

  #winner(ctx: Ctx, key: string): Post | undefined {
    return this.#posts(ctx)
      .filter((post) => post.key === key)
      .sort((a, b) => b.lamport - a.lamport || (a.id.node > b.id.node ? -1 : 1))[0];
  }

  #gossip(ctx: Ctx): void {
    const all = this.#posts(ctx);
    const delivered = Object.fromEntries(this.#config.replicas.map((node) => [node, countFrom(all, node)]));
    for (const to of this.#config.replicas) {
      const known = this.#deliveredBy.get(to)?.[ctx.self] ?? 0;
      const posts = all.filter(({ id }) => id.node === ctx.self && id.seq > known);
      if (to !== ctx.self) ctx.send(to, { type: "Gossip", delivered, posts });
    }
  }

  #reply(ctx: Ctx, id: number, value: Json): void {
    ctx.send(app, { type: "LocalReply", id, value });
  }
}

function countFrom(posts: readonly Post[], node: NodeId): number {
  return posts.filter(({ id }) => id.node === node).length;
}

/** Returns the posts on which no other post depends. By transitivity, they cover all the rest. */
function findNearestDeps(posts: readonly Post[]): VersionVector {
  const last = posts.filter(({ id }) => id.seq === countFrom(posts, id.node));
  const isImplied = ({ id }: Post) => posts.some(({ deps }) => (deps[id.node] ?? 0) >= id.seq);
  return Object.fromEntries(last.filter((post) => !isImplied(post)).map(({ id }) => [id.node, id.seq]));
}

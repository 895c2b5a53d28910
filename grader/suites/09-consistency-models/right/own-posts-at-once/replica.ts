import { app, type Context, type Json, type Node, type NodeId } from "#lib/sim";
import type { Post, ReplicaConfig, ReplicaMessage, Vector } from "#protocol/09-consistency-models";

type Ctx = Context<ReplicaMessage, "Share">;

/**
 * Another design: a replica sends a new post to the others at once, and later passes on only posts of its own users. It keeps no post
 * that it can't show, because its author sends that post again. `after` names only posts that no other post in it answers to. Each
 * post has a cell on the disk, and nothing is kept in fields but what the others have said.
 */
export class Replica implements Node<ReplicaMessage, "Share"> {
  readonly #config: ReplicaConfig;
  readonly #theirs = new Map<NodeId, Vector>();

  constructor(config: ReplicaConfig) {
    this.#config = config;
  }

  onStart(ctx: Ctx): void {
    ctx.setTimer("Share", this.#config.shareMs);
  }

  onMessage(ctx: Ctx, from: NodeId, message: ReplicaMessage): void {
    if (message.type === "Look") {
      this.#tell(ctx, message.id, this.#winner(ctx, message.key)?.value ?? null);
    } else if (message.type === "Say") {
      const { id, key, value } = message;
      const all = this.#posts(ctx);
      const name = { node: ctx.self, count: countOf(all, ctx.self) + 1 };
      const time = Math.max(0, ...all.map((post) => post.time)) + 1;
      this.#keep(ctx, { name, time, key, value, after: edgeOf(all) });
      this.#tell(ctx, id, null);
      this.#share(ctx);
    } else if (message.type === "Posts") {
      this.#theirs.set(from, message.shown);
      let left = message.posts;
      for (let before = -1; before !== left.length; ) {
        before = left.length;
        left = left.filter((post) => !this.#take(ctx, post));
      }
    }
  }

  onTimer(ctx: Ctx): void {
    this.#share(ctx);
    ctx.setTimer("Share", this.#config.shareMs);
  }

  #posts(ctx: Ctx): Post[] {
    return ctx.disk.keys("post ").map((cell) => ctx.disk.get<Post>(cell)!);
  }

  #keep(ctx: Ctx, post: Post): void {
    ctx.disk.set(`post ${post.name.count} ${post.name.node}`, post);
    ctx.disk.sync();
  }

  /** Shows the post if its turn has come. */
  #take(ctx: Ctx, post: Post): boolean {
    const all = this.#posts(ctx);
    const isNext = post.name.count === countOf(all, post.name.node) + 1;
    if (!isNext || Object.entries(post.after).some(([node, count]) => countOf(all, node) < count))
      return false;
    this.#keep(ctx, post);
    return true;
  }

  #winner(ctx: Ctx, key: string): Post | undefined {
    return this.#posts(ctx)
      .filter((post) => post.key === key)
      .sort((a, b) => b.time - a.time || (a.name.node > b.name.node ? -1 : 1))[0];
  }

  #share(ctx: Ctx): void {
    const all = this.#posts(ctx);
    const shown = Object.fromEntries(this.#config.replicas.map((node) => [node, countOf(all, node)]));
    for (const to of this.#config.replicas) {
      const known = this.#theirs.get(to)?.[ctx.self] ?? 0;
      const posts = all.filter(({ name }) => name.node === ctx.self && name.count > known);
      if (to !== ctx.self) ctx.send(to, { type: "Posts", shown, posts });
    }
  }

  #tell(ctx: Ctx, id: number, value: Json): void {
    ctx.send(app, { type: "Told", id, value });
  }
}

function countOf(posts: readonly Post[], node: NodeId): number {
  return posts.filter(({ name }) => name.node === node).length;
}

/** The posts that no other post answers to. If a replica shows these, it shows all. */
function edgeOf(posts: readonly Post[]): Vector {
  const last = posts.filter(({ name }) => name.count === countOf(posts, name.node));
  const isNamed = ({ name }: Post) => posts.some(({ after }) => (after[name.node] ?? 0) >= name.count);
  return Object.fromEntries(last.filter((post) => !isNamed(post)).map(({ name }) => [name.node, name.count]));
}

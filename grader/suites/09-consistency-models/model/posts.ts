import type { Json, NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Post, VersionVector, WriteId } from "#protocol/09-consistency-models";

/** A post as the model knows it. One by the replica under test has no `post` until that replica gossips it. */
export interface KnownPost {
  readonly id: WriteId;
  readonly key: string;
  readonly value: Json;
  /** The post itself, and everything that is known to precede it causally. */
  past: VersionVector;
  post?: Post;
}

export function includes(vector: VersionVector, { node, seq }: WriteId): boolean {
  return seq <= (vector[node] ?? 0);
}

export function join(...vectors: readonly VersionVector[]): VersionVector {
  const joined: { [replica: NodeId]: number } = {};
  for (const [node, seq] of vectors.flatMap((vector) => Object.entries(vector))) {
    if (seq > (joined[node] ?? 0)) joined[node] = seq;
  }
  return joined;
}

/** Returns the first write that `inner` includes and `outer` doesn't. */
export function findUncovered(outer: VersionVector, inner: VersionVector): WriteId | undefined {
  const node = Object.keys(inner).find((replica) => (inner[replica] ?? 0) > (outer[replica] ?? 0));
  return node === undefined ? undefined : { node, seq: (outer[node] ?? 0) + 1 };
}

/** Returns whether `a` is known to win against `b`. */
export function wins(a: KnownPost, b: KnownPost): boolean {
  if (a === b || !a.post || !b.post) return a !== b && includes(a.past, b.id);
  return a.post.lamport === b.post.lamport ? a.id.node > b.id.node : a.post.lamport > b.post.lamport;
}

export function formatId({ node, seq }: WriteId): string {
  return `${node}:${seq}`;
}

export function formatPost({ id, key, value, post }: KnownPost): string {
  return `${formatId(id)} (${formatValue(key)} = ${formatValue(value)}${post ? `, lamport ${post.lamport}` : ""})`;
}

/** Every post of a run, in an order that respects causality. */
export class Posts {
  all: KnownPost[] = [];
  readonly #byId = new Map<string, KnownPost>();

  get(id: WriteId): KnownPost | undefined {
    return this.#byId.get(formatId(id));
  }

  add(post: KnownPost): void {
    this.all.push(post);
    this.#byId.set(formatId(post.id), post);
  }

  /** Forgets the posts of a replica after `seq`, which a crash has lost. */
  truncate(node: NodeId, seq: number): void {
    const isLost = ({ id }: KnownPost) => id.node === node && id.seq > seq;
    for (const { id } of this.all.filter(isLost)) this.#byId.delete(formatId(id));
    this.all = this.all.filter((post) => !isLost(post));
  }

  /** Returns a vector together with the causal past of everything in it. */
  close(vector: VersionVector): VersionVector {
    return join(vector, ...Object.entries(vector).map(([node, seq]) => this.get({ node, seq })?.past ?? {}));
  }

  /** Returns what a replica has after trying to deliver each of `posts` once, in order. */
  deliver(delivered: VersionVector, posts: readonly { readonly id: WriteId }[]): VersionVector {
    let vector = delivered;
    for (const { id } of posts) {
      if (id.seq !== (vector[id.node] ?? 0) + 1) continue;
      const withPost = join(vector, { [id.node]: id.seq });
      if (!findUncovered(withPost, this.get(id)?.past ?? {})) vector = withPost;
    }
    return vector;
  }
}

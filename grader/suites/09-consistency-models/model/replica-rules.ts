import { canonical, type Json, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Gossip, Post, VersionVector } from "#protocol/09-consistency-models";
import { AssertionFailure, assertEqual, maxBatchMs } from "../../../testkit/index.ts";
import { findUncovered, formatId, formatPost, includes, join, type KnownPost, Posts, wins } from "./posts.ts";

function fail(message: string): never {
  throw new AssertionFailure(message);
}

/**
 * The safety rules of a replica. Which posts it has delivered can't be seen directly, because it may buffer or drop
 * early ones, so this class keeps a lower and an upper bound and checks every observation against them.
 */
export class ReplicaRules {
  readonly posts = new Posts();
  /** The posts that the replica has exposed, and that must therefore survive a crash. */
  exposed: VersionVector = {};
  /** The number of LocalWrites so far, not counting those that are known to be lost. */
  ownCount = 0;
  /** Whether a crash may have lost writes that weren't acknowledged. The next Gossip says how many survived. */
  isOwnCountInDoubt = false;
  readonly #self: NodeId;
  readonly #getNowMs: () => number;
  readonly #received = new Set<KnownPost>();
  /** The upper bound. */
  #deliverable: VersionVector = {};
  /** What this incarnation had to deliver on arrival, oldest first. */
  #required: { readonly vector: VersionVector; readonly atMs: number }[] = [];

  constructor(self: NodeId, getNowMs: () => number) {
    [this.#self, this.#getNowMs] = [self, getNowMs];
  }

  /** The lower bound. */
  get delivered(): VersionVector {
    return join(
      this.exposed,
      this.#required.findLast(({ atMs }) => atMs + maxBatchMs <= this.#getNowMs())?.vector ?? {},
    );
  }

  onCrash(): void {
    this.#required = [];
    this.isOwnCountInDoubt = this.ownCount > (this.exposed[this.#self] ?? 0);
  }

  onLocalWrite(key: string, value: Json): KnownPost {
    const id = { node: this.#self, seq: ++this.ownCount };
    const post = { id, key, value, past: join(this.delivered, { [id.node]: id.seq }) };
    this.posts.add(post);
    this.#deliverable = { ...this.#deliverable, [id.node]: id.seq };
    return post;
  }

  onGossipDelivered({ posts }: Gossip): void {
    if (posts.length === 0) return;
    for (const { id } of posts) this.#received.add(this.posts.get(id)!);
    this.#deliverable = this.posts.deliver(
      this.#deliverable,
      this.posts.all.filter((post) => this.#received.has(post)),
    );
    const before = join(this.exposed, this.#required.at(-1)?.vector ?? {});
    const after = this.posts.deliver(before, posts);
    // Only a batch that is wholly in causal order has to be delivered.
    if (posts.every(({ id }) => includes(after, id)))
      this.#required.push({ vector: after, atMs: this.#getNowMs() });
  }

  /** Checks the result of a read, given the lower bound when the read arrived. */
  checkRead(key: string, value: Json, delivered: VersionVector): void {
    const posts = this.posts.all.filter((candidate) => candidate.key === key);
    const known = posts.filter(({ id }) => includes(delivered, id));
    const matching = posts.filter((post) => canonical(post.value) === canonical(value));
    const allowed = matching.filter(
      (post) => includes(this.#deliverable, post.id) && !known.some((other) => wins(other, post)),
    );
    if (value === null && known.length === 0) return;
    if (allowed.length === 1) this.expose(allowed[0]!.past);
    if (allowed.length > 0) return;
    const result = `a read of ${formatValue(key)} at ${this.#self} returned ${formatValue(value)}`;
    const early = matching.find((post) => this.#received.has(post) && !includes(this.#deliverable, post.id));
    if (early)
      fail(
        `Causality violation: ${result}, from post ${formatId(early.id)}. Expected it to stay hidden until ${this.#describeMissing(early)} has arrived (invariant 8)`,
      );
    const winner = known.find((post) => !known.some((other) => wins(other, post)));
    if (!winner)
      fail(`Phantom value: ${result}. Expected null, or the value of a post with that key (invariant 9)`);
    const loser = matching.findLast(({ id }) => includes(this.#deliverable, id));
    const invariant = loser && includes(winner.past, loser.id) ? 8 : 9;
    const source = includes(this.exposed, winner.id)
      ? "had already exposed"
      : "had received, in causal order,";
    fail(
      `${loser ? "Wrong winner" : "Missing post"}: ${result}. It ${source} post ${formatPost(winner)}${loser ? `, which wins against ${formatPost(loser)}` : ""} (invariant ${invariant})`,
    );
  }

  #describeMissing({ past, id }: KnownPost): string {
    return `post ${formatId(findUncovered(this.#deliverable, { ...past, [id.node]: id.seq - 1 }) ?? id)}`;
  }

  expose(vector: VersionVector): void {
    this.exposed = join(this.exposed, vector);
  }

  checkGossip({ delivered, posts }: Gossip): void {
    const self = this.#self;
    const lost = findUncovered(delivered, this.exposed);
    if (lost)
      fail(
        `Lost post: ${self} had exposed post ${formatId(lost)}, and later gossiped delivered = ${formatValue(delivered)} (invariant 9)`,
      );
    if (this.isOwnCountInDoubt) {
      this.ownCount = Math.min(this.ownCount, delivered[self] ?? 0);
      this.posts.truncate(self, this.ownCount);
      this.#deliverable = { ...this.#deliverable, [self]: this.ownCount };
      this.isOwnCountInDoubt = false;
    }
    const premature = findUncovered(this.#deliverable, delivered);
    if (premature)
      fail(
        `Premature acknowledgment: ${self} gossiped delivered = ${formatValue(delivered)}, but it can't have delivered post ${formatId(premature)}, so a peer would stop sending it (invariant 9)`,
      );
    const overdue = findUncovered(delivered, this.delivered);
    if (overdue)
      fail(
        `${self} received post ${formatId(overdue)} in a batch that was in causal order. Expected it to be delivered at once, but it gossiped delivered = ${formatValue(delivered)}`,
      );
    for (const post of posts.toSorted((a, b) => a.id.seq - b.id.seq)) this.#checkPost(post);
    this.expose(this.posts.close(delivered));
  }

  #checkPost(post: Post): void {
    const [self, known] = [this.#self, this.posts.get(post.id)];
    if (!known)
      fail(
        `${self} gossiped post ${formatId(post.id)}, which doesn't exist. It has accepted ${this.ownCount} writes, and their seqs must count from 1 without gaps (invariant 9)`,
      );
    if (known.post) {
      if (known.post !== post && known.post.lamport !== post.lamport)
        assertEqual(post, known.post, `${self} gossiped a changed post (invariant 9)`);
      return;
    }
    const { id, key, value, deps, lamport } = post;
    assertEqual(
      [key, value],
      [known.key, known.value],
      `The key and value of ${self}'s post number ${id.seq} (invariant 9)`,
    );
    const impossible = findUncovered({ ...this.#deliverable, [self]: id.seq - 1 }, deps);
    if (impossible)
      fail(
        `${self}'s post ${formatId(id)} has deps ${formatValue(deps)}, but it can't have delivered ${formatId(impossible)} before creating it (invariant 9)`,
      );
    const earlier = this.posts.all.find(
      (other) =>
        other !== known && includes(known.past, other.id) && other.post && other.post.lamport >= lamport,
    );
    if (earlier)
      fail(
        `${self} had delivered post ${formatPost(earlier)} when it created ${formatPost(known)}. Expected a higher lamport, got ${lamport} (invariant 8)`,
      );
    const past = { ...this.posts.close(join(deps, { [self]: id.seq - 1 })), [self]: id.seq };
    const omitted = findUncovered(past, known.past);
    if (omitted)
      fail(
        `Missing dependency: ${self} had delivered post ${formatId(omitted)} when it created ${formatPost(known)}. Expected its deps to cover that post, got ${formatValue(deps)} (invariant 8)`,
      );
    [known.post, known.past] = [post, past];
    this.expose(past);
  }
}

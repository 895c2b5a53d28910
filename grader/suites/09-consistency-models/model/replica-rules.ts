import { assertEqual, fail, maxBatchMs } from "#engine/testkit/index.ts";
import { canonical, type Json, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Gossip, Post, VersionVector } from "#protocol/09-consistency-models";
import { anomalies } from "../rules.ts";
import { findUncovered, formatId, formatPost, includes, join, type KnownPost, Posts, wins } from "./posts.ts";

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
  /** A read that missed a post that was due. The run goes on, since the cause may turn out to be worse than a delay. */
  staleRead: { readonly key: string; readonly text: string } | undefined;
  readonly #self: NodeId;
  readonly #getNowMs: () => number;
  readonly #received = new Set<KnownPost>();
  /** The upper bound. */
  #deliverable: VersionVector = {};
  /** What this incarnation had to deliver on arrival, oldest first. */
  #required: { readonly vector: VersionVector; readonly atMs: number }[] = [];
  /** Each time at which this incarnation recently exposed something, with what it had exposed until then. */
  #exposures: { readonly before: VersionVector; readonly atMs: number }[] = [];

  constructor(self: NodeId, getNowMs: () => number) {
    this.#self = self;
    this.#getNowMs = getNowMs;
  }

  /** What the replica should have delivered by now. Only `exposed` is certain, so only that proves a safety violation. */
  get delivered(): VersionVector {
    return join(
      this.exposed,
      this.#required.findLast(({ atMs }) => atMs + maxBatchMs <= this.#getNowMs())?.vector ?? {},
    );
  }

  onCrash(): void {
    this.#required = [];
    this.#exposures = [];
    this.isOwnCountInDoubt = this.ownCount > (this.exposed[this.#self] ?? 0);
  }

  onLocalWrite(key: string, value: Json): KnownPost {
    const id = { node: this.#self, seq: ++this.ownCount };
    const post = { id, key, value, past: join(this.exposed, { [id.node]: id.seq }) };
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

  /** Checks the result of a read, given `exposed` and `delivered` as they were when it arrived. */
  checkRead(key: string, value: Json, exposed: VersionVector, delivered: VersionVector): void {
    const posts = this.posts.all.filter((candidate) => candidate.key === key);
    const matching = posts.filter((post) => canonical(post.value) === canonical(value));
    const sources = matching.filter(({ id }) => includes(this.#deliverable, id));
    /** Returns the winner among the posts in `vector`, and the sources that could be at least as good. */
    const judge = (vector: VersionVector) => {
      const known = posts.filter(({ id }) => includes(vector, id));
      const isUnbeaten = (post: KnownPost) => !known.some((other) => wins(other, post));
      const allowed = sources.filter(isUnbeaten);
      const isValid = allowed.length > 0 || (value === null && known.length === 0);
      return { winner: known.find(isUnbeaten), allowed, isValid };
    };
    const result = `a read of ${formatValue(key)} at ${this.#self} returned ${formatValue(value)}`;
    const { winner, allowed, isValid } = judge(exposed);
    if (isValid) {
      if (allowed.length === 1 && (winner || value !== null)) this.expose(allowed[0]!.past);
      const due = judge(delivered);
      if (!due.isValid && due.winner)
        this.staleRead ??= {
          key,
          text: `${result}. It had received post ${formatPost(due.winner)} in causal order. Expected it to be delivered at once`,
        };
      return;
    }
    const early = matching.find((post) => this.#received.has(post) && !sources.includes(post));
    if (early)
      fail(
        anomalies.causalityViolation.of(key),
        `${result}, from post ${formatId(early.id)}. Expected it to stay hidden until ${this.#describeMissing(early)} has arrived`,
      );
    const loser = sources.at(-1);
    if (!winner || (!loser && value !== null))
      fail(anomalies.wrongValue.of(key), `${result}. Expected null, or the value of a post with that key`);
    const history = `${result}. It had already exposed post ${formatPost(winner)}`;
    if (!loser) fail(anomalies.lostPost.of(key), history);
    const anomaly = includes(winner.past, loser.id) ? anomalies.causeWins : anomalies.wrongWinner;
    fail(anomaly.of(key), `${history}, which wins against ${formatPost(loser)}`);
  }

  #describeMissing({ past, id }: KnownPost): string {
    return `post ${formatId(findUncovered(this.#deliverable, { ...past, [id.node]: id.seq - 1 }) ?? id)}`;
  }

  expose(vector: VersionVector): void {
    const atMs = this.#getNowMs();
    if (this.#exposures.at(-1)?.atMs !== atMs) this.#exposures.push({ before: this.exposed, atMs });
    this.exposed = join(this.exposed, vector);
  }

  checkGossip({ delivered, posts }: Gossip): void {
    const self = this.#self;
    // The Gossip may have waited in a batch while later messages left.
    const batchStartMs = this.#getNowMs() - maxBatchMs;
    this.#exposures = this.#exposures.filter(({ atMs }) => atMs >= batchStartMs);
    const lost = findUncovered(delivered, this.#exposures[0]?.before ?? this.exposed);
    if (lost)
      fail(
        anomalies.lostPost.of(self, lost.node),
        `${self} had exposed post ${formatId(lost)}, and later gossiped delivered = ${formatValue(delivered)}`,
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
        anomalies.prematureAck.of(self, premature.node),
        `${self} gossiped delivered = ${formatValue(delivered)}, ` +
          `but it can't have delivered post ${formatId(premature)}, so a peer would stop sending it`,
      );
    for (const post of posts.toSorted((a, b) => a.id.seq - b.id.seq)) this.#checkPost(post);
    const required = this.#required.findLast(({ atMs }) => atMs < batchStartMs);
    const overdue = findUncovered(delivered, required?.vector ?? {});
    if (overdue)
      fail(
        anomalies.delayedDelivery.of(self, overdue.node),
        `${self} received post ${formatId(overdue)} in a batch that was in causal order. ` +
          `Expected it to be delivered at once, but it gossiped delivered = ${formatValue(delivered)}`,
      );
    this.expose(this.posts.close(delivered));
  }

  #checkPost(post: Post): void {
    const self = this.#self;
    const known = this.posts.get(post.id);
    if (!known)
      fail(
        anomalies.corruptPost.of(self),
        `${self} gossiped post ${formatId(post.id)}, which doesn't exist. ` +
          `It has accepted ${this.ownCount} writes, and their seqs must count from 1 without gaps`,
      );
    if (known.post) {
      if (known.post !== post && known.post.lamport !== post.lamport)
        assertEqual(post, known.post, anomalies.corruptPost.of(post.key), `${self} gossiped a changed post`);
      return;
    }
    const { id, key, value, deps, lamport } = post;
    assertEqual(
      [key, value],
      [known.key, known.value],
      anomalies.corruptPost.of(known.key),
      `the key and value of ${self}'s post number ${id.seq}`,
    );
    const impossible = findUncovered({ ...this.#deliverable, [self]: id.seq - 1 }, deps);
    if (impossible)
      fail(
        anomalies.corruptPost.of(key),
        `${self}'s post ${formatId(id)} has deps ${formatValue(deps)}, ` +
          `but it can't have delivered ${formatId(impossible)} before creating it`,
      );
    const earlier = this.posts.all.find(
      (other) =>
        other !== known && includes(known.past, other.id) && other.post && other.post.lamport >= lamport,
    );
    if (earlier)
      fail(
        anomalies.lowTimestamp.citing(...[earlier, known].map(({ key, value }) => ({ key, value }))).of(key),
        `${self} had delivered post ${formatPost(earlier)} when it created ${formatPost(known)}. Expected a higher lamport, got ${lamport}`,
      );
    const past = { ...this.posts.close(join(deps, { [self]: id.seq - 1 })), [self]: id.seq };
    const omitted = findUncovered(past, known.past);
    if (omitted)
      fail(
        anomalies.missingDependency.of(key),
        `${self} had delivered post ${formatId(omitted)} when it created ${formatPost(known)}. ` +
          `Expected its deps to cover that post, got ${formatValue(deps)}`,
      );
    known.post = post;
    known.past = past;
    this.expose(past);
  }
}

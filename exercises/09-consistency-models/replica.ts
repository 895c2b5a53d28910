import { todo } from "#lib/exercise";
import type { Context, Node, NodeId } from "#lib/sim";
import type { ReplicaConfig, ReplicaMessage } from "#protocol/09-consistency-models";

/** "Gossip" is a suggestion. You may use whatever timers you like. */
type ReplicaContext = Context<ReplicaMessage, "Gossip">;

/**
 * One replica of a causally consistent store. To *deliver* a post is to make it
 * visible to local reads, which is distinct from receiving it.
 *
 * Requests (invariant 10)
 * - Send `app` (from #lib/sim) one LocalReply per request, without waiting for
 *   any peer. Keys may be any string, even "__proto__", and values any JSON.
 * - A LocalRead returns the value of the key's winning delivered post (see
 *   `Post.lamport`), or null if there is none.
 * - A LocalWrite creates a post and delivers it here.
 *
 * New posts (invariant 8)
 * - `id.seq` counts this replica's posts from 1, with no gaps or repeats, even
 *   across crashes.
 * - `lamport` exceeds that of every post delivered here.
 * - `deps` covers, directly or transitively, every post delivered here. It has
 *   at most one entry per replica.
 *
 * Delivery (invariants 8 and 9)
 * - Deliver a post at most once, and only after everything in its `deps` and
 *   every earlier post from the same replica, whether or not `deps` lists them.
 * - A batch that arrives in causal order is delivered at once. A post that
 *   arrives too early may be buffered, or dropped to await retransmission.
 * - A post is durable here before you expose it to a user or another replica.
 *
 * Gossip (invariant 9)
 * - Every `gossipMs`, send Gossip to every other replica, even with no posts.
 *   `delivered` must not count posts that are merely buffered.
 * - Messages can be lost, so keep sending a post until the peer reports it
 *   delivered, and then stop. A peer that has reported nothing may lack anything.
 * - You may forward other replicas' posts as well as your own.
 * - You may cap the size of a batch, as long as a lagging peer catches up.
 */
export class Replica implements Node<ReplicaMessage, "Gossip"> {
  readonly #config: ReplicaConfig;

  constructor(config: ReplicaConfig) {
    this.#config = config;
  }

  onStart(ctx: ReplicaContext): void {
    todo("09.3");
  }

  onMessage(ctx: ReplicaContext, from: NodeId, message: ReplicaMessage): void {
    todo("09.3");
  }

  onTimer(ctx: ReplicaContext, timer: "Gossip"): void {
    todo("09.3");
  }
}

import { todo } from "#lib/exercise";
import type { Node, NodeId } from "#lib/sim";
import type {
  Message,
  ReplicaConfig,
  ReplicaRead,
  ReplicaReadReply,
  ReplicaWrite,
  Reply,
  Request,
  Version,
} from "#protocol/04-quorum-store";
import { onMerkleHashes, onMerkleRows, scheduleAntiEntropy, startAntiEntropyRound } from "./anti-entropy.ts";
import { deleteHint, handOffHints, storeHint } from "./hints.ts";
import type { ReplicaContext, Timer } from "./storage.ts";
import { endGracePeriod, startGracePeriod } from "./tombstones.ts";

/**
 * A node that stores every key as a replica, and coordinates the requests of
 * its application. A node outside `config.replicas` only coordinates.
 *
 * Any string is a valid key or value, including "", "counter", "__proto__", and
 * a prefix of another key.
 *
 * As a replica, it responds to every ReplicaRead and ReplicaWrite, duplicates
 * included. An ack echoes the version it received, even if the replica kept a
 * newer row. Any row that it acknowledges or returns must already be durable.
 *
 * As a coordinator, it runs any number of operations concurrently, even on the
 * same key, and none waits for another.
 *
 * Quorums:
 * - Every operation starts with a read phase, which ends once R distinct
 *   replicas have responded to ReplicaReads with its `opId`. A Get returns the
 *   newest of their rows.
 * - A write is `ok` once W distinct replicas have acknowledged its key and
 *   version, in response to any transmission.
 * - If this node is a replica, it counts once, and toward W only after it has
 *   synced the row.
 * - You choose which replicas to contact first.
 *
 * Versions:
 * - A write's version has this node's ID. Its counter is positive, and higher
 *   than any that the read phase returned or that this node has ever used for
 *   the key, even before a crash.
 * - No two writes to a key share a version, and a retry never changes one.
 *
 * Retries and timeouts:
 * - Every `retryMs`, an operation retries all the replicas that haven't
 *   responded to its current phase, and only those. Earlier responses still
 *   count.
 * - `timeoutMs` after its request, and no sooner, an unfinished Get replies
 *   `fail`, and an unfinished write replies `unknown`. A write may instead
 *   reply `fail` if its row was neither stored nor sent, and never will be.
 * - After `timeoutMs`, an operation sends nothing more, whatever arrives. A
 *   write is never rolled back.
 * - Each request gets exactly one reply, sent to `app` (from #lib/sim).
 * - `ctx.now` may jump, so measure both intervals with timers.
 *
 * The dispatch methods are provided, but only the messages are fixed, so
 * restructure them as you like. A message that a node sends to itself always
 * arrives, without delay.
 */
export class Replica implements Node<Message, Timer> {
  readonly #config: ReplicaConfig;

  constructor(config: ReplicaConfig) {
    this.#config = config;
  }

  onStart(ctx: ReplicaContext): void {
    // Add your own initialization here. The two calls are for 04.5 and 04.6.
    if (this.#config.antiEntropyMs !== null) scheduleAntiEntropy(ctx, this.#config);
    if (this.#config.fallbacks.length > 0) handOffHints(ctx, this.#config);
  }

  onMessage(ctx: ReplicaContext, from: NodeId, message: Message): void {
    switch (message.type) {
      case "Put":
      case "Delete":
      case "Get":
        return this.#onRequest(ctx, message);
      case "ReplicaRead":
        return this.#onReplicaRead(ctx, from, message);
      case "ReplicaReadReply":
        return this.#onReadReply(ctx, from, message);
      case "ReplicaWrite":
        return this.#onReplicaWrite(ctx, from, message);
      case "ReplicaWriteAck":
        if (this.#config.fallbacks.length > 0) deleteHint(ctx, from, message.key, message.version);
        return this.#onAck(ctx, from, message.key, message.version);
      case "PurgeTombstone":
        return startGracePeriod(ctx, this.#config, message);
      case "Hint":
        return storeHint(ctx, this.#config, from, message);
      case "HintAck":
        return this.#onAck(ctx, from, message.key, message.version);
      case "MerkleHashes":
        return onMerkleHashes(ctx, from, message);
      case "MerkleRows":
        return onMerkleRows(ctx, from, message);
      default:
        // Replies go to the application, never to a node.
        message satisfies Reply;
    }
  }

  onTimer(ctx: ReplicaContext, timer: Timer): void {
    switch (timer.type) {
      case "Retry":
        return this.#onRetry(ctx, timer.opId);
      case "Timeout":
        return this.#onTimeout(ctx, timer.opId);
      case "GraceExpired":
        return endGracePeriod(ctx, timer.key, timer.version);
      case "Handoff":
        return handOffHints(ctx, this.#config);
      case "AntiEntropy":
        return startAntiEntropyRound(ctx, this.#config);
    }
  }

  /** Responds with this node's row for the key. */
  #onReplicaRead(ctx: ReplicaContext, from: NodeId, read: ReplicaRead): void {
    todo("04.2");
  }

  /** Stores the row if it is newer, and acknowledges it either way. */
  #onReplicaWrite(ctx: ReplicaContext, from: NodeId, write: ReplicaWrite): void {
    todo("04.2");
  }

  /** Starts an operation for a client request. Delete belongs to 04.4. */
  #onRequest(ctx: ReplicaContext, request: Request): void {
    todo("04.2");
  }

  /** Handles a response to an operation's read phase. */
  #onReadReply(ctx: ReplicaContext, from: NodeId, reply: ReplicaReadReply): void {
    todo("04.2");
  }

  /**
   * Handles an ack: this version, or a newer one, is durable on `from`, which
   * is a replica or (04.5) a fallback node.
   */
  #onAck(ctx: ReplicaContext, from: NodeId, key: string, version: Version): void {
    todo("04.2");
  }

  /** Retries an operation, if it is still in progress. */
  #onRetry(ctx: ReplicaContext, opId: string): void {
    todo("04.2");
  }

  /** Ends an operation whose time is up. */
  #onTimeout(ctx: ReplicaContext, opId: string): void {
    todo("04.2");
  }
}

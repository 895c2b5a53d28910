import { todo } from "#lib/exercise";
import type { Context, Node, NodeId } from "#lib/sim";
import type { ServerMessage } from "#protocol/01-first-node";

/**
 * The counter server of 01.1, except that it executes each `Add` at most once.
 * A request is identified by its sender and its `requestId`. Requests may
 * arrive in any order, and duplicates at any time, including after a crash.
 *
 * Deduplication (invariant 6):
 * - A duplicate `Add` changes nothing and, unless it is stale (see below),
 *   gets the original reply. That includes `Rejected`, even if the `Add` would
 *   succeed now.
 * - A duplicate `Read` may get either the current value or the original reply.
 *
 * Crashes (invariants 2 and 6):
 * - After a crash at any point, the disk holds both an `Add`'s update and its
 *   saved reply, or neither.
 * - Whatever a reply reports is durable before the reply is sent.
 *
 * Garbage collection (invariant 7):
 * - A client's low-water mark is the highest `firstIncomplete` in any of its
 *   `Add`s that the server has executed or rejected. You may also count its
 *   `Read`s and duplicates.
 * - An `Add` whose ID is below the mark is stale: it changes nothing and gets
 *   no reply, even after a crash. A stale `Read` may be answered or ignored.
 * - Replies below the mark are discarded. All others are kept, however old or
 *   numerous they are.
 * - The disk, as JSON, may hold 2,000 characters, plus 200 for each counter,
 *   each client and each reply that is still needed. It may take up to 20
 *   further `Add`s to shrink to that size.
 */
export class IdempotentServer implements Node<ServerMessage> {
  onMessage(ctx: Context<ServerMessage>, from: NodeId, message: ServerMessage): void {
    return todo("01.4");
  }
}

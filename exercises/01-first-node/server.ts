import { todo } from "#lib/exercise";
import type { Context, Node, NodeId } from "#lib/sim";
import type { ServerMessage } from "#protocol/01-first-node";

/**
 * An RPC server for named counters. Every counter starts at 0. Any string is a
 * valid name, even "", "constructor" or "__proto__".
 *
 * Each request gets exactly one reply, addressed to its sender and carrying
 * its `requestId` (invariants 1 and 11):
 *
 * - `Read` returns `Ok` with the counter's value.
 * - `Add` returns `Ok` with the new value. If that value would be negative,
 *   it changes nothing and returns `Rejected`.
 *
 * A value must be durable on `ctx.disk` before any reply reports it, since the
 * server can crash at any point (invariant 2).
 *
 * This server applies a duplicate `Add` again. You'll fix that in 01.4.
 */
export class Server implements Node<ServerMessage> {
  onMessage(ctx: Context<ServerMessage>, from: NodeId, message: ServerMessage): void {
    return todo("01.1");
  }
}

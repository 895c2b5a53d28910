import { todo } from "#lib/exercise";
import type { Context, Node, NodeId } from "#lib/sim";
import type {
  DirectoryConfig,
  DirectoryMessage,
  RouterConfig,
  RouterMessage,
} from "#protocol/05-partitioning";

/**
 * Stores the authoritative shard map, and replies to GetMap with its current
 * version.
 *
 * Assign is a compare-and-swap. If the map is at `expectedVersion`, the shard
 * goes to `to` and the version increases by one, even if `to` was already the
 * owner. Otherwise nothing changes. Either way, the AssignReply reports whether
 * the update was applied and which version the map has now.
 *
 * The directory can crash at any point. A version must be durable before any
 * node learns of it, and must never identify two different maps (invariant 6).
 * `config.map` applies only until the first update, even across restarts.
 */
export class Directory implements Node<DirectoryMessage> {
  constructor(config: DirectoryConfig) {
    todo("05.4");
  }

  onMessage(ctx: Context<DirectoryMessage>, from: NodeId, message: DirectoryMessage): void {
    todo("05.4");
  }
}

/** The payload of your timers. Change it as you like. */
type Timer = { readonly type: string; readonly seq?: number };

/**
 * Routes its application's commands, using a cached shard map. Routers never
 * crash.
 *
 * Routing. Each Execute becomes a Request with the same `seq` and this router's
 * ID as `client`. Every transmission goes to the owner of `shardOf(key)` in the
 * newest map that the router has seen, and carries that map's version
 * (invariant 6). Commands wait while there is no map. The application (`app`)
 * gets exactly one Done per command.
 *
 * Stale maps. A WrongShard for the cached version triggers a GetMap at once,
 * whereas one for an older version only causes the Request to be rerouted. As
 * soon as a newer map arrives, all pending requests are sent according to it. A
 * map that isn't newer causes no requests to be sent.
 *
 * Load on the directory. After a GetMap, send no other until some MapReply
 * arrives or `retryMs` has passed. A fault-free run may use at most 20 GetMaps
 * per 1,000 operations.
 *
 * Timing. Apart from that rerouting, retransmit a Request that has no Done, or
 * a GetMap that has no reply, every `retryMs`: no sooner, and no later than
 * twice that. Use timers, because `ctx.now` can jump backward.
 */
export class Router implements Node<RouterMessage, Timer> {
  constructor(config: RouterConfig) {
    todo("05.4");
  }

  onMessage(ctx: Context<RouterMessage, Timer>, from: NodeId, message: RouterMessage): void {
    todo("05.4");
  }

  onTimer(ctx: Context<RouterMessage, Timer>, timer: Timer): void {
    todo("05.4");
  }
}

/**
 * A directory with group commit, and a router that caches its map. The directory
 * keeps new versions in memory until a timer stores the last of them, and
 * meanwhile goes on serving the durable one.
 */
import { app, type Context, type Node, type NodeId } from "#lib/sim";
import {
  type Assign,
  type AssignReply,
  type DirectoryConfig,
  type DirectoryMessage,
  type Done,
  type Execute,
  type RouterConfig,
  type RouterMessage,
  type ShardMap,
  shardOf,
  type WrongShard,
} from "#protocol/05-partitioning";

type DirectoryContext = Context<DirectoryMessage, "Flush">;

const FLUSH_DELAY_MS = 3;

export class Directory implements Node<DirectoryMessage, "Flush"> {
  readonly #config: DirectoryConfig;
  /** The newest map, if it is still waiting for the flush. */
  #staged: ShardMap | null = null;
  /** The replies that speak of versions that aren't durable yet. */
  #held: { to: NodeId; reply: AssignReply }[] = [];

  constructor(config: DirectoryConfig) {
    this.#config = config;
  }

  onMessage(ctx: DirectoryContext, from: NodeId, message: DirectoryMessage): void {
    if (message.type === "Assign") this.#onAssign(ctx, from, message);
    else if (message.type === "GetMap") {
      // An update takes effect at the flush. Until then, nobody knows of it.
      ctx.send(from, { type: "MapReply", map: this.#durableMap(ctx) });
    }
  }

  onTimer(ctx: DirectoryContext): void {
    ctx.disk.set("map", this.#staged);
    ctx.disk.sync();
    this.#staged = null;
    for (const { to, reply } of this.#held) ctx.send(to, reply);
    this.#held = [];
  }

  #onAssign(ctx: DirectoryContext, from: NodeId, assign: Assign): void {
    const { shard, to, expectedVersion } = assign;
    const durable = this.#durableMap(ctx);
    const latest = this.#staged ?? durable;
    if (expectedVersion === latest.version) {
      const version = latest.version + 1;
      if (!this.#staged) ctx.setTimer("Flush", FLUSH_DELAY_MS);
      this.#staged = { version, owners: { ...latest.owners, [shard]: to } };
      this.#held.push({ to: from, reply: assignReply(true, version) });
    } else if (!this.#staged || expectedVersion < durable.version) {
      // This refusal stands whether or not a staged map survives.
      ctx.send(from, assignReply(false, durable.version));
    } else {
      this.#held.push({ to: from, reply: assignReply(false, latest.version) });
    }
  }

  #durableMap(ctx: DirectoryContext): ShardMap {
    return ctx.disk.get<ShardMap>("map") ?? this.#config.map;
  }
}

function assignReply(done: boolean, version: number): AssignReply {
  return { type: "AssignReply", done, version };
}

type Timer = { readonly type: "RetryGetMap" } | { readonly type: "RetryRequest"; readonly seq: number };

type RouterContext = Context<RouterMessage, Timer>;

/** The router stores nothing, so none of its messages has a sync to wait for. */
export class Router implements Node<RouterMessage, Timer> {
  readonly #config: RouterConfig;
  readonly #pending = new Map<number, Execute>();
  #map: ShardMap | null = null;
  #isFetchingMap = false;

  constructor(config: RouterConfig) {
    this.#config = config;
  }

  onMessage(ctx: RouterContext, _from: NodeId, message: RouterMessage): void {
    switch (message.type) {
      case "Execute":
        this.#pending.set(message.seq, message);
        return this.#route(ctx, message);
      case "MapReply":
        return this.#onMapReply(ctx, message.map);
      case "Done":
        return this.#onDone(ctx, message);
      case "WrongShard":
        return this.#onWrongShard(ctx, message);
    }
  }

  onTimer(ctx: RouterContext, timer: Timer): void {
    if (timer.type === "RetryGetMap") return this.#sendGetMap(ctx);
    const command = this.#pending.get(timer.seq);
    if (command) this.#route(ctx, command);
  }

  #onMapReply(ctx: RouterContext, map: ShardMap): void {
    this.#isFetchingMap = false;
    ctx.cancelTimer({ type: "RetryGetMap" });
    if (this.#map && map.version <= this.#map.version) return;
    this.#map = map;
    for (const command of this.#pending.values()) this.#route(ctx, command);
  }

  #onDone(ctx: RouterContext, done: Done): void {
    if (!this.#pending.delete(done.seq)) return;
    ctx.cancelTimer({ type: "RetryRequest", seq: done.seq });
    ctx.send(app, done);
  }

  #onWrongShard(ctx: RouterContext, { seq, version }: WrongShard): void {
    // An attempt under an older map was repeated when the cached one arrived.
    if (this.#pending.has(seq) && version === this.#map?.version) this.#fetchMap(ctx);
  }

  /** Sends a command to its owner, or asks for the first map. */
  #route(ctx: RouterContext, command: Execute): void {
    if (!this.#map) return this.#fetchMap(ctx);
    ctx.send(this.#map.owners[shardOf(command.key)]!, {
      ...command,
      type: "Request",
      client: ctx.self,
      version: this.#map.version,
    });
    const { seq } = command;
    ctx.setTimer({ type: "RetryRequest", seq }, this.#config.retryMs);
  }

  /** All the commands that need a map share one GetMap. */
  #fetchMap(ctx: RouterContext): void {
    if (!this.#isFetchingMap) this.#sendGetMap(ctx);
  }

  #sendGetMap(ctx: RouterContext): void {
    this.#isFetchingMap = true;
    ctx.send(this.#config.directory, { type: "GetMap" });
    ctx.setTimer({ type: "RetryGetMap" }, this.#config.retryMs);
  }
}

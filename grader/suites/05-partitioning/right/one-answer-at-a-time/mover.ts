import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type { MoverConfig, MoverMessage, ShardId, ShardMap } from "#protocol/05-partitioning";

type Answer = "Copied" | "TakeOk" | "DropOk";

/** All that the mover knows, in one cell. A move waits for one answer at a time, and Drop goes last. */
interface State {
  readonly map: ShardMap;
  readonly move?: {
    readonly shard: ShardId;
    readonly version: number;
    readonly from: NodeId;
    readonly to: NodeId;
    readonly waitsFor: Answer;
  };
}

type MoverContext = Context<MoverMessage, "again">;

export class Mover implements Node<MoverMessage, "again"> {
  readonly #config: MoverConfig;

  constructor(config: MoverConfig) {
    this.#config = config;
  }

  onStart(ctx: MoverContext): void {
    this.#ask(ctx);
  }

  onTimer(ctx: MoverContext): void {
    this.#ask(ctx);
  }

  onMessage(ctx: MoverContext, sender: NodeId, message: MoverMessage): void {
    const { map, move } = this.#state(ctx);
    if (message.type === "GetMap") ctx.send(sender, { type: "MapReply", map });
    else if (message.type === "Move" && !move) {
      const { shard, to } = message;
      const from = map.owners[shard]!;
      if (from === to) ctx.send(app, { type: "Moved", shard, to });
      else this.#go(ctx, { map, move: { shard, to, from, version: map.version + 1, waitsFor: "Copied" } });
    } else if (move && message.type === move.waitsFor && message.version === move.version) {
      const { shard, to, version } = move;
      if (message.type === "Copied") {
        const next = { version, owners: { ...map.owners, [shard]: to } };
        this.#go(ctx, { map: next, move: { ...move, waitsFor: "TakeOk" } });
      } else if (message.type === "TakeOk") {
        this.#go(ctx, { map, move: { ...move, waitsFor: "DropOk" } });
      } else {
        this.#go(ctx, { map });
        ctx.send(app, { type: "Moved", shard, to });
      }
    }
  }

  #state(ctx: MoverContext): State {
    return ctx.disk.get<State>("state") ?? { map: this.#config.map };
  }

  #go(ctx: MoverContext, state: State): void {
    ctx.disk.set("state", state);
    ctx.disk.sync();
    this.#ask(ctx);
  }

  /** Asks for the answer that is missing, until it comes. */
  #ask(ctx: MoverContext): void {
    const { move } = this.#state(ctx);
    if (!move) return;
    const { shard, version, from, to, waitsFor } = move;
    if (waitsFor === "Copied") ctx.send(from, { type: "BeginMove", shard, version, to });
    if (waitsFor === "TakeOk") ctx.send(to, { type: "Take", shard, version });
    if (waitsFor === "DropOk") ctx.send(from, { type: "Drop", shard, version });
    ctx.setTimer("again", this.#config.retryMs);
  }
}

/**
 * A counter server with group commit. It writes each update at once and syncs
 * from a timer. A reply waits only if its own counter has an unsynced write.
 */
import type { Context, Node, NodeId } from "#lib/sim";
import type { Reply, ServerMessage, ServerRequest } from "#protocol/01-first-node";

type Ctx = Context<ServerMessage, "Sync">;

const SYNC_DELAY_MS = 2;

export class Server implements Node<ServerMessage, "Sync"> {
  /** The counters that were written since the last sync. */
  readonly unsynced = new Set<string>();
  /** The replies that depend on those writes. */
  held: { to: NodeId; reply: Reply }[] = [];

  onMessage(ctx: Ctx, from: NodeId, message: ServerMessage) {
    if (message.type !== "Add" && message.type !== "Read") return;
    const reply = this.execute(ctx, message);
    // Reads and rejections write nothing, but they too reveal the counter.
    const mustWait = this.unsynced.has(message.counter);
    if (mustWait) this.held.push({ to: from, reply });
    else ctx.send(from, reply);
  }

  onTimer(ctx: Ctx): void {
    ctx.disk.sync();
    this.unsynced.clear();
    for (const { to, reply } of this.held) ctx.send(to, reply);
    this.held = [];
  }

  execute(ctx: Ctx, request: ServerRequest): Reply {
    const { requestId, counter } = request;
    const current = ctx.disk.get<number>(counter) ?? 0;
    if (request.type === "Read") return { type: "Ok", requestId, value: current };

    const value = current + request.amount;
    if (value < 0) return { type: "Rejected", requestId };
    ctx.disk.set(counter, value);
    // Only a batch's first write sets the timer, or the sync could starve.
    if (this.unsynced.size === 0) ctx.setTimer("Sync", SYNC_DELAY_MS);
    this.unsynced.add(counter);
    return { type: "Ok", requestId, value };
  }
}

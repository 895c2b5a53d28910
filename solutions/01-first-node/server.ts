import type { Context, Node, NodeId } from "#lib/sim";
import type { Add, ServerMessage } from "#protocol/01-first-node";

/** A counter server. All its state is on disk, so it has nothing to recover after a crash. */
export class Server implements Node<ServerMessage> {
  onMessage(ctx: Context<ServerMessage>, from: NodeId, message: ServerMessage): void {
    switch (message.type) {
      case "Add":
        this.add(ctx, from, message);
        return;
      case "Read":
        ctx.send(from, {
          type: "Ok",
          requestId: message.requestId,
          value: readCounter(ctx, message.counter),
        });
        return;
      case "Ok":
      case "Rejected":
        return; // A server only sends these.
      default:
        message satisfies never;
    }
  }

  add(ctx: Context<ServerMessage>, from: NodeId, { requestId, counter, amount }: Add): void {
    const value = readCounter(ctx, counter) + amount;
    if (value < 0) {
      ctx.send(from, { type: "Rejected", requestId });
      return;
    }
    ctx.disk.set(counter, value);
    // Sync before replying, because a crash can fall between any two of these effects.
    ctx.disk.sync();
    ctx.send(from, { type: "Ok", requestId, value });
  }
}

function readCounter(ctx: Context<ServerMessage>, counter: string): number {
  return ctx.disk.get<number>(counter) ?? 0;
}

/**
 * An exactly-once counter server with group commit. It keeps a batch of changes
 * in memory, and stores all of it in one atomic write. Reads of other counters
 * and duplicates of durable requests are answered at once.
 */
import type { Context, Node, NodeId } from "#lib/sim";
import type { Add, Read, Reply, ServerMessage } from "#protocol/01-first-node";

type Ctx = Context<ServerMessage, "Flush">;

/** A client's low-water mark, and its saved replies from the mark on. */
interface Session {
  readonly mark: number;
  readonly replies: readonly Reply[];
}

const FLUSH_DELAY_MS = 4;

const counterKey = (counter: string) => `counter/${counter}`;
const sessionKey = (client: NodeId) => `session/${client}`;

function findReply(session: Session | undefined, requestId: number) {
  return session?.replies.find((reply) => reply.requestId === requestId);
}

export class IdempotentServer implements Node<ServerMessage, "Flush"> {
  /** The changes since the last flush. Whatever is on the disk is durable. */
  readonly batch = new Map<string, number | Session>();
  /** The replies that depend on the batch. */
  held: { to: NodeId; reply: Reply }[] = [];

  onMessage(ctx: Ctx, from: NodeId, message: ServerMessage) {
    if (message.type === "Read") this.onRead(ctx, from, message);
    else if (message.type === "Add") this.onAdd(ctx, from, message);
  }

  onTimer(ctx: Ctx): void {
    ctx.disk.set(Object.fromEntries(this.batch));
    ctx.disk.sync();
    this.batch.clear();
    for (const { to, reply } of this.held) ctx.send(to, reply);
    this.held = [];
  }

  onRead(ctx: Ctx, from: NodeId, { requestId, counter }: Read): void {
    const key = counterKey(counter);
    const value = this.latest<number>(ctx, key) ?? 0;
    const reply: Reply = { type: "Ok", requestId, value };
    if (this.batch.has(key)) this.held.push({ to: from, reply });
    else ctx.send(from, reply);
  }

  onAdd(ctx: Ctx, from: NodeId, add: Add): void {
    const key = sessionKey(from);
    const session = this.latest<Session>(ctx, key) ?? { mark: 0, replies: [] };
    if (add.requestId < session.mark) return;

    const saved = findReply(session, add.requestId);
    if (saved) {
      // If the first copy is still in the batch, its duplicate waits with it.
      const isDurable = findReply(ctx.disk.get<Session>(key), add.requestId);
      if (isDurable) ctx.send(from, saved);
      else this.held.push({ to: from, reply: saved });
      return;
    }

    const reply = this.execute(ctx, add);
    const mark = Math.max(session.mark, add.firstIncomplete);
    const kept = session.replies.filter(({ requestId }) => requestId >= mark);
    this.stage(ctx, key, { mark, replies: [...kept, reply] });
    this.held.push({ to: from, reply });
  }

  execute(ctx: Ctx, { requestId, counter, amount }: Add): Reply {
    const key = counterKey(counter);
    const value = (this.latest<number>(ctx, key) ?? 0) + amount;
    if (value < 0) return { type: "Rejected", requestId };
    this.stage(ctx, key, value);
    return { type: "Ok", requestId, value };
  }

  /** Returns the value that a key will have after the next flush. */
  latest<T extends number | Session>(ctx: Ctx, key: string): T | undefined {
    return (this.batch.get(key) as T | undefined) ?? ctx.disk.get<T>(key);
  }

  stage(ctx: Ctx, key: string, value: number | Session): void {
    if (this.batch.size === 0) ctx.setTimer("Flush", FLUSH_DELAY_MS);
    this.batch.set(key, value);
  }
}

import type { Context, Disk, Node, NodeId } from "#lib/sim";
import type {
  Entries,
  Entry,
  FollowerConfig,
  Position,
  Read,
  Snapshot,
  StreamMessage,
} from "#protocol/03-leader-follower";

type FollowerContext = Context<StreamMessage, "ask">;

export class Follower implements Node<StreamMessage, "ask"> {
  readonly #config: FollowerConfig;
  /** Where the leader's log ended, as far as we have heard. */
  #end: Position = 0;

  constructor(config: FollowerConfig) {
    this.#config = config;
  }

  onStart(ctx: FollowerContext): void {
    this.#ask(ctx);
  }

  /** Nothing new has come for a while: a message may be lost, or the leader may have forgotten us in a crash. */
  onTimer(ctx: FollowerContext): void {
    this.#ask(ctx);
  }

  onMessage(ctx: FollowerContext, from: NodeId, message: StreamMessage): void {
    switch (message.type) {
      case "Entries":
        return this.#append(ctx, message);
      case "Snapshot":
        return this.#replace(ctx, message);
      case "Read":
        return this.#read(ctx, from, message);
    }
  }

  #ask(ctx: FollowerContext): void {
    ctx.send(this.#config.leader, { type: "StartReplication", after: positionOf(ctx.disk) });
    ctx.setTimer("ask", this.#config.retryMs);
  }

  #append(ctx: FollowerContext, { after, entries, end }: Entries): void {
    this.#end = Math.max(this.#end, end);
    const at = positionOf(ctx.disk);
    if (after > at) return; // What lies between is missing. We ask for it when the timer runs out.
    this.#save(ctx, cellsOf(entries.slice(at - after)), after + entries.length);
  }

  #replace(ctx: FollowerContext, { at, rows }: Snapshot): void {
    const old = ctx.disk.keys(rowCell("")).map((cell) => [cell, undefined]);
    this.#save(ctx, { ...Object.fromEntries(old), ...cellsOf(rows) }, at);
  }

  #save(ctx: FollowerContext, rows: Cells, at: Position): void {
    if (at <= positionOf(ctx.disk)) return;
    ctx.disk.set({ ...rows, at }); // In one write: a crash between two would part the rows from their position.
    ctx.disk.sync();
    ctx.send(this.#config.leader, { type: "Status", flushed: at });
    ctx.setTimer("ask", this.#config.retryMs);
  }

  #read(ctx: FollowerContext, client: NodeId, { id, key, after }: Read): void {
    const at = positionOf(ctx.disk);
    const behind = at < after;
    const value = behind ? null : (ctx.disk.get<string>(rowCell(key)) ?? null);
    ctx.send(client, { type: "ReadReply", id, behind, value, at, end: Math.max(at, this.#end) });
  }
}

/** The new values of some cells. The value undefined deletes a cell. */
interface Cells {
  readonly [cell: string]: string | undefined;
}

const rowCell = (key: string): string => `row/${key}`;

/** The cells that these entries change. If several entries have the same key, the last one counts. */
function cellsOf(entries: readonly Entry[]): Cells {
  return Object.fromEntries(entries.map(({ key, value }) => [rowCell(key), value ?? undefined]));
}

/** The number of entries that the table contains. */
function positionOf(disk: Disk): Position {
  return disk.get<Position>("at") ?? 0;
}

import type { Context, Disk, Node, NodeId } from "#lib/sim";
import type { Entry, FollowerConfig, Position, StreamMessage } from "#protocol/03-leader-follower";

interface Saved {
  readonly at: Position;
  readonly rows: readonly Entry[];
}

type Beating = Context<StreamMessage, "beat">;

/** Another design: the follower keeps the leader's entries in a log, and finds a value by looking back through them. It asks on every beat. */
export class Follower implements Node<StreamMessage, "beat"> {
  readonly #config: FollowerConfig;
  #furthest: Position = 0;

  constructor(config: FollowerConfig) {
    this.#config = config;
  }

  onStart(ctx: Beating): void {
    // A crash may have fallen between a snapshot and the end of the old log.
    const { at } = savedOn(ctx.disk);
    if (ctx.disk.log.first < at) ctx.disk.log.dropHead(at);
    this.onTimer(ctx);
  }

  onTimer(ctx: Beating): void {
    ctx.send(this.#config.leader, { type: "StartReplication", after: ctx.disk.log.end });
    ctx.setTimer("beat", this.#config.retryMs);
  }

  onMessage(ctx: Beating, from: NodeId, message: StreamMessage): void {
    const { disk } = ctx;
    const before = disk.log.end;
    if (message.type === "Entries") {
      this.#furthest = Math.max(this.#furthest, message.end);
      message.entries.forEach((entry, i) => {
        if (message.after + i === disk.log.end) disk.log.append(entry);
      });
    } else if (message.type === "Snapshot" && message.at > before) {
      disk.set("saved", { at: message.at, rows: message.rows });
      disk.sync();
      disk.log.dropHead(message.at);
    } else if (message.type === "Read") {
      const at = disk.log.end;
      const behind = message.after > at;
      const value = behind ? null : lookUp(disk, message.key);
      const end = Math.max(at, this.#furthest);
      ctx.send(from, { type: "ReadReply", id: message.id, behind, value, at, end });
    }
    if (disk.log.end === before) return;
    disk.sync();
    ctx.send(this.#config.leader, { type: "Status", flushed: disk.log.end });
  }
}

const savedOn = (disk: Disk): Saved => disk.get<never>("saved") ?? { at: 0, rows: [] };

function lookUp(disk: Disk, wanted: string): string | null {
  const { log } = disk;
  for (let i = log.end - 1; i >= log.first; i--) {
    const { key, value } = log.get<Entry>(i)!;
    if (key === wanted) return value;
  }
  return savedOn(disk).rows.find(({ key }) => key === wanted)?.value ?? null;
}

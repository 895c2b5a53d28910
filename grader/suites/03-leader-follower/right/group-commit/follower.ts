/*
 * A follower with group commit. It gathers incoming changes in memory, and a
 * timer stores them with one atomic write and one sync. The disk thus holds only
 * durable state, from which reads and retransmissions are served at once.
 */
import type { Context, Disk, Node, NodeId } from "#lib/sim";
import type {
  Entries,
  Entry,
  FollowerConfig,
  Lsn,
  Read,
  Snapshot,
  StreamMessage,
} from "#protocol/03-leader-follower";

type FollowerTimer = "retry" | "commit";
type FollowerContext = Context<StreamMessage, FollowerTimer>;

/** How long the first change of a group waits for others to join it. */
const commitDelayMs = 2;

/** Keeps the clients' keys apart from the follower's own record, `lsn`. */
const rowPrefix = "row/";

export class Follower implements Node<StreamMessage, FollowerTimer> {
  readonly #config: FollowerConfig;
  /** The LSN that the follower will be at once the group is committed. */
  #received: Lsn = 0;
  /** The group's changes, by disk key. `undefined` deletes a row. */
  readonly #changes = new Map<string, string | undefined>();
  /** The furthest that the leader's log is known to reach. */
  #logEnd: Lsn = 0;

  constructor(config: FollowerConfig) {
    this.#config = config;
  }

  onStart(ctx: FollowerContext): void {
    this.#received = durableLsn(ctx.disk);
    this.#requestEntries(ctx);
  }

  onTimer(ctx: FollowerContext, timer: FollowerTimer): void {
    if (timer === "commit") this.#commit(ctx);
    else this.#requestEntries(ctx);
  }

  onMessage(ctx: FollowerContext, from: NodeId, message: StreamMessage): void {
    switch (message.type) {
      case "Entries":
        return this.#onEntries(ctx, message);
      case "Snapshot":
        return this.#onSnapshot(ctx, message);
      case "Read":
        return this.#onRead(ctx, from, message);
    }
  }

  #onEntries(ctx: FollowerContext, { after, entries, logEnd }: Entries): void {
    this.#logEnd = Math.max(this.#logEnd, logEnd);
    const end = after + entries.length;
    if (after > this.#received || end <= this.#received) return;
    this.#addToGroup(ctx, entries.slice(this.#received - after), end);
  }

  #onSnapshot(ctx: FollowerContext, { lsn, rows }: Snapshot): void {
    this.#logEnd = Math.max(this.#logEnd, lsn);
    if (lsn <= this.#received) return;
    // A snapshot replaces both the stored rows and those still in the group.
    this.#changes.clear();
    for (const key of ctx.disk.keys(rowPrefix)) this.#changes.set(key, undefined);
    this.#addToGroup(ctx, rows, lsn);
  }

  #onRead(ctx: FollowerContext, client: NodeId, read: Read): void {
    const lsn = durableLsn(ctx.disk);
    const behind = lsn < read.minLsn;
    const stored = ctx.disk.get<string>(rowPrefix + read.key) ?? null;
    ctx.send(client, {
      type: "ReadReply",
      id: read.id,
      behind,
      value: behind ? null : stored,
      lsn,
      logEnd: Math.max(this.#logEnd, lsn),
    });
  }

  /** Adds changes that take the follower to `lsn`. */
  #addToGroup(ctx: FollowerContext, rows: readonly Entry[], lsn: Lsn): void {
    // Only a group's first change sets the timer, so later ones can't delay it.
    if (this.#received === durableLsn(ctx.disk)) ctx.setTimer("commit", commitDelayMs);
    for (const { key, value } of rows) this.#changes.set(rowPrefix + key, value ?? undefined);
    this.#received = lsn;
  }

  /** Makes the group durable, and acknowledges all of it in one Status. */
  #commit(ctx: FollowerContext): void {
    const lsn = this.#received;
    ctx.disk.set({ ...Object.fromEntries(this.#changes), lsn });
    ctx.disk.sync();
    this.#changes.clear();
    ctx.send(this.#config.leader, { type: "Status", flushed: lsn });
    ctx.setTimer("retry", this.#config.retryMs);
  }

  /** The request is also an acknowledgment, so it leaves out the open group. */
  #requestEntries(ctx: FollowerContext): void {
    const after = durableLsn(ctx.disk);
    ctx.send(this.#config.leader, { type: "StartReplication", after });
    ctx.setTimer("retry", this.#config.retryMs);
  }
}

function durableLsn(disk: Disk): Lsn {
  return disk.get<Lsn>("lsn") ?? 0;
}

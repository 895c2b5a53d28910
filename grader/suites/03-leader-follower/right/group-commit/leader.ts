/*
 * A leader with group commit. It appends each write at once, and a timer syncs
 * the whole group. Readers and followers never wait for that sync, because they
 * are served from the part of the log that is already durable.
 */
import type { Context, Disk, Node, NodeId } from "#lib/sim";
import type { Entry, LeaderConfig, Lsn, Read, StreamMessage, Write } from "#protocol/03-leader-follower";

type LeaderContext = Context<StreamMessage, "commit">;

/** How long the first write of a group waits for others to join it. */
const commitDelayMs = 3;

/** A write whose client has not been answered yet. */
interface WaitingWrite {
  readonly client: NodeId;
  readonly id: number;
}

export class Leader implements Node<StreamMessage, "commit"> {
  readonly #config: LeaderConfig;
  /** The last LSN that has been synced. No message reveals a later one. */
  #durable: Lsn = 0;
  /** The highest LSN that each follower has acknowledged. */
  readonly #acknowledged = new Map<NodeId, Lsn>();
  /** The unanswered writes, in the order of their LSNs. */
  readonly #waiting = new Map<Lsn, WaitingWrite>();

  constructor(config: LeaderConfig) {
    this.#config = config;
  }

  onStart(ctx: LeaderContext): void {
    this.#durable = ctx.disk.log.end;
  }

  onMessage(ctx: LeaderContext, from: NodeId, message: StreamMessage): void {
    switch (message.type) {
      case "Write":
        return this.#onWrite(ctx, from, message);
      case "StartReplication":
        return this.#onStartReplication(ctx, from, message.after);
      case "Status":
        return this.#onStatus(ctx, from, message.flushed);
      case "Read":
        return this.#onRead(ctx, from, message);
    }
  }

  /** Commits the group: one sync, and then everything that waited for it. */
  onTimer(ctx: LeaderContext): void {
    const previous = this.#durable;
    ctx.disk.sync();
    this.#durable = ctx.disk.log.end;
    // The other followers have a message in flight, and get the new entries
    // when they acknowledge it.
    for (const [follower, lsn] of this.#acknowledged) if (lsn === previous) this.#ship(ctx, follower, lsn);
    this.#answerWrites(ctx);
    this.#compact(ctx);
  }

  #onWrite(ctx: LeaderContext, client: NodeId, write: Write): void {
    const { log } = ctx.disk;
    // Only a group's first write sets the timer, so later ones can't delay it.
    if (log.end === this.#durable) ctx.setTimer("commit", commitDelayMs);
    log.append({ key: write.key, value: write.value });
    this.#waiting.set(log.end, { client, id: write.id });
  }

  #onStartReplication(ctx: LeaderContext, follower: NodeId, after: Lsn): void {
    this.#recordProgress(ctx, follower, after);
    this.#ship(ctx, follower, after);
  }

  #onStatus(ctx: LeaderContext, follower: NodeId, flushed: Lsn): void {
    const hasAdvanced = this.#recordProgress(ctx, follower, flushed);
    if (hasAdvanced && flushed < this.#durable) this.#ship(ctx, follower, flushed);
  }

  /** No client knows of an LSN past the durable one, so it is never behind. */
  #onRead(ctx: LeaderContext, client: NodeId, { id, key }: Read): void {
    const { lsn, rows } = tableAt(ctx.disk, this.#durable);
    const value = rows.find((row) => row.key === key)?.value ?? null;
    ctx.send(client, {
      type: "ReadReply",
      id,
      behind: false,
      value,
      lsn,
      logEnd: lsn,
    });
  }

  /** Records an acknowledgment, and returns whether it was news. */
  #recordProgress(ctx: LeaderContext, follower: NodeId, lsn: Lsn): boolean {
    if (lsn <= (this.#acknowledged.get(follower) ?? -1)) return false;
    this.#acknowledged.set(follower, lsn);
    this.#answerWrites(ctx);
    return true;
  }

  /** Answers the writes that are durable here and on enough followers. */
  #answerWrites(ctx: LeaderContext): void {
    const progress = [...this.#acknowledged.values()];
    for (const [lsn, { client, id }] of this.#waiting) {
      if (lsn > this.#durable) return;
      const copies = progress.filter((reached) => reached >= lsn).length;
      if (copies < this.#config.syncFollowers) return;
      ctx.send(client, { type: "WriteAck", id, lsn });
      this.#waiting.delete(lsn);
    }
  }

  /** Sends the durable entries after `after`, or a snapshot if they're gone. */
  #ship(ctx: LeaderContext, follower: NodeId, after: Lsn): void {
    const { log } = ctx.disk;
    if (after < log.first) {
      const table = tableAt(ctx.disk, this.#durable);
      ctx.send(follower, { type: "Snapshot", ...table });
      return;
    }
    const logEnd = this.#durable;
    const end = Math.min(logEnd, after + this.#config.entriesPerMessage);
    const entries: Entry[] = [];
    for (let i = after; i < end; i++) entries.push(log.get<Entry>(i) as Entry);
    ctx.send(follower, { type: "Entries", after, entries, logEnd });
  }

  /** Shortens a long log. The snapshot is durable before any entry goes. */
  #compact(ctx: LeaderContext): void {
    const { log } = ctx.disk;
    const retainedEntries = this.#config.retainedEntries;
    if (log.end - log.first <= 2 * retainedEntries) return;
    const cut = log.end - retainedEntries;
    ctx.disk.set("table", tableAt(ctx.disk, cut));
    ctx.disk.sync();
    log.dropHead(cut);
  }
}

/** A snapshot of the table as of an LSN. */
interface Table {
  readonly lsn: Lsn;
  readonly rows: readonly Entry[];
}

/**
 * Rebuilds the table as of `lsn` by replaying the log over the stored snapshot,
 * if any. If that snapshot is newer than `lsn`, returns it with its own LSN.
 */
function tableAt(disk: Disk, lsn: Lsn): Table {
  const saved = disk.get<Table>("table") ?? { lsn: 0, rows: [] };
  const rows = new Map(saved.rows.map((row) => [row.key, row]));
  for (let i = saved.lsn; i < lsn; i++) {
    const entry = disk.log.get<Entry>(i);
    if (!entry) throw new Error(`Lost entry: LSN ${i + 1} is in neither the log nor the snapshot`);
    if (entry.value === null) rows.delete(entry.key);
    else rows.set(entry.key, entry);
  }
  return { lsn: Math.max(lsn, saved.lsn), rows: [...rows.values()] };
}

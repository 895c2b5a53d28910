import { todo } from "#lib/exercise";
import type { Context, Node, NodeId } from "#lib/sim";
import type {
  BeginMove,
  Handover,
  Migration,
  Request,
  Row,
  Rows,
  RowsOk,
  ServerConfig,
  ServerMessage,
  Session,
  ShardId,
} from "#protocol/05-partitioning";

/** The payload of your retransmission timer. Change it as you like. */
interface Retransmit {
  readonly type: "Retransmit";
}

type ServerContext = Context<ServerMessage, Retransmit>;

/**
 * Serves shards, and acts as the source or the target of a migration. It can
 * crash between any two effects of a handler.
 *
 * - Whatever a message acknowledges must be durable before it is sent. That
 *   goes for RowsOk, HandoverOk, ActivateOk, DropOk and the Done of a write.
 *   Nor may a `get` or Rows reveal a write that a crash could still undo.
 * - Unacknowledged Rows and Handovers are retransmitted every `retryMs` for as
 *   long as it takes, and never with a pause of more than twice that. Use
 *   timers rather than the clock. A RowsOk, even a duplicate, must not cause
 *   rows that are still in flight to be resent, and acknowledged row versions
 *   are not sent again, except after a crash.
 * - A message from an older migration than the shard's latest one here changes
 *   nothing, even after the shard has been dropped. You needn't reply to it.
 *
 * Only the messages are fixed. Restructure the rest, including the disk layout
 * below, as you like.
 */
export class Server implements Node<ServerMessage, Retransmit> {
  readonly #config: ServerConfig;

  constructor(config: ServerConfig) {
    this.#config = config;
  }

  /**
   * Runs at the first start and after every crash.
   *
   * A new server must end up serving `config.shards`, even if a crash
   * interrupts its first start and only some of its writes survive. From then
   * on the disk overrides the configuration, and a source resumes any migration
   * for which it hasn't received Drop. If it hasn't sent the Handover yet, it
   * may wait for the controller's next BeginMove to do so.
   */
  onStart(ctx: ServerContext): void {
    todo("05.5");
  }

  onMessage(ctx: ServerContext, from: NodeId, message: ServerMessage): void {
    switch (message.type) {
      case "Request":
        return this.#serve(ctx, from, message);
      case "BeginMove":
        return this.#beginMove(ctx, message);
      case "Rows":
        return this.#onRows(ctx, from, message);
      case "RowsOk":
        return this.#onRowsOk(ctx, message);
      case "Handover":
        return this.#onHandover(ctx, from, message);
      case "HandoverOk":
        return this.#onHandoverOk(ctx, message);
      case "Activate":
        return this.#activate(ctx, from, message);
      case "Drop":
        return this.#drop(ctx, from, message);
    }
  }

  /** Retransmits whatever a migration is waiting on. */
  onTimer(ctx: ServerContext, timer: Retransmit): void {
    todo("05.5");
  }

  /**
   * Executes a command and replies Done with the key's previous value, or
   * replies WrongShard, even to a duplicate, if this server doesn't serve the
   * key's shard. Any string is a valid key or value, including "".
   *
   * A client has one request outstanding at a time, and its `seq` increases.
   * Each write takes effect at most once (invariant 8), even one that leaves
   * the value as it was: a duplicate of the client's latest write to the shard
   * gets the original reply, and an older write gets no reply at all. A
   * duplicate `get` may simply be executed again.
   */
  #serve(ctx: ServerContext, from: NodeId, request: Request): void {
    todo("05.5");
  }

  /**
   * Starts copying the shard to `to`, in batches of at most `rowsPerMessage`.
   * Does nothing if this server doesn't serve the shard or is already copying
   * it.
   *
   * You may freeze the shard at once or keep serving it during the copy, but
   * every acknowledged write must reach the target (invariant 7), and the
   * migration must finish even if clients never stop writing (invariant 11).
   */
  #beginMove(ctx: ServerContext, move: BeginMove): void {
    todo("05.5");
  }

  /**
   * Records that these row versions are durable at the target.
   *
   * Once the target has acknowledged the latest version of every row, it gets a
   * Handover. From then on the source must serve neither reads nor writes for
   * the shard, even after a crash (invariant 9).
   */
  #onRowsOk(ctx: ServerContext, ack: RowsOk): void {
    todo("05.5");
  }

  /**
   * Reports Copied to the controller. The source keeps its rows and sessions,
   * and keeps retransmitting the Handover or Copied, until it receives Drop.
   */
  #onHandoverOk(ctx: ServerContext, ack: Migration): void {
    todo("05.5");
  }

  /**
   * Stores the newest version of each row and replies RowsOk. Batches may be
   * delayed, duplicated and reordered. One that arrives after the Handover is
   * still acknowledged, but changes nothing.
   */
  #onRows(ctx: ServerContext, from: NodeId, received: Rows): void {
    todo("05.5");
  }

  /**
   * Stores the sessions and replies HandoverOk, but doesn't serve the shard
   * yet. A duplicate is acknowledged again and changes nothing. If the shard is
   * empty, no Rows precede the Handover.
   */
  #onHandover(ctx: ServerContext, from: NodeId, received: Handover): void {
    todo("05.5");
  }

  /**
   * Starts serving the shard that this migration delivered, and replies
   * ActivateOk, even to a duplicate.
   */
  #activate(ctx: ServerContext, from: NodeId, move: Migration): void {
    todo("05.5");
  }

  /**
   * Deletes the shard's rows, tombstones and sessions from the disk, and
   * replies DropOk, even to a duplicate.
   */
  #drop(ctx: ServerContext, from: NodeId, move: Migration): void {
    todo("05.5");
  }
}

/**
 * A server's durable state for one shard. A source goes from `serving` through
 * `sending` and `frozen` to `dropped`, and a target from `receiving` through
 * `received` to `serving`. `version` identifies the shard's latest migration
 * here, or is 1 if there has been none.
 */
interface ShardState {
  readonly state: "serving" | "sending" | "frozen" | "receiving" | "received" | "dropped";
  readonly version: number;
  /** The target, while this server is the source. */
  readonly to?: NodeId;
}

const stateKey = (shard: ShardId): string => `shard/${shard}`;
const rowKey = (shard: ShardId, key: string): string => `row/${shard}/${key}`;
const sessionKey = (shard: ShardId, client: NodeId): string => `session/${shard}/${client}`;

function readState(ctx: ServerContext, shard: ShardId): ShardState | undefined {
  return ctx.disk.get<ShardState>(stateKey(shard));
}

function listShards(ctx: ServerContext): ShardId[] {
  return ctx.disk.keys(stateKey("")).map((diskKey) => diskKey.slice(stateKey("").length));
}

/** Returns a shard's rows, including tombstones. */
function readRows(ctx: ServerContext, shard: ShardId): Row[] {
  return ctx.disk.keys(rowKey(shard, "")).map((diskKey) => ctx.disk.get<Row>(diskKey)!);
}

function readSessions(ctx: ServerContext, shard: ShardId): Session[] {
  return ctx.disk.keys(sessionKey(shard, "")).map((diskKey) => ctx.disk.get<Session>(diskKey)!);
}

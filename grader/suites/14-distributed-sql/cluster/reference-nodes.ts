import type { AnyNode, Context, Node, NodeId } from "#lib/sim";
import type {
  Command,
  Exercise,
  GatewayMessage,
  GetTimestamp,
  Key,
  ReplyMessage,
  Rows,
  Shard,
  TimestampReply,
} from "#protocol/14-distributed-sql";

/* The nodes that chapter 14 gives: a shard's group of replicas, and the timestamp oracle. */

/**
 * A group of replicas that keeps one shard, told as one node. Its log is replicated, so it forgets nothing that it has answered. While it
 * has no leader, it's silent, and that's what a crash of this node stands for. What has changed the shard's state is in the log, and a new
 * leader has applied all of it.
 */
export class Group implements Node<GatewayMessage> {
  readonly #shard: Shard;
  /** Whether a Get may change the shard's state, too. */
  readonly #logsReads: boolean;
  #entryCount = 0;

  constructor({ newShard }: Pick<Exercise, "newShard">, rows: Rows, logsReads = false) {
    this.#shard = newShard();
    this.#logsReads = logsReads;
    for (const command of filling(rows)) this.#shard.apply(command);
  }

  onStart(ctx: Context<GatewayMessage>): void {
    const entries = ctx.disk.keys();
    for (const entry of entries) this.#shard.apply(JSON.parse(ctx.disk.get<string>(entry)!));
    this.#entryCount = entries.length;
  }

  onMessage(ctx: Context<GatewayMessage>, from: NodeId, message: GatewayMessage): void {
    const command = message as Command;
    if (command.type !== "Get" || this.#logsReads) {
      // As text, so that a story of the run doesn't tell each command twice.
      ctx.disk.set(`entry ${++this.#entryCount}`, JSON.stringify(command));
      ctx.disk.sync();
    }
    const { startTs, key } = command;
    ctx.send(from, { ...this.#shard.apply(command), startTs, key } as ReplyMessage);
  }
}

/** The commands by which a shard comes to its first rows, before the first timestamp. */
export function filling(rows: Rows): Command[] {
  return Object.entries(rows).flatMap(([key, row]): Command[] => [
    { type: "Prewrite", startTs: 0, priorityTs: 0, key, primary: key, row },
    { type: "Commit", startTs: 0, key, commitTs: 0 },
  ]);
}

const stepCount = 100;

/** Gives out timestamps. It writes down how far it may go, so that it never gives one twice: after a crash, it leaves out the rest. */
export class Oracle implements Node<GatewayMessage> {
  #last = 0;
  #mostSafe = 0;

  onStart(ctx: Context<GatewayMessage>): void {
    this.#last = this.#mostSafe = ctx.disk.get<number>("most") ?? 0;
  }

  onMessage(ctx: Context<GatewayMessage>, from: NodeId, message: GatewayMessage): void {
    if (this.#last === this.#mostSafe) {
      this.#mostSafe += stepCount;
      ctx.disk.set("most", this.#mostSafe);
      ctx.disk.sync();
    }
    const { requestId } = message as GetTimestamp;
    const reply: TimestampReply = { type: "TimestampReply", requestId, ts: ++this.#last };
    ctx.send(from, reply);
  }
}

/** The shards of the bank: where each begins, and its name. */
export const shards: readonly (readonly [from: Key, shard: NodeId])[] = [
  ["", "s1"],
  ["accounts/B", "s2"],
  ["accounts/D", "s3"],
];

export const times = { retryMs: 60, lockTtlMs: 400 };
export const opening = 100;

/** What is in the bank at first: the table, and an account with 100 for each id. */
export function accounts(ids: readonly string[]): Rows {
  const rows = ids.map((id) => [`accounts/${id}`, { id, balance: opening }]);
  return { "/accounts": { ids }, ...Object.fromEntries(rows) };
}

type Nodes = { readonly [id: NodeId]: (work: Exercise) => AnyNode };

/** The oracle, and a group for each shard, with these rows in them. */
export function store(rows: Rows): Nodes {
  return { oracle: () => new Oracle() as AnyNode, ...groups(rows, (work, part) => new Group(work, part)) };
}

/** A group for each shard, with its part of these rows. */
export function groups(rows: Rows, make: (work: Exercise, part: Rows) => Group): Nodes {
  const nodes = shards.map(([, id]) => {
    const part = Object.entries(rows).filter(([key]) => shards.findLast(([from]) => from <= key)?.[1] === id);
    return [id, (work: Exercise) => make(work, Object.fromEntries(part)) as AnyNode] as const;
  });
  return Object.fromEntries(nodes);
}

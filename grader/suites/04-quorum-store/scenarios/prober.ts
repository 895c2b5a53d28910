import type { Application, Context, NodeId } from "#lib/sim";
import type { Message, Row } from "#protocol/04-quorum-store";

/** Polls replicas with ReplicaReads while `isActive`, so that checks don't depend on a storage layout. */
export class Prober implements Application<Message, "again"> {
  /** The latest response for each node and key, as in "n1 x". */
  readonly rows = new Map<string, Row | null>();
  readonly #nodes: readonly NodeId[];
  readonly #keys: readonly string[];
  readonly #isActive: () => boolean;
  readonly #intervalMs: number;
  #probeCount = 0;

  constructor(
    nodes: readonly NodeId[],
    keys: readonly string[],
    isActive: () => boolean,
    intervalMs = 1_000,
  ) {
    this.#nodes = nodes;
    this.#keys = keys;
    this.#isActive = isActive;
    this.#intervalMs = intervalMs;
  }

  onStart(ctx: Context<Message, "again">): void {
    this.onTimer(ctx);
  }

  onTimer(ctx: Context<Message, "again">): void {
    ctx.setTimer("again", this.#intervalMs);
    if (!this.#isActive()) return;
    for (const to of this.#nodes) {
      for (const key of this.#keys)
        ctx.send(to, { type: "ReplicaRead", opId: `probe ${++this.#probeCount}`, key });
    }
  }

  onMessage(_ctx: Context<Message, "again">, from: NodeId, message: Message): void {
    if (message.type === "ReplicaReadReply") this.rows.set(`${from} ${message.key}`, message.row);
  }

  /** Returns the node's latest response for the key, or undefined if there is none yet. */
  lastRowOf(node: NodeId, key: string): Row | null | undefined {
    return this.rows.get(`${node} ${key}`);
  }
}

import type { Context, Node, NodeId } from "#lib/sim";
import type { Change, ReadIndex, ReadState, StoreMessage } from "#protocol/15-htap";
import type { Ledger } from "./answer-history.ts";

/** Application → row store: commit this transaction. */
export interface Write {
  readonly type: "Write";
  readonly changes: readonly Change[];
}

/** Row store → application: the transaction has this position in the log. */
export interface Written {
  readonly type: "Written";
  readonly position: number;
}

export type RowMessage = StoreMessage | ReadIndex | ReadState | Write | Written;

const entriesAtOnce = 5;

/**
 * The row store. It never crashes here, since other chapters are about that. It forgets the entries that a column store has confirmed, as
 * PostgreSQL does for each replication slot.
 */
export class RowStore implements Node<RowMessage> {
  readonly #ledger: Ledger;
  readonly #confirmed: Map<NodeId, number>;

  constructor(ledger: Ledger, columnStores: readonly NodeId[]) {
    this.#ledger = ledger;
    this.#confirmed = new Map(columnStores.map((id) => [id, 0]));
  }

  onMessage(ctx: Context<RowMessage>, from: NodeId, message: RowMessage): void {
    const { entries, end } = this.#ledger;
    switch (message.type) {
      case "Write": {
        const entry = this.#ledger.add(message.changes);
        ctx.send(from, { type: "Written", position: entry.position });
        for (const id of this.#confirmed.keys()) ctx.send(id, { type: "Entries", entries: [entry] });
        return;
      }
      case "Fetch": {
        const first = Math.max(message.after, this.#confirmed.get(from) ?? 0);
        this.#confirmed.set(from, first);
        if (first < end)
          ctx.send(from, { type: "Entries", entries: entries.slice(first, first + entriesAtOnce) });
        return;
      }
      case "ReadIndex":
        return ctx.send(from, { type: "ReadState", seq: message.seq, position: end });
      case "Select": {
        const { seq, query } = message;
        return ctx.send(from, { type: "Rows", seq, position: end, rows: this.#ledger.answer(query) });
      }
    }
  }
}

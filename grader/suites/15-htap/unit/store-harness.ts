import { type Query, type Row, toSql } from "#lib/query";
import { type Effect, type Node, NodeHarness, type NodeId } from "#lib/sim";
import {
  bytesOf,
  type Change,
  type Entry,
  type Exercise,
  type Rows,
  type StoreConfig,
  type StoreMessage,
} from "#protocol/15-htap";
import { assertThat, type CrashPoint, crashPoints } from "../../../testkit/index.ts";
import { Ledger } from "../cluster/answer-history.ts";

type StoreNode = Node<StoreMessage, unknown>;

export const fetchMs = 50;
export const allAccounts: Query = {
  from: "accounts",
  columns: ["id", "balance"],
  orderBy: [{ column: "id" }],
};

/** One column store of the work. The test plays the row store, whose log is the ledger, and the readers. */
export class StoreBench {
  readonly ledger = new Ledger();
  readonly solo: NodeHarness<StoreMessage, unknown>;
  /** The cells of its disk that it has read. A cell that is read twice is in memory the second time, so it counts once. */
  readonly read = new Map<string, unknown>();
  /** How many bytes it has written to each cell. */
  readonly written = new Map<string, number>();
  readonly #make: () => StoreNode;
  #seq = 0;

  constructor({ ColumnStore }: Exercise, config: Partial<StoreConfig> = {}) {
    this.#make = () =>
      this.#watched(new ColumnStore({ rowStore: "db", fetchMs, mergeAt: 1_000, rowsPerChunk: 4, ...config }));
    this.solo = new NodeHarness(this.#make(), { self: "col", peers: ["db", "r1", "r11"] });
  }

  /** Commits a transaction in the row store. The column store doesn't know of it yet. */
  commit(...changes: readonly Change[]): Entry {
    return this.ledger.add(changes);
  }

  /** Sends the entries with these positions, in this order. Returns what the column store confirms. */
  send(...positions: readonly number[]): number[] {
    const sent = this.solo.receive("db", this.entries(...positions));
    this.#count(this.solo.effects);
    return fetchesIn(sent);
  }

  entries(...positions: readonly number[]): StoreMessage {
    return { type: "Entries", entries: positions.map((it) => this.ledger.entries[it - 1] as Entry) };
  }

  /** Sends everything that is missing. */
  sendAll(): void {
    for (let position = 1; position <= this.ledger.end; position++) this.send(position);
  }

  select(query: Query, after = 0, from: NodeId = "r1", seq = ++this.#seq): Rows | undefined {
    const sent = this.solo.receive(from, { type: "Select", seq, query, after });
    const reply = sent.find(({ to, message }) => to === from && message.type === "Rows");
    return reply?.message as Rows | undefined;
  }

  /** Asks for all rows. Fails if they are not those of the row store at the position that the answer names. */
  position(story: string, query = allAccounts): number {
    const reply = this.select(query);
    assertThat(
      reply !== undefined,
      `${story} Then col was asked ${toSql(query)} with after = 0, but gave no Rows at once (invariant 7)`,
    );
    const objection = this.ledger.objection("col", query, reply);
    assertThat(objection === undefined, `${story} Then ${objection} (invariant 4)`);
    return reply.position;
  }

  wait(ms: number): number[] {
    return fetchesIn(this.solo.advance(ms));
  }

  /** It crashes between two handlers, and starts again. */
  restart(): void {
    this.solo.crash();
    this.solo.restart(this.#make());
  }

  /** These entries arrive, and it crashes on the way. Returns what it confirmed before that and at its next start. */
  sendAndCrash(positions: readonly number[], { count, kept }: CrashPoint): number[] {
    const before = this.solo.receiveAndCrash("db", this.entries(...positions), count, kept);
    return fetchesIn([...before, ...this.solo.restart(this.#make())]);
  }

  #count(effects: readonly Effect[]): void {
    for (const it of effects) {
      if (it.effect !== "write") continue;
      const { change } = it;
      const cells = change.write === "set" ? change.records : change.write === "delete" ? change.set : {};
      for (const cell in cells)
        this.written.set(cell, (this.written.get(cell) ?? 0) + bytesOf({ [cell]: cells[cell] }));
    }
  }

  /** Counts what the node reads. A disk belongs to one life of a node, so this begins at its start. */
  #watched(node: StoreNode): StoreNode {
    return {
      onStart: (ctx) => {
        const get = ctx.disk.get.bind(ctx.disk);
        const counted = (cell: string) => {
          const value = get(cell);
          if (value !== undefined) this.read.set(cell, value);
          return value;
        };
        Object.assign(ctx.disk, { get: counted });
        node.onStart?.(ctx);
      },
      onMessage: (ctx, from, message) => node.onMessage(ctx, from, message),
      onTimer: (ctx, timer) => node.onTimer?.(ctx, timer),
    };
  }
}

/** For each way in which a store can crash when these entries arrive, a new store that has just done so. */
export function* crashes(
  newBench: () => StoreBench,
  ...positions: readonly number[]
): Generator<{ readonly bench: StoreBench; readonly text: string; readonly confirmed: readonly number[] }> {
  const calm = newBench();
  calm.send(...positions);
  for (const crash of crashPoints("col", calm.solo.effects)) {
    const bench = newBench();
    yield { bench, text: crash.text, confirmed: bench.sendAndCrash(positions, crash) };
  }
}

function fetchesIn(sent: readonly { readonly to: NodeId; readonly message: StoreMessage }[]): number[] {
  return sent.flatMap(({ to, message }) => (to === "db" && message.type === "Fetch" ? [message.after] : []));
}

export function account(id: string, city: string | null, balance: number): Change {
  return { id, row: { id, city, balance } satisfies Row };
}

export function closed(id: string): Change {
  return { id, row: null };
}

import { assertThat, fail, maxBatchMs, RestartableHarness } from "#engine/testkit/index.ts";
import { type Query, type Row, toSql } from "#lib/query";
import type { Effect, Node } from "#lib/sim";
import { traceAs } from "#lib/trace";
import {
  bytesOf,
  type Change,
  type Entry,
  type Exercise,
  type Rows,
  type StoreConfig,
  type StoreMessage,
} from "#protocol/15-htap";
import { anomalies } from "../rules.ts";
import { RowStoreLog } from "../scenarios/row-store-log.ts";

type StoreNode = Node<StoreMessage, unknown>;

interface LastRead {
  /** The key that was read, if the disk had no such record. */
  missingKey?: string | undefined;
}

export const allAccounts: Query = {
  from: "accounts",
  columns: ["id", "balance"],
  orderBy: [{ column: "id" }],
};

/** Drives the learner's column store. The test plays the row store and the readers. */
export class StoreHarness extends RestartableHarness<StoreMessage> {
  readonly log = new RowStoreLog();
  /** The disk records that the store has read. Each counts once, as if it were cached after the first read. */
  readonly read: Map<string, unknown>;
  /** The number of bytes written to each disk record, and to the log beyond one copy of each entry. */
  readonly written = new Map<string, number>();
  /** Every record and log entry that the store has written. */
  readonly writtenValues: unknown[] = [];
  readonly #lastRead: LastRead;
  #seq = 0;

  constructor({ ColumnStore }: Exercise, config: Partial<StoreConfig> = {}) {
    const fullConfig = { rowStore: "db", fetchMs: 50, mergeThreshold: 1_000, rowGroupSize: 4, ...config };
    const read = new Map<string, unknown>();
    const lastRead: LastRead = {};
    super(() => recordReads(new ColumnStore(fullConfig), read, lastRead), {
      self: "col",
      peers: ["db", "r1"],
    });
    this.read = read;
    this.#lastRead = lastRead;
  }

  /** Commits a transaction at the row store, without sending it to the column store. */
  commit(...changes: readonly Change[]): Entry {
    return this.log.add(changes);
  }

  /** Delivers the entries at these positions in one message, and lets the store finish any batch. */
  send(...positions: readonly number[]): void {
    const { node } = this;
    const untilMs = node.nowMs + maxBatchMs;
    node.receive("db", this.entries(...positions));
    const effects = [...node.effects];
    for (let due = node.takeTimer(untilMs); due && effects.length < 10_000; due = node.takeTimer(untilMs)) {
      node.fire(due.timer);
      effects.push(...node.effects);
    }
    node.advance(untilMs - node.nowMs);
    this.#countWrites(effects, bytesOf(positions.map((position) => this.log.entries[position - 1])));
  }

  entries(...positions: readonly number[]): StoreMessage {
    return { type: "Entries", entries: positions.map((position) => this.log.entries[position - 1] as Entry) };
  }

  /** Delivers the whole log, one entry at a time. */
  sendAll(): void {
    for (let position = 1; position <= this.log.end; position++) this.send(position);
  }

  /** Runs a query, and returns the records that the store read. The whole log counts as one of them. */
  measureReads(situation: string, query: Query): Map<string, unknown> {
    this.read.clear();
    this.checkQuery(situation, query);
    return new Map([...this.read, ["disk.log", this.node.bufferedDisk.entries]]);
  }

  /** Runs a query, checks the rows against the row store's at the reported position, and returns it. */
  checkQuery(situation: string, query = allAccounts): number {
    const reply = this.#selectInSituation(situation, query);
    assertThat(
      reply !== undefined,
      anomalies.missingRows.of("col"),
      `${situation} Then col received ${toSql(query)} with minPosition = 0: expected Rows, got no reply`,
    );
    const mismatch = this.log.findMismatch("col", query, reply);
    const subjects = mismatch === undefined ? [] : this.log.listSubjects(query, reply);
    assertThat(
      mismatch === undefined,
      anomalies.wrongRows.of("col", ...subjects),
      `${situation} Then ${mismatch}`,
    );
    return reply.position;
  }

  /** A damaged table usually surfaces as a TypeError, which means little without the events that led to it. */
  #selectInSituation(situation: string, query: Query): Rows | undefined {
    this.#lastRead.missingKey = undefined;
    try {
      const sent = this.receiveAndSettle("r1", { type: "Select", seq: ++this.#seq, query, minPosition: 0 });
      return sent.map(({ message }) => message).find((message) => message.type === "Rows");
    } catch (error) {
      const thrown = error as Error;
      const { missingKey } = this.#lastRead;
      if (thrown.name === "TypeError" && missingKey !== undefined && this.written.has(missingKey))
        fail(
          anomalies.lostRecord.of("col", missingKey),
          `${situation} Then col ran ${toSql(query)} and read the record ${JSON.stringify(missingKey)}, ` +
            "which it had written but is no longer on its disk. Expected Rows, got a TypeError",
        );
      if (thrown.name === "TypeError")
        thrown.message += `. ${situation} Then col failed while running ${toSql(query)}. Did it read a record that isn't on its disk?`;
      throw error;
    }
  }

  #countWrites(effects: readonly Effect[], entryBytes: number): void {
    const add = (key: string, bytes: number) => this.written.set(key, (this.written.get(key) ?? 0) + bytes);
    let appendedBytes = 0;
    for (const effect of effects) {
      if (effect.effect !== "write") continue;
      const { change } = effect;
      const records = change.write === "set" ? change.records : change.write === "delete" ? change.set : {};
      for (const key in records) add(key, bytesOf({ [key]: records[key] }));
      if (change.write === "append") appendedBytes += bytesOf(change.entry);
      this.writtenValues.push(change.write === "append" ? change.entry : records);
    }
    if (appendedBytes > entryBytes) add("disk.log", appendedBytes - entryBytes);
  }
}

/** Wraps a node so that every record it reads from its disk is added to `read`. */
function recordReads(node: StoreNode, read: Map<string, unknown>, lastRead: LastRead): StoreNode {
  return traceAs(node, {
    onStart: (ctx) => {
      const get = ctx.disk.get.bind(ctx.disk);
      const counted = (key: string) => {
        const value = get(key);
        if (value !== undefined) read.set(key, value);
        lastRead.missingKey = value === undefined ? key : undefined;
        return value;
      };
      Object.assign(ctx.disk, { get: counted });
      node.onStart?.(ctx);
    },
    onMessage: (ctx, from, message) => node.onMessage(ctx, from, message),
    onTimer: (ctx, timer) => node.onTimer?.(ctx, timer),
  });
}

export function account(id: string, city: string | null, balance: number): Change {
  return { id, row: { id, city, balance } satisfies Row };
}

export function deletion(id: string): Change {
  return { id, row: null };
}

import { app, canonical, type NodeId } from "#lib/sim";
import { formatMessage, formatValue } from "#lib/trace";
import type { Engine, Exercise, QueryRequest, ReaderConfig, ReaderMessage, Select } from "#protocol/15-htap";
import {
  type Choices,
  drawNodeIds,
  largeCount,
  maxBatchMs,
  type NodeDriver,
  type NodeModel,
  vary,
} from "../../../testkit/index.ts";
import type { PositionedRows } from "../cluster/row-store-log.ts";
import { fail } from "./fail.ts";
import { drawDomains, drawQuery } from "./queries.ts";

/** The features that a test adds to an unreliable network. */
export interface ReaderFeatures {
  readonly engines: readonly Engine[];
  readonly crashes?: boolean;
  /** Ends the run with an outage that interrupts a query at each of its steps. */
  readonly longOutage?: boolean;
}

/** Everything that has happened to one query. */
interface QueryRecord {
  readonly request: Omit<QueryRequest, "type">;
  readonly startMs: number;
  /** The row store's position when the request arrived. A result from an earlier one is stale. */
  readonly startPosition: number;
  /** The reader may forget a query when it crashes, or resume it in any way. */
  readonly incarnation: number;
  readonly readStateTimes: number[];
  readonly replies: PositionedRows[];
  /** The column stores that its Selects went to, in order. */
  readonly stores: NodeId[];
  requestCount: number;
  selectCount: number;
  isComplete: boolean;
}

/** The contract of a reader. The model plays the application, the row store and the column stores. */
export class ReaderModel implements NodeModel<ReaderMessage> {
  readonly self = "r1";
  readonly peers;
  readonly timeScaleMs;
  readonly faultWeights;
  readonly replyTypes = ["ReadState", "Rows"];
  readonly events = {
    query: { weight: 3, run: () => this.#sendQuery() },
    commit: { weight: 2, run: () => (this.#position += this.#random.size(1, 100)) },
    manyQueries: { weight: 0.05, run: () => this.#sendManyQueries() },
  };
  readonly #work: Exercise;
  readonly #random: Choices;
  readonly #node: NodeDriver<ReaderMessage>;
  readonly #config: ReaderConfig;
  readonly #features: ReaderFeatures;
  readonly #domains;
  readonly #queries = new Map<number, QueryRecord>();
  /** The column stores that never reply. */
  readonly #downStores: readonly NodeId[];
  #position = 0;

  constructor(work: Exercise, random: Choices, node: NodeDriver<ReaderMessage>, features: ReaderFeatures) {
    [this.#work, this.#random, this.#node, this.#features] = [work, random, node, features];
    const columnStores = drawNodeIds(random, random.between(1, 5), "col");
    this.#config = {
      rowStore: random.pick(["db", "db2"]),
      columnStores,
      retryMs: random.pick([50, 30, 400]),
    };
    this.#downStores = random.shuffle(columnStores).slice(random.between(1, columnStores.length));
    this.#domains = drawDomains(random);
    this.peers = [this.#config.rowStore, ...columnStores];
    this.timeScaleMs = this.#config.retryMs;
    const crash = features.crashes ? 5 : 0;
    this.faultWeights = { duplicate: 50, outage: 0, clockJump: 15, crash, crashInHandler: crash };
  }

  createNode() {
    return new this.#work.Reader(this.#config);
  }

  #sendQuery(engine = this.#random.pick(this.#features.engines)): number {
    let seq = this.#random.size(0, 200);
    while (this.#queries.has(seq)) seq++;
    this.#node.deliver(app, {
      type: "QueryRequest",
      seq,
      query: drawQuery(this.#random, this.#domains),
      engine,
    });
    return seq;
  }

  #sendManyQueries(): void {
    this.#random.list(5, 80, () => this.#sendQuery(), "logarithmic");
    this.#runUntilComplete();
  }

  onPeerReceive(peer: NodeId, message: ReaderMessage): void {
    const [random, { seq }] = [this.#random, message];
    if (message.type === "ReadIndex")
      this.#node.enqueue(peer, { type: "ReadState", seq, position: this.#position });
    if (message.type !== "Select" || this.#downStores.includes(peer)) return;
    const position =
      peer === this.#config.rowStore ? this.#position : random.between(message.minPosition, this.#position);
    const rows = Array.from({ length: (seq + position) % 3 }, (_, i) => ({
      id: vary(`o${seq}`),
      total: position - i,
    }));
    this.#node.enqueue(peer, { type: "Rows", seq, position, rows });
  }

  onDeliver(_from: NodeId, message: ReaderMessage): void {
    const { nowMs, incarnation } = this.#node;
    const { type } = message;
    if (type === "QueryRequest") {
      const start = { request: message, startMs: nowMs, startPosition: this.#position, incarnation };
      const counts = { requestCount: 0, selectCount: 0, isComplete: false };
      const record: QueryRecord = { ...start, ...counts, readStateTimes: [], replies: [], stores: [] };
      this.#queries.set(message.seq, record);
      const first = message.engine === "rows" ? "Select" : "ReadIndex";
      return this.#expect(record, 0, () => record.requestCount > 0, `has arrived. Expected a ${first}`);
    }
    const record = this.#queries.get(message.seq) as QueryRecord;
    if (type === "ReadState") {
      record.readStateTimes.push(nowMs);
      this.#expect(
        record,
        0,
        () => record.selectCount > 0,
        `has the read index ${message.position}. Expected a Select`,
      );
    } else if (type === "Rows") {
      record.replies.push({ position: message.position, rows: message.rows });
      this.#expect(record, 0, () => false, "has received its Rows. Expected a QueryResult");
    }
  }

  #isPending(record: QueryRecord): boolean {
    return !record.isComplete && record.incarnation === this.#node.incarnation;
  }

  #expect(record: QueryRecord, ms: number, isMet: () => boolean, text: string): void {
    this.#node.expectWithin(
      ms,
      () => !this.#isPending(record) || isMet(),
      () => `Query ${record.request.seq} ${text}, but r1 sent none (invariant 7)`,
    );
  }

  onSend(to: NodeId, message: ReaderMessage): void {
    const { columnStores, rowStore } = this.#config;
    const record = this.#queries.get(message.seq);
    if (!record || record.isComplete)
      fail(
        `r1 sent ${to} ${message.type} for query ${message.seq}, which ${record ? "already has its result" : "was never issued"} (invariant 7)`,
      );
    if (message.type === "QueryResult" && to === app) return this.#onResult(record, message);
    const { engine, seq } = record.request;
    const isForRowStore = to === rowStore && message.type === (engine === "rows" ? "Select" : "ReadIndex");
    const isForColumnStore = engine === "columns" && message.type === "Select" && columnStores.includes(to);
    if (!isForRowStore && !isForColumnStore)
      fail(
        `Query ${seq} is for the engine "${engine}". Expected ${engine === "rows" ? `a Select to ${rowStore}` : `a ReadIndex to ${rowStore} and then a Select to a column store`}, but r1 sent ${to} ${formatMessage(message)}`,
      );
    if (message.type === "Select") this.#onSelect(record, to, message);
    if (this.#isPending(record))
      this.#onRequest(record, message.type === "Select" ? "selectCount" : "requestCount");
  }

  #onRequest(record: QueryRecord, counter: "selectCount" | "requestCount"): void {
    const { retryMs } = this.#config;
    const ageMs = this.#node.nowMs - record.startMs;
    // One timer may serve all queries, so the first retry can come early. Each ReadState may trigger a Select.
    const maxCount = 2 + record.readStateTimes.length + Math.floor((ageMs + maxBatchMs) / retryMs);
    if (++record.requestCount > maxCount)
      fail(
        `Premature retry: retryMs is ${retryMs}, and query ${record.request.seq} is ${ageMs} ms old. Expected at most ${maxCount} requests for it, got ${record.requestCount}`,
      );
    const count = record[counter];
    const text = `has had no reply to its ${counter === "selectCount" ? "Select" : "ReadIndex"} for retryMs. Expected a retry`;
    this.#expect(record, retryMs, () => record[counter] > count, text);
  }

  #onSelect(record: QueryRecord, to: NodeId, { seq, query, minPosition }: Select): void {
    const { request, startPosition, readStateTimes, stores } = record;
    record.selectCount++;
    if (canonical(query) !== canonical(request.query))
      fail(
        `The query in Select ${seq} (invariant 4): expected ${formatValue(request.query, 200)}, got ${formatValue(query, 200)}`,
      );
    if (request.engine === "rows") {
      if (minPosition !== 0)
        fail(`The minPosition of Select ${seq} to the row store: expected 0, got ${minPosition}`);
      return;
    }
    if (!(minPosition >= startPosition))
      fail(
        `Stale read: entry ${startPosition} was acknowledged before query ${seq} arrived. The minPosition of its Select to ${to} (invariant 6): expected at least ${startPosition}, got ${minPosition}`,
      );
    if (minPosition > this.#position)
      fail(
        `Select ${seq} waits for position ${minPosition}, but the row store's log ends at ${this.#position} (invariant 7)`,
      );
    if (readStateTimes.length === 0)
      fail(
        `r1 sent Select ${seq} to ${to} before that query had a ReadState. Expected it to wait for a read index of its own`,
      );
    // A duplicate ReadState may repeat the last Select.
    const isRepeat =
      to === stores.at(-1) && this.#node.nowMs <= (readStateTimes.at(-1) as number) + maxBatchMs;
    if (isRepeat || !this.#isPending(record)) return;
    const { columnStores } = this.#config;
    stores.push(to);
    const recent = stores.slice(-columnStores.length);
    if (new Set(recent).size < recent.length)
      fail(
        `The recipients of the latest Selects for query ${seq} (invariant 7): expected a rotation through ${columnStores.join(", ")}, got ${recent.join(", ")}`,
      );
  }

  #onResult(record: QueryRecord, { position, rows }: PositionedRows): void {
    const { replies, request } = record;
    if (!replies.some((reply) => canonical(reply) === canonical({ position, rows })))
      fail(
        `The result of query ${request.seq} (invariant 4): expected one of the stores' replies, ${formatValue(replies, 200)}, got ${formatValue({ position, rows }, 200)}`,
      );
    record.isComplete = true;
  }

  /** The deadlines and the rotation imply that every query completes in this time. */
  #runUntilComplete(): void {
    const pending = [...this.#queries.values()].filter((record) => this.#isPending(record));
    const ms = (this.#config.columnStores.length + 3) * this.timeScaleMs;
    this.#node.runHealthy(ms, () => !pending.some((record) => this.#isPending(record)));
  }

  finish(): void {
    this.#runUntilComplete();
    if (this.#features.longOutage) {
      const seq = this.#sendQuery("columns");
      this.#node.runHealthy(4 * maxBatchMs, () => this.#queries.get(seq)?.selectCount !== 0);
      for (const engine of this.#features.engines) this.#sendQuery(engine);
      this.#node.runOutage(largeCount * this.timeScaleMs);
      this.#runUntilComplete();
    }
    this.#node.advance(2 * this.timeScaleMs);
  }
}

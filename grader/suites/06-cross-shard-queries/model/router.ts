import { type Choices, fail, type NodeDriver, type NodeModel } from "#engine/testkit/index.ts";
import { type Query, type Row, toSql } from "#lib/query";
import { app, canonical, type Node, type NodeId } from "#lib/sim";
import { formatMessage, formatValue } from "#lib/trace";
import type { Exercise, QueryRequest, RouterConfig, RouterMessage } from "#protocol/06-cross-shard-queries";
import { anomalies } from "../rules.ts";
import { drawQuery, drawTable, listAllowedShards, type QueryFeatures, type ShardedTable } from "./queries.ts";
import { findWrongResult, rewrite, runOnShard } from "./results.ts";
import { maxLagMs } from "./timing.ts";

/** Everything that has happened to one query. */
interface QueryRecord {
  readonly request: Omit<QueryRequest, "type">;
  readonly part: Query;
  readonly startMs: number;
  readonly selectCounts: Map<NodeId, number>;
  /** The time at which each shard's first reply arrived. */
  readonly replyTimes: Map<NodeId, number>;
  endMs?: number;
}

/** The contract of a router. */
export class RouterModel implements NodeModel<RouterMessage> {
  readonly self = "r1";
  readonly replyTypes = ["Rows"];
  readonly peers: readonly NodeId[];
  readonly timeScaleMs: number;
  readonly events;
  readonly faultWeights;
  readonly #work: Exercise;
  readonly #node: NodeDriver<RouterMessage>;
  readonly #data: ShardedTable;
  readonly #config: RouterConfig;
  /** Whether the deadline allows dozens of retries. */
  readonly #isLong: boolean;
  /** Whether the run ends with queries that one shard never replies to. */
  readonly #hasSilentShard: boolean;
  readonly #submit: () => void;
  readonly #queries = new Map<number, QueryRecord>();
  /** The queries that the current incarnation has yet to reply to. */
  readonly #pending = new Set<QueryRecord>();

  constructor(
    work: Exercise,
    random: Choices,
    node: NodeDriver<RouterMessage>,
    features: QueryFeatures & { readonly faults?: boolean; readonly hasSilentShard?: boolean },
  ) {
    this.#work = work;
    this.#node = node;
    const data = drawTable(random, 0, 12);
    const retryMs = random.between(30, 200);
    // Runs are large in only one way at a time, which keeps them cheap.
    const isWide = data.shards.length > 5;
    this.#isLong = !isWide && random.chance(0.1);
    const deadlineMs = this.#isLong
      ? random.between(40 * retryMs, 120 * retryMs)
      : random.between(features.hasSilentShard ? 2 * retryMs : 20, 4 * retryMs);
    const maxQueries = this.#isLong ? 0 : isWide ? 1 : random.pick([2, 2, 4, 4, 4, 30]);
    this.#data = data;
    this.#hasSilentShard = features.hasSilentShard ?? false;
    this.#config = { table: data.table, retryMs, deadlineMs };
    this.peers = data.shards;
    this.timeScaleMs = retryMs;
    const firstSeq = random.size(0, 1_000);
    this.#submit = () => {
      const query = drawQuery(random, data, { prunedChance: 0.15, ...features });
      const shards = random.shuffle(listAllowedShards(query, data));
      node.deliver(app, { type: "QueryRequest", seq: firstSeq + this.#queries.size, query, shards });
    };
    this.events = {
      query: {
        weight: 1,
        isEnabled: () => this.#queries.size < maxQueries,
        run: () => random.list(1, Math.ceil((maxQueries - this.#queries.size) / 2), this.#submit),
      },
    };
    this.faultWeights = features.faults
      ? { duplicate: 60, wait: 40, clockJump: 15 }
      : { drop: 0, duplicate: 0, wait: 0, outage: 0, clockJump: 0, crash: 0, crashInHandler: 0 };
  }

  createNode() {
    return new this.#work.Router(this.#config) as Node<RouterMessage, unknown>;
  }

  onPeerReceive(shard: NodeId, { seq }: RouterMessage): void {
    const { request, part } = this.#queries.get(seq) as QueryRecord;
    this.#node.enqueue(shard, {
      type: "Rows",
      seq,
      rows: runOnShard(this.#data, shard, request.query, part),
    });
  }

  onDeliver(from: NodeId, message: RouterMessage): void {
    if (message.type === "QueryRequest") return this.#onRequest(message);
    const record = this.#queries.get(message.seq) as QueryRecord;
    if (record.replyTimes.has(from)) return;
    record.replyTimes.set(from, this.#node.nowMs);
    if (this.#pending.has(record)) this.#expectResultIfComplete(record);
  }

  onCrash(): void {
    this.#pending.clear();
  }

  #onRequest(request: QueryRequest): void {
    const record: QueryRecord = {
      request,
      part: rewrite(this.#work, this.#data, request.query),
      startMs: this.#node.nowMs,
      selectCounts: new Map(),
      replyTimes: new Map(),
    };
    const { deadlineMs } = this.#config;
    this.#queries.set(request.seq, record);
    this.#pending.add(record);
    for (const shard of request.shards) this.#expectSelect(record, shard, 0);
    this.#expectResultIfComplete(record);
    this.#node.expectWithin(
      deadlineMs,
      () => record.endMs !== undefined,
      anomalies.missedDeadline.of(request.seq),
      () =>
        `query ${request.seq} began ${deadlineMs} ms ago, which is deadlineMs. Expected QueryFailed, but r1 hasn't replied`,
    );
  }

  #expectSelect(record: QueryRecord, shard: NodeId, ms: number): void {
    const count = record.selectCounts.get(shard);
    const { seq } = record.request;
    this.#node.expectAtPace(
      ms,
      () =>
        record.selectCounts.get(shard) !== count ||
        record.replyTimes.has(shard) ||
        !this.#pending.has(record),
      anomalies.missingSelect.of(seq, shard),
      () =>
        count === undefined
          ? `query ${seq} lists ${shard}. Expected r1 to send it a Select, but it sent none`
          : `${shard} hasn't replied to query ${seq}. Expected another Select after retryMs (${ms} ms), but r1 sent none`,
    );
  }

  #expectResultIfComplete(record: QueryRecord): void {
    const { seq, shards } = record.request;
    if (!shards.every((shard) => record.replyTimes.has(shard))) return;
    const premise =
      shards.length > 0 ? `every shard has replied to query ${seq}` : `query ${seq} lists no shards`;
    this.#node.expectWithin(
      0,
      () => record.endMs !== undefined,
      anomalies.missingResult.of(seq),
      () => `${premise}. Expected QueryResult at once, but r1 hasn't replied`,
    );
  }

  onSend(to: NodeId, message: RouterMessage): void {
    const record = this.#queries.get(message?.seq);
    if (!record)
      fail(anomalies.malformedMessage, `r1 sent ${formatMessage(message)}, but no query has that seq`);
    if (message.type === "Select" && to !== app) return this.#onSelect(record, to, message.query);
    if (to !== app || (message.type !== "QueryResult" && message.type !== "QueryFailed"))
      fail(
        anomalies.malformedMessage.of(to),
        `r1 sent ${message.type} to ${to}. Expected Select to a shard, or a reply to its application`,
      );
    if (record.endMs !== undefined)
      fail(
        anomalies.repeatedReply.of(message.seq),
        `r1 had already replied to query ${message.seq}, and sent ${message.type}`,
      );
    record.endMs = this.#node.nowMs;
    this.#pending.delete(record);
    if (message.type === "QueryResult") this.#onResult(record, message.rows);
    else this.#onFailure(record, message.missing);
  }

  #onSelect(record: QueryRecord, shard: NodeId, query: Query): void {
    const { request, part, selectCounts } = record;
    const { nowMs } = this.#node;
    const { retryMs } = this.#config;
    const summary = `r1 sent ${shard} a Select for query ${request.seq}`;
    if (canonical(query) !== canonical(part))
      fail(
        anomalies.malformedMessage.of(request.seq, shard),
        `${summary}, with the wrong query: expected your rewrite, ${toSql(part)}, got ${formatValue(query, 300)}`,
      );
    const reject = (reason: string) =>
      this.#node.gradesMinorRules &&
      fail(anomalies.needlessRequest.of(request.seq, shard), `${summary}, ${reason}`);
    if (!request.shards.includes(shard))
      return void reject(`which lists only ${formatValue(request.shards)}`);
    const sinceReplyMs = nowMs - (record.replyTimes.get(shard) ?? nowMs);
    if (sinceReplyMs > maxLagMs) reject(`although that shard replied ${sinceReplyMs} ms ago`);
    const sinceEndMs = nowMs - (record.endMs ?? nowMs);
    if (sinceEndMs > maxLagMs) reject(`which ended ${sinceEndMs} ms ago`);
    const count = (selectCounts.get(shard) ?? 0) + 1;
    const ageMs = nowMs - record.startMs;
    if (count > 2 + ageMs / retryMs)
      reject(`which makes ${count} in ${ageMs} ms. Expected one retry every ${retryMs} ms`);
    selectCounts.set(shard, count);
    this.#expectSelect(record, shard, retryMs);
  }

  #onResult({ request, replyTimes }: QueryRecord, rows: readonly Row[]): void {
    const missing = request.shards.filter((shard) => !replyTimes.has(shard));
    if (missing.length > 0)
      fail(
        anomalies.partialResult.of(request.seq, ...missing),
        `r1 sent QueryResult for query ${request.seq} without a reply from ${missing.join(", ")}`,
      );
    const wrongResult = findWrongResult(this.#data.rows, request.query, rows);
    const aliases = request.query.aggregates?.map(({ as }) => as) ?? [];
    if (wrongResult)
      fail(
        anomalies.wrongResult.of(request.seq, ...aliases),
        `${wrongResult}, in r1's reply to query ${request.seq}`,
      );
  }

  #onFailure({ request, replyTimes, startMs }: QueryRecord, missing: readonly NodeId[]): void {
    const { nowMs } = this.#node;
    const { deadlineMs } = this.#config;
    if (nowMs - startMs < deadlineMs)
      fail(
        anomalies.wrongFailure.of(request.seq),
        `r1 gave up on query ${request.seq} after ${nowMs - startMs} ms, but deadlineMs is ${deadlineMs}`,
      );
    const named = Array.isArray(missing) ? missing : [];
    const silent = request.shards.filter((shard) => !replyTimes.has(shard));
    const mayBeMissing = (shard: NodeId) => nowMs - (replyTimes.get(shard) ?? nowMs) <= maxLagMs;
    const expected = request.shards.filter(
      (shard) => silent.includes(shard) || (named.includes(shard) && mayBeMissing(shard)),
    );
    if (named.length === 0 || canonical([...named].sort()) !== canonical(expected.sort()))
      fail(
        anomalies.wrongFailure.of(request.seq, ...silent),
        `r1 sent QueryFailed for query ${request.seq}, naming ${formatValue(missing)}, ` +
          `but the shards that hadn't replied were ${formatValue(silent)}`,
      );
  }

  /** Counts rows with every shard pruned. Without GROUP BY, the result still has one row. */
  runPrunedCount(): void {
    const { name, shardKey } = this.#data.table;
    const query: Query = {
      from: name,
      columns: [],
      aggregates: [{ take: "count", of: null, as: "result1" }],
      where: [{ column: shardKey, is: "in", to: [] }],
    };
    this.#node.deliver(app, { type: "QueryRequest", seq: this.#queries.size, query, shards: [] });
  }

  /** Runs a query to its deadline. One shard is silent, and the clock jumps by `jumpMs` meanwhile. */
  #runWithSilentShard(jumpMs: number): void {
    const node = this.#node;
    this.#submit();
    node.settle();
    node.network.inFlight.pop();
    node.runHealthy(maxLagMs);
    node.jumpClock(jumpMs);
    node.runOutage(this.#config.deadlineMs);
  }

  finish(): void {
    if (this.#hasSilentShard) for (const jumpMs of [0, 60_000, -60_000]) this.#runWithSilentShard(jumpMs);
    if (this.#isLong) this.#submit();
    else this.#node.runHealthy(3 * this.#config.retryMs);
    this.#node.advance(this.#config.deadlineMs);
  }
}

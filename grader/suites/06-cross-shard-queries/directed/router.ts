/* Directed runs that end before any retry is due, so that a router without timers passes them. */
import {
  assertEqual,
  assertThat,
  createMany,
  LargeRun,
  largeCount,
  receiveAndSettle,
  vary,
} from "#engine/testkit/index.ts";
import { select } from "#lib/query";
import { app, NodeHarness, type NodeId } from "#lib/sim";
import { pluralize } from "#lib/text";
import type { Exercise, RouterMessage, Select } from "#protocol/06-cross-shard-queries";
import { anomalies } from "../rules.ts";

const shards = ["s0", "s1", "s2"];
const timeouts = { retryMs: 10_000, deadlineMs: 60_000 };

/** Each shard returns one row, whose ID shows which reply it came from. */
const createRow = (shard: NodeId, seq: number) => ({ id: `${shard}/${seq}` });

/** Runs a router, and checks its replies to the application after each delivery. */
class GatherRun {
  readonly #table = { name: vary("orders"), shardKey: "id" };
  readonly #node: NodeHarness<RouterMessage, unknown>;
  readonly #queries = new Map<number, { listed: readonly NodeId[]; missing: Set<NodeId> }>();

  constructor(work: Exercise) {
    const config = { table: this.#table, ...timeouts };
    this.#node = new NodeHarness(new work.Router(config), { self: "r1", peers: shards });
  }

  submit(seq: number, listed: readonly NodeId[]): void {
    const query = { from: this.#table.name, columns: ["id"], orderBy: [{ column: "id" }] };
    this.#queries.set(seq, { listed, missing: new Set(listed) });
    receiveAndSettle(this.#node, app, { type: "QueryRequest", seq, query, shards: listed });
    this.#checkResults();
  }

  reply(shard: NodeId, seq: number): void {
    const [request] = this.#listSent(shard, seq);
    assertThat(
      request?.type === "Select",
      anomalies.missingSelect.of(seq, shard),
      `query ${seq} lists ${shard}. Expected r1 to send it a Select, but it sent none`,
    );
    const rows = select([createRow(shard, seq)], request.query);
    this.#queries.get(seq)?.missing.delete(shard);
    receiveAndSettle(this.#node, shard, { type: "Rows", seq, rows });
    this.#checkResults();
  }

  #listSent(receiver: NodeId, seq: number): RouterMessage[] {
    return this.#node.sent
      .filter(({ to, message }) => to === receiver && message.seq === seq)
      .map(({ message }) => message);
  }

  #checkResults(): void {
    for (const [seq, { listed, missing }] of this.#queries) {
      const [result, second] = this.#listSent(app, seq).filter((message) => message.type === "QueryResult");
      if (missing.size > 0) {
        assertThat(
          result === undefined,
          anomalies.partialResult.of(seq, ...missing),
          `r1 sent QueryResult for query ${seq} without a reply from ${[...missing].join(", ")}`,
        );
        continue;
      }
      const premise =
        listed.length > 0 ? `every shard has replied to query ${seq}` : `query ${seq} lists no shards`;
      assertThat(
        result !== undefined,
        anomalies.missingResult.of(seq),
        `${premise}. Expected QueryResult at once, got none`,
      );
      assertThat(
        second === undefined,
        anomalies.repeatedReply.of(seq),
        `r1 had already replied to query ${seq}, and sent another QueryResult`,
      );
      const expected = listed.map((shard) => createRow(shard, seq));
      assertEqual(result.rows, expected, anomalies.wrongResult.of(seq), `the rows of query ${seq}`);
    }
  }
}

/** Interleaves the replies to two queries, with duplicates before and after the first one ends. */
export function checkInterleavedReplies(work: Exercise): void {
  const run = new GatherRun(work);
  run.submit(7, shards);
  run.submit(8, shards);
  for (const shard of ["s1", "s0", "s1"]) run.reply(shard, 7);
  run.reply("s2", 8);
  for (const shard of ["s2", ...shards]) run.reply(shard, 7);
  for (const shard of ["s0", "s1"]) run.reply(shard, 8);
}

export function checkNoShards(work: Exercise): void {
  new GatherRun(work).submit(0, []);
}

/** Asks for a second page, for which the shards need a different query from the application's. */
export function checkRewrittenSelect(work: Exercise): void {
  const table = { name: vary("orders"), shardKey: "id" };
  const node = new NodeHarness(new work.Router({ table, ...timeouts }), { self: "r1", peers: shards });
  const query = { from: table.name, columns: ["id"], orderBy: [{ column: "id" }], limit: 2, offset: 2 };
  for (const { to, message } of receiveAndSettle(node, app, {
    type: "QueryRequest",
    seq: 7,
    query,
    shards,
  })) {
    if (message.type !== "Select") continue;
    assertEqual(
      message.query,
      work.toShardQuery(query),
      anomalies.malformedMessage.of(7, to),
      `the query that r1 sent to ${to}, which must be what your toShardQuery returns`,
    );
    receiveAndSettle(node, to, { type: "Rows", seq: 7, rows: select([createRow(to, 7)], message.query) });
  }
  const result = node.sent.map(({ message }) => message).find((message) => message.type === "QueryResult");
  assertEqual(
    result?.rows,
    [createRow("s2", 7)],
    (result ? anomalies.wrongResult : anomalies.missingResult).of(7),
    "three shards returned one row each. The rows of query 7, which has LIMIT 2 OFFSET 2",
  );
}

/** Runs many queries at once, and then one on many shards. */
export function checkLargeGather(work: Exercise): void {
  const table = { name: vary("orders"), shardKey: "id" };
  const query = { from: table.name, columns: ["id"] };
  for (const [queryCount, shardCount] of [
    [largeCount, 1],
    [1, 300],
  ] as const) {
    const peers = createMany((i) => `s${i}`, shardCount);
    const r1 = new LargeRun<RouterMessage>({
      self: "r1",
      peers,
      createNode: () => new work.Router({ table, ...timeouts }),
      respond: (shard, message) => ({
        type: "Rows",
        seq: message.seq,
        rows: select([createRow(shard, message.seq)], (message as Select).query),
      }),
    });
    const seqs = createMany((i) => i, queryCount);
    for (const seq of seqs) r1.deliver(app, { type: "QueryRequest", seq, query, shards: peers });
    r1.runHealthy(150);
    const situation =
      `r1 received ${pluralize(queryCount, "request")} for ${pluralize(shardCount, "shard")}, ` +
      "and each of its Selects got a reply.";
    r1.takeResults(
      seqs,
      "QueryResult",
      situation,
      anomalies.missingResult.citing({ type: "Select", isLast: true }),
    );
  }
}

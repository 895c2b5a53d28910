import { describe, test } from "vitest";
import {
  assertEqual,
  assertThat,
  checkNode,
  checkProperty,
  createMany,
  failPace,
  fuzz,
  hasTimeToRetry,
  LargeRun,
  largeCount,
  maxBatchMs,
  patientTimeoutMs,
  vary,
  waitFor,
} from "#engine/testkit/index.ts";
import { select } from "#lib/query";
import { app, NodeHarness } from "#lib/sim";
import { pluralize } from "#lib/text";
import type { Exercise, RouterMessage, Select } from "#protocol/06-cross-shard-queries";
import * as work from "#work/06-cross-shard-queries";
import { checkRouterLife } from "./directed/long-life.ts";
import {
  checkInterleavedReplies,
  checkLargeGather,
  checkNoShards,
  checkRewrittenSelect,
} from "./directed/router.ts";
import { drawQuery, drawTable, type QueryFeatures } from "./model/queries.ts";
import { assertAllShapesCorrect, assertCorrectResult, assertPushedDown } from "./model/results.ts";
import { RouterModel } from "./model/router.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

const exercise: Exercise = work;

function checkSilentShard(gradesMinorRules = false): void {
  checkNode<RouterMessage>(
    (random, node) => new RouterModel(exercise, random, node, { hasSilentShard: true, prunedChance: 0 }),
    { runs: 10, steps: 0, gradesMinorRules },
  );
}

/** Leaves a Select unanswered for many retries. At first, other queries keep starting and finishing. */
function checkRetries(): void {
  const retryMs = 50;
  const deadlineMs = patientTimeoutMs;
  const table = { name: vary("orders"), shardKey: "id" };
  const r1 = new LargeRun<RouterMessage>({
    self: "r1",
    peers: ["s1", "s2"],
    createNode: () => new exercise.Router({ table, retryMs, deadlineMs }),
    respond: (shard, { seq }) => (shard === "s2" ? { type: "Rows", seq, rows: [] } : undefined),
  });
  const submit = (seq: number, shard: string) =>
    r1.deliver(app, {
      type: "QueryRequest",
      seq,
      query: { from: table.name, columns: ["id"] },
      shards: [shard],
    });
  const countSelects = () => r1.network.delivered.filter(({ to }) => to === "s1").length;
  let seq = 1;
  const disturb = () => {
    submit(++seq, "s2");
    r1.runHealthy(3 * maxBatchMs);
  };
  submit(seq, "s1");
  r1.runHealthy(retryMs / 2);
  for (let attempt = 1; attempt <= 30; attempt++) {
    const count = countSelects();
    const startMs = r1.nowMs;
    if (!hasTimeToRetry(r1, retryMs)) return;
    const isRetried = () => countSelects() > count;
    assertThat(
      waitFor(r1, { until: isRetried, paceMs: retryMs, isPatient: true, isHealthy: attempt > 1, disturb }),
      anomalies.missingSelect.of(1, "s1"),
      `s1 hasn't replied to attempt ${attempt} at query 1${attempt === 1 ? ", while other queries came and went" : ""}. ` +
        `Expected another Select after retryMs (${retryMs} ms), but r1 sent none in ${r1.nowMs - startMs} ms`,
    );
  }
}

/** Has one shard reply just before another's retry is due, which a generated run may never do. */
function checkPaceAfterReply(): void {
  const retryMs = 200;
  const table = { name: vary("orders"), shardKey: "id" };
  const shards = ["s1", "s2"];
  const router = new exercise.Router({ table, retryMs, deadlineMs: patientTimeoutMs });
  const r1 = new NodeHarness(router, { self: "r1", peers: shards });
  r1.receive(app, { type: "QueryRequest", seq: 1, query: { from: table.name, columns: ["id"] }, shards });
  r1.advance(0.9 * retryMs);
  r1.receive("s2", { type: "Rows", seq: 1, rows: [] });
  r1.advance(0.6 * retryMs);
  if (r1.sent.filter(({ to }) => to === "s1").length < 2)
    failPace(
      anomalies.missingSelect.of(1, "s1"),
      `s2 replied to query 1 after ${0.9 * retryMs} ms, and s1 didn't. ` +
        `Expected another Select to s1 after retryMs (${retryMs} ms), but r1 sent none in ${r1.nowMs} ms`,
    );
}

function checkResults(features: QueryFeatures, runs: number): void {
  checkProperty(
    (random) => {
      const data = drawTable(random, 0, 24);
      assertCorrectResult(exercise, random, data, drawQuery(random, data, features));
    },
    { runs },
  );
}

describe("Step 1: Limit pushdown", () => {
  test("rows from several shards are merged in sort order", () => checkResults({}, 60));

  test("LIMIT and OFFSET select the right page", () => {
    checkResults({ maxPage: 6 }, 200);
    assertAllShapesCorrect(exercise, [{ columns: ["id"] }, { columns: ["city"] }]);
  });

  test("a page without ORDER BY has the right number of matching rows", () =>
    checkResults({ maxPage: 6, isUnordered: true }, 60));

  test("a shard ships no more rows than the page could need", () =>
    checkProperty((random) => {
      const data = drawTable(random, 0, 24);
      assertPushedDown(exercise, data, drawQuery(random, data, { maxPage: 4 }));
    }));

  test("deep pages of a large table are correct", () =>
    checkProperty(
      (random) => {
        const data = drawTable(random, 1_100, 1_600);
        const depth = random.between(1_001, data.rows.length - 50);
        for (const page of [{}, { limit: depth }, { limit: random.between(1, 50), offset: depth }]) {
          const query = { ...drawQuery(random, data, {}), ...page, where: [] };
          assertCorrectResult(exercise, random, data, query);
          assertPushedDown(exercise, data, query);
        }
      },
      { runs: 1 },
    ));
});

describe("Step 2: Gather the replies", () => {
  test("each query gets one complete result, despite duplicates and other queries", () => {
    checkInterleavedReplies(exercise);
    checkRewrittenSelect(exercise);
    checkLargeGather(exercise);
  });

  test("a query that lists no shards gets its result at once", () => checkNoShards(exercise));
});

describe("Step 3: A router without partial results", () => {
  test("the router replies once every shard has replied", () =>
    checkNode<RouterMessage>((random, node) => new RouterModel(exercise, random, node, { maxPage: 4 }), {
      runs: 10,
      steps: 25,
    }));

  test("the router retries silent shards, and fails a query at its deadline", () => {
    checkRetries();
    checkNode<RouterMessage>(
      (random, node) => new RouterModel(exercise, random, node, { maxPage: 4, faults: true }),
      { runs: 70 },
    );
    checkSilentShard();
  });

  test("the router handles any number of queries, shards and retries", () => {
    const retryMs = 50;
    const table = { name: vary("orders"), shardKey: "id" };
    const shards = createMany((i) => `s${i + 1}`, 300);
    const r1 = new LargeRun<RouterMessage>({
      self: "r1",
      peers: shards,
      createNode: () => new exercise.Router({ table, retryMs, deadlineMs: patientTimeoutMs }),
      respond: (shard, message) => ({
        type: "Rows",
        seq: message.seq,
        rows: select([{ id: `${shard}/${message.seq}` }], (message as Select).query),
      }),
    });
    const check = (seqs: number[], shardCount: number, roundCount: number) => {
      const query = { from: table.name, columns: ["id"] };
      const listed = shards.slice(0, shardCount);
      for (const seq of seqs) r1.deliver(app, { type: "QueryRequest", seq, query, shards: listed });
      r1.runOutage(roundCount * retryMs + 20);
      r1.network.inFlight.length = 0;
      waitFor(r1, { until: () => r1.results.length >= seqs.length, paceMs: retryMs, isHealthy: true });
      r1.runHealthy(3 * retryMs);
      const situation =
        `r1 received ${pluralize(seqs.length, "request")} for ${pluralize(shardCount, "shard")}. ` +
        `Its Selects were lost for ${roundCount * retryMs + 20} ms, ` +
        `with retryMs = ${retryMs}, and then each got a reply before the deadline.`;
      for (const { seq, rows } of r1.takeResults(seqs, "QueryResult", situation, anomalies.missingResult)) {
        const expected = listed.map((shard) => `${shard}/${seq}`).sort();
        assertEqual(
          rows.map(({ id }) => id).sort(),
          expected,
          anomalies.wrongResult.of(seq),
          `${situation} The rows of query ${seq}`,
        );
      }
    };
    check(
      createMany((i) => i),
      1,
      0,
    );
    check([largeCount], shards.length, 0);
    check([largeCount + 1], 1, largeCount);
  });
});

describe("The whole part", () => {
  test("results are never partial under random faults", async () => {
    await fuzz(scenarios.scatter, work, { minCompleted: 3 });
  });

  test("it keeps serving, and serves again after a long outage", () => checkRouterLife(exercise));
});

describe("Costs and conventions", () => {
  test("the router sends a Select only to a listed shard that it is waiting for", () => {
    checkNode<RouterMessage>((random, node) => new RouterModel(exercise, random, node, { faults: true }), {
      runs: 10,
      gradesMinorRules: true,
    });
    checkSilentShard(true);
    checkPaceAfterReply();
  });
});

import { describe, test } from "vitest";
import {
  checkNode,
  createMany,
  fuzz,
  LargeRun,
  largeCount,
  runScenario,
  skipAhead,
  vary,
} from "#engine/testkit/index.ts";
import { app } from "#lib/sim";
import type { Exercise, HedgerMessage } from "#protocol/06-cross-shard-queries";
import * as work from "#work/06-cross-shard-queries";
import { type HedgerFeatures, HedgerModel } from "./model/hedger.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

const exercise: Exercise = work;

function checkHedger(features: HedgerFeatures, runs: number, steps: number): void {
  checkNode<HedgerMessage>((random, node) => new HedgerModel(exercise, random, node, features), {
    runs,
    steps,
  });
}

describe("Hedging", () => {
  test("a slow Fetch is hedged after the delay, and the first reply wins", () =>
    checkHedger({ maxFastCount: 12 }, 6, 20));

  test("budget that goes unused accumulates", () => checkHedger({ maxFastCount: 12, savings: true }, 1, 10));

  test("hedging tolerates lost and duplicated replies, and clock jumps", () =>
    checkHedger({ maxFastCount: 12, faults: true }, 12, 25));

  test("a retried Fetch starts over with its new replica order", () =>
    checkHedger({ maxFastCount: 6, faults: true, retries: true }, 20, 15));

  test("any number of Fetches may be pending, for any length of time", () => {
    const replicas = ["s1a", "s1b"] as const;
    const r1 = new LargeRun<HedgerMessage>({
      self: "r1",
      peers: replicas,
      createNode: () => new exercise.Hedger({ hedgeDelayMs: 20 }),
      respond: (_replica, { seq }) => ({ type: "Rows", seq, rows: [] }),
    });
    const seqs = createMany((i) => i);
    const query = { from: vary("orders"), columns: ["id"] };
    for (const seq of seqs) r1.deliver(app, { type: "Fetch", seq, query, replicas });
    r1.advance(40);
    skipAhead(r1, 3_600_000);
    r1.settle();
    r1.runHealthy(20);
    r1.repeatReplies();
    const situation = `r1 received ${largeCount} Fetches at once. An hour later, the replicas replied twice to every Select.`;
    const hasRepeats = new Set(r1.results.map(({ seq }) => seq)).size < r1.results.length;
    r1.takeResults(seqs, "Rows", situation, hasRepeats ? anomalies.repeatedReply : anomalies.unansweredFetch);
  });
});

describe("In a cluster", () => {
  test("a straggler doesn't hold up a query", () => {
    runScenario(scenarios.slowReplica, work, { minCompleted: 3 });
  });

  test("hedging stays correct and within budget under random faults", async () => {
    await fuzz(scenarios.hedge, work, { minCompleted: 2 });
  });
});

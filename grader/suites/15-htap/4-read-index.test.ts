import { describe, test } from "vitest";
import {
  checkNode,
  checkNodeRun,
  createMany,
  fuzz,
  LargeRun,
  largeCount,
  vary,
  waitFor,
} from "#engine/testkit/index.ts";
import { app } from "#lib/sim";
import type { Exercise, ReaderMessage } from "#protocol/15-htap";
import * as work from "#work/15-htap";
import { checkReadIndexes, checkRotation } from "./directed/reader.ts";
import { type ReaderFeatures, ReaderModel } from "./model/reader.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

const exercise: Exercise = work;

function checkReader(features: ReaderFeatures, runs: number, steps = 40): void {
  checkNode<ReaderMessage>((random, node) => new ReaderModel(exercise, random, node, features), {
    runs,
    steps,
    gradesMinorRules: features.gradesMinorRules ?? false,
  });
}

describe("Step 1: Querying the row store", () => {
  test("a query for the row store needs no ReadIndex", () => checkReader({ engines: ["rows"] }, 10));
});

describe("Step 2: The read index", () => {
  test("a query for a column store waits for a read index that was requested after it arrived", () => {
    checkReadIndexes(exercise, false);
    checkReader({ engines: ["columns"] }, 30, 50);
  });

  test("each query gets exactly one result, despite late replies and crashes", () => {
    checkReadIndexes(exercise, true);
    checkReader({ engines: ["columns", "rows"], crashes: true }, 40, 50);
  });

  test("the reader keeps retrying through a long outage", () => {
    const engines = ["columns", "rows"] as const;
    checkReader({ engines, longOutage: true }, 1);
    checkNodeRun<ReaderMessage, ReaderModel>(
      (random, node) => new ReaderModel(exercise, random, node, { engines }),
      (model) => model.runSteadyLoad(),
    );
  });

  test("any number of queries may be pending", () => {
    const retryMs = 50;
    const r1 = new LargeRun<ReaderMessage>({
      self: "r1",
      peers: ["db", "col1"],
      createNode: () => new exercise.Reader({ rowStore: "db", columnStores: ["col1"], retryMs }),
      respond: (_store, { type, seq }) =>
        type === "ReadIndex"
          ? { type: "ReadState", seq, position: 1 }
          : { type: "Rows", seq, position: 1, rows: [] },
    });
    const seqs = createMany((i) => i);
    const query = { from: vary("orders"), columns: ["id"] };
    for (const seq of seqs) r1.deliver(app, { type: "QueryRequest", seq, query, engine: "columns" });
    r1.settle();
    r1.network.inFlight.length = 0;
    waitFor(r1, { until: () => r1.results.length >= seqs.length, paceMs: retryMs, isHealthy: true });
    r1.runHealthy(retryMs);
    r1.repeatReplies();
    const situation =
      `r1 received ${largeCount} queries at once. ` +
      "Its first requests were lost, and the stores replied twice to all the others.";
    r1.takeResults(seqs, "QueryResult", situation, anomalies.stalledQuery);
  });

  test("reads from either engine are never stale, despite crashes and network faults", async () => {
    await fuzz(scenarios.fresh, work, { minCompleted: 3 });
  });
});

describe("Costs and conventions", () => {
  test("retries come every retryMs, rotate through the column stores, and stop with the result", () => {
    checkRotation(exercise);
    checkReader({ engines: ["columns", "columns", "rows"], gradesMinorRules: true }, 60);
  });
});

import { describe, test } from "vitest";
import { checkBudgets, checkTradeoff, fuzz, runScenario } from "#engine/testkit/index.ts";
import type { Exercise } from "#protocol/17-failures-and-rebalancing";
import * as work from "#work/17-failures-and-rebalancing";
import {
  checkPlans,
  drawFaultFree,
  drawHubCrashes,
  drawLastWords,
  drawNeighborCrashes,
  drawOutages,
} from "./directed/broadcast.ts";
import { type BroadcastCosts, broadcastTradeoff, createLoadScenario } from "./scenarios/broadcast-costs.ts";
import { scenarios } from "./scenarios/index.ts";

const exercise: Exercise = work;

function measureCosts(lossPercent: number): BroadcastCosts {
  const reports: BroadcastCosts[] = [];
  runScenario(
    createLoadScenario(lossPercent, (costs) => reports.push(costs)),
    exercise,
  );
  return reports[0]!;
}

describe("Delivery", () => {
  test("without faults, every node delivers every value once, in a cluster of any size", () =>
    checkPlans(exercise, 30, drawFaultFree));

  test("nodes catch up after partitions, one-way outages and clock jumps", () => {
    runScenario(scenarios.briefOutage, exercise);
    checkPlans(exercise, 40, drawOutages);
  });

  test("nodes catch up after a partition of any length, with a backlog of thousands", () => {
    runScenario(scenarios.longPartition, exercise);
    runScenario(scenarios.backlog, exercise);
  });
});

describe("Crashes", () => {
  test("the survivors keep delivering, whichever nodes crash", () => {
    checkPlans(exercise, 15, drawHubCrashes);
    checkPlans(exercise, 2, drawNeighborCrashes);
  });

  test("a value from a node that crashes reaches all of the survivors or none", () => {
    checkPlans(exercise, 50, drawLastWords);
    // A node that never delivers anything always achieves "none".
    runScenario(scenarios.briefOutage, exercise);
  });
});

describe("All faults together", () => {
  test("small clusters uphold the guarantees under random faults", async () => {
    await fuzz(scenarios.smallBroadcast, exercise, { minCompleted: 2 });
  });

  test("25 nodes uphold the guarantees under random faults", async () => {
    await fuzz(scenarios.largeBroadcast, exercise, { runs: 4, minCompleted: 0 });
  });
});

describe("Budgets", () => {
  test("without faults, messages, bytes and latency are within budget", () => {
    const { messagesPerBroadcast, bytesPerBroadcast, p90Ms } = measureCosts(0);
    const traffic = { label: "bytes per broadcast", unit: "", budget: 10_000, cost: bytesPerBroadcast };
    checkTradeoff(broadcastTradeoff, { x: messagesPerBroadcast, y: p90Ms }, { others: [traffic] });
  });

  test("with 10% of messages lost, messages, bytes and latency are within budget", () => {
    const { messagesPerBroadcast, bytesPerBroadcast, p90Ms } = measureCosts(10);
    checkBudgets([
      { label: "messages per broadcast under loss", unit: "", budget: 25, cost: messagesPerBroadcast },
      { label: "bytes per broadcast under loss", unit: "", budget: 20_000, cost: bytesPerBroadcast },
      { label: "90th percentile latency under loss", unit: "ms", budget: 2_500, cost: p90Ms },
    ]);
  });
});

import { test } from "vitest";
import { checkNode, fuzz, runScenario } from "#engine/testkit/index.ts";
import type { FailoverMessage } from "#protocol/03-leader-follower";
import * as work from "#work/03-leader-follower";
import { FailoverModel, type FailoverModelOptions } from "./model/failover.ts";
import { manyCrashes, noCrashes } from "./model/shared.ts";
import { scenarios } from "./scenarios.ts";

function checkManager(options: FailoverModelOptions, runs: number, gradesMinorRules = false): void {
  checkNode<FailoverMessage>((random, node) => new FailoverModel(work, random, node, options), {
    runs,
    steps: 30,
    gradesMinorRules,
  });
}

// # Stage 1: Promotion

test("a manager fences a quorum, promotes its most up-to-date server, and tells the others", () => {
  checkManager({ faultWeights: noCrashes, allowLoss: false, hasRival: false, isSynchronous: true }, 20);
});

// # Stage 2: A rival manager

test("a manager yields to a higher epoch", () => {
  checkManager({ faultWeights: noCrashes, allowLoss: false, hasRival: true, isSynchronous: true }, 20);
});

// # Stage 3: Crashes

test("after a crash, a failover resumes and no epoch is reused", () => {
  checkManager({ faultWeights: manyCrashes, allowLoss: false, hasRival: true, isSynchronous: true }, 35);
});

// # Stage 4: Possible loss

test("with allowLoss, a manager promotes after the timeout and warns the operator", () => {
  checkManager({ faultWeights: noCrashes, allowLoss: true, hasRival: true }, 25);
  checkManager({ faultWeights: noCrashes, allowLoss: false, hasRival: true }, 20);
});

test("a warning of possible loss survives a crash", () => {
  checkManager({ faultWeights: manyCrashes, allowLoss: true, hasRival: true }, 95);
  checkManager({ faultWeights: manyCrashes, allowLoss: false, hasRival: true }, 35);
});

// # Stage 5: In a cluster

test("a failover keeps the writes of a crashed leader, and a partitioned one rejoins as a follower", () => {
  runScenario(scenarios.behind, work);
  runScenario(scenarios.lost, work, { minCompleted: 1_000 });
  runScenario(scenarios.notLost, work);
});

test("competing managers lose no acknowledged write under random faults", async () => {
  await fuzz(scenarios.failover, work, { minCompleted: 15 });
});

test("with asynchronous replication, competing managers report every possible loss", async () => {
  await fuzz(scenarios.asynchronous, work, { minCompleted: 15 });
});

// # Costs and conventions

test("a manager reports each epoch once, and sends Follow only to servers that need it", () => {
  checkManager({ faultWeights: {}, allowLoss: false, hasRival: false }, 8, true);
});

import { describe, test } from "vitest";
import { checkModel, fuzz, runScenario } from "#engine/testkit/index.ts";
import * as work from "#work/13-replicated-kv";
import {
  checkDuplicateEntries,
  checkShardRestarts,
  checkShardSeparation,
  checkShardSnapshots,
} from "./directed/shards.ts";
import { type ShardFeatures, ShardsModel } from "./model/shards.ts";
import { scenarios } from "./scenarios/index.ts";

function checkShards(features: ShardFeatures, runs: number): void {
  checkModel((random, trace) => new ShardsModel(work, random, trace, features), { runs, steps: 45 });
}

describe("Step 1: Serve your own shards", () => {
  test("a group serves only its own shards", () => checkShards({}, 5));
});

describe("Step 2: Freeze, install, drop", () => {
  test("a shard moves with its values, and leaves the other shards behind", () =>
    checkShards({ moves: true }, 8));
});

describe("Step 3: Versions fence off stale moves", () => {
  test("duplicate requests and entries change nothing, even after a move", () => {
    checkDuplicateEntries(work);
    checkShards({ moves: true, duplicates: true }, 30);
  });
});

describe("Step 4: Fail over in mid-move", () => {
  test("a new leader resumes a move", () => {
    checkShardRestarts(work);
    checkShards({ moves: true, duplicates: true, failovers: true }, 10);
  });

  test("a snapshot includes the shards and the state of their moves", () => {
    checkShardSnapshots(work);
    checkShards({ moves: true, duplicates: true, failovers: true, snapshots: true }, 40);
  });

  test("a retry at the target group gets the source group's result", () => {
    runScenario(scenarios.moveThenRetry, work, { minCompleted: 2 });
  });
});

describe("The whole part", () => {
  test("the store is linearizable while shards move in a fault-free run", () => {
    runScenario(scenarios.moveUnderLoad, work, { minCompleted: 72 });
  });

  test("the store is linearizable while shards move under random faults", async () => {
    checkShardRestarts(work);
    checkShardSnapshots(work);
    await fuzz(scenarios.shards, work, { minCompleted: 5, runs: 120 });
  });
});

describe("Costs and conventions", () => {
  test("a group hands over only the shard that moves, and then deletes it", () => {
    checkShardSeparation(work);
    checkShards(
      { moves: true, duplicates: true, failovers: true, snapshots: true, gradesMinorRules: true },
      10,
    );
  });
});

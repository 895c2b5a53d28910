import { describe, test } from "vitest";
import { checkNode, checkNodeRun, fuzz, runScenario } from "#engine/testkit/index.ts";
import type { StreamMessage } from "#protocol/03-leader-follower";
import * as work from "#work/03-leader-follower";
import { checkFollowerKeys } from "./directed/hostile-keys.ts";
import { checkFollowerLoad } from "./directed/load.ts";
import { checkFollowerLife } from "./directed/long-life.ts";
import { checkFollowerCrashes } from "./directed/runs.ts";
import { FollowerModel, type FollowerModelOptions } from "./model/follower.ts";
import { manyCrashes, noCrashes, noFaults } from "./model/shared.ts";
import { scenarios } from "./scenarios/index.ts";

function checkFollower(options: FollowerModelOptions, runs: number, gradesMinorRules = false): void {
  checkNode<StreamMessage>((random, node) => new FollowerModel(work, random, node, options), {
    runs,
    steps: 40,
    gradesMinorRules,
  });
}

describe("Step 1: Ask for the log", () => {
  test("a new follower keeps asking a silent leader for its log", () => {
    const options = { faultWeights: noFaults, hasSnapshots: false, skipsReads: true } as const;
    checkNodeRun<StreamMessage, FollowerModel>(
      (random, node) => new FollowerModel(work, random, node, options),
      (model, node) => node.advance(10 * model.timeScaleMs),
    );
  });
});

describe("Step 2: Keep your place", () => {
  test("a follower reports how far it has got, and asks again when it is stuck", () => {
    checkFollower({ faultWeights: { ...noCrashes, outage: 5 }, hasSnapshots: false, skipsReads: true }, 20);
  });
});

describe("Step 3: Serve reads", () => {
  test("entries are applied exactly once and in order, and reads report the LSN", () => {
    const options = { faultWeights: noFaults, hasSnapshots: false };
    checkFollower(options, 15);
    checkNodeRun<StreamMessage, FollowerModel>(
      (random, node) => new FollowerModel(work, random, node, options),
      (model) => model.restoreRowAndSkipEntry(),
    );
    checkFollowerKeys(work, { restarts: false });
  });

  test("a follower retransmits StartReplication until it makes progress", () => {
    checkFollower({ faultWeights: { ...noCrashes, outage: 5 }, hasSnapshots: false }, 20);
  });
});

describe("Step 4: Installing a snapshot", () => {
  test("after a snapshot, even a late one, the table matches the leader's", () => {
    checkFollower({ faultWeights: noCrashes, hasSnapshots: true }, 30);
  });
});

describe("Step 5: Pull the plug", () => {
  test("acknowledged entries survive a crash or a failover, and the rows always match the LSN", () => {
    checkFollowerCrashes(work);
    checkFollower({ faultWeights: manyCrashes, hasSnapshots: true }, 35);
    checkFollowerKeys(work, { restarts: true });
  });

  test("a follower handles large batches and snapshots", () => {
    checkFollower({ faultWeights: manyCrashes, hasSnapshots: true, isLarge: true }, 5);
  });
});

describe("The whole part", () => {
  test("two followers replicate a leader in a fault-free run", () => {
    runScenario(scenarios.faultFreeFollower, work, { minCompleted: 150 });
  });

  test("two followers replicate a leader under random faults", async () => {
    checkFollowerCrashes(work);
    await fuzz(scenarios.follower, work, { minCompleted: 20, runs: 170 });
  });

  test("under load, every entry is durable before it is acknowledged", () => checkFollowerLoad(work));

  test("it keeps serving, and serves again after a long outage", () => checkFollowerLife(work));
});

describe("Costs and conventions", () => {
  test("a follower that is stuck asks again every retryMs, whatever else arrives", () =>
    checkFollower({ faultWeights: { ...noCrashes, outage: 5 }, hasSnapshots: false }, 15, true));
});

import { describe, test } from "vitest";
import { checkModel, checkNode, fuzz, runScenario, selectCaseRuns } from "#engine/testkit/index.ts";
import type { Exercise, GatewayMessage } from "#protocol/14-distributed-sql";
import * as work from "#work/14-distributed-sql";
import { burstRuns, checkOracleCrashes, checkOracleRuns, singleRequestRuns } from "./directed/oracle.ts";
import { checkReadRestarts } from "./directed/read-restarts.ts";
import {
  lastingCommit,
  lastingRollback,
  listUncertainReads,
  timestampCacheRuns,
  twoKeyRuns,
} from "./directed/shard.ts";
import { checkShardRuns } from "./directed/shard-driver.ts";
import { listCommandOrders } from "./directed/shard-orders.ts";
import { askSlowOracle, ClockOracleModel, usesReadRestarts } from "./model/clock-oracle.ts";
import { ShardModel } from "./model/shard.ts";
import { anomalyCases } from "./scenarios/clock-anomalies.ts";
import { scenarios } from "./scenarios/index.ts";

const exercise: Exercise = work;

function checkOracle(features: { bursts?: boolean; crashes?: boolean }, runs: number): void {
  checkNode<GatewayMessage>((random, node) => new ClockOracleModel(exercise, random, node, features), {
    runs,
    steps: 25,
  });
}

describe("Step 1: Commit wait, after Spanner", () => {
  test("a timestamp is revealed only once every other clock can follow it", () => {
    checkOracleRuns(exercise, singleRequestRuns);
    checkOracle({}, 20);
  });

  test("concurrent and retransmitted requests get unique timestamps in time", () => {
    checkOracleRuns(exercise, burstRuns);
    checkOracle({ bursts: true }, 20);
  });
});

describe("Step 2: Crashes and clock skew", () => {
  test("timestamps stay unique across crashes and clock steps", () => {
    checkOracleCrashes(exercise);
    checkOracle({ bursts: true, crashes: true }, 20);
  });

  test("the shard keeps snapshots stable and fresh under clock skew", () => {
    // With commit wait, the shard is already finished, so it earns nothing until the oracle works too.
    askSlowOracle(exercise, 1000, 40);
    const restartsReads = usesReadRestarts(exercise);
    const inherited = [
      ...listCommandOrders({ locks: restartsReads ? "both" : "write", lateCommands: true }),
      ...twoKeyRuns,
    ];
    const runs = restartsReads
      ? [...listUncertainReads(40), ...timestampCacheRuns, ...inherited, lastingRollback, lastingCommit]
      : inherited;
    checkShardRuns(() => exercise.newClockShard(40), runs, restartsReads ? 40 : undefined);
    checkModel(
      (random) => {
        const uncertaintyMs = random.pick([40, 5, 250]);
        const features = {
          overlaps: true,
          readLocks: true,
          lateCommands: true,
          ...(restartsReads && { uncertaintyMs }),
        };
        return new ShardModel(exercise.newClockShard(uncertaintyMs), random, features);
      },
      { runs: restartsReads ? 200 : 10, steps: 50 },
    );
  });

  test("Bob sees Ann's transfer after her phone call", () => {
    runScenario(scenarios.phone, work, { minCompleted: 2 });
  });
});

describe("The whole part", () => {
  test("concurrent transactions stay serializable when their clocks disagree", () => {
    if (usesReadRestarts(exercise)) checkReadRestarts(exercise);
    for (const seed of selectCaseRuns(scenarios.clockAnomalies, anomalyCases.length))
      runScenario(scenarios.clockAnomalies, work, { seed, minCompleted: 3 });
  });

  test("the bank conserves money under clock skew and random faults", async () => {
    await fuzz(scenarios.clocks, work);
  });
});

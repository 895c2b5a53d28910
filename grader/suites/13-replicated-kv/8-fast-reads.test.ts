import { describe, test } from "vitest";
import {
  AssertionFailure,
  checkProperty,
  checkTradeoff,
  fuzz,
  runScenario,
  selectCaseRuns,
} from "#engine/testkit/index.ts";
import { run } from "#lib/nemesis";
import * as work from "#work/13-replicated-kv";
import { scenarios } from "./scenarios/index.ts";
import { readTradeoff } from "./scenarios/read-tradeoff.ts";
import { soleAckCaseCount } from "./scenarios/region-durability.ts";
import { partialRecoveryCaseCount } from "./scenarios/region-recoveries.ts";
import { measuredMs } from "./scenarios/region-scenarios.ts";
import {
  lostCatchUpCaseCount,
  rivalWritesCaseCount,
  slowClocksCaseCount,
  slowRestartCaseCount,
} from "./scenarios/region-stale-reads.ts";
import { createRegions, type RegionHistory, regions } from "./scenarios/regions.ts";

describe("Linearizability", () => {
  test("a read-heavy workload is linearizable without faults", () => {
    runScenario(scenarios.readHeavy, work);
  });

  test("reads and writes are linearizable under random faults", async () => {
    await fuzz(scenarios.regions, work, { minCompleted: 3 });
    for (const seed of selectCaseRuns(scenarios.soleAck, soleAckCaseCount)) {
      const { unsyncedCrashes } = runScenario(scenarios.soleAck, work, { seed }).history as RegionHistory;
      // Sending before a sync can be harmless, so only the outcome of the crash is judged.
      for (const unsyncedCrash of unsyncedCrashes.slice(0, 4))
        runScenario(scenarios.soleAck, work, { seed, injectedFaults: [unsyncedCrash] });
    }
    for (const seed of selectCaseRuns(scenarios.rivalWrites, rivalWritesCaseCount))
      runScenario(scenarios.rivalWrites, work, { seed });
  });

  test("a server that is out of touch serves no stale reads, despite restarts and bad clocks", async () => {
    await fuzz(scenarios.outOfTouch, work, { minCompleted: 3 });
    for (const seed of selectCaseRuns(scenarios.slowClocks, slowClocksCaseCount))
      runScenario(scenarios.slowClocks, work, { seed });
    for (const seed of selectCaseRuns(scenarios.lostCatchUp, lostCatchUpCaseCount))
      runScenario(scenarios.lostCatchUp, work, { seed });
    for (const seed of selectCaseRuns(scenarios.slowRestart, slowRestartCaseCount))
      runScenario(scenarios.slowRestart, work, { seed });
  });

  test("a write that completes during a partial recovery is visible in every region", () => {
    for (const seed of selectCaseRuns(scenarios.partialRecovery, partialRecoveryCaseCount))
      runScenario(scenarios.partialRecovery, work, { seed });
  });

  test("a read returns the last value written in any region, even if values repeat", () =>
    checkProperty(
      (random) => {
        const requests = random.list(1, 10, () => ({
          region: random.pick(regions),
          key: random.pick(["x", "x", "y"]),
          value: random.pick([undefined, undefined, "v1", "v2"]),
        }));
        // Invariant 13 guarantees a reply within this time, so the requests don't overlap.
        const gapMs = 1_510;
        const build = () =>
          createRegions({
            getRecoveryMs: () => 0,
            createWorkload: (region) => (client, nowMs) => {
              const request = requests[Math.floor(nowMs / gapMs)];
              if (request?.region === region) client.issue(request.key, request.value);
              return request && gapMs;
            },
          });
        const { failure } = run({ ...scenarios.farRead, build }, work, { seed: 1 });
        if (failure) throw failure.error ?? AssertionFailure.fromRun(failure);
      },
      { runs: 20 },
    ));
});

describe("Availability", () => {
  test("two regions keep serving requests while the third has an outage", () => {
    for (let seed = 1; seed <= 12; seed++) runScenario(scenarios.outages, work, { seed });
  });

  test("a region recovers from a long outage in which it missed many writes", () => {
    runScenario(scenarios.longOutage, work);
  });
});

describe("Budgets", () => {
  test("read latency, write latency and traffic are within budget", () => {
    const histories = [1, 2].map(
      (seed) => runScenario(scenarios.readCosts, work, { seed }).history as RegionHistory,
    );
    const measured = histories
      .flatMap(({ operations }) => operations)
      .filter(({ invokedMs }) => invokedMs >= measuredMs.from);
    const measureSlowestRegion = (type: "get" | "put") =>
      Math.max(
        ...regions.map((region) => {
          const own = measured.filter(({ process, input }) => process === region && input.type === type);
          return (
            own.reduce((sum, { invokedMs, returnedMs }) => sum + returnedMs! - invokedMs, 0) / own.length
          );
        }),
      );
    const byteCount = histories.reduce((sum, history) => sum + history.byteCount, 0);
    const totalMs = histories.length * (measuredMs.to - measuredMs.from);
    const traffic = {
      label: "traffic between regions",
      unit: "kB/s",
      budget: 200,
      cost: byteCount / totalMs,
    };
    const latencies = { x: measureSlowestRegion("get"), y: measureSlowestRegion("put") };
    checkTradeoff(readTradeoff, latencies, { others: [traffic] });
  });
});

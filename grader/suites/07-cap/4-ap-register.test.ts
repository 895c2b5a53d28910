import { describe, test } from "vitest";
import { checkModel, fuzz, runScenario } from "#engine/testkit/index.ts";
import * as work from "#work/07-cap";
import { checkCrashesAfterGossip } from "./directed/registers.ts";
import { ApRegisterModel } from "./model/ap-register.ts";
import { scenarios } from "./scenarios/index.ts";

describe("Step 1: Version vectors and gossip", () => {
  test("an update gets a new dot, and replaces only the siblings that its client has seen", () =>
    checkModel((random, trace) => new ApRegisterModel(work, random, trace, "none"), { runs: 30 }));

  test("an update can replace a few of many siblings", () =>
    checkModel((random, trace) => new ApRegisterModel(work, random, trace, "none").addManySiblings(), {
      runs: 50,
      steps: 12,
    }));

  test("replicas converge although gossip is lost, duplicated and reordered", () => {
    checkModel((random, trace) => new ApRegisterModel(work, random, trace, "none").addSteadyUpdates(), {
      runs: 1,
      steps: 0,
    });
    checkModel((random, trace) => new ApRegisterModel(work, random, trace, "network"), { runs: 40 });
  });

  test("replicas converge however long a partition has lasted", () =>
    checkModel((random, trace) => new ApRegisterModel(work, random, trace, "none").addLongPartition(), {
      runs: 1,
      steps: 4,
    }));
});

describe("Step 2: A replacement must stick", () => {
  test("an acknowledged update survives a crash", () =>
    checkModel((random, trace) => new ApRegisterModel(work, random, trace, "crashes"), {
      runs: 80,
      steps: 50,
    }));

  test("an update replaces exactly what its client lists, even if the node has crashed since the read", () => {
    for (const replacedCounts of [[1, 2], [1], [2], []])
      checkModel(
        (random, trace) =>
          new ApRegisterModel(work, random, trace, "none").addUpdateAcrossCrash(replacedCounts),
        { runs: 2, steps: 0 },
      );
    checkCrashesAfterGossip(work);
  });
});

describe("The whole part", () => {
  test("writes on both sides of a partition survive it", () => {
    runScenario(scenarios.cupAndTea, work, { minCompleted: 4 });
  });

  test("replicas converge without losing writes under random faults", async () => {
    checkCrashesAfterGossip(work);
    await fuzz(scenarios.apFuzz, work, { minCompleted: 3 });
  });
});

describe("Costs and conventions", () => {
  test("a replica gossips every retryMs, busy or idle", () =>
    checkModel((random, trace) => new ApRegisterModel(work, random, trace, "network").gradePace(), {
      runs: 15,
    }));
});

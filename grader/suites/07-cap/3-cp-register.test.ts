import { describe, test } from "vitest";
import { checkNode, fuzz, runScenario } from "#engine/testkit/index.ts";
import type { CpMessage } from "#protocol/07-cap";
import * as work from "#work/07-cap";
import {
  checkInversions,
  checkRegisterCrashes,
  checkSlowQueries,
  checkThreeNodes,
  sweepPartitions,
} from "./directed/registers.ts";
import { type CpFeatures, CpRegisterModel } from "./model/cp-register.ts";
import { scenarios } from "./scenarios/index.ts";

function checkRegister(features: CpFeatures, runs: number, gradesMinorRules = false): void {
  checkNode<CpMessage>((random, node) => new CpRegisterModel(work, random, node, features), {
    runs,
    steps: features.isPatient ? 0 : 60,
    gradesMinorRules,
  });
}

describe("Step 1: Query a majority", () => {
  test("a read of an empty register returns null", () => checkThreeNodes(work, (model) => model.read()));
});

describe("Step 2: Update a majority", () => {
  test("a request returns only once a majority stores its value", () => {
    checkThreeNodes(work, (model) => model.requestWithin(1));
    checkInversions(work);
  });
});

describe("Step 3: Definite and indefinite failure", () => {
  test("a request needs a majority, is retransmitted, and ends by its deadline", () => {
    checkRegister({ isPatient: true, peerCount: 4 }, 30);
    checkRegister({}, 60);
    sweepPartitions(work);
    checkSlowQueries(work);
  });

  test("a read writes back the newest value in its quorum, and a write supersedes it", () => {
    checkInversions(work);
    checkRegister({ otherCoordinators: true }, 150);
  });
});

describe("Step 4: Durable replicas and versions", () => {
  test("versions and opIds are never reused after a crash", () => checkRegister({ crashes: true }, 50));

  test("a replica keeps the newest version that it has acknowledged, even through a crash", () => {
    checkRegisterCrashes(work);
    checkRegister({ otherCoordinators: true, crashes: true }, 100);
  });
});

describe("The whole part", () => {
  test("no request succeeds while no side of a partition has a majority", () => {
    runScenario(scenarios.islands, work, { minCompleted: 10 });
  });

  test("the majority side stays available as the partition changes", () => {
    runScenario(scenarios.movingPartition, work, { minCompleted: 20 });
  });

  test("the register is linearizable under random faults", async () => {
    checkInversions(work);
    checkRegisterCrashes(work);
    await fuzz(scenarios.cpFuzz, work, { minCompleted: 2, runs: 180 });
  });
});

describe("Costs and conventions", () => {
  test("a request is retransmitted every retryMs until its reply, which says exactly what the node knows", () =>
    checkRegister({ otherCoordinators: true }, 15, true));
});

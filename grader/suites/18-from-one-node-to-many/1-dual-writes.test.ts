import { describe, test } from "vitest";
import { fuzz } from "#engine/testkit/index.ts";
import * as work from "#work/18-from-one-node-to-many";
import { checkGateway, checkSettledPhases } from "./directed/gateway.ts";
import { checkCrashPoints, checkLongOutage, checkSlowDrain } from "./directed/gateway-harness.ts";
import { checkGatewayKeys } from "./directed/hostile-keys.ts";
import { checkGatewayLife } from "./directed/long-life.ts";
import { checkManyPuts, checkUniqueIds } from "./directed/proxy.ts";
import { scenarios } from "./scenarios/index.ts";

describe("Step 1: Writing to both stores", () => {
  test("a Put reaches the stores of its phase before it completes", () => checkSettledPhases(work, "Put"));
});

describe("Step 2: Reads that never go backward", () => {
  test("a Get returns nothing that a later Get could miss", () => checkSettledPhases(work, "Get"));
});

describe("Step 3: Changing phases safely", () => {
  test("each request follows the rules of its phase, and drains before the next", () =>
    checkGateway(work, { phases: true }, 30));

  test("phases change safely despite lost and duplicated messages", () => {
    checkGateway(work, { phases: true, faults: true }, 20);
    checkSlowDrain(work, "Put", ["dualWrite", "old"]);
    checkSlowDrain(work, "Get", ["dualWrite", "new"]);
  });
});

describe("Step 4: A gateway restarts", () => {
  test("an acknowledged phase survives a crash at any point", () => {
    const phases = ["dualWrite", "new", "dualWrite", "old"] as const;
    for (let count = 1; count <= phases.length; count++) checkCrashPoints(work, phases.slice(0, count));
  });

  test("phases change safely despite crashes and stale steps", () => {
    // A reused ID would otherwise show up only as a puzzling stale read.
    checkUniqueIds(work);
    checkGateway(work, { phases: true, faults: true, crashes: true }, 40);
  });

  test("the gateways stay linearizable while they change phases", async () => {
    await fuzz(scenarios.phases, work, { minCompleted: 8 });
  });
});

describe("The whole part", () => {
  test("before the migration starts, the gateway is still a reliable proxy", async () => {
    checkGateway(work, {}, 12);
    checkGateway(work, { faults: true }, 20);
    checkGateway(work, { faults: true, crashes: true }, 30);
    checkManyPuts(work);
    checkLongOutage(work);
    await fuzz(scenarios.oneStore, work, { minCompleted: 8 });
  });

  test("any string works as a key or a value", () => checkGatewayKeys(work));

  test("it keeps serving, and serves again after a long outage", () => checkGatewayLife(work));
});

describe("Costs and conventions", () => {
  test("each Get and Put takes only the requests of its phase", () => {
    checkGateway(work, { phases: true, gradesMinorRules: true }, 15);
    checkGateway(work, { faults: true, gradesMinorRules: true }, 8);
    // The generated runs don't reach every phase under every seed.
    for (const type of ["Put", "Get"] as const) checkSettledPhases(work, type, true);
  });
});

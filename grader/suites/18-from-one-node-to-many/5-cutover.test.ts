import { describe, test } from "vitest";
import { fuzz } from "#engine/testkit/index.ts";
import * as work from "#work/18-from-one-node-to-many";
import { checkGateway } from "./directed/gateway.ts";
import { checkCrashPoints, checkLongFreeze, checkSlowDrain } from "./directed/gateway-harness.ts";
import { scenarios } from "./scenarios/index.ts";

describe("Step 1: The write freeze", () => {
  test("Puts drain, wait out the freeze, and then go to the new store", () => {
    checkGateway(work, { phases: true, cutover: true, faults: true }, 35);
    checkSlowDrain(work, "Put", ["dualWrite", "new", "freeze"]);
    checkLongFreeze(work);
  });
});

describe("Step 2: A durable freeze", () => {
  test("an acknowledged stage survives a crash at any point", () => {
    checkCrashPoints(work, ["dualWrite", "new", "freeze"]);
    checkCrashPoints(work, ["dualWrite", "new", "freeze", "newOnly"]);
  });

  test("a whole migration is safe despite crashes and stale steps", () =>
    checkGateway(work, { phases: true, backfill: true, cutover: true, faults: true, crashes: true }, 25));

  test("clients notice nothing of the cutover but a delay", async () => {
    await fuzz(scenarios.cutover, work, { minCompleted: 4 });
  });
});

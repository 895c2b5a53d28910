import { describe, test } from "vitest";
import { fuzz, runScenario } from "#engine/testkit/index.ts";
import type { Exercise } from "#protocol/17-failures-and-rebalancing";
import * as work from "#work/17-failures-and-rebalancing";
import { checkLongOutage, checkManyProbes } from "./directed/long-outage.ts";
import { checkMember } from "./model/member.ts";
import { scenarios } from "./scenarios/index.ts";

const exercise: Exercise = work;

describe("Step 1: Health checks", () => {
  test("a member reports a failed probe if and only if its health check was acked", () =>
    checkMember(exercise, { localHealth: true, relaying: true }, 35));

  test("an unhealthy member suspects no one, and health checks carry gossip", () =>
    checkMember(exercise, { localHealth: true, gossip: true }, 20));
});

describe("Step 2: An isolated member", () => {
  test("health checks work together with relaying, gossip and crashes", () =>
    checkMember(exercise, { localHealth: true, relaying: true, gossip: true, crashes: true }, 30));

  test("health checks go to random peers, and reuse no sequence number", () =>
    checkLongOutage(exercise, true));

  test("health checks continue through an outage of any length, in a cluster of any size", () =>
    checkManyProbes(exercise, { localHealth: true }));

  test("an isolated member doesn't accuse the others", () => {
    runScenario(scenarios.cutOff, exercise, { minCompleted: 20 });
  });

  test("with local health, once the faults stop, only probes of dead members fail", async () => {
    await fuzz(scenarios.localHealth, exercise, { minCompleted: 8 });
  });
});

describe("Costs and conventions", () => {
  test("health checks go out only when a probe is late, and to few peers", () =>
    checkMember(exercise, { localHealth: true, gradesMinorRules: true }, 15));
});

import { test } from "vitest";
import type { Exercise } from "#protocol/03-leader-follower";
import * as work from "#work/03-leader-follower";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as choosing from "./unit/7-choosing.ts";
import * as rules from "./unit/7-failover.ts";

const { Failover }: Exercise = work;

test("every server is fenced in the new epoch", () => rules.fencesAll(Failover));

test("no server is promoted while the others alone may have an acknowledged write", () =>
  choosing.waitsForEnough(Failover));

test("the furthest of the fenced servers is promoted", () => {
  choosing.choosesFurthest(Failover);
  runScenario(scenarios.behind, work);
});

test("an answer counts for the epoch that it names", () => rules.countsByEpoch(Failover));

test("the operator is told when the new leader leads, once", () => rules.tellsWhenItIsSo(Failover));

test("an epoch goes to one server", () => rules.givesEpochToOne(Failover));

test("an epoch is used once, wherever a crash falls", () => rules.usesEpochOnce(Failover));

test("a failover that has begun goes on after a crash", () => rules.goesOnAfterCrash(Failover));

test("a write may be lost only if the operator allows it", () => {
  choosing.losesOnlyWithLeave(Failover);
  choosing.leadsWithLateComers(Failover);
});

test("the operator is warned when a write may be lost, and only then", () => {
  choosing.warnsHonestly(Failover);
  choosing.warnsOfOlderLosses(Failover);
});

test("all others are told whom to follow, also after a crash", () => rules.bringsOthersAlong(Failover));

test("a failover gives way to a newer epoch", () => rules.givesWay(Failover));

test("the old leader is cut off and writes on, and comes back", () => {
  runScenario(scenarios.lost, work, { minCompleted: 1_000 });
  runScenario(scenarios.notLost, work);
});

test("two failovers at once, and no acknowledged write is lost, whatever goes wrong", async () => {
  await fuzz(scenarios.failover, work, { minCompleted: 15 });
});

test("two failovers of asynchronous servers, and no loss without a warning", async () => {
  await fuzz(scenarios.asynchronous, work, { minCompleted: 15 });
});

import { test } from "vitest";
import type { Exercise } from "#protocol/03-leader-follower";
import * as work from "#work/03-leader-follower";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/4-follower.ts";

const { Follower }: Exercise = work;

test("a follower asks for what comes after its position, until something new comes", () =>
  rules.asksAgain(Follower));

test("entries are applied once, and in their order", () => rules.appliesInOrder(Follower));

test("no entry is applied while one before it is missing", () => rules.waitsForMissing(Follower));

test("what a follower has confirmed survives a crash, and rows and position stay together", () =>
  rules.confirmsWhatIsSafe(Follower));

test("a snapshot takes the place of the whole table, if it is further", () => rules.takesSnapshots(Follower));

test("a reply says where the table is, and how far the leader was", () => rules.saysHowFarItIs(Follower));

test("two followers copy a leader on a calm network", () => {
  runScenario(scenarios.quietFollower, work, { minCompleted: 150 });
});

test("two followers copy a leader, whatever goes wrong", async () => {
  await fuzz(scenarios.follower, work, { minCompleted: 100 });
});

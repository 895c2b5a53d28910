import { test } from "vitest";
import type { Exercise } from "#protocol/18-from-one-node-to-many";
import * as work from "#work/18-from-one-node-to-many";
import { fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/6-close.ts";

const { Gateway }: Exercise = work;

test("in the pause, clients can read, and no store gets a Write (invariants 5 and 11)", () =>
  rules.writesNothingInThePause(Gateway));

test("the pause is confirmed when the earlier writes are in both stores (invariants 8 and 11)", () =>
  rules.finishesEarlierWrites(Gateway));

test("when the new store is alone, it gets every question (invariants 8 and 11)", () =>
  rules.usesOnlyTheNewStore(Gateway));

test("a confirmed stage survives a crash (invariants 8 and 11)", () => rules.remembersItsStage(Gateway));

test("a late Enter or Close changes nothing (invariant 11)", () => rules.ignoresLateOrders(Gateway));

test("the old store is switched off, and the clients notice only a pause (invariants 5 to 8, and 11)", async () => {
  await fuzz(scenarios.close, work, { minCompleted: 20 });
});

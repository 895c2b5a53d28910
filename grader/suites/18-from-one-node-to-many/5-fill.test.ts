import { test } from "vitest";
import type { Exercise } from "#protocol/18-from-one-node-to-many";
import * as work from "#work/18-from-one-node-to-many";
import { fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/5-fill.ts";

const { Gateway }: Exercise = work;

test("each row is copied as it is, and only once (invariants 9 and 10)", () => rules.copiesEveryRow(Gateway));

test("a Fill is confirmed when the new store has every row (invariant 9)", () => {
  rules.waitsForTheNewStore(Gateway);
  rules.copiesAgainAfterACrash(Gateway);
});

test("a repeated Fill is confirmed again, and a new Fill copies all rows again (invariants 8 and 9)", () => {
  rules.confirmsAgain(Gateway);
  rules.copiesAgainInALaterStep(Gateway);
  rules.tellsFillsApart(Gateway);
  rules.countsRepliesApart(Gateway);
  rules.goesOnAfterALateFill(Gateway);
});

test("requests don't wait until all rows are copied (invariant 8)", () => rules.servesMeanwhile(Gateway));

test("the database moves, and the clients notice nothing (invariants 5 to 9)", async () => {
  await fuzz(scenarios.fill, work, { minCompleted: 40 });
});

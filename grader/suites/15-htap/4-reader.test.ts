import { test } from "vitest";
import type { Exercise } from "#protocol/15-htap";
import * as work from "#work/15-htap";
import { fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/4-reader.ts";

const exercise: Exercise = work;

test("the row store answers at once (invariants 6 and 7)", () => rules.readsRows(exercise));

test("a column store answers when it has reached the row store's position (invariant 6)", () =>
  rules.asksForThePosition(exercise));

test("each question needs its own position (invariant 6)", () => rules.asksForEachQuestion(exercise));

test("if a node is silent, the reader asks again, or asks another node (invariant 7)", () =>
  rules.asksAgain(exercise));

test("each question is answered once (invariant 7)", () => rules.answersOnce(exercise));

test("both copies give fresh answers, in spite of crashes and lost messages (invariants 4 to 7)", async () => {
  await fuzz(scenarios.fresh, work, { minCompleted: 18 });
});
